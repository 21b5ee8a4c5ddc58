// Compares a drawn model of another library with its import, on every way that rows can take, and exports with their source.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import * as P from '../../../../src/index.ts';
import { runJob } from '../../../../src/jobs/run-job.ts';
import { open } from '../../../../src/models/anywhere/index.ts';
import type { Libraries } from './libraries.ts';

type Cells = readonly (number | string | null)[];

export type Draw = {
  readonly name: string;
  /** The model's file, in base64. */
  readonly file: string;
  readonly form: 'frame' | 'array' | 'sparse';
  readonly names: readonly string[];
  /** Null is a missing value, or an absent entry. After `ordinaryRows`, values lie on thresholds and next to them. */
  readonly rows: readonly Cells[];
  readonly ordinaryRows: number;
  /** For each row, the library's number or probabilities. */
  readonly outputs: readonly (readonly number[])[];
  /** Parts of the messages with which the import may be refused. */
  readonly refusals: readonly string[];
};

const threads = 1;

/** Trees add float32 leaves, each within 2^−24 of its size. A wrong leaf is off by far more. */
function compare(route: string, { name, rows, outputs }: Draw, found: readonly unknown[]): void {
  assert.is(found.length, outputs.length, `${name}: ${route} gives ${found.length} rows`);
  const size = Math.max(1, ...outputs.flat().map(Math.abs));
  outputs.forEach((wanted, i) => {
    const own = typeof found[i] === 'number' ? [found[i]] : Array.from(found[i] as number[]);
    // XGBoost gives only the second of two probabilities.
    const isClose = own.every((x, k) => Math.abs(x - wanted.at(k - own.length)!) <= 2e-5 * size);
    assert.ok(
      isClose,
      `${name}: ${route} gives ${own.join()} for [${rows[i]!.join()}], not ${wanted.join()}`,
    );
  });
}

const toRecords = ({ names, rows }: Draw) =>
  rows.map((row) => Object.fromEntries(names.map((name, j) => [name, row[j]])));

/** XGBoost takes an absent entry for a missing value, and LightGBM for 0. */
const toDense = ({ name, form, rows }: Draw) =>
  rows.map((row) => row.map((x) => x ?? (form === 'sparse' && /^Light/.test(name) ? 0 : NaN)));

function toSparse({ names, rows }: Draw) {
  const entries = rows.map((row) => [...row.entries()].filter(([, x]) => x !== null));
  let end = 0;
  return {
    columns: names.length,
    rowStart: [0, ...entries.map(({ length }) => (end += length))],
    index: entries.flat().map(([column]) => column),
    value: entries.flat().map(([, x]) => x),
  };
}

const toInput = (draw: Draw) =>
  ({ frame: toRecords, array: toDense, sparse: toSparse })[draw.form](draw);

const predict = (model, X) => (model.classes?.length ? model.predictProba(X) : model.predict(X));

const select = (draw: Draw, keeps: (row: Cells, i: number) => boolean): Draw => ({
  ...draw,
  rows: draw.rows.filter(keeps),
  outputs: draw.outputs.filter((_, i) => keeps(draw.rows[i]!, i)),
});

const isFinite = (row: Cells) => !row.includes(Infinity) && !row.includes(-Infinity);

/** The rows as a file's text, by its extension. Python writes an infinite number as inf, or in JSON as Infinity. */
function formatFiles(draw: Draw): Record<string, string> {
  const { form, names, rows } = draw;
  const join = (lines: readonly unknown[]) => `${lines.join('\n')}\n`;
  const formatEntry = (x, j) => (x === null ? [] : `${j}:${x}`);
  if (form === 'sparse')
    return { svm: join(rows.map((row) => [0, ...row.flatMap(formatEntry)].join(' '))) };
  const formatCell = (x) =>
    typeof x === 'string' ? `"${x}"` : `${x ?? ''}`.replace('Infinity', 'inf');
  const lines = rows.map((row) => row.map(formatCell).join());
  if (form === 'array') return { csv: join(lines) };
  const formatField = (x, j) => `"${names[j]}":${typeof x === 'number' ? x : JSON.stringify(x)}`;
  return {
    csv: join([names.join(), ...lines]),
    jsonl: join(rows.map((row) => `{${row.map(formatField).join()}}`)),
  };
}

