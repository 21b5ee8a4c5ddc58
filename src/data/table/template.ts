// Gives the columns of a training set the types that they have in another model's schema, its template. Categories,
// vocabularies, means and offsets are still fitted to the new rows.
import { groupBy } from '../../base/lists.ts';
import type { FeatureColumn } from '../../engine/dataset/schema.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import type { Probe } from '../probe/shapes.ts';
import type { ColumnStats } from './column-stats.ts';
import type { ColumnType, TypeInference } from './column-type.ts';
import { inferChoices, needsTexts } from './derived-features.ts';
import { listCategories } from './infer-column.ts';
import { matchSchema } from './match.ts';
import { adaptFeatureToFile } from './saved-formats.ts';
import { hasDigitWord, inferTags } from './tags.ts';

/** The schema whose types a training set takes; undefined if they are inferred, or the rows are for a trained model. */
export const findTemplate = ({ like, template }: Pick<SamplesOptions, 'like' | 'template'>) =>
  like === undefined ? template?.schema : undefined;

function readChoices(column: ColumnStats, features: readonly FeatureColumn[]): ColumnType {
  const parts = features.flatMap(({ part }) => (part?.of === 'choice' ? [part] : []));
  const { separator, list } = parts[0]!;
  const found = (inferTags(column, {}) ?? inferChoices(column))?.type;
  if (found?.kind === 'choices' && found.separator === separator && found.list === list)
    return found;
  const choices = parts.map(({ choice }) => choice);
  return { kind: 'choices', choices, separator, ...(list && { list }) };
}

function readType(
  column: ColumnStats,
  features: readonly FeatureColumn[],
  file: Parameters<typeof adaptFeatureToFile>[2],
): ColumnType {
  const first = adaptFeatureToFile(features[0]!, column, file);
  if (first.part?.of === 'choice') return readChoices(column, features);
  if (first.kind === 'category' || first.kind === 'code') return listCategories(column);
  if (first.kind === 'words') {
    const { separator, words } = first;
    return { kind: 'words', ...(separator ? { separator } : { areIds: hasDigitWord(words) }) };
  }
  const { kind, form = {} } = first;
  if (first.part?.of === 'number') return { kind: 'numbers', count: features.length, form };
  if (kind === 'date') return { kind, form, parts: features.flatMap(({ part }) => part?.of ?? []) };
  return kind === 'truth' ? { kind } : { kind, form };
}

/** Matches the file with the template, if there is one. @throws ERR_DATA if the file lacks one of its features */
export function openTemplate({ texts }: Session, probe: Probe, options: SamplesOptions) {
  const schema = findTemplate(options);
  if (schema === undefined) return undefined;
  const { fields, notes, doubts } = matchSchema(probe, schema);
  const fieldByFeature = new Map(schema.features.map((feature, i) => [feature, fields[i]!]));
  const features = groupBy(schema.features, (feature) => fieldByFeature.get(feature)!);
  const reasons = new Map(schema.leftOut.map(({ name, why }) => [name, why]));
  const { table = {} } = options;
  const file = { schema, table, typed: texts.of(probe.path).table !== undefined, probe };
  /** @throws ERR_DATA if a numeric column has only texts */
  const findType = (column: ColumnStats): TypeInference => {
    const own = features.get(column.at);
    const why = reasons.get(column.name) ?? 'asked';
    return { type: own ? readType(column, own, file) : { kind: 'out', why }, doubts: [] };
  };
  const isParsed = (field: number) => features.get(field)?.some(needsTexts) === true;
  return { isParsed, findType, notes, doubts };
}

export type Template = NonNullable<ReturnType<typeof openTemplate>>;
