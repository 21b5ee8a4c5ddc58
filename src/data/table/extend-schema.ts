// Extends the schema of a saved model for a warm start: the batch's new categories, choices and words are appended to
// the known ones, and late-columns.ts adds its new columns. Column types, codes, tf-idf weights and date parts stay as they were.
//
//   saved      size   region=north  region=south               age
//   extended   size   region=north  region=south  region=east  age        later features move to the right
import { findIndices, formatTruncatedList, upTo } from '../../base/lists.ts';
import { limits } from '../../base/limits.ts';
import { findCategory, indexCategories } from '../cells/categories.ts';
import { splitChoices } from '../cells/multi-value.ts';
import { trimInvisible } from '../cells/to-ascii.ts';
import { MIN_DF } from '../corpus/lexicon.ts';
import { isBigram } from '../parse/word.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import type { Probes } from '../probe/shapes.ts';
import type { FeatureTally } from './warnings.ts';
import type { ColumnStats } from './column-stats.ts';
import { DEFAULT_MAX_CATEGORIES } from './infer-column.ts';
import { addLateColumns, listCandidates, selectFilled } from './late-columns.ts';
import { matchSchema } from './match.ts';
import { asCsvShape, keepsMarkers, profileTable } from './profile.ts';
import {
  featureWidth,
  hasRecurringValues,
  sourceColumnName,
  MAX_CODES,
  type FeatureColumn,
  type Schema,
  type WordsColumn,
} from '../../engine/dataset/schema.ts';
import { hasDigitWord } from './tags.ts';
import { computeIdf, countColumnWords, selectNewWords } from './vocabularies.ts';

/** True for a column of categories. The categories of a date part are complete from the start. */
const isCategorical = (feature: FeatureColumn) =>
  'categories' in feature && feature.part === undefined;

/** Appends the column's new texts, up to `maxCategories` categories. If there are more, the most frequent ones are taken. */
function appendCategories(known: readonly string[], { texts }: ColumnStats, maxCategories: number) {
  const seen = new Set(known.map(trimInvisible));
  const indices = indexCategories(known);
  const added = [...texts.keys()]
    .filter((text) => findCategory(indices, text) === undefined)
    .sort()
    .filter((text) => seen.size < seen.add(trimInvisible(text)).size)
    .sort((a, b) => texts.get(b)! - texts.get(a)!)
    .slice(0, Math.max(0, maxCategories - known.length));
  return [...known, ...added.sort()];
}

function extendCategories(
  feature: FeatureColumn,
  column: ColumnStats,
  { manyCategories, table }: SamplesOptions,
): FeatureColumn {
  if (feature.kind === 'code') {
    const limit =
      manyCategories === true || feature.categories.length > MAX_CODES
        ? limits.categoriesMax
        : MAX_CODES;
    return { ...feature, categories: appendCategories(feature.categories, column, limit) };
  }
  if (feature.kind !== 'category') return feature;
  // A small first batch takes an identifier for categories. Only such a column has a limit: a first fit has none for a named one.
  const { length } = feature.categories;
  const isIdentifier =
    length <= limits.categoriesMax &&
    table?.categorical === undefined &&
    !hasRecurringValues(length, feature.cells ?? Infinity);
  const limit = isIdentifier ? limits.categoriesMax : Infinity;
  const categories = appendCategories(feature.categories, column, limit);
  // `layOut` sets the position of the indicator.
  return { ...feature, categories, ...(column.missing > 0 && { missing: 0 }) };
}

/** Appends the new words of the batch, with their tf-idf weights. */
async function extendWords(
  session: Session,
  probes: Probes,
  { feature, column }: { readonly feature: WordsColumn; readonly column: ColumnStats },
  { keepsColumns = false, comparesRows = false, table }: SamplesOptions,
): Promise<WordsColumn> {
  const { words, rarity, cells } = feature;
  const mark = session.arena.mark();
  const batch = await countColumnWords(session, probes, {
    areIds: hasDigitWord(words),
    separator: feature.separator,
    field: column.at,
    rows: column.rows,
    pairs: words.some(isBigram) || (cells !== undefined && table?.phrases === true),
    // Stored rows have lost their rare words. New rows that kept theirs would be further from every query.
    keepsRare: !keepsColumns && !comparesRows,
  });
  session.arena.release(mark);
  const added = selectNewWords(batch, new Set(words));
  const limit = [limits.wordsMax, limits.openVocabularyMax].find(
    (size) => words.length < size && words.length + added.length >= size,
  );
  if (limit !== undefined) {
    const which = limit === limits.wordsMax ? 'no more' : 'only those that occur in two rows';
    const text = `warm start: ${feature.name} has reached ${limit} words; later batches add ${which}`;
    session.notify({ text, doubt: true });
  }
  // A column without earlier cells has its words from this batch.
  const seen = new Set(batch.words);
  const singletons = [
    ...(feature.singletons ?? []).filter((i) => cells === 0 || !seen.has(words[i]!)),
    ...findIndices(added, (i) => batch.documents[i]! < MIN_DF).map((i) => words.length + i),
  ];
  const findRarity = (i: number) => computeIdf(batch.documents[i]!, (cells ?? 0) + column.rows);
  return {
    ...feature,
    words: [...words, ...added.map((i) => batch.words[i]!)],
    ...(rarity && { rarity: [...rarity, ...added.map(findRarity)] }),
    ...((feature.singletons ?? singletons.length > 0) && { singletons }),
    ...(batch.isCut && cells !== undefined && { cut: true }),
  };
}

