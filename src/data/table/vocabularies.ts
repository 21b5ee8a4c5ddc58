// Vocabularies of a table's text columns, and the word tables that their cells are encoded with.
import { throwConfigError, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { assignWordIds, createLexicon, MIN_DF } from '../corpus/lexicon.ts';
import { findIndices } from '../../base/lists.ts';
import { parseFiles } from '../load/files.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import { formatFieldName } from '../parse/codes.ts';
import { fieldNeed } from '../parse/needs.ts';
import { SEGMENTED_FLAG } from '../parse/segment-words.ts';
import type { Probes } from '../probe/shapes.ts';
import type { InferredTable } from './infer-types.ts';
import type { WordMapping } from './field-mapping.ts';
import { createTablePlans, asCsvShape } from './profile.ts';
import type { Vocabulary } from '../../engine/dataset/schema.ts';
import { hasDigitWord } from './tags.ts';

/** Inverse document frequency, ln((1 + rows) / documents), to six digits. It is near 0 for a word in every row. */
export const computeIdf = (documents: number, rows: number) =>
  Number(Math.log((1 + rows) / documents).toPrecision(6));

/** The word table of a known vocabulary. */
export async function createKnownLexicon(
  session: Session,
  probes: Probes,
  { words: known, separator }: Vocabulary,
): Promise<WordMapping> {
  const minLength = hasDigitWord(known) ? 1 : undefined;
  const { table, stops } = await createLexicon(session, probes, {
    known,
    minLength,
    separator,
    numbers: true,
  });
  return { table, map: 0, shift: stops };
}

/**
 * The indices of the words that join a vocabulary. A word in one row of a batch may recur in later ones, and its count would
 * then be lost. So it joins too, unless the batch or the vocabulary is large.
 */
export function selectNewWords(
  {
    words,
    documents,
  }: { readonly words: readonly string[]; readonly documents: readonly number[] },
  known: ReadonlySet<string>,
): readonly number[] {
  const all = findIndices(words, (word) => !known.has(word));
  const recurring = all.filter((i) => documents[i]! >= MIN_DF);
  const areFew = all.length - recurring.length <= limits.batchRareWordsMax;
  const added = areFew && known.size < limits.openVocabularyMax ? all : recurring;
  return added.slice(0, Math.max(0, limits.wordsMax - known.size));
}

/** Finds the words of a text column that occur in several rows, or with `keepsRare` in any, and their numbers of rows. */
export async function countColumnWords(
  session: Session,
  probes: Probes,
  {
    field,
    rows,
    pairs,
    areIds,
    separator,
    keepsRare,
  }: {
    readonly keepsRare: boolean;
    readonly field: number;
    readonly rows: number;
    readonly pairs: boolean;
    readonly areIds: boolean;
    readonly separator: string | undefined;
  },
) {
  const readsAllRows = session.world.size === 1 || session.whole;
  const tokens = areIds ? { minLength: 1 } : { pairs };
  const lexicon = await createLexicon(session, probes, {
    known: [],
    ...tokens,
    separator,
    numbers: true,
  });
  const { table } = lexicon;
  const needs = new Uint8Array(asCsvShape(probes[0]).fields);
  needs[field] = fieldNeed.used | fieldNeed.words;
  const rules = {
    kind: 'words',
    field,
    hasTags: separator !== undefined,
    table,
    needs,
    codes: [],
  } as const;
  const plans = createTablePlans(probes, (form) => ({ ...rules, ...form }));
  const { notes } = await parseFiles(session, plans, readsAllRows ? 'whole' : 'shared');
  const counted = {
    path: probes[0].path,
    documents: rows,
    blocks: [],
    alone: readsAllRows,
    ...(keepsRare && { minDf: 1 }),
  };
  const { vocabulary, documentsWith, map, shift } = await assignWordIds(session, lexicon, counted);
  return {
    words: vocabulary,
    documents: documentsWith,
    isCut: (notes & SEGMENTED_FLAG) !== 0,
    // A host that read only its share has an incomplete word table.
    numbering: readsAllRows && !keepsRare ? { table, map, shift } : undefined,
  };
}

/**
 * Builds a vocabulary and a word table for each text column. A vocabulary holds the words that occur in several rows; for
 * a first batch see `selectNewWords`. Such a batch may have none, and the column then counts as empty.
 * @throws ERR_CONFIG for options about words if the table has no text column
 */
export async function fitVocabularies(
  session: Session,
  probes: Probes,
  { columns, judged }: InferredTable,
  { table = {}, isIncremental = false }: Pick<SamplesOptions, 'table' | 'isIncremental'>,
) {
  const { tfIdf, phrases: pairs = false } = table;
  const fields = findIndices(columns, ({ at }) => judged.get(at)?.kind === 'words');
  const wordOption = tfIdf === true ? msg`--tf-idf` : pairs ? msg`--phrases` : undefined;
  const awaitsTexts = isIncremental && table.text !== undefined;
  if (fields.length === 0 && wordOption !== undefined && !awaitsTexts) {
    throwConfigError(
      msg`${wordOption} applies to text columns, but there are none: select them with --text`,
    );
  }
  const words = new Map<number, Vocabulary>();
  const lexicons = new Map<number, WordMapping>();
  const [first] = probes;
  const rows = columns[0]?.rows ?? 0;
  for (const field of fields) {
    const type = judged.get(columns[field]!.at);
    const { areIds = false, separator } = type?.kind === 'words' ? type : {};
    const counted = await countColumnWords(session, probes, {
      field,
      rows,
      pairs,
      areIds,
      separator,
      keepsRare: isIncremental,
    });
    const { isCut: isSegmented, numbering } = counted;
    const selected = selectNewWords(counted, new Set());
    const vocabulary = selected.map((i) => counted.words[i]!);
    if (vocabulary.length === 0 && isIncremental) {
      judged.set(field, { kind: 'out', why: 'empty' });
      continue;
    }
    if (vocabulary.length === 0) {
      const rule = `column ${formatFieldName(asCsvShape(first), field)} has no word that occurs in two rows`;
      throw new SystemError('ERR_DATA', msg`${first.path}: ${rule}; exclude it with --drop`);
    }
    const singletons = findIndices(selected, (i) => counted.documents[i]! < MIN_DF);
    const cut = isSegmented && { cut: true as const };
    const fitted = {
      words: vocabulary,
      ...(tfIdf && { rarity: selected.map((i) => computeIdf(counted.documents[i]!, rows)) }),
      ...(singletons.length > 0 && { singletons }),
      ...cut,
      ...(separator && { separator }),
    };
    words.set(field, fitted);
    lexicons.set(field, numbering ?? (await createKnownLexicon(session, probes, fitted)));
  }
  return { words, lexicons };
}
