// The data sets of the SVM benchmark, each as text, which everybody loads, and as float64 in a
// binary file, by which results are judged.
//
//   size     50,932 × 216,808 sparse   size.train.svm.gz
//   debbin   50,932 × 30,973 sparse    sections.train.svm.gz, sections.train.binary-labels.gz
//   sections the same with all 58 classes as labels
//   a9a      32,561 × 123 sparse       in examples/
//   clicks   50,000 × 300 sparse       made here: 12 ones a row, 3 % of the rows positive
//   ten      7,300 × 256 dense         made here: ten classes
//
// PERPETUUM_BENCH_DATA names the folder of the originals. Converted data stays in PERPETUUM_BENCH_WORK, by default
// a folder of the system's temporary one.
//
// Binary: int32 rows, columns, nonzeros, 0 │ float64 labels │ float64 values │
// int32 rows of the values │ int32 starts of the columns.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { createPrng } from '../../src/base/prng.ts';
import { smoke } from '../bench.ts';

const originals = process.env['PERPETUUM_BENCH_DATA'] ?? '';
const named = process.env['PERPETUUM_BENCH_WORK'] ?? join(tmpdir(), 'perpetuum-peers');

/** A smoke run keeps nothing. */
export const work = smoke ? mkdtempSync(join(tmpdir(), 'perpetuum-bench-')) : named;
mkdirSync(work, { recursive: true });
if (smoke) process.on('exit', () => rmSync(work, { recursive: true, force: true }));

export type DataSet = {
  readonly name: string;
  readonly text: string;
  readonly binary: string;
};

/** X by column, of float64. */
export type Problem = {
  readonly rows: number;
  readonly columns: number;
  readonly y: Float64Array;
  readonly values: Float64Array;
  readonly places: { readonly rows: Int32Array; readonly starts: Int32Array };
};

type GeneratedData = { readonly text: string | readonly string[]; readonly problem: Problem };
type Recipe = {
  readonly from: readonly string[];
  readonly make: (files: readonly string[]) => GeneratedData;
};

const readText = (file: string) =>
  (file.endsWith('.gz') ? gunzipSync(readFileSync(file)) : readFileSync(file)).toString('latin1');
const readLines = (file: string) => readText(file).trimEnd().split('\n');

function writeBinary(file: string, { rows, columns, y, values, places }: Problem): void {
  const head = new Int32Array([rows, columns, values.length, 0]);
  const parts = [head, y, values, places.rows, places.starts];
  const bytes = parts.map((part) => Buffer.from(part.buffer, part.byteOffset, part.byteLength));
  writeFileSync(file, Buffer.concat(bytes));
}

export function readProblem({ binary }: DataSet): Problem {
  const { buffer, byteOffset, byteLength } = readFileSync(binary);
  const aligned = buffer.slice(byteOffset, byteOffset + byteLength);
  const [rows = 0, columns = 0, nonzeros = 0] = new Int32Array(aligned, 0, 4);
  const y = new Float64Array(aligned, 16, rows);
  const at = 16 + 8 * rows;
  const values = new Float64Array(aligned, at, nonzeros);
  const [rowsAt, startsAt] = [at + 8 * nonzeros, at + 12 * nonzeros];
  const places = {
    rows: new Int32Array(aligned, rowsAt, nonzeros),
    starts: new Int32Array(aligned, startsAt, columns + 1),
  };
  return { rows, columns, y, values, places };
}

/** libsvm lines, with other labels if there are some. */
function sparse(lines: readonly string[], columns: number): Problem {
  const y = new Float64Array(lines.length);
  const starts = new Int32Array(columns + 1);
  const each = (visit: (row: number, column: number, value: number) => void) =>
    lines.forEach((line, row) => {
      const cells = line.trim().split(' ');
      y[row] = Number(cells[0]);
      for (let k = 1; k < cells.length; k++) {
        const [column, value] = cells[k]!.split(':');
        visit(row, Number(column) - 1, Number(value));
      }
    });
  each((_row, column) => starts[column + 1]!++);
  for (let j = 0; j < columns; j++) starts[j + 1]! += starts[j]!;
  const next = starts.slice();
  const [values, rows] = [new Float64Array(starts[columns]!), new Int32Array(starts[columns]!)];
  each((row, column, value) => {
    const at = next[column]!++;
    values[at] = value;
    rows[at] = row;
  });
  return { rows: lines.length, columns, y, values, places: { rows, starts } };
}

function libsvm(lines: readonly string[]): GeneratedData {
  const last = (line: string) => Number(/(\d+):\S+\s*$/.exec(line)?.[1] ?? 0);
  const columns = lines.reduce((most, line) => Math.max(most, last(line)), 0);
  return { text: lines.map((line) => `${line.trim()}\n`), problem: sparse(lines, columns) };
}