async function checkFiles(all: Draw, model, directory: string): Promise<void> {
  // The reader of libsvm refuses infinite numbers.
  const draw = all.form === 'sparse' ? select(all, isFinite) : all;
  for (const [extension, text] of Object.entries(formatFiles(draw))) {
    const [data, out] = [`${directory}-rows.${extension}`, `${directory}-${extension}.jsonl`];
    writeFileSync(data, text);
    const input = { label: 'last', header: draw.form === 'array' ? false : undefined };
    await runJob(
      {
        command: 'predict',
        modelDirectory: directory,
        data: [data],
        threads,
        input,
        out,
        as: 'jsonl',
      },
      { signal: new AbortController().signal, onEvent: () => undefined },
    );
    const lines = readFileSync(out, 'utf8')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
    const found = lines.map((line) => Object.values(line.probabilities ?? [line.prediction]));
    compare(`a ${extension} file`, draw, found);
    if (draw.form === 'frame')
      compare(
        `a table of ${extension}`,
        draw,
        await predict(model, await P.readTable(data, { threads })),
      );
  }
}

/** SHAP values add up to the raw score, which is the number itself or the log odds of the second class. */
async function checkShapValues(draw: Draw, model): Promise<void> {
  const { scale, baseValue, values } = await model.shapValues(toInput(draw));
  const sums = values.map((row) => row.reduce((sum, x) => sum + x, baseValue));
  const isNumber = scale === 'number' && !/cross_entropy|reg_sqrt|reg:logistic/.test(draw.name);
  if (isNumber) compare('shapValues', draw, sums);
  if (scale !== 'log odds' || model.classes.length > 2) return;
  const margins = await model.decisionFunction(toInput(draw));
  for (const [route, scores] of Object.entries({ shapValues: sums, decisionFunction: margins }))
    compare(
      route,
      draw,
      scores.map((score) => 1 / (1 + Math.exp(-score))),
    );
}

/** The folder of the imported model; undefined if the import is refused as the draw allows. */
export async function importDraw(draw: Draw, folder: string): Promise<string | undefined> {
  const [file, directory] = [join(folder, 'foreign'), join(folder, 'imported')];
  writeFileSync(file, Buffer.from(draw.file, 'base64'));
  return P.convert(file, directory).then(
    () => directory,
    ({ message }) =>
      void assert.ok(
        draw.refusals.some((part) => message.includes(part)),
        `${draw.name}: ${message}`,
      ),
  );
}

export async function checkImport(draw: Draw, directory: string): Promise<void> {
  const model = await P.load(directory);
  const rows = draw.form === 'frame' ? toRecords(draw) : toDense(draw);
  compare('predict', draw, await predict(model, toInput(draw)));
  const few = select(draw, (row, i) => i >= draw.ordinaryRows && i % 4 === 0 && isFinite(row));
  if (few.rows.length > 0) compare('a small batch', few, await predict(model, toInput(few)));
  if (draw.form !== 'frame') {
    const flat = { data: Float64Array.from(rows.flat()), shape: [rows.length, draw.names.length] };
    compare('a flat matrix', draw, await predict(model, flat));
  }
  const isClassifier = draw.outputs[0]!.length > 1;
  compare(
    'predictOne',
    draw,
    rows.map((row) => (isClassifier ? model.predictProbaOne(row) : model.predictOne(row))),
  );
  await checkShapValues(draw, model);
  await checkFiles(draw, model, directory);
  await model.save(`${directory}-saved`);
  const read = (name: string) => readFileSync(join(`${directory}-saved`, name));
  const opened = open(JSON.parse(read('model.json').toString()), read('weights.safetensors'));
  compare(
    'perpetuum/anywhere',
    draw,
    rows.map((row) => (isClassifier ? opened.predictProba(row) : opened.predict(row))),
  );
}

