// Corpora from files that have counts: lines of `word:count` (libsvm, lda-c), and entries
// `document word count` (UCI bag of words, Matrix Market).
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import type { BagRules } from '../parse/rules.ts';
import type { BagShape, MtxShape, Probe, Probes } from '../probe/shapes.ts';
import { createMtxPlan, loadCoordinates } from '../load/coordinates.ts';
import { parseFiles, requireRows } from '../load/files.ts';
import type { FilePlan } from '../load/parse-tasks.ts';
import type { Session } from '../load/session.ts';
import { labelBlocks, type RawBlock, type RawCorpus } from './blocks.ts';
import { findDocumentColumns } from './columns.ts';
import { previewCorpus } from './size-preview.ts';
import { expandStopWords, readStopWords } from './text-rules.ts';
import { requireSameColumns } from '../table/find-columns.ts';
import { createTablePlans, asCsvShape } from '../table/profile.ts';
import { mapWords, normalizeWord, readVocabulary } from './vocabulary.ts';
import type { CorpusOptions } from './options.ts';
import { positionedError } from '../parse/codes.ts';
import { allocateFilled } from '../../engine/memory/integer-arrays.ts';
import { parseShare } from '../load/shares.ts';
import { withLabelsAt } from '../../engine/dataset/targets.ts';
import { declareRows } from '../../base/row-counts.ts';
import { listTidyNotes } from '../tidy/findings.ts';

const countCorpusDefaults = {
  unknown: 0,
  dated: false,
  chosen: false,
  remedies: {
    noWords: 'a document needs a word with a count above 0',
    noneLeft: msg`the model's vocabulary and --stop-words exclude all words`,
  },
};

type LoadContext = {
  readonly session: Session;
  readonly probes: Probes;
  readonly options: CorpusOptions;
  readonly vocabulary: readonly string[];
};

/**
 * Returns the corpus's vocabulary, and a map from the word ids in the blocks to vocabulary indices. `shift`: the id of
 * the first word in the blocks.
 */
async function resolveVocabulary(context: LoadContext, wordCount: number, shift: number) {
  const { session, options, vocabulary } = context;
  const { like, stopWords = 'none' } = options;
  if (like === undefined) {
    if (stopWords !== 'none') return removeStopWords(context, stopWords, shift);
    return { words: wordCount, vocabulary, shift, map: 0 };
  }
  const { words, vocabulary: known } = like;
  if (known.length === 0 || vocabulary.length === 0) {
    return { words, vocabulary: known, shift, map: 0 };
  }
  const map = mapWords(session, vocabulary, { known, base: shift });
  return { words, vocabulary: known, shift: 0, map };
}

async function removeStopWords(
  { session, vocabulary, options }: LoadContext,
  stopWords: NonNullable<CorpusOptions['stopWords']>,
  shift: number,
) {
  if (vocabulary.length === 0) {
    const rule = msg`with word counts, --stop-words needs --vocabulary`;
    throw new SystemError('ERR_CONFIG', rule);
  }
  const stop = new Set(expandStopWords(await readStopWords(session, stopWords)));
  const known = vocabulary.filter(
    (word) => !stop.has(options.keepsRawWords === true ? word : normalizeWord(word)),
  );
  const map = mapWords(session, vocabulary, { known, base: shift });
  return { words: known.length, vocabulary: known, shift: 0, map, chosen: true };
}

function createBagPlan(probe: Probe, vocabulary: readonly string[], base: number): FilePlan {
  const { head } = probe.shape as BagShape;
  const size = vocabulary.length;
  // Whether word ids start at 0 or 1 may be unknown until the last entry, so the limit allows for both.
  const wordMax = size === 0 ? limits.columnsMax : size - 1 + (base < 0 ? 1 : base);
  const rules: BagRules = { kind: 'bags', head, least: base === 1 ? 1 : 0, wordMax };
  return { probe, rules, wording: { words: size } };
}

