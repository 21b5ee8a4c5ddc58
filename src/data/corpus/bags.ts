// Corpora from files that have counts: lines of `word:count` (libsvm, lda-c), and entries
// `document word count` (UCI bag of words, Matrix Market).
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { BagRules } from '../parse/rules.ts';
import type { BagShape, MtxShape, Probe, Probes } from '../probe/shapes.ts';
import { mtxTriples, placeCoordinates } from '../load/coordinates.ts';
import { parseFiles, requireRows, type FilePlan } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { labelledBlocks, type RawBlock, type RawCorpus } from './blocks.ts';
import { documentColumns } from './columns.ts';
import { stopWordsOf } from './lexicon.ts';
import { requireSameColumns } from '../table/find-columns.ts';
import { plansOf, shapeOf } from '../table/profile.ts';
import { mapWords, vocabularyOf } from './vocabulary.ts';
import type { CorpusOptions } from './options.ts';
import { errorAt } from '../parse/codes.ts';
import { leastOf, mostOf } from '../../base/lists.ts';
import { filledWith } from '../../engine/memory/integer-arrays.ts';
import { parseShare } from '../load/shares.ts';
import { labelledAt } from '../../engine/dataset/targets.ts';

/** Defaults for corpora of counts, which lack these facts. */
const counts = {
  unknown: 0,
  dated: false,
  chosen: false,
  remedies: {
    noWords: 'a document needs a word with a count above 0',
    noneLeft: 'the vocabulary of the model, and --stop-words, leave out all that there are',
  },
};

type Loading = {
  readonly session: Session;
  readonly probes: Probes;
  readonly options: CorpusOptions;
  readonly vocabulary: readonly string[];
};

/**
 * Returns the corpus's vocabulary, and a map from the word ids in the blocks to vocabulary indices. `shift`: the id of
 * the first word in the blocks.
 */
async function wordsOf(loading: Loading, counted: number, shift: number) {
  const { session, options, vocabulary } = loading;
  const { like, stopWords = 'none' } = options;
  if (like === undefined) {
    if (stopWords !== 'none') return withoutStopWords(loading, stopWords, shift);
    return { words: counted, vocabulary, shift, map: 0 };
  }
  const { words, vocabulary: known } = like;
  if (known.length === 0 || vocabulary.length === 0) {
    return { words, vocabulary: known, shift, map: 0 };
  }
  const map = mapWords(session, vocabulary, { known, base: shift });
  return { words, vocabulary: known, shift: 0, map };
}

async function withoutStopWords({ session, vocabulary }: Loading, which: string, shift: number) {
  if (vocabulary.length === 0) {
    const rule = '--stop-words of counts needs --vocabulary, which says what the words are';
    throw new SystemError('ERR_CONFIG', rule);
  }
  const stop = new Set(await stopWordsOf(session, which, []));
  const known = vocabulary.filter((word) => !stop.has(word));
  const map = mapWords(session, vocabulary, { known, base: shift });
  return { words: known.length, vocabulary: known, shift: 0, map, chosen: true };
}

function bagPlan(probe: Probe, vocabulary: readonly string[], base: number): FilePlan {
  const { head } = probe.shape as BagShape;
  const size = vocabulary.length;
  // Whether word ids start at 0 or 1 may be unknown until the last entry, so the limit allows for both.
  const wordMax = size === 0 ? limits.columnsMax : size - 1 + (base < 0 ? 1 : base);
  const rules: BagRules = { kind: 'bags', head, least: base === 1 ? 1 : 0, wordMax };
  return { probe, rules, wording: { words: size } };
}

/** Whether word ids start at 0 or 1. −1: decided while parsing, as 0 if any entry has id 0, else 1. */
function baseOf({ probes, options }: Loading): -1 | 0 | 1 {
  if (probes[0].format === 'lda-c') return 0;
  const { like } = options;
  return like === undefined ? -1 : like.base === 1 ? 1 : 0;
}

async function loadLines(loading: Loading): Promise<RawCorpus> {
  const { session, probes, options, vocabulary } = loading;
  const wanted = baseOf(loading);
  const plansFrom = (base: number) => probes.map((probe) => bagPlan(probe, vocabulary, base));
  const parsed = await parseShare(session, plansFrom(wanted));
  const { pieces } = parsed;
  const lowest = leastOf(pieces, (piece) => piece.lowest);
  const base = wanted >= 0 ? wanted : lowest === 0 ? 0 : 1;
  const highest = mostOf(pieces, (piece) => piece.highest, base - 1);
  const counted = vocabulary.length || highest - base + 1;
  if (highest - base >= counted) {
    // Ids turned out to start at 0, so the highest is out of range. Parse again to report its line and column.
    await parseFiles(session, plansFrom(base));
  }
  const labelled = probes.some(({ shape }) => (shape as BagShape).head === 'label');
  const known = labelled ? options.like?.classes : [];
  const labels = await labelledBlocks(session, parsed, { known, named: false });
  return { base, ...labels, ...counts, ...(await wordsOf(loading, counted, base)) };
}

/**
 * Builds documents from a file of entries. When loading into memory, entries may come in any order. When spilling, they
 * must be sorted by document, as `sort -n` does, since sorting them here would take a second copy on disk.
 */
