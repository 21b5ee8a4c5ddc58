// The columns of the table that an ONNX model takes, as a schema: src/engine/dataset/schema.ts.
import { SystemError } from '../../../../base/errors.ts';
import { columnNames, type FeatureColumn, type Schema } from '../../../../engine/dataset/schema.ts';
import type { Source } from './columns.ts';

/** A column of an input. Columns without a name are known by their position. */
export type TableColumn = {
  readonly name: string;
  readonly isText: boolean;
  readonly isInteger: boolean;
  readonly isDouble: boolean;
};

type ColumnUsage = {
  /** The value that replaces missing cells. */
  fill?: number | undefined;
  offset?: number | undefined;
  hasIndicator: boolean;
  codes: ReadonlySet<number>;
  readonly categories: Set<string>;
  isNumber: boolean;
  isCoded: boolean;
};

export type Columns = {
  readonly schema: Schema;
  /** The feature index of a source. With coded categories, all of an input's categories share one feature. */
  readonly findFeature: (source: Source) => number;
  /** The index of a category in its column. */
  readonly findCode: (input: number, text: string) => number;
  /** The features whose inputs have more digits than float32, and keep them. */
  readonly precise: ReadonlySet<number>;
};

const conflict = (name: string) =>
  new SystemError('ERR_CONFIG', `it reads its column "${name}" in two ways`);

/** Collects what the graph does with each column. */
function collectUsage(
  table: readonly TableColumn[],
  sources: Iterable<Source>,
): readonly (ColumnUsage | undefined)[] {
  const uses: (ColumnUsage | undefined)[] = table.map(() => undefined);
  for (const source of sources) {
    if (!('input' in source)) continue;
    const { input } = source;
    const name = table[input]?.name || String(input + 1);
    const used = (uses[input] ??= {
      hasIndicator: false,
      codes: new Set(),
      categories: new Set(),
      isNumber: false,
      isCoded: false,
    });
    if (source.kind === 'gap') used.hasIndicator = true;
    else if (source.kind === 'number') {
      const codes = new Set(source.codes);
      const isNew = !used.isNumber;
      const isOther = used.fill !== source.fill || used.offset !== source.offset;
      if (!isNew && (isOther || [...codes].join() !== [...used.codes].join())) {
        throw conflict(name);
      }
      [used.isNumber, used.fill, used.offset, used.codes] = [
        true,
        source.fill,
        source.offset,
        codes,
      ];
    } else if (source.kind === 'code') {
      used.isCoded = true;
      for (const text of source.categories) used.categories.add(text);
    } else if (source.text !== undefined) used.categories.add(source.text);
    if (used.isNumber && used.categories.size > 0) throw conflict(name);
  }
  return uses;
}

/** Numbers that mean missing. They must be the same for all columns, since a schema has only one list. */
function findMissingCodes(uses: readonly (ColumnUsage | undefined)[]): readonly string[] {
  const all = uses.flatMap((used) => (used?.isNumber === true ? [[...used.codes].join()] : []));
  if (new Set(all).size < 2) return all[0]?.split(',').filter(Boolean) ?? [];
  throw new SystemError('ERR_CONFIG', 'its columns use different missing-value markers');
}

/** A saved model needs a feature, even if it predicts a constant. */
const placeholder: Source = { kind: 'number', input: 0, isInteger: false, fill: 0 };

const listUnused = (table: readonly TableColumn[], used: ReadonlyMap<number, unknown>) =>
  table.flatMap(({ name }, at) => (used.has(at) ? [] : [{ name, at, why: 'asked' as const }]));

function listPrecise(table: readonly TableColumn[], features: readonly FeatureColumn[]) {
  const isPrecise = (feature: FeatureColumn) =>
    feature.kind === 'number' &&
    feature.offset === undefined &&
    (table[feature.at]!.isDouble || table[feature.at]!.isInteger);
  return new Set(features.filter(isPrecise).map(({ to }) => to));
}

/** `coded`: true to encode categories as indices, which trees need, instead of one-hot. */
export function planColumns(
  table: readonly TableColumn[],
  sources: Iterable<Source>,
  coded: boolean,
): Columns {
  const inputs = [...sources].filter((source) => 'input' in source);
  const uses = collectUsage(table, inputs.length > 0 ? inputs : [placeholder]);
  const named = table.every(({ name }) => name !== '');
  const features: FeatureColumn[] = [];
  let next = 0;
  uses.forEach((used, at) => {
    if (used === undefined) {
      // Unnamed columns are matched by position, so an unused column still needs a placeholder feature.
      if (!named) features.push({ kind: 'number', name: '', at, to: next++, mean: 0 });
      return;
    }
    const base = { name: table[at]!.name, at, to: next };
    const categories = [...used.categories];
    // A column may count only by its missing cells, or be the placeholder.
    if (table[at]!.isText && categories.length === 0) categories.push('');
    if (!used.isNumber) used.fill = 0;
    const isCategory = categories.length > 0;
    next += isCategory && !coded ? categories.length : 1;
    const indicator = used.hasIndicator ? { missing: next++ } : {};
    if (isCategory) {
      features.push(
        coded
          ? { kind: 'code', ...base, categories }
          : { kind: 'category', ...base, categories, ...indicator },
      );
      return;
    }
    features.push({
      kind: 'number',
      ...base,
      ...indicator,
      ...(used.offset !== undefined && { offset: used.offset }),
      ...(used.fill !== undefined && { mean: used.fill }),
    });
  });
  const codes = findMissingCodes(uses);
  const byPosition = new Map(features.map((feature) => [feature.at, feature]));
  const findCode = (input: number, text: string) => {
    const feature = byPosition.get(input);
    return feature !== undefined && 'categories' in feature ? feature.categories.indexOf(text) : -1;
  };
  const schema: Schema = {
    named,
    fields: table.length,
    features,
    recordsStrays: true,
    leftOut: listUnused(table, byPosition),
    label: null,
    ...(codes.length > 0 && { missingValues: codes }),
    decimal: '.',
    dayFirst: true,
  };
  return {
    schema,
    findCode,
    precise: listPrecise(table, features),
    findFeature(source) {
      const feature = 'input' in source ? byPosition.get(source.input) : undefined;
      if (feature === undefined || !('input' in source)) return -1;
      if (source.kind === 'gap') return feature.missing ?? -1;
      const isOneHot = source.kind === 'category' && !coded;
      return feature.to + (isOneHot ? findCode(source.input, source.text ?? '') : 0);
    },
  };
}

/** The column metadata that every model trained on samples stores. */
export const schemaMetadata = (schema: Schema) => {
  const names = columnNames(schema);
  const columns = schema.named ? names : [];
  return {
    features: names.length,
    columnNames: columns,
    schema,
    base: 0,
    scale: 1,
    storage: 'f32' as const,
  };
};
