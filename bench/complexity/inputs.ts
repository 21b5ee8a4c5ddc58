// Files and row objects: many rows, columns or keys, and one long value.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { upTo } from '../../src/base/lists.ts';
import type { Context, Job } from './job.ts';
import { axes, createRows, findTableOptions, type Row } from './tables.ts';

const quote = (cell: unknown) =>
  typeof cell === 'string' ? `"${cell.replaceAll('"', '""')}"` : JSON.stringify(cell);

const writers = {
  csv: (rows: Row[]) =>
    [Object.keys(rows[0]!), ...rows.map((row) => Object.values(row).map(quote))].join('\n'),
  jsonl: (rows: Row[]) => rows.map((row) => JSON.stringify(row)).join('\n'),
  json: (rows: Row[]) => JSON.stringify({ count: rows.length, data: rows }, null, 1),
};
type Format = keyof typeof writers;

async function timeFile(context: Context, format: Format, rows: Row[], options: object = {}) {
  const { P, folder, time } = context;
  const data = join(folder, `rows.${format}`);
  writeFileSync(data, writers[format](rows));
  await time(`readTable, ${format}`, () => P.readTable(data));
  const job = { model: 'naive-bayes', data, label: 'label', threads: 1, ...options };
  await time(`train, ${format}`, () => P.train(job));
}

const fileJobs = (['rows', 'columns', 'categories', 'words'] as const).map((axis): Job => ({
  subject: 'files',
  axis,
  size: 5 * axes[axis].size,
  async run(context) {
    const rows = createRows(axis, context.size, 'label');
    for (const format of ['csv', 'jsonl', 'json'] as const)
      await timeFile(context, format, rows, findTableOptions(axis));
  },
}));

/** Each row has keys of its own, in a field that is dropped or used. */
const keyJobs = [true, false].map((isDropped): Job => ({
  subject: isDropped ? 'a dropped map' : 'a used map',
  axis: 'keys',
  size: 200,
  async run(context) {
    const { P, size, time } = context;
    const rows = createRows('rows', size, 'label').map((row, i): Row => ({
      cart: { [`sku${i}`]: 1, [`sku${(7 * i) % size}`]: 2 },
      ...row,
    }));
    const options = isDropped ? { table: { drop: ['cart'] } } : {};
    await timeFile(context, 'jsonl', rows, options);
    await time('fit', () => new P.GaussianNB({ threads: 1, ...options }).fit(rows, 'label'));
  },
}));

/** Runs of what patterns repeat. The last character keeps them from matching. */
const fillers = [' ', '\n', '0', 'a', '1,', '.', '-', '"', '\\', '<a ', '&', '(', '[', '1 ', 'é'];

const lengthJobs = fillers.map((filler): Job => ({
  subject: `a run of ${JSON.stringify(filler)}`,
  axis: 'length',
  size: 10_000,
  async run(context) {
    const { P, size, time } = context;
    const long = `1${filler.repeat(size / filler.length)}!`;
    const rows = upTo(60).map((i) => ({
      age: `${i}`,
      price: `$${i}.50`,
      day: `2024-01-${10 + (i % 20)}`,
      plan: `plan ${i % 3}`,
      tags: `red, size ${i % 4}`,
      note: `thanks for the ${i % 2 ? 'quick' : 'late'} delivery`,
      label: i % 2 ? 'yes' : 'no',
    }));
    const table = { categorical: ['plan'], tags: ['tags'], text: ['note'] };
    const estimator = new P.MultinomialNB({ threads: 1, table });
    const odd = { age: long, price: long, day: long, plan: long, tags: long, note: long };
    const all = [{ ...odd, label: 'no' }, ...rows];
    const model = await time('fit', () => estimator.fit(all, 'label'));
    await time('predictOne', () => model!.predictOne(odd));
    await time('outOfRangeFeatures', () => P.outOfRangeFeatures(model!, odd));
    for (const format of ['csv', 'jsonl'] as const) await timeFile(context, format, all);
  },
}));

export const inputJobs = [...fileJobs, ...keyJobs, ...lengthJobs];
