// Turns parsed blocks of documents into a corpus: the last steps of every corpus reader. Words and counts may be in a
// spill file (spill/locations.ts). Threads then load them into memory for each step.
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import type { Corpus, CorpusBlock } from '../../engine/dataset/dataset.ts';
import { limits } from '../../base/limits.ts';
import { distinctLabels, gatherLabels } from '../load/labels.ts';
import { gatherShards, type Session } from '../load/session.ts';
import {
  checkLoadedRows,
  describeSpillFile,
  localRowRange,
  type ParsedShare,
} from '../load/shares.ts';
import { sliceDocuments, sliceBlocks, type RawRows } from '../../engine/dataset/rows/slice.ts';
import { sumBy } from '../../base/lists.ts';
import {
  buildClassMap,
  pickUnknownClasses,
  remapTargets,
  describeSimilarLabels,
} from '../load/classes.ts';
import { concatArrays } from '../../base/concat.ts';
import type { Format, Probe } from '../probe/shapes.ts';
import type { RowCounts } from '../../base/row-counts.ts';

/** A block as it was parsed; its offsets are 0 if it is on another host. */
export type RawBlock = RawRows & {
  /** The name of each document; empty without names. */
  readonly names: readonly string[];
  /** Address of each document's year (f32); 0 without dates. */
  readonly dates: number;
};

/** Maximum tokens of a host whose documents are in memory: they are counted in an i32. */
const TOKENS_MAX = 2 ** 31 - 1;
/** Maximum documents of a corpus: a word's document frequency is an i32. */
const DOCUMENTS_MAX = 2 ** 31 - 1;

type LabelOptions = {
  readonly known: readonly string[] | undefined;
  readonly named: boolean;
  /** Leaves out a label column with too many values. By default such a column is an error. */
  readonly optional?: boolean;
};

export async function labelBlocks(
  session: Session,
  { pieces, rows, rowCounts, local: { first, blocks: local } }: ParsedShare,
  { known, named, optional = false }: LabelOptions,
) {
  const texts = await distinctLabels(await gatherLabels(session, pieces)).catch(
    (thrown: unknown) => {
      if (!optional) throw thrown;
    },
  );
  const classMap = texts && buildClassMap(texts, known);
  // A block keeps at most `classesMax` distinct labels, so reaching that count may mean that there are more.
  const usable = optional && classMap?.classes.length === limits.classesMax ? undefined : classMap;
  await remapTargets(session, local, usable?.toTarget ?? (() => -1));
  const hasNames = named && session.spill === undefined;
  const blocks = local.map(({ rows: documents, value: count, ...piece }): RawBlock => {
    const { nonzeros, target, rowStart, index, dates } = piece;
    const names = hasNames ? piece.names.split('\n') : [];
    return { documents, nonzeros, target, rowStart, index, count, dates, names };
  });
  const { classes = [], warnings: unknown = [] } = usable ?? {};
  const similarWarning =
    !optional && !known && describeSimilarLabels(classes, 'write them alike to make');
  const warnings = similarWarning ? [similarWarning] : unknown;
  const labelling = {
    ...(usable && pickUnknownClasses(usable)),
    ...(!usable && { isLeftOut: true }),
  };
  return { documents: rows, rowCounts, first, blocks, named, classes, warnings, ...labelling };
}

/** Selects this host's documents, and returns them with the index of the first one. */
export function selectLocalDocuments(
  session: Session,
  corpus: Pick<RawCorpus, 'documents' | 'first' | 'blocks'> & { readonly path: string },
) {
  const { documents, path, blocks } = corpus;
  if (documents > DOCUMENTS_MAX) {
    const rule = `a corpus can have at most ${DOCUMENTS_MAX} documents; train on a subset`;
    throw new SystemError('ERR_LIMIT', `${path}: ${rule}; found ${documents}`);
  }
  const range = localRowRange(session, documents);
  const localBlocks = sliceBlocks(blocks, {
    firstRow: corpus.first,
    range,
    countRows: (block) => block.documents,
    slice: (block, from, to) => ({
      ...block,
      ...sliceDocuments(session.arena, block, from, to),
      names: block.names.slice(from, to),
      dates: block.dates === 0 ? 0 : block.dates + from * 4,
    }),
  });
  return { first: range.first, blocks: localBlocks };
}

/** Offset of a block's first entry in `array`. A block may begin in the middle of a parsed block. */
const firstEntryAddress = ({ arena }: Session, { rowStart }: RawRows, array: number) =>
  array + 4 * (arena.i32[rowStart / 4] ?? 0);

/** Counts the document frequency of each word in the word table at address `table`. */
export async function countDocuments(session: Session, blocks: readonly RawBlock[], table: number) {
  const step = (block: RawBlock) => ({
    n: block.nonzeros,
    index: firstEntryAddress(session, block, block.index),
  });
  await session.steps(blocks.map((block) => ({ op: 'word_documents', table, ...step(block) })));
}

function countTokens(session: Session, blocks: readonly RawRows[]) {
  const step = (block: RawRows) => ({
    n: block.nonzeros,
    x: firstEntryAddress(session, block, block.count),
  });
  return session.steps(blocks.map((block) => ({ op: 'i32_total', ...step(block) })));
}

/**
 * Renumbers the words of this host's documents by `raw.map` and `raw.shift`, and drops words outside the vocabulary.
 * In the returned counts, `before` is the tokens before dropping, and `empty` the documents without a word.
 */