/** Few features in a sample, popular ones more often; a label of either kind. */
function generated(rows: number, columns: number, labels: 'number' | 'sign'): GeneratedData {
  const { uniform, below } = createPrng(5);
  const lines = Array.from({ length: rows }, () => {
    const picked = Array.from({ length: 8 }, () => Math.floor(columns * uniform() ** 2));
    const cells = [...new Set(picked)].sort((a, b) => a - b);
    const noise = uniform() - 0.5;
    const score = cells.reduce((sum, j) => sum + ((j % 7) - 3) / 3, noise);
    const label = labels === 'number' ? score.toFixed(4) : score > 0 ? '+1' : '-1';
    return `${label} ${cells.map((j) => `${j + 1}:${(1 + below(100)) / 100}`).join(' ')}`;
  });
  return libsvm(lines);
}

/** Rows of a dozen ones, popular columns more often, of which few are positive. */
function clicks(rows: number, columns: number): GeneratedData {
  const { uniform } = createPrng(6);
  const weights = Array.from({ length: columns }, () => uniform() - 0.5);
  const samples = Array.from({ length: rows }, () => {
    const picked = Array.from({ length: 13 }, () => Math.floor(columns * uniform() ** 1.5));
    const cells = [...new Set(picked)].sort((a, b) => a - b);
    const score = cells.reduce((sum, j) => sum + weights[j]!, (uniform() - 0.5) / 2);
    return { cells, score };
  });
  const least = samples.map(({ score }) => score).sort((a, b) => b - a)[Math.ceil(0.03 * rows)]!;
  const toLabel = (score: number) => (score > least ? '+1' : '-1');
  return libsvm(
    samples.map(
      ({ cells, score }) => `${toLabel(score)} ${cells.map((j) => `${j + 1}:1`).join(' ')}`,
    ),
  );
}

/** Dense rows about the places of ten classes, which overlap. Classes come in their order at first. */
function ten(rows: number, columns: number): GeneratedData {
  const { uniform, below } = createPrng(7);
  const places = Array.from({ length: 10 }, () =>
    Array.from({ length: columns }, () => uniform() - 0.5),
  );
  const lines = Array.from({ length: rows }, (_, i) => {
    const own = i < 10 ? i : below(10);
    const other = places[below(10)]!;
    const share = 0.6 * uniform();
    const cells = places[own]!.map((x, j) => (1 - share) * x + share * other[j]! + uniform() - 0.5);
    return `${own} ${cells.map((x, j) => `${j + 1}:${x.toFixed(3)}`).join(' ')}`;
  });
  return libsvm(lines);
}

const recipes: Record<string, Recipe> = {
  size: { from: ['size.train.svm.gz'], make: ([f]) => libsvm(readLines(f!)) },
  debbin: {
    from: ['sections.train.svm.gz', 'sections.train.binary-labels.gz'],
    make([samples, labels]) {
      const signs = readLines(labels!).map((label) => label.trim());
      return libsvm(readLines(samples!).map((line, i) => line.replace(/^\S+/, signs[i]!)));
    },
  },
  sections: {
    from: ['sections.train.svm.gz'],
    make: ([f]) => libsvm(readLines(f!)),
  },
  a9a: {
    from: [fileURLToPath(new URL('../../examples/data/a9a.gz', import.meta.url))],
    make: ([f]) => libsvm(readLines(f!)),
  },
  clicks: { from: [], make: () => clicks(50_000, 300) },
  ten: { from: [], make: () => ten(7300, 256) },
  'smoke ten': { from: [], make: () => ten(100, 12) },
  'smoke sparse': { from: [], make: () => generated(200, 40, 'number') },
  'smoke signs': { from: [], make: () => generated(200, 40, 'sign') },
};

/** The files of a data set, made if they are not there; or the original that is missing. */
export function prepare(name: string): DataSet | { readonly missing: string } {
  const { from, make } = recipes[name]!;
  const base = join(work, name.replace(' ', '-'));
  const set = { name, text: `${base}.libsvm`, binary: `${base}.f64` };
  if (existsSync(set.binary)) return set;
  const files = from.map((file) => (file.startsWith('/') ? file : join(originals, file)));
  const missing = files.find((file) => !existsSync(file));
  if (missing !== undefined) return { missing };
  const { text, problem } = make(files);
  writeFileSync(set.text, '');
  const parts = typeof text === 'string' ? [text] : text;
  // In pieces: a string has a greatest length. The binary comes last: when it is there, both are.
  for (let at = 0; at < parts.length; at += 1000)
    writeFileSync(set.text, parts.slice(at, at + 1000).join(''), { flag: 'a' });
  writeBinary(`${set.binary}.part`, problem);
  renameSync(`${set.binary}.part`, set.binary);
  return set;
}
