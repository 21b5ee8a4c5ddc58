// A cell of a typed file means what it does in a row object, and reaches the output of `predict` with its type.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as arrow from '@uwdata/flechette';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { SystemError } from '../../src/base/errors.ts';
import { createNpy, createWorkbook, createZip } from '../helpers/archives.ts';
import { runInProcess } from '../helpers/jobs-in-process.ts';
import { captureRefusal } from '../helpers/refusal.ts';

const folder = mkdtempSync(join(tmpdir(), 'typed-cells-'));
test.after(() => rmSync(folder, { recursive: true }));

function put(name: string, content: string | Uint8Array): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

type Cell = string | number | boolean | Date;

function toWorkbook(rows: readonly (readonly Cell[])[]): Uint8Array {
  const format = (cell: Cell) => {
    if (typeof cell === 'string') return `<c t="inlineStr"><is><t>${cell}</t></is></c>`;
    if (cell instanceof Date) return `<c s="1"><v>${+cell / 86_400_000 + 25_569}</v></c>`;
    return `<c t="${typeof cell === 'boolean' ? 'b' : 'n'}"><v>${Number(cell)}</v></c>`;
  };
  const lines = rows.map((cells) => `<row>${cells.map(format).join('')}</row>`);
  return createWorkbook({ sheet: lines.join('') });
}

const toJsonLines = (rows: readonly object[]) => rows.map((row) => JSON.stringify(row)).join('\n');

/** Trains a model that predicts its column x. */
async function train(path: string): Promise<string> {
  await runInProcess(['train', 'lasso', path, '--alpha', '1e-9', '--out', `${path}.model`]);
  return `${path}.model`;
}

let outputs = 0;
async function predict(model: string, path: string, options: readonly string[] = [], hosts = 1) {
  const out = join(folder, `out-${outputs++}${hosts > 1 ? '/' : ''}`);
  const { done } = await runInProcess(['predict', model, path, ...options, '--out', out], hosts);
  // As the command ends.
  if (done.invalidRows) throw new SystemError('ERR_DATA', done.invalidRows.errors[0]);
  const parts = hosts > 1 ? readdirSync(out).filter((name) => name !== '_SUCCESS') : [''];
  return parts.map((name) => readFileSync(join(out, name)));
}

async function assertPredicts(model: string, path: string, wanted: readonly number[]) {
  const found = (await predict(model, path)).join('').trim().split('\n').map(Number);
  const isClose = wanted.every((x, i) => Math.abs(found[i]! - x) < 0.05);
  assert.ok(isClose, `${path}: ${found.join()} for ${wanted.join()}`);
}

const readJson = ([bytes]: Buffer[]) =>
  bytes!
    .toString()
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
    .map(({ prediction: _, ...row }) => row);

const readArrow = (bytes: Buffer) => arrow.tableFromIPC(bytes, { useBigInt: true, useDate: true });

const xs = upTo(40).map((i) => ((i * 37) % 41) * 50.25);
const models: Record<string, string> = {};
test.before(async () => {
  const commas = xs.map((x) => `${x};${x}`.replaceAll('.', ','));
  const points = xs.map((x) => `${x},${x}`);
  models['commas'] = await train(put('commas.csv', ['x;y', ...commas].join('\n')));
  models['points'] = await train(put('points.csv', ['x,y', ...points].join('\n')));
  models['unnamed'] = await train(put('unnamed.csv', points.join('\n')));
});

test('a sign is unreadable in a column that had none', async () => {
  for (const [name, model] of Object.entries(models)) {
    for (const cell of ['5%', '$5', '5 €']) {
      const lines = [...(name === 'unnamed' ? [] : ['x,y']), '1,1', '2,2', `${cell},3`];
      const path = put('signs.csv', lines.join('\n'));
      assert.match(await captureRefusal(() => predict(model, path)), `found "${cell}"`, name);
    }
  }
});

test('beside decimal commas, a number keeps its value, and a string is read as in training', async () => {
  const cells = [1.234, '1.234', '1,234', -12.345, '2,5'];
  const wanted = [1.234, 1234, 1.234, -12.345, 2.5];
  const json = put('commas.jsonl', toJsonLines(cells.map((x) => ({ x }))));
  await assertPredicts(models['commas']!, json, wanted);
  const book = put('commas.xlsx', toWorkbook([['x', 'y'], ...cells.map((x) => [x, 0])]));
  await assertPredicts(models['commas']!, book, wanted);
  const arff = put('commas.arff', '@relation r\n@attribute x numeric\n@data\n1.234\n7\n');
  await assertPredicts(models['commas']!, arff, [1.234, 7]);
});