/** Exports a model to the formats of `draws`, each with the outputs to expect. Returns those that took it. */
async function checkExport(directory: string, draws: Record<string, Draw>, libraries: Libraries) {
  const written: string[] = [];
  for (const [extension, draw] of Object.entries(draws)) {
    const file = `${directory}.${extension}`;
    const refusal = await P.convert(directory, file).then(
      () => undefined,
      ({ message }) => message,
    );
    const reasons =
      /would round|0 as missing|link function|votes for classes|XGBoost export supports/;
    if (refusal !== undefined) assert.match(refusal, reasons, `${draw.name}: ${refusal}`);
    if (refusal !== undefined || draw.rows.length === 0) continue;
    const { form, names } = draw;
    const isCategory = (j: number) => form === 'frame' && /^(integers|stars)/.test(names[j]!);
    // XGBoost raises an error for a name that is not in NFC.
    const spell = (x) => (extension === 'json' && typeof x === 'string' ? x.normalize() : x);
    const rows = draw.rows.map((row) =>
      row.map((x, j) => (x !== null && isCategory(j) ? `${x}` : spell(x))),
    );
    const found = await libraries.ask({ file, form, names, rows });
    if (found === null) continue;
    compare(`the export ${file}`, draw, found);
    written.push(extension);
  }
  return written;
}

/** Exports the imported model again. XGBoost takes neither infinite numbers nor the digits of those next to a threshold. */
export function checkExportAgain(draw: Draw, directory: string, libraries: Libraries) {
  const dense =
    draw.form === 'sparse' ? { ...draw, form: 'array' as const, rows: toDense(draw) } : draw;
  if (draw.name.startsWith('XGBoost'))
    return checkExport(directory, { json: draw, onnx: dense }, libraries);
  const ordinary = select(dense, (row, i) => i < draw.ordinaryRows && isFinite(row));
  return checkExport(directory, { json: ordinary, onnx: dense }, libraries);
}

/** Trains a model of this library on the rows and outputs of a draw, and exports it. */
export async function checkOwnExport(
  all: Draw,
  folder: string,
  seed: number,
  libraries: Libraries,
) {
  const draw = select(all, (row) => isFinite(row) && !row.some((x) => x === '' || x === 'a '));
  const classifies = draw.outputs[0]!.length > 1;
  const y = draw.outputs.map((row, i) => (classifies ? i % row.length : row[0]! + (i % 3)));
  const family = ['GradientBoosting', 'GradientBoosting', 'RandomForest'][seed % 3];
  const isCategory = (name: string) => /^(words|places|blanks|integers|ordered|stars)/.test(name);
  const table = {
    categorical: draw.names.filter(isCategory),
    numeric: draw.names.filter((name) => !isCategory(name)),
  };
  const options = {
    nEstimators: 4,
    maxDepth: 4,
    minSamplesLeaf: 2,
    threads,
    ...(draw.form === 'frame' && { table }),
  };
  const X = toInput(draw);
  const model = await new P[family + (classifies ? 'Classifier' : 'Regressor')](options).fit(X, y);
  const outputs = (await predict(model, X)).map((x) => (classifies ? Array.from(x) : [x]));
  await model.save(join(folder, 'own'));
  const own = { ...draw, name: `${family} on ${draw.name}`, outputs };
  // These words are missing values here, and XGBoost raises an error for a category that it does not know.
  const known = {
    ...own,
    rows: own.rows.map((row) => row.map((x) => (x === 'NA' || x === 'null' ? null : x))),
  };
  return checkExport(join(folder, 'own'), { json: known, onnx: known }, libraries);
}
