// The checks that all routes to a prediction agree with `predict`.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { maxBy } from '../../src/base/lists.ts';
import type { ShapValues } from '../../src/index.ts';
import { listOnnxInputs, runOnnx, type Cells } from '../../test/helpers/onnx-runtimes.ts';
import { digits } from '../bench.ts';
import type { Check, Result } from './checks.ts';
import { loadModel, type Fitted } from './library.ts';
import type { Prediction, NamedValues } from './losses.ts';
import { chooseOutput, outputs } from './outputs.ts';
import type { Cell, Row, Table } from './table.ts';

type Output = number | string;

const comparedRows = 50;

/** Relative to the largest output. Models compute in single precision. */
const tolerance = 2e-3;

const takeRows = ({ table }: Result) => table.test.slice(0, comparedRows);

const flatten = (predictions: readonly Prediction[]) =>
  predictions.flatMap((p): Output[] => (typeof p === 'object' ? Object.values(p) : [p]));

/** The batch outputs for the compared rows, one after the other. */
const listExpected = ({ predictions }: Result) => flatten(predictions.slice(0, comparedRows));

function findDifference(expected: readonly Output[], actual: readonly Output[]): string | false {
  if (actual.length !== expected.length) return `${actual.length} outputs for ${expected.length}`;
  const margin = tolerance * maxBy(expected, (value) => Math.abs(Number(value)));
  const at = expected.findIndex((value, i) =>
    typeof value === 'string'
      ? value !== actual[i]
      : !(Math.abs(value - Number(actual[i])) <= margin),
  );
  const format = (value: Output) => (typeof value === 'string' ? value : digits(value));
  return at >= 0 && `${format(actual[at]!)} against ${format(expected[at]!)}`;
}

async function save({ model, folder }: Result): Promise<string> {
  await model.save(join(folder, 'saved'));
  return join(folder, 'saved');
}

const checkPredictOne: Check = async (result) => {
  const loaded = await loadModel(result, await save(result));
  const actual: Prediction[] = [];
  for (const row of takeRows(result))
    actual.push(await outputs[chooseOutput(result)].ofRow(loaded, row));
  return findDifference(listExpected(result), flatten(actual));
};

/** A graph takes a column of yes and no as numbers. */
function toNumber(cell: Cell): number {
  if (typeof cell === 'string' && /^(y|yes|true|n|no|false)$/i.test(cell))
    return Number(/^[yt]/i.test(cell));
  return Number(cell ?? NaN);
}

/** An input of an ONNX graph, with a row for each of `rows`. */
function toInput(type: string, rows: readonly Row[], names: readonly string[]): Cells {
  const cells = rows.flatMap((row) => names.map((name) => row[name] ?? null));
  const numbers = cells.map(toNumber);
  const shape = [rows.length, names.length];
  if (type === 'string') return [cells.map((cell) => String(cell ?? '')), ...shape];
  return [type === 'float64' ? Float64Array.from(numbers) : Float32Array.from(numbers), ...shape];
}

/** The outputs of an ONNX file for some rows. Undefined if its caller would have to encode categories. */
export async function runExport(
  path: string,
  { model, table }: { readonly model: Pick<Fitted, 'featureNamesIn'>; readonly table: Table },
  rows: readonly Row[],
) {
  const file = readFileSync(path);
  const inputs = await listOnnxInputs(file);
  const isMatrix = inputs[0]?.name === 'columns';
  if (isMatrix && table.columns.some(({ kind }) => kind !== 'number')) return undefined;
  const feeds = inputs.map(({ name, type }) => {
    const names = isMatrix ? model.featureNamesIn : [name];
    return [name, toInput(type, rows, names)] as const;
  });
  return runOnnx(file, Object.fromEntries(feeds));
}

const checkOnnx: Check = async (result) => {
  const { library, folder } = result;
  const path = join(folder, 'model.onnx');
  const refusal = await library.convert(await save(result), path).catch((error: unknown) => error);
  if (refusal instanceof library.SystemError && refusal.code === 'ERR_CONFIG') return undefined;
  const found = await runExport(path, result, takeRows(result));
  if (found === undefined) return undefined;
  const { probabilities, prediction, label } = found;
  const actual = chooseOutput(result) === 'probabilities' ? probabilities : (prediction ?? label);
  return findDifference(listExpected(result), actual as readonly Output[]);
};

export const inverseLinks: Partial<Record<ShapValues['scale'], (score: number) => number>> = {
  logarithm: Math.exp,
  'log odds': (score: number) => 1 / (1 + Math.exp(-score)),
};

const checkShap: Check = async (result) => {
  const { spec, model, predictions } = result;
  const { classes } = model;
  if (spec.hasShap !== true || (classes?.length ?? 0) > 2) return undefined;
  const label = classes?.[1];
  const rows = takeRows(result);
  const { scale, baseValue, values } = await (label
    ? model.shapValues(rows, { label })
    : model.shapValues(rows));
  const sums = values.map((row) => row.reduce((sum, value) => sum + value, baseValue));
  const expected = predictions
    .slice(0, comparedRows)
    .map((p) => (typeof p === 'object' ? (p as NamedValues)[label!]! : p));
  return findDifference(expected, sums.map(inverseLinks[scale] ?? Number));
};

export const routeChecks: Readonly<Record<string, Check>> = {
  predictOne: checkPredictOne,
  ONNX: checkOnnx,
  SHAP: checkShap,
};
