// The ONNX inputs of a model: one per column, named after it, or one matrix of numbers. The graph converts them to the
// model's features, following its schema (like src/models/anywhere/rows.ts).
//
//   number, date, truth   float32; NaN: missing. Dates are days since 1970-01-01, truth values 0 or 1
//   date with times       float64: float32 days are 2.8 minutes apart. Wall-clock time in the column's `timeZone`
//   far from zero         float64: the graph subtracts the column's offset, and then rounds to float32
//   of imported trees     float64, if their library compares in it
//   category              text; "" or an unknown text: missing
//
// Weekday, month and hour of a date, and the days between two dates, are computed from the dates.
//
// Files may write numbers and dates in many forms, which src/data parses; ONNX cannot.
import { throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import {
  nameByPosition,
  sourceColumnName,
  uniqueBySourceColumn,
  type CategoryColumn,
  type CodeColumn,
  type FeatureColumn,
  type NumberColumn,
  type DerivedPart,
  type Schema,
} from '../../../engine/dataset/schema.ts';
import { writeDatePart } from './dates.ts';
import { describeTensor } from './file.ts';
import { types, type Graph } from './graph.ts';
import { listOffsets } from '../../../data/offsets/saved.ts';
import type { ColumnFacts, SharedFacts } from '../../core/model/facts.ts';
import { getThresholds } from '../../../data/cells/thresholds.ts';
import { listMissingCodes } from '../inputs.ts';

export type InputMetadata = Pick<ColumnFacts, 'features' | 'scale'> &
  Pick<SharedFacts, 'schema' | 'columnOffsets' | 'weightColumn' | 'exposure'>;

export type Columns = {
  readonly names: readonly string[];
  readonly inputs: readonly Uint8Array[];
  /** Type, categories and unit of each input, for the metadata of the file. */
  readonly about: readonly Readonly<Record<string, unknown>>[];
  /** Name of the graph value that holds the feature matrix, before the model's `scale`. */
  readonly rows: string;
  /** The same in float64, if the model has thresholds of that type. */
  readonly preciseRows?: string | undefined;
};

/** A name for an input or an output that differs from all columns. */
export const uniqueName = (name: string, columns: readonly string[]): string =>
  columns.includes(name) ? uniqueName(`${name}_`, columns) : name;

/** A graph value that holds consecutive feature columns, starting at column `at`. */
type FeatureSlice = { readonly at: number; readonly name: string };

/** What the graph knows of its inputs: the numbers and the texts that mean missing, and the names of the float64 inputs. */
type Inputs = {
  readonly codes: readonly number[];
  readonly markers: readonly string[];
  readonly doubles: ReadonlySet<string>;
};

/** Converts truth values to 1 and 0. */
const castToFloat = ({ cast }: Graph, from: string) => cast(from, types.single);

const isCompared = (feature: FeatureColumn) => Boolean(getThresholds(feature)?.length);

/** True if a column's input is float64, because float32 would lose what the model reads from it. */
function needsDouble(feature: FeatureColumn, { features }: Schema): boolean {
  if ('offset' in feature || isCompared(feature)) return true;
  if (feature.kind !== 'date') return false;
  const parts = features.flatMap(({ part }) => part ?? []);
  const derived = parts.filter(
    (part) => part.column === feature.name || (part.of === 'days' && part.since === feature.name),
  );
  const hasTimes = derived.some(({ of }) => of === 'hour') || !Number.isInteger(feature.last ?? 0);
  return hasTimes && derived.length > 0;
}

/** A category's index, counted from 1. The texts in `more` share the next index, and any other text has 0. */
const encodeCategoryIndex = (
  { node }: Graph,
  { name, categories }: CategoryColumn | CodeColumn,
  more: readonly string[] = [],
): string => {
  // A runtime compares bytes, and this library takes an accent in either form. A reader keeps the last name of an index.
  const decomposed = categories.flatMap((text, i) =>
    text.normalize('NFD') === text ? [] : [[text.normalize('NFD'), i] as const],
  );
  const keys = new Map([
    ...decomposed,
    ...[...categories, ...more].map((text, i) => [text, i] as const),
  ]);
  return node('LabelEncoder', [name], {
    attributes: {
      keys_strings: [...keys.keys()],
      values_floats: Float32Array.from(keys.values(), (i) => Math.min(i, categories.length) + 1),
    },
  });
};

function encodeNumber(
  graph: Graph,
  { name, to, offset, mean, missing }: NumberColumn,
  { codes, doubles }: Omit<Inputs, 'markers'>,
): readonly FeatureSlice[] {
  const { node, constant } = graph;
  const isDouble = doubles.has(name);
  const shifted = offset === undefined ? name : node('Sub', [name, graph.doubles([offset])]);
  let value = isDouble ? graph.cast(shifted, types.single) : name;
  for (const code of codes) {
    const isCode = node('Equal', [name, isDouble ? graph.doubles([code]) : constant([code])]);
    value = node('Where', [isCode, constant([NaN]), value]);
  }
  if (mean === undefined) return [{ at: to, name: value }];
  const isMissing = node('IsNaN', [value]);
  const filled = { at: to, name: node('Where', [isMissing, constant([mean]), value]) };
  return missing === undefined
    ? [filled]
    : [filled, { at: missing, name: castToFloat(graph, isMissing) }];
}

function encodeOneHot(
  graph: Graph,
  feature: CategoryColumn,
  { markers }: Inputs,
): readonly FeatureSlice[] {
  const { to, missing, categories } = feature;
  const { node, constant } = graph;
  const index = encodeCategoryIndex(graph, feature, missing === undefined ? [] : [...markers, '']);
  const indicators = (first: number, count: number) => {
    const numbers = Array.from({ length: count }, (_, i) => first + i);
    return castToFloat(graph, node('Equal', [index, constant(numbers, [1, count])]));
  };
  const slices = [{ at: to, name: indicators(1, categories.length) }];
  if (missing !== undefined)
    slices.push({ at: missing, name: indicators(categories.length + 1, 1) });
  return slices;
}

function encodeCode(graph: Graph, feature: CodeColumn): FeatureSlice {
  const { node, constant } = graph;
  const index = encodeCategoryIndex(graph, feature);
  const isMissing = node('Equal', [index, constant([0])]);
  const code = node('Sub', [index, constant([1])]);
  return { at: feature.to, name: node('Where', [isMissing, constant([NaN]), code]) };
}

/** @throws ERR_CONFIG for a column whose cells contain several numbers or choices */
function encodeDerived(
  graph: Graph,
  feature: FeatureColumn,
  { part: { column, ...part }, doubles }: Pick<Inputs, 'doubles'> & { readonly part: DerivedPart },
): readonly FeatureSlice[] {
  const { node, constant } = graph;
  const { to: at } = feature;
  const days = (input: string) => (doubles.has(input) ? input : graph.cast(input, types.double));
  if (part.of === 'days') {
    const name = graph.cast(node('Sub', [days(column), days(part.since)]), types.single);
    return encodeNumber(graph, { ...(feature as NumberColumn), name }, { codes: [], doubles });
  }
  if (part.of === 'number' || part.of === 'choice') {
    const rule = `cells of the column "${column}" hold several values, which ONNX cannot split`;
    throwConfigError(msg`${rule}: train without it (--drop), or use perpetuum/anywhere`);
  }
  const name = writeDatePart(graph, days(column), part.of);
  if (feature.kind !== 'category') return [{ at, name }];
  const values = constant(
    feature.categories.map((_, value) => value),
    [1, feature.categories.length],
  );
  return [{ at, name: castToFloat(graph, node('Equal', [name, values])) }];
}

function encodeFeature(
  graph: Graph,
  feature: FeatureColumn,
  inputs: Inputs,
): readonly FeatureSlice[] {
  if (feature.part !== undefined)
    return encodeDerived(graph, feature, { ...inputs, part: feature.part });
  if (feature.kind === 'category') return encodeOneHot(graph, feature, inputs);
  if (feature.kind === 'code') return [encodeCode(graph, feature)];
  if (feature.kind !== 'words') return encodeNumber(graph, feature, inputs);
  const rule = `the column "${feature.name}" is free text, which ONNX cannot tokenize`;
  throwConfigError(msg`${rule}: train without it (--drop), or use perpetuum/anywhere`);
}

/** A column that is optional at prediction time gets no input: the graph treats it as missing in every row. */
function encodeAbsent(
  { node, constant }: Graph,
  feature: FeatureColumn,
  rows: string,
): FeatureSlice {
  const mean = 'mean' in feature ? feature.mean : undefined;
  const none = node('ConstantOfShape', [node('Shape', [rows])]);
  return { at: feature.to, name: node('Add', [none, constant([mean ?? NaN])]) };
}

const describeInput = (feature: FeatureColumn, isDouble: boolean) => ({
  name: feature.name,
  type: feature.kind === 'code' ? 'category' : feature.kind,
  ...(isDouble && { dtype: 'float64' }),
  ...('categories' in feature && { categories: feature.categories }),
  ...('form' in feature && feature.form?.unit !== undefined && { unit: feature.form.unit }),
  ...(feature.kind === 'date' &&
    feature.form?.calendar !== true && { timeZone: feature.form?.zone }),
});

/** True if each column is one number, so that a single matrix can be the input. */
const isNumeric = (schema: Schema | undefined): boolean =>
  (schema?.features ?? []).every(
    ({ kind, part, missing }) =>
      ['number', 'truth', 'date'].includes(kind) && part === undefined && missing === undefined,
  );

/** A single input with all columns. It is float64 if a column has an offset. */
function createMatrixInput(graph: Graph, facts: InputMetadata): Columns {
  const { node, constant, doubles } = graph;
  const { features, schema, weightColumn } = facts;
  const [name, offsets] = ['columns', listOffsets(facts)];
  const isPrecise = schema?.features.some(isCompared) === true;
  const isDouble = offsets.length > 0 || isPrecise;
  let rows = name;
  if (isDouble) {
    const row = new Array<number>(features).fill(0);
    for (const { column, offset } of offsets) row[column] = offset;
    rows = graph.cast(node('Sub', [name, doubles(row)]), types.single);
  }
  for (const code of listMissingCodes(schema)) {
    const isCode = node('Equal', [name, isDouble ? doubles([code]) : constant([code])]);
    rows = node('Where', [isCode, constant([NaN]), rows]);
  }
  const means = new Float32Array(features).fill(NaN);
  for (const one of schema?.features ?? []) if ('mean' in one) means[one.to] = one.mean!;
  if (!means.every(Number.isNaN))
    rows = node('Where', [node('IsNaN', [rows]), constant(means), rows]);
  // The model reads the column of the sample weights as 0.
  if (weightColumn !== undefined)
    rows = node('Mul', [rows, constant(means.map((_, column) => Number(column !== weightColumn)))]);
  const inputs = [describeTensor(name, features, isDouble ? 'double' : 'single')];
  return { names: [name], inputs, about: [], rows, preciseRows: isPrecise ? name : undefined };
}

/** An input for each column of the table. */
function createColumnInputs(graph: Graph, saved: Schema, exposure: number | undefined): Columns {
  const schema = nameByPosition(saved);
  const features = schema.features.map((feature) =>
    feature.name === '' ? { ...feature, name: String(feature.at) } : feature,
  );
  const isAbsent = ({ aside, to }: FeatureColumn) => aside === true && to !== exposure;
  const required = uniqueBySourceColumn(features).filter((feature) => !isAbsent(feature));
  const [codes, markers] = [listMissingCodes(schema), schema.missingValues ?? []];
  const doubles = new Set(
    required.filter((feature) => needsDouble(feature, schema)).map(sourceColumnName),
  );
  const numberType = (name: string) => (doubles.has(name) ? 'double' : 'single');
  const slices = features.flatMap((feature) =>
    isAbsent(feature)
      ? [encodeAbsent(graph, feature, required[0]!.name)]
      : encodeFeature(graph, feature, { codes, markers, doubles }),
  );
  const parts = slices.toSorted((a, b) => a.at - b.at);
  const concat = (names: readonly string[]) =>
    graph.node('Concat', names, { attributes: { axis: 1 } });
  const compared = new Map(features.filter(isCompared).map(({ to, name }) => [to, name]));
  const widen = ({ at, name }: FeatureSlice) => compared.get(at) ?? graph.cast(name, types.double);
  return {
    names: required.map(sourceColumnName),
    inputs: required.map(({ name, kind }) =>
      describeTensor(name, 1, kind === 'category' || kind === 'code' ? 'text' : numberType(name)),
    ),
    about: required.map((feature) => describeInput(feature, doubles.has(feature.name))),
    rows: concat(parts.map(({ name }) => name)),
    preciseRows: compared.size > 0 ? concat(parts.map(widen)) : undefined,
  };
}

/** A row without an exposure gets the rate. */
function imputeUnitExposure(facts: InputMetadata): InputMetadata {
  const { schema, exposure } = facts;
  if (schema === undefined || exposure === undefined) return facts;
  const features = schema.features.map((one) => (one.to === exposure ? { ...one, mean: 1 } : one));
  return { ...facts, schema: { ...schema, features } };
}

/** Numbers without names are one matrix. `prefersMatrix`: so are numbers with names. */
export function createInputs(graph: Graph, saved: InputMetadata, prefersMatrix = false): Columns {
  const facts = imputeUnitExposure(saved);
  const { schema, exposure } = facts;
  const isPreprocessed = schema?.features.some(
    (feature) =>
      'mean' in feature ||
      (!schema.named && 'offset' in feature) ||
      listMissingCodes(schema).length > 0,
  );
  if (isPreprocessed && schema!.features.some(isCompared))
    throwConfigError('ONNX export cannot combine float64 thresholds with imputation or centering');
  return isNumeric(schema) && (prefersMatrix || schema?.named !== true)
    ? createMatrixInput(graph, facts)
    : createColumnInputs(graph, schema!, exposure);
}
