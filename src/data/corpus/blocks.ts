// Blocks of documents between parsing and the corpus. Their words and counts may lie in a file (spill/places.ts):
// threads bring them into memory for each step.
import { SystemError } from '../../base/errors.ts';
import type { Corpus, CorpusBlock } from '../dataset.ts';
import { limits } from '../../base/limits.ts';
import { distinctLabels, type Parsed } from '../load/files.ts';
import type { Step } from '../tasks.ts';
import type { Session } from '../load/session.ts';
import { completed, rowsHere } from '../load/shares.ts';
import { cutDocuments, cutBlocks, type RawRows } from '../rows/cut.ts';
import { sumOf } from '../lists.ts';
import { classesIn, renumber } from '../load/classes.ts';

/** A block as it was parsed; its places are 0 when it lies on another host. */
export type RawBlock = RawRows & {
  /** The name of each document; empty without names. */
  readonly names: readonly string[];
  /** documents × f32 years; 0 for none. */
  readonly dates: number;
};

/** Tokens of a host that can be counted in an i32, if its documents are in memory. */
const TOKENS_MAX = 2 ** 31 - 1;
/** Documents that have a word are counted in an i32. */
const DOCUMENTS_MAX = 2 ** 31 - 1;

type Labels = {
  readonly known: readonly string[] | undefined;
  readonly named: boolean;
  /** Leaves out a label column with too many values. By default such a column is an error. */
  readonly optional?: boolean;
};

export async function labelledBlocks(
  session: Session,
  { pieces }: Parsed,
  { known, named, optional = false }: Labels,
) {
  const texts = await distinctLabels(pieces).catch((thrown: unknown) => {
    if (!optional) throw thrown;
  });
  const found = texts && classesIn(texts, known);
  // A piece keeps at most `classesMax` values, so a full count may hide more.
  const kept = optional && found?.classes.length === limits.classesMax ? undefined : found;
  await renumber(session, pieces, kept?.numberOf ?? (() => -1));
  const hasNames = named && session.spill === undefined;
  const blocks = pieces.map(({ rows: documents, value: count, ...piece }): RawBlock => {
    const { nonzeros, target, rowStart, index, dates } = piece;
    const names = hasNames ? piece.names.split('\n') : [];
    return { documents, nonzeros, target, rowStart, index, count, dates, names };
  });
  const { classes = [], warnings = [] } = kept ?? {};
  return { blocks, classes, warnings, ...(!kept && { isLeftOut: true }) };
}

/** The documents of this host, and the number of the first. */
export function ownDocuments(
  session: Session,
  corpus: { readonly documents: number; readonly path: string; blocks: readonly RawBlock[] },
) {
  const { documents, path, blocks } = corpus;
  if (documents > DOCUMENTS_MAX) {
    const rule = `a corpus has at most ${DOCUMENTS_MAX} documents; train on a part of them`;
    throw new SystemError('ERR_LIMIT', `${path}: ${rule}; found ${documents}`);
  }
  const range = rowsHere(session, documents);
  const own = cutBlocks(blocks, {
    first: 0,
    range,
    rowsOf: (block) => block.documents,
    cut: (block, from, to) => ({
      ...block,
      ...cutDocuments(session.arena, block, from, to),
      names: block.names.slice(from, to),
      dates: block.dates === 0 ? 0 : block.dates + from * 4,
    }),
  });
  return { first: range.first, blocks: own };
}

/** Place of the first number of a block in an array: its documents may begin inside a parsed block. */
const firstOf = ({ arena }: Session, { rowStart }: RawRows, array: number) =>
  array + 4 * (arena.i32[rowStart / 4] ?? 0);

/** Counts for each word of the table at address `table` the documents that have it. */
export async function countDocuments(
  session: Session,
  blocks: readonly RawBlock[],
  table: number,
): Promise<void> {
  const steps = blocks.map((block): Step => {
    return {
      op: 'word_documents',
      n: block.nonzeros,
      table,
      index: firstOf(session, block, block.index),
    };
  });
  await session.steps(steps);
}

/** `before`: tokens before unknown words were left out; `empty`: documents without a word. */
export type Counts = {
  readonly before: number;
  readonly tokens: number;
  readonly nonzeros: number;
  readonly empty: number;
};

const tokensOf = (session: Session, blocks: readonly RawRows[]) =>
  session.steps(
    blocks.map((block) => {
      return { op: 'i32_total', n: block.nonzeros, x: firstOf(session, block, block.count) };
    }),
  );

/**
 * This host's documents in their final form. A word becomes its number in `map`, an address (0: none), minus `base`;
 * words outside of 0 … `words` − 1 are left out.
 */
export async function finishBlocks(
  session: Session,
  blocks: readonly RawBlock[],
  {
    path,
    ...rules
  }: {
    readonly path: string;
    readonly base: number;
    readonly words: number;
    readonly map: number;
  },
): Promise<Pick<Corpus, 'blocks' | 'spill'> & { readonly counts: Counts }> {
  const { spill } = session;
  const before = sumOf(await tokensOf(session, blocks));
  if (before > TOKENS_MAX && spill === undefined) {
    const rule = `a host holds at most ${TOKENS_MAX} tokens; use more hosts or fewer documents`;
    throw new SystemError('ERR_LIMIT', `${path}: ${rule}; found ${before}`);
  }
  const entries = await session.steps(
    blocks.map(({ documents: rows, rowStart, index, count }) => {
      return { op: 'bag_rows', rows, ...rules, rowStart, index, count };
    }),
  );
  const done = blocks.map(({ documents, rowStart, index, count, target }, i) => {
    return { documents, rowStart, index, count, target, nonzeros: entries[i] ?? 0 };
  });
  const tokens = await tokensOf(session, done);
  const empties = await session.steps(
    done.map(({ documents: rows, rowStart }) => ({ op: 'bag_empty', rows, rowStart })),
  );
  return {
    blocks: done.map((block, i): CorpusBlock => ({ ...block, tokens: tokens[i] ?? 0 })),
    ...(spill && { spill: completed(spill) }),
    counts: { before, tokens: sumOf(tokens), nonzeros: sumOf(entries), empty: sumOf(empties) },
  };
}
