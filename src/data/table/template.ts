// Gives the columns of a training set the types that they have in another model's schema, its template. Categories,
// vocabularies, means and offsets are still fitted to the new rows.
import { groupBy } from '../../base/lists.ts';
import { sourceColumnName, type FeatureColumn } from '../../engine/dataset/schema.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import type { Probe } from '../probe/shapes.ts';
import type { ColumnStats } from './column-stats.ts';
import type { ColumnType, TypeInference } from './column-type.ts';
import { inferChoices, needsTexts } from './derived-features.ts';
import { listCategories } from './infer-column.ts';
import { matchSchema } from './match.ts';
import { adaptFeatureToFile } from './saved-formats.ts';
import { hasDigitWord, inferTags } from './tags.ts';
import { attempt } from '../../base/attempt.ts';
import { findColumns, listNamedColumns } from './find-columns.ts';
import { formatColumnName } from './names.ts';
import { countPresent } from './numbers.ts';
import { asCsvShape } from './profile.ts';

/** The schema whose types a training set takes; undefined if they are inferred, or the rows are for a trained model. */
export const findTemplate = ({ like, template }: Pick<SamplesOptions, 'like' | 'template'>) =>
  like === undefined ? template?.schema : undefined;

/** The options without the template's columns that `drop` or `columns` exclude. The file need not have these any more. */
export function narrowTemplate(probe: Probe, options: SamplesOptions): SamplesOptions {
  const schema = findTemplate(options);
  const { drop, columns: only } = options.table ?? {};
  if (schema === undefined || (drop ?? only) === undefined) return options;
  const known = schema.features.map((feature) => {
    const name = sourceColumnName(feature);
    return { name, heading: feature.heading ?? name, at: feature.at };
  });
  const find = (columns: typeof known, name: string) =>
    attempt(() => [...findColumns(columns, [name], '')]) ?? [];
  const split = (names: readonly string[] = []) =>
    names.flatMap((name) => (find(known, name).length > 0 ? name : name.split(',')));
  const [dropped, kept] = [drop, only].map((names) =>
    split(names).flatMap((name) => find(known, name)),
  );
  const isUsed = ({ at }: FeatureColumn) => !dropped!.includes(at) && (!only || kept!.includes(at));
  const inFile = [...listNamedColumns(asCsvShape(probe))];
  const isGone = (name: string) => find(inFile, name).length === 0 && find(known, name).length > 0;
  return {
    ...options,
    template: {
      ...options.template!,
      schema: { ...schema, features: schema.features.filter(isUsed) },
    },
    table: { ...options.table, ...(drop && { drop: split(drop).filter((name) => !isGone(name)) }) },
  };
}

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
export function openTemplate(probe: Probe, options: SamplesOptions) {
  const schema = findTemplate(options);
  if (schema === undefined) return undefined;
  const { fields, notes, doubts } = matchSchema(probe, schema);
  const fieldByFeature = new Map(schema.features.map((feature, i) => [feature, fields[i]!]));
  const features = groupBy(schema.features, (feature) => fieldByFeature.get(feature)!);
  const reasons = new Map(schema.leftOut.map(({ name, why }) => [name, why]));
  const { table = {} } = options;
  const file = { schema, table, probe };
  /** Undefined for a new column that `columns` names. @throws ERR_DATA if a numeric column has only texts */
  const findType = (column: ColumnStats): TypeInference | undefined => {
    const own = features.get(column.at);
    const why = reasons.get(column.name) ?? 'asked';
    if (own === undefined)
      return table.columns ? undefined : { type: { kind: 'out', why }, doubts: [] };
    const empty = `${probe.path}: ${formatColumnName(column)} is empty, so the model cannot learn from it`;
    return { type: readType(column, own, file), doubts: countPresent(column) > 0 ? [] : [empty] };
  };
  // The notes list the new columns as ignored, which an option may have changed.
  const hasLists = Object.values(table).some(Array.isArray);
  const isSameUse = !hasLists && (options.label ?? 'last') === (schema.label?.name ?? 'last');
  const isParsed = (field: number) => features.get(field)?.some(needsTexts) === true;
  return { isParsed, findType, notes: isSameUse ? notes : [], doubts };
}

export type Template = NonNullable<ReturnType<typeof openTemplate>>;