/** A feature for each new choice of the multiple-choice columns. `columns`: the batch's column of each feature. */
function findNewChoices(features: readonly FeatureColumn[], columns: readonly ColumnStats[]) {
  const names = new Set(features.map(({ name }) => name));
  const fields = new Set<number>();
  return features.flatMap((feature, i): FeatureColumn[] => {
    const { part, at } = feature;
    if (part?.of !== 'choice' || fields.size === fields.add(at).size) return [];
    const choices = [...columns[i]!.texts.keys()].flatMap((text) =>
      splitChoices(text, part.separator),
    );
    return choices.sort().flatMap((choice) => {
      const name = `${part.column}: ${choice}`;
      if (names.size === names.add(name).size) return [];
      return [
        { ...feature, name, part: { ...part, choice }, ...('mean' in feature && { mean: 0 }) },
      ];
    });
  });
}

/** Assigns consecutive data columns to the features. */
function layOut(features: readonly FeatureColumn[]): FeatureColumn[] {
  let end = 0;
  return features.map((feature) => {
    const to = end;
    end += featureWidth(feature);
    return { ...feature, to, ...(feature.missing !== undefined && { missing: end - 1 }) };
  });
}

type ExtendOptions = SamplesOptions & {
  /** See `Schema.missingValues`. */
  readonly codes: readonly string[];
};

const canGrow = (feature: FeatureColumn) =>
  isCategorical(feature) || feature.kind === 'words' || feature.part?.of === 'choice';

/** The schema with the columns that the batch adds. */
async function addColumns(session: Session, probes: Probes, saved: Schema, options: ExtendOptions) {
  const all = listCandidates(probes[0], saved, options);
  if (all.size === 0) return saved;
  const profileOptions = {
    asTexts: [],
    distinctMax: DEFAULT_MAX_CATEGORIES + 1,
    codes: options.codes,
    unlimited: [],
    skipped: upTo(asCsvShape(probes[0]).fields).filter((at) => !all.has(at)),
  };
  const candidates = selectFilled(all, await profileTable(session, probes, profileOptions));
  if (!options.keepsColumns)
    return addLateColumns(session, probes, { schema: saved, candidates }, options);
  const names = [...candidates.values()].flatMap((column) =>
    column?.why === 'empty' ? column.name : [],
  );
  const text = `warm start: this model cannot add columns, so it ignores ${formatTruncatedList(names)}; train a new model to use them`;
  if (names.length > 0) session.notify({ text, doubt: true });
  return saved;
}

/** The features with the batch's new categories, words and choices. */
async function extendFeatures(
  session: Session,
  probes: Probes,
  schema: Schema,
  options: ExtendOptions,
) {
  const { fields } = matchSchema(probes[0], schema);
  const grows = (feature: FeatureColumn, i: number) => fields[i]! >= 0 && canGrow(feature);
  if (!schema.features.some(grows)) return schema.features;
  const asTexts = fields.filter((field, i) => field >= 0 && isCategorical(schema.features[i]!));
  const withMarkers = keepsMarkers(session, probes, options) ? asTexts : [];
  const profileOptions = {
    asTexts,
    withMarkers,
    distinctMax: limits.categoriesMax,
    codes: options.codes,
  };
  const profiled = await profileTable(session, probes, profileOptions);
  const columns = fields.map((field) => profiled[field]!);
  const features: FeatureColumn[] = [];
  for (const [i, feature] of schema.features.entries()) {
    const column = columns[i]!;
    if (!grows(feature, i)) features.push(feature);
    else if (feature.kind !== 'words') features.push(extendCategories(feature, column, options));
    else features.push(await extendWords(session, probes, { feature, column }, options));
  }
  // Sparse rows of a table without names are not sorted, so its features must stay in the order of its fields.
  return schema.named ? [...features, ...findNewChoices(features, columns)] : features;
}

/** Returns the extended schema. */
export async function extendSchema(
  session: Session,
  probes: Probes,
  saved: Schema,
  options: ExtendOptions,
): Promise<Schema> {
  const schema = await addColumns(session, probes, saved, options);
  const features = await extendFeatures(session, probes, schema, options);
  const known = new Set(saved.features.map(({ at }) => at));
  const added = new Set(
    features.flatMap((feature) =>
      known.has(feature.at) ? [] : sourceColumnName(feature) || `${feature.at}`,
    ),
  );
  const text = `warm start: the model now also uses ${formatTruncatedList([...added])}`;
  if (added.size > 0) session.notify({ text, doubt: false });
  const isSame =
    features.length === saved.features.length &&
    features.every((feature, i) => featureWidth(feature) === featureWidth(saved.features[i]!));
  return { ...schema, features: isSame ? keepPositions(features, saved) : layOut(features) };
}

/** Keeps the saved positions, which need not be consecutive in a model that another program has written. */
const keepPositions = (features: readonly FeatureColumn[], saved: Schema): FeatureColumn[] =>
  features.map((feature, i) =>
    feature.kind === 'code' || feature.kind === 'words' ? feature : saved.features[i]!,
  );

/** Moves the last date of each date column on to that of the batch. */
export function updateLastDates(schema: Schema, cells: readonly FeatureTally[]): Schema {
  if (cells.length === 0) return schema;
  const latest = new Map(cells.map(({ feature, largest }) => [feature.to, largest]));
  const features = schema.features.map((feature) => {
    if (feature.kind !== 'date' || feature.last === undefined) return feature;
    return { ...feature, last: Math.max(feature.last, latest.get(feature.to) ?? -Infinity) };
  });
  return { ...schema, features };
}