/** Whether word ids start at 0 or 1. −1: decided while parsing, as 0 if any entry has id 0, else 1. */
function resolveWordBase({ probes, options }: LoadContext): -1 | 0 | 1 {
  if (probes[0].format === 'lda-c') return 0;
  const { like } = options;
  return like === undefined ? -1 : like.base === 1 ? 1 : 0;
}

async function loadLines(context: LoadContext): Promise<RawCorpus> {
  const { session, probes, options, vocabulary } = context;
  const requestedBase = resolveWordBase(context);
  const createPlans = (base: number) =>
    probes.map((probe) => createBagPlan(probe, vocabulary, base));
  const plans = createPlans(requestedBase);
  await previewCorpus(session, plans, options);
  const parsed = await parseShare(session, plans);
  const { lowest } = parsed.extent;
  const base = requestedBase >= 0 ? requestedBase : lowest === 0 ? 0 : 1;
  const highest = Math.max(parsed.extent.highest, base - 1);
  const wordCount = vocabulary.length || highest - base + 1;
  if (highest - base >= wordCount) {
    // Ids turned out to start at 0, so the highest is out of range. Parse again to report its line and column.
    await parseFiles(session, createPlans(base));
  }
  const labelled = probes.some(({ shape }) => (shape as BagShape).head === 'label');
  const known = labelled ? options.like?.classes : [];
  const labels = await labelBlocks(session, parsed, { known, named: false });
  return {
    base,
    ...labels,
    ...countCorpusDefaults,
    ...(await resolveVocabulary(context, wordCount, base)),
  };
}

/**
 * Builds documents from a file of entries. When loading into memory, entries may come in any order. When spilling, they
 * must be sorted by document, as `sort -n` does, since sorting them here would take a second copy on disk.
 */
async function buildDocuments(
  session: Session,
  probe: Probe,
  { documents, columns }: { readonly documents: number; readonly columns: number },
): Promise<RawBlock[]> {
  session.setTotalBytes(2 * probe.bytes);
  const { rules, ...plan } = createMtxPlan(probe, true);
  const inFile = session.spill !== undefined;
  const ordered = inFile ? { ...rules, ordered: 0 } : rules;
  const size = { rows: documents, columns };
  const loaded = await loadCoordinates(session, { ...plan, rules: ordered }, size);
  const blocks = withLabelsAt(loaded.blocks, allocateFilled(session.arena, documents, -1));
  let before = 0;
  return blocks.map(({ rows, value: count, x: _, ...block }): RawBlock => {
    before += rows;
    if (inFile && block.nonzeros > limits.documentEntriesMax) {
      const limit = `a document kept on disk can have at most ${limits.documentEntriesMax}`;
      const rule = `${limit} entries; load it into memory, or split it`;
      const actual = `document ${before} has ${block.nonzeros}`;
      throw new SystemError('ERR_LIMIT', `${probe.path}: ${rule}; found ${actual}`);
    }
    return { ...block, count, documents: rows, names: [], dates: 0 };
  });
}

const MAX_ID = 2 ** 31 - 2;

/** Adds the matrix dimensions to a probe. They are computed from the entries if the file does not state them. */
async function resolveDimensions(
  { session, vocabulary, options }: LoadContext,
  probe: Probe,
): Promise<Probe> {
  const { unsized, ...shape } = probe.shape as MtxShape;
  if (unsized === undefined) return probe;
  const unbounded = { rows: MAX_ID, columns: MAX_ID, entries: Infinity };
  const plan = createMtxPlan(
    { ...probe, shape: { ...shape, ...unbounded, shift: { row: 0, column: 0 } } },
    true,
  );
  const { extent, rows: lines } = await parseFiles(
    session,
    [{ ...plan, measured: true }],
    'shared',
  );
  requireRows(lines, probe.path);
  const base = options.like?.base ?? extent.lowestItem;
  const shift = {
    row: extent.lowest === 0 ? 1 : 0,
    column: base === 0 ? 1 : 0,
  } as const;
  const row = extent.highest;
  const column = extent.highestItem;
  const { dataAt, dataLine, ...first } = unsized;
  // The first line is a size line if it equals the highest document, the highest word and the count of later lines.
  if (first.rows === row && first.columns === column && first.entries === lines - 1) {
    return { ...probe, dataAt, dataLine, shape: { ...shape, ...first, shift } };
  }
  const rows = row + shift.row;
  if (rows > limits.emptyRowsMax + lines) {
    const rule = 'documents must be numbered from 1, with few gaps';
    throw new SystemError('ERR_DATA', `${probe.path}: ${rule}; found ${row} for ${lines} entries`);
  }
  const columns = Math.max(column + shift.column, vocabulary.length);
  return { ...probe, shape: { ...shape, rows, columns, entries: lines, shift } };
}