async function finishBlocks(
  session: Session,
  localBlocks: readonly RawBlock[],
  raw: RawCorpus,
  path: string,
) {
  const before = sumBy(await countTokens(session, localBlocks));
  if (before > TOKENS_MAX && session.spill === undefined) {
    const rule = `a host holds at most ${TOKENS_MAX} tokens; use more hosts or fewer documents`;
    throw new SystemError('ERR_LIMIT', `${path}: ${rule}; found ${before}`);
  }
  const rawBlocks = localBlocks.map(({ names: _n, dates: _d, ...block }) => block);
  const rules = { op: 'bag_rows', base: raw.shift, words: raw.words, map: raw.map } as const;
  const steps = rawBlocks.map((block) => ({ ...block, ...rules, rows: block.documents }));
  const entries = await session.steps(steps);
  const done = rawBlocks.map((block, i) => ({ ...block, nonzeros: entries[i] ?? 0 }));
  const tokens = await countTokens(session, done);
  const empty = sumBy(await session.steps(steps.map((step) => ({ ...step, op: 'bag_empty' }))));
  const blocks = done.map((block, i): CorpusBlock => ({ ...block, tokens: tokens[i] ?? 0 }));
  return { blocks, counts: { before, tokens: sumBy(tokens), nonzeros: sumBy(entries), empty } };
}

type DerivedKeys =
  | 'kind'
  | 'first'
  | 'tokens'
  | 'nonzeros'
  | 'blocks'
  | 'names'
  | 'dates'
  | 'spill';

export type RawCorpus = Omit<Corpus, DerivedKeys> & {
  readonly rowCounts: RowCounts;
  /** The blocks begin at document `first`, and include those of this host. */
  readonly first: number;
  readonly blocks: readonly RawBlock[];
  /** Id of the first vocabulary word in the blocks; 0 if `map` is set. */
  readonly shift: number;
  /** Address of a map from the blocks' word ids to vocabulary indices (−1 for unknown words); 0 without a map. */
  readonly map: number;
  /** True if words were selected by their frequency: omitted words are then no cause for a warning. */
  readonly chosen: boolean;
  /** Number of out-of-vocabulary tokens that were already left out of the blocks. */
  readonly unknown: number;
  readonly dated: boolean;
  readonly named: boolean;
  readonly warnings: readonly Message[];
  /** For the error about a corpus without words: the options that decide which words are left. */
  readonly remedies: { readonly noWords: Message; readonly noneLeft: Message };
};

export type LoadedCorpus = Corpus & {
  readonly format: Format;
  /** Number of empty documents in the whole corpus. */
  readonly empty: number;
  /** Warnings about documents or words that were left out or not understood. */
  readonly warnings: readonly Message[];
};

function readDates({ arena }: Session, blocks: readonly RawBlock[]): Float64Array {
  const parts = blocks.map(({ dates, documents }) =>
    arena.f32.subarray(dates / 4, dates / 4 + documents),
  );
  return Float64Array.from(concatArrays(parts, Float32Array));
}

/** The corpus with the documents of this host, and the counts of all hosts. */
export async function finishCorpus(
  session: Session,
  { path, format }: Probe,
  raw: RawCorpus,
): Promise<LoadedCorpus> {
  const {
    map: _m,
    shift: _s,
    warnings,
    unknown,
    dated,
    named,
    chosen,
    remedies,
    ...metadata
  } = raw;
  const { documents } = metadata;
  const { spill } = session;
  const local = selectLocalDocuments(session, { ...raw, path });
  const { counts, blocks } = await finishBlocks(session, local.blocks, raw, path);
  checkLoadedRows(
    session,
    path,
    raw.rowCounts,
    sumBy(blocks, (block) => block.documents),
  );
  const all = await gatherShards(session, counts);
  const total = (name: keyof typeof counts) => sumBy(all, (host) => host[name]);
  const [originalTokens, tokens, empty] = [
    total('before') + unknown,
    total('tokens'),
    total('empty'),
  ];
  if (tokens === 0) {
    const rule =
      originalTokens === 0
        ? 'the corpus has no words'
        : 'all words of the corpus were filtered out';
    const remedy = originalTokens === 0 ? remedies.noWords : remedies.noneLeft;
    const actual = `${documents} ${documents === 1 ? 'document' : 'documents'}, ${originalTokens} tokens`;
    throw new SystemError('ERR_DATA', msg`${path}: ${rule}; found ${actual}; ${remedy}`);
  }
  const extras = [...(named ? ['names'] : []), ...(dated ? ['dates'] : [])].join(' and ');
  const lost = `dropped ${originalTokens - tokens} out-of-vocabulary tokens`;
  return {
    kind: 'corpus',
    format,
    ...metadata,
    first: local.first,
    blocks,
    tokens,
    nonzeros: total('nonzeros'),
    empty,
    names: local.blocks.flatMap(({ names }) => names),
    ...(spill
      ? { spill: describeSpillFile(spill) }
      : dated && { dates: readDates(session, local.blocks) }),
    warnings: [
      ...warnings,
      ...(spill && extras ? [`${extras} are dropped for documents kept on disk`] : []),
      ...(!chosen && originalTokens > tokens ? [lost] : []),
      ...(empty > 0
        ? [`${empty} of ${documents} documents have no words; keeping them as empty documents`]
        : []),
    ],
  };
}
