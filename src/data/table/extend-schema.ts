// Extends the schema of a saved model for a warm start: the batch's new categories, choices and words are appended to
// the known ones. Everything else stays as it was fitted: column types, codes, fill values, tf-idf weights, date parts.
//
//   saved      size   region=north  region=south               age
//   extended   size   region=north  region=south  region=east  age        later features move to the right
import { limits } from '../../base/limits.ts';
import { findCategory, indexCategories } from '../cells/categories.ts';
import { splitChoices } from '../cells/multi-value.ts';
import { trimInvisible } from '../cells/to-ascii.ts';
import { isBigram } from '../parse/word.ts';
import type { Session } from '../load/session.ts';
import type { Probes } from '../probe/shapes.ts';
import type { FeatureTally } from './warnings.ts';
import type { ColumnStats } from './column-stats.ts';
import { matchSchema } from './match.ts';
import { profileDataRows } from './profile.ts';
import {
  featureWidth,
  MAX_CODES,
  type FeatureColumn,
  type Schema,
  type WordsColumn,
} from '../../engine/dataset/schema.ts';
import { hasDigitWord } from './tags.ts';
import { countColumnWords } from './vocabularies.ts';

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
  takesMany: boolean,
): FeatureColumn {
  if (feature.kind === 'code') {
    const limit =
      takesMany || feature.categories.length > MAX_CODES ? limits.categoriesMax : MAX_CODES;
    return { ...feature, categories: appendCategories(feature.categories, column, limit) };
  }
  if (feature.kind !== 'category') return feature;
  const categories = appendCategories(feature.categories, column, limits.categoriesMax);
  // `layOut` sets the position of the indicator.
  return { ...feature, categories, ...(column.missing > 0 && { missing: 0 }) };
}

/** Appends the words that occur in several rows of the batch. Their tf-idf weights come from the batch. */
async function extendWords(
  session: Session,
  probes: Probes,
  feature: WordsColumn,
  { at: field, rows }: ColumnStats,
): Promise<WordsColumn> {
  const { words, rarity } = feature;
  const mark = session.arena.mark();
  const batch = await countColumnWords(session, probes, {
    areIds: hasDigitWord(feature.words),
    separator: feature.separator,
    field,
    rows,
    pairs: words.some(isBigram),
  });
  session.arena.release(mark);
  const known = new Set(words);
  const isNew = (_: unknown, i: number) => !known.has(batch.words[i]!);
  return {
    ...feature,
    words: [...words, ...batch.words.filter(isNew)],
    ...(rarity && { rarity: [...rarity, ...batch.rarity.filter(isNew)] }),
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

/** Returns the extended schema. `codes`: see `Schema.missingValues`. `takesMany`: a coded column may outgrow a byte. */
export async function extendSchema(
  session: Session,
  probes: Probes,
  schema: Schema,
  { codes, takesMany }: { readonly codes: readonly string[]; readonly takesMany: boolean },
): Promise<Schema> {
  const { fields } = matchSchema(probes[0], schema);
  const canGrow = (feature: FeatureColumn, i: number) =>
    fields[i]! >= 0 &&
    (isCategorical(feature) || feature.kind === 'words' || feature.part?.of === 'choice');
  if (!schema.features.some(canGrow)) return schema;
  const asTexts = fields.filter((field, i) => field >= 0 && isCategorical(schema.features[i]!));
  const profileOptions = { asTexts, distinctMax: limits.categoriesMax, codes };
  const profiled = await profileDataRows(session, probes, profileOptions);
  const columns = fields.map((field) => profiled.columns[field]!);
  const features: FeatureColumn[] = [];
  for (const [i, feature] of schema.features.entries()) {
    if (!canGrow(feature, i)) features.push(feature);
    else if (feature.kind !== 'words')
      features.push(extendCategories(feature, columns[i]!, takesMany));
    else features.push(await extendWords(session, probes, feature, columns[i]!));
  }
  // Sparse rows of a table without names are not sorted, so its features must stay in the order of its fields.
  if (schema.named) features.push(...findNewChoices(features, columns));
  const isSame =
    features.length === schema.features.length &&
    features.every((feature, i) => featureWidth(feature) === featureWidth(schema.features[i]!));
  return { ...schema, features: isSame ? keepPositions(features, schema) : layOut(features) };
}

/** Keeps the saved positions, which need not be consecutive in a model that another program has written. */
const keepPositions = (features: readonly FeatureColumn[], saved: Schema): FeatureColumn[] =>
  features.map((feature, i) => (feature.kind === 'code' ? feature : saved.features[i]!));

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