async function loadTriples(context: LoadContext): Promise<RawCorpus> {
  const { session, probes, vocabulary } = context;
  const [firstProbe, second] = probes;
  const { path } = firstProbe;
  if (second !== undefined) {
    const rule = msg`a corpus of this format is one file, and --vocabulary names its words`;
    throw new SystemError('ERR_CONFIG', msg`${path}: ${rule}; got ${second.path} too`);
  }
  const probe = await resolveDimensions(context, firstProbe);
  const { rows: documents, columns, mirror, shift } = probe.shape as MtxShape;
  if (mirror !== undefined) {
    const rule = 'a corpus is documents × words, a general matrix';
    throw positionedError(path, 1, 1, rule, 'a symmetric one');
  }
  if (vocabulary.length > 0 && vocabulary.length !== columns) {
    const rule = `the vocabulary must have the ${columns} words declared in the size line`;
    throw new SystemError('ERR_DATA', `${path}: ${rule}; found ${vocabulary.length}`);
  }
  await previewCorpus(session, [createMtxPlan(probe, true)], context.options, documents);
  return {
    documents,
    rowCounts: declareRows(documents),
    named: false,
    first: 0,
    blocks: await buildDocuments(session, probe, { documents, columns }),
    base: shift?.column === 1 ? 0 : 1,
    ...countCorpusDefaults,
    classes: [],
    warnings: [],
    ...(await resolveVocabulary(context, columns, 0)),
  };
}

async function loadCounts({
  session,
  probes,
  options,
  ...context
}: LoadContext): Promise<RawCorpus> {
  const [{ path }] = probes;
  const { names, fields } = asCsvShape(probes[0]);
  const roles = findDocumentColumns(probes[0], options);
  const { nameField: name, labelField: label } = roles;
  requireSameColumns(probes);
  const fieldRules = { ...roles, columns: fields, forms: 0, lenient: 0, counts: true } as const;
  const plans = createTablePlans(probes, ({ delimiter }) => {
    return { kind: 'text', table: 0, cut: false, fields: { delimiter, ...fieldRules } };
  });
  await previewCorpus(session, plans, options);
  const parsed = await parseShare(session, plans);
  const wordNames = names.filter((_, field) => field !== name && field !== label);
  const words = fields - (name < 0 ? 0 : 1) - (label < 0 ? 0 : 1);
  const vocabulary = wordNames.length > 0 ? wordNames : context.vocabulary;
  if (vocabulary.length > 0 && vocabulary.length !== words) {
    const rule = `the vocabulary must have the ${words} words of the columns`;
    throw new SystemError('ERR_DATA', `${path}: ${rule}; found ${vocabulary.length}`);
  }
  const named = name >= 0;
  const labels = await labelBlocks(session, parsed, { known: options.like?.classes, named });
  const known = await resolveVocabulary({ session, probes, options, vocabulary }, words, 0);
  const warnings = [...listTidyNotes(probes, parsed.rowCounts.skipped), ...labels.warnings];
  return { base: 0, ...labels, ...countCorpusDefaults, ...known, warnings };
}

export async function loadBags(
  session: Session,
  probes: Probes,
  options: CorpusOptions,
): Promise<RawCorpus> {
  const vocabulary = await readVocabulary(session, options.vocabulary);
  const context = { session, probes, options, vocabulary };
  const { format } = probes[0];
  if (format === 'csv') return loadCounts(context);
  return format === 'bow' || format === 'mtx' ? loadTriples(context) : loadLines(context);
}