test('an infinite number is unreadable in any format, unless training had one', async () => {
  const values = Float64Array.of(1, 1, -Infinity, 2);
  const table = arrow.tableFromArrays({ x: Float64Array.of(1, -Infinity) });
  const matrix = createNpy("'<f8'", [2, 2], values);
  const paths = [
    put('infinite.jsonl', '{"x": 1}\n{"x": -Infinity}'),
    put('infinite.arrow', arrow.tableToIPC(table, { format: 'file' })!),
    put('infinite.npy', matrix),
    put('infinite.npy.gz', gzipSync(matrix)),
  ];
  const lines = ['x,y', 'inf,0', ...xs.map((x) => `${x},${x}`)];
  const lenient = await train(put('inf.csv', lines.join('\n')));
  for (const path of paths) {
    const refusal = await captureRefusal(() => predict(models['points']!, path));
    assert.match(refusal, /must be a number, or empty; found "-Infinity"/, path);
    assert.is(await captureRefusal(() => predict(lenient, path)), 'nothing', path);
  }
});

test('kept cells of a workbook have their types', async () => {
  const [day, noon] = [new Date('2021-03-04Z'), new Date('2021-03-04T12:30Z')];
  const names = ['x', 'count', 'code', 'paid', 'day', 'time', 'mixed'];
  const rows = [
    [1.234, 7, '007', true, day, noon, 5],
    [2, 8, '8', false, day, day, 'five'],
  ];
  const path = put('kept.xlsx', toWorkbook([names, ...rows]));
  const keep = (as: string) =>
    predict(models['commas']!, path, ['--keep', names.join(), '--as', as]);
  assert.equal(readJson(await keep('jsonl')).map(Object.values), [
    [1.234, 7, '007', true, '2021-03-04', '2021-03-04T12:30:00', 5],
    [2, 8, '8', false, '2021-03-04', '2021-03-04', 'five'],
  ]);
  const table = readArrow((await keep('arrow'))[0]!);
  assert.equal(
    names.map((name) => table.getChild(name).at(0)),
    [1.234, 7n, '007', true, day, noon, '5'],
  );
});

test('kept cells of NumPy files have their types', async () => {
  const [large, ns] = [2n ** 60n + 1n, 1_614_861_000_000_000_001n];
  const type = "[('id', '<i8'), ('at', '<M8[ns]'), ('x', '<i8')]";
  const records = createNpy(type, [2], BigInt64Array.of(large, ns, 3n, 4n, ns, 5n));
  const path = put('records.npy', records);
  const [json] = await predict(models['points']!, path, ['--keep', 'id,at', '--as', 'jsonl']);
  assert.match(json!.toString(), `{"id":${large},"at":"2021-03-04T12:30:00.000000001",`);
  const X = createNpy("'<f8'", [2, 1], Float64Array.of(1, 2));
  const y = createNpy("'<i8'", [2], BigInt64Array.of(large, 2n));
  const zip = put('arrays.npz', createZip({ 'X.npy': X, 'y.npy': y }));
  const [bytes] = await predict(models['unnamed']!, zip, ['--keep', 'X.0,y', '--as', 'arrow']);
  assert.equal(
    ['X.0', 'y'].map((name) => readArrow(bytes!).getChild(name).at(0)),
    [1, large],
  );
});

test('a row ID keeps its type and its spelling', async () => {
  const ids = [7, 12];
  const table = arrow.tableFromArrays({ id: Int32Array.from(ids), x: Float64Array.of(1, 2) });
  const paths = [
    put('ids.jsonl', toJsonLines(ids.map((id) => ({ id, x: 1 })))),
    put('ids.xlsx', toWorkbook([['id', 'x'], ...ids.map((id) => [id, 1])])),
    put('ids.arrow', arrow.tableToIPC(table, { format: 'file' })!),
  ];
  const readIds = async (path: string) =>
    readJson(await predict(models['points']!, path, ['--as', 'jsonl'])).map(({ id }) => id);
  for (const path of paths) assert.equal(await readIds(path), ids, path);
  assert.equal(await readIds(put('ids.csv', 'id,x\ne\u0301,1\n007,2\n')), ['e\u0301', '007']);
});

test('row IDs have one type in all parts', async () => {
  mkdirSync(join(folder, 'parts'));
  for (const [part, first] of [1000, 10.5].entries())
    put(`parts/${part}.jsonl`, toJsonLines(upTo(9).map((i) => ({ id: first + i, x: 1 }))));
  const parts = await predict(models['points']!, join(folder, 'parts'), ['--as', 'arrow'], 2);
  assert.equal(
    parts.map((bytes) => readArrow(bytes).getChild('id').at(0)),
    [1000, 10.5],
  );
});

test.run();
