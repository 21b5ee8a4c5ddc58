// The inputs of async-calls.ts: the same number of rows in each form that the library takes.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createPrng } from '../../src/base/prng.ts';
import { readTable } from '../../src/index.ts';

const columns = 8;
function list<T>(length: number, create: (index: number) => T): T[] {
  const items = [];
  for (let index = 0; index < length; index++) items.push(create(index));
  return items;
}

/** Each function makes its input anew, so that only the input of one call is on the heap. */
export function createInputs(rows: number, folder: string) {
  const prng = createPrng(1);
  const data = new Float32Array(rows * columns).map(() => prng.uint32() / 2 ** 32);
  const cell = (row: number, column: number) => data[row * columns + column]!;
  const draw = (row: number, column: number, count: number) =>
    Math.floor(cell(row, column) * count);
  const numbers = () => list(rows, (row) => cell(row, 0) + cell(row, 1) + cell(row, 7));
  const classes = () => numbers().map((sum) => Number(sum > 1.5));
  const flat = () => ({ data, shape: [rows, columns] as const });
  const nested = () => list(rows, (row) => list(columns, (column) => cell(row, column)));
  const createRecords = <G>(readLast: (row: number) => G) =>
    list(rows, (row) => {
      const [a, b, c] = [cell(row, 0), cell(row, 1), cell(row, 2)];
      const y = Number(a + b + cell(row, 7) > 1.5);
      return { a, b, c, d: cell(row, 3), e: cell(row, 4), f: cell(row, 5), g: readLast(row), y };
    });
  const plans = ['free', 'basic', 'pro'];
  const records = () => createRecords((row) => plans[draw(row, 6, 3)]);
  const file = () => {
    const path = join(folder, `${rows}.csv`);
    if (existsSync(path)) return path;
    const lines = records().map((record) => Object.values(record).join());
    writeFileSync(path, ['a,b,c,d,e,f,g,y', ...lines, ''].join('\n'));
    return path;
  };
  const sparse = () => ({
    columns: 100 * columns,
    rowStart: new Int32Array(rows + 1).map((_, row) => row * columns),
    index: Int32Array.from(data, (value, at) => 100 * (at % columns) + Math.floor(99 * value)),
    value: data,
  });
  const toWord = (index: number) =>
    `w${String(index).replace(/\d/g, (digit) => 'bcdfghjklm'[Number(digit)]!)}`;
  const words = list(Math.min(rows / 4, 2000), toWord);
  const texts = () =>
    list(rows, (row) => list(columns, (j) => words[draw(row, j, words.length)]).join(' '));
  const ratings = () =>
    list(rows, (row) => ({
      user: `u${draw(row, 0, rows / 20)}`,
      item: `i${draw(row, 1, Math.min(rows / 10, 1000))}`,
      rating: 1 + draw(row, 2, 5),
    }));
  const byColumn = () => {
    const all = records();
    const names = Object.keys(all[0]!) as (keyof (typeof all)[0])[];
    return Object.fromEntries(names.map((name) => [name, all.map((record) => record[name])]));
  };
  return {
    file,
    weights: () => list(rows, (row) => 1 + draw(row, 3, 3)),
    groups: () => list(rows, (row) => `g${draw(row, 4, rows / 10)}`),
    times: () => list(rows, (row) => draw(row, 5, 1e6)),
    /** Base margins: a number for each row, or a list of `width`. */
    margins: (width = 1) =>
      list(rows, (row) => (width === 1 ? cell(row, 6) : list(width, (k) => cell(row, 4 + k)))),
    /** Ratings of a third as many items. */
    catalogue: () =>
      ratings().map((rating, row) => ({ ...rating, item: `i${Math.floor(row / 3)}` })),
    /** The arguments `X` and `y`. */
    forms: {
      classes: () => [flat(), classes()],
      threeClasses: () => [flat(), numbers().map(Math.floor)],
      numbers: () => [flat(), numbers()],
      outputs: () => [flat(), classes().map((label, row) => [label, draw(row, 2, 2)])],
      unlabelled: () => [flat()],
      nested: () => [nested(), classes()],
      sparse: () => [sparse(), classes()],
      records: () => [records(), 'y'],
      numericRecords: () => [createRecords((row) => cell(row, 6)), 'y'],
      queries: () => [createRecords((row) => `q${row >> 4}`), 'y'],
      mixedQueries: () => [createRecords((row) => `q${draw(row, 6, rows / 16)}`), 'y'],
      columns: () => [byColumn(), 'y'],
      table: async () => [await readTable(file()), 'y'],
      texts: () => [texts()],
      counts: () => [{ ...sparse(), value: data.map(() => 1) }],
      ratings: () => [ratings()],
    } satisfies Record<string, () => unknown[] | Promise<unknown[]>>,
  };
}

export type Inputs = ReturnType<typeof createInputs>;
export type Form = keyof Inputs['forms'];