async function placeTriples(
  session: Session,
  probe: Probe,
  { documents, columns }: { readonly documents: number; readonly columns: number },
): Promise<RawBlock[]> {
  session.expect(2 * probe.bytes);
  const { rules, ...plan } = mtxTriples(probe, true);
  const inFile = session.spill !== undefined;
  const ordered = inFile ? { ...rules, ordered: 0 } : rules;
  const size = { rows: documents, columns };
  const placed = await placeCoordinates(session, { ...plan, rules: ordered }, size);
  const blocks = labelledAt(placed.blocks, filledWith(session.arena, documents, -1));
  let before = 0;
  return blocks.map(({ rows, value: count, x: _, ...block }): RawBlock => {
    before += rows;
    if (inFile && block.nonzeros > limits.documentEntriesMax) {
      const most = `a document that is read into a file has at most ${limits.documentEntriesMax}`;
      const rule = `${most} entries; read into memory, or cut it into parts`;
      const found = `document ${before} has ${block.nonzeros}`;
      throw new SystemError('ERR_LIMIT', `${probe.path}: ${rule}; found ${found}`);
    }
    return { ...block, count, documents: rows, names: [], dates: 0 };
  });
}

const anyId = 2 ** 31 - 2;

/** Adds the matrix dimensions to a probe. They are computed from the entries if the file does not state them. */
async function sizedOf({ session, vocabulary, options }: Loading, probe: Probe): Promise<Probe> {
  const { unsized, ...shape } = probe.shape as MtxShape;
  if (unsized === undefined) return probe;
  const open = { rows: anyId, columns: anyId, entries: Infinity };
  const plan = mtxTriples(
    { ...probe, shape: { ...shape, ...open, shift: { row: 0, column: 0 } } },
    true,
  );
  const { pieces, rows: lines } = await parseFiles(
    session,
    [{ ...plan, measured: true }],
    'shared',
  );
  requireRows(lines, probe.path);
  const base = options.like?.base ?? leastOf(pieces, (piece) => piece.lowestItem);
  const shift = {
    row: leastOf(pieces, (piece) => piece.lowest) === 0 ? 1 : 0,
    column: base === 0 ? 1 : 0,
  } as const;
  const row = mostOf(pieces, (piece) => piece.highest);
  const column = mostOf(pieces, (piece) => piece.highestItem);
  const { dataAt, dataLine, ...first } = unsized;
  // The first line is a size line if it equals the highest document, the highest word and the count of later lines.
  if (first.rows === row && first.columns === column && first.entries === lines - 1) {
    return { ...probe, dataAt, dataLine, shape: { ...shape, ...first, shift } };
  }
  const rows = row + shift.row;
  if (rows > limits.emptyRowsMax + lines) {
    const rule = 'documents are numbered from 1, and few numbers may be left out';
    throw new SystemError('ERR_DATA', `${probe.path}: ${rule}; found ${row} for ${lines} entries`);
  }
  const columns = Math.max(column + shift.column, vocabulary.length);
  return { ...probe, shape: { ...shape, rows, columns, entries: lines, shift } };
}

async function loadTriples(loading: Loading): Promise<RawCorpus> {
  const { session, probes, vocabulary } = loading;
  const [given, second] = probes;
  const { path } = given;
  if (second !== undefined) {
    const rule = `a corpus of this format is one file, and --vocabulary names its words`;
    throw new SystemError('ERR_CONFIG', `${path}: ${rule}; got ${second.path} too`);
  }
  const probe = await sizedOf(loading, given);
  const { rows: documents, columns, mirror, shift } = probe.shape as MtxShape;
  if (mirror !== undefined) {
    const rule = 'a corpus is documents × words, a general matrix';
    throw errorAt(path, 1, 1, rule, 'a symmetric one');
  }
  if (vocabulary.length > 0 && vocabulary.length !== columns) {
    const rule = `the vocabulary must have the ${columns} words that the size line promises`;
    throw new SystemError('ERR_DATA', `${path}: ${rule}; found ${vocabulary.length}`);
  }
  return {
    documents,
    named: false,
    blocks: await placeTriples(session, probe, { documents, columns }),
    base: shift?.column === 1 ? 0 : 1,
    ...counts,
    classes: [],
    warnings: [],
    ...(await wordsOf(loading, columns, 0)),
  };
}

async function loadCounts({ session, probes, options, ...loading }: Loading): Promise<RawCorpus> {
  const [{ path }] = probes;
  const { names, fields } = shapeOf(probes[0]);
  const found = documentColumns(probes[0], options);
  const { nameField: name, labelField: label } = found;
  requireSameColumns(probes);
  const beside = { ...found, columns: fields, forms: 0, lenient: 0, counts: true } as const;
  const plans = plansOf(probes, ({ delimiter }) => {
    return { kind: 'text', table: 0, cut: false, fields: { delimiter, ...beside } };
  });
  const parsed = await parseShare(session, plans);
  const own = names.filter((_, field) => field !== name && field !== label);
  const words = fields - (name < 0 ? 0 : 1) - (label < 0 ? 0 : 1);
  const vocabulary = own.length > 0 ? own : loading.vocabulary;
  if (vocabulary.length > 0 && vocabulary.length !== words) {
    const rule = `the vocabulary must have the ${words} words of the columns`;
    throw new SystemError('ERR_DATA', `${path}: ${rule}; found ${vocabulary.length}`);
  }
  const named = name >= 0;
  const labels = await labelledBlocks(session, parsed, { known: options.like?.classes, named });
  const known = await wordsOf({ session, probes, options, vocabulary }, words, 0);
  return { base: 0, ...labels, ...counts, ...known };
}

export async function loadBags(
  session: Session,
  probes: Probes,
  options: CorpusOptions,
): Promise<RawCorpus> {
  const vocabulary = await vocabularyOf(session, options.vocabulary);
  const loading = { session, probes, options, vocabulary };
  const { format } = probes[0];
  if (format === 'csv') return loadCounts(loading);
  return format === 'bow' || format === 'mtx' ? loadTriples(loading) : loadLines(loading);
}
