// Batches: incremental training gives about the model of all rows, whatever the first batch lacks.
import * as assert from 'uvu/assert';
import { mean, standardError } from '../../../../bench/quality/losses.ts';
import { labelColumn, type Row } from '../../../../bench/quality/table.ts';
import { assertGain, show } from './compare.ts';
import type { Subject } from './exports.ts';
import {
  createEstimator,
  fit,
  has,
  nameTextColumns,
  respond,
  toFeatures,
  toLabels,
  toWeights,
  unlessRefused,
} from './job.ts';
import type { Duck, FittedJob, Job, Law } from './job.ts';

/** The column that the label follows most. */
const findMainColumn = ({ table }: Job) => table.columns[0]!.name;

/** First batches that lack something. */
const degenerations: Readonly<Record<string, (job: Job, rows: readonly Row[]) => readonly Row[]>> =
  {
    'an empty column': (job, rows) => rows.map((row) => ({ ...row, [findMainColumn(job)]: null })),
    'a constant column': (job, rows) => {
      const name = findMainColumn(job);
      return rows.map((row) => ({ ...row, [name]: rows[0]![name]! }));
    },
    'a column less': (job, rows) => rows.map(({ [findMainColumn(job)]: _, ...row }) => row),
    'an almost constant column': (job, rows) => {
      const name = findMainColumn(job);
      const cell = rows[0]![name]!;
      const vary = (i: number) => (typeof cell === 'number' ? cell * (1 + 1e-3 * (i % 2)) : cell);
      return rows.map((row, i) => ({ ...row, [name]: vary(i) }));
    },
    'one row': (_, rows) => rows.slice(0, 1),
    'the lowest labels': (_, rows) =>
      rows.toSorted((a, b) => (a[labelColumn]! < b[labelColumn]! ? -1 : 1)).slice(0, 5),
    nothing: (_, rows) => rows,
  };

/** A matrix has every column. */
const toBatch = (job: Job, rows: readonly Row[]) =>
  toFeatures(job, rows).map((row) =>
    Array.isArray(row)
      ? (row as unknown)
      : Object.fromEntries(Object.entries(row as Row).filter(([, cell]) => cell !== undefined)),
  );

/** A matrix has no missing cells. */
const listDegenerations = (job: Job) =>
  Object.entries(degenerations).filter(
    ([lack]) => !(has(job, 'matrix') && /empty|less/.test(lack)),
  );

const split = (rows: readonly Row[], size: number, count: number) =>
  Array.from({ length: count }, (_, i) => {
    const start = (i * size) % rows.length;
    return rows.slice(start, start + size);
  });

async function fitBatches(job: FittedJob, batches: readonly (readonly Row[])[]): Promise<Duck> {
  const estimator = createEstimator(job);
  const classes = job.subject.role === 'classifier' && { classes: job.model.classes };
  let model = job.model;
  for (const rows of batches) {
    const options = { ...classes, ...toWeights(rows) };
    model = await estimator.partialFit(toBatch(job, rows), toLabels(job, rows), options);
  }
  return model;
}

/** A search has all rows of its batches, and a graph index finds in them what the exact search does. */
async function assertRowsAdded(job: FittedJob, model: Duck, batches: readonly (readonly Row[])[]) {
  assert.is(Reflect.get(model, 'nSamplesFit'), batches.flat().length);
  const options = { ...job.options, algorithm: 'exact' };
  const exact = await fitBatches({ ...job, options }, batches);
  const [found, wanted] = [await respond(job, model), await respond(job, exact)];
  const recall = mean(found.map((list, i) => Number(String(list) === String(wanted[i]))));
  assert.ok(recall > 0.95, `only ${recall} of the lists are the exact ones`);
}

const partialFit: Law = {
  name: 'any split into batches gives about the model of all rows',
  applies: (subject) => subject.has('partialFit'),
  favours: ['text', 'categories'],
  excludes: ['pipeline', 'rare class', 'validationFraction', 'evalMetric'],
  drawSizes: () => ({ train: 160, test: 400 }),
  async check(job) {
    const { train, more } = job.table;
    const [lack, degenerate] = job.random.pick(listDegenerations(job));
    const size = job.random.pick([1, 8, 40]);
    // A network takes a step for each batch, and needs about a hundred. Naive Bayes adds up statistics.
    const isIterative = job.subject.accepts({ learningRate: 0.01 });
    const count = isIterative ? Math.max(100, train.length / size) : train.length / size;
    const batches = split(train, size, count);
    const first = degenerate(job, more.slice(0, 20));
    const model = await fitBatches(job, [first, ...batches]);
    if ('kneighbors' in model) return assertRowsAdded(job, model, [first, ...batches]);
    // One pass in small steps is another optimizer than `fit`, so a network's reference takes the same steps, but not on single rows.
    const reference = await (isIterative
      ? fitBatches(job, [train, ...(size === 1 ? split(train, 8, count / 8) : batches)])
      : fit(job, [...first, ...train]));
    await assertGain(job, [model, reference], isIterative ? 0.5 : 0.8).catch((error: Error) => {
      throw new Error(`first batch with ${lack}, then ${size} at a time: ${error.message}`);
    });
  },
};

const takesWarmStart = (subject: Subject) =>
  ['classifier', 'regressor'].includes(subject.role) &&
  !['', 'auto', 'decision-tree'].includes(subject.model);

/** A forest grows to `nEstimators` in total. */
const startFrom = ({ subject, options }: Job, model: Duck, growth: number) => ({
  warmStart: model,
  ...(/forest|extra/.test(subject.model) && {
    nEstimators: growth * Number(options['nEstimators'] ?? 100),
  }),
});

const shiftedTarget: Law = {
  name: 'a warm start follows a shifted target',
  applies: (subject) => takesWarmStart(subject) && subject.role === 'regressor',
  excludes: ['pipeline', 'fitIntercept'],
  async check(job) {
    const { train, more } = job.table;
    const shift =
      5 *
      standardError(
        train.map((row) => Number(row[labelColumn])),
        1,
      );
    const shifted = more.map((row) => ({
      ...row,
      [labelColumn]: Number(row[labelColumn]) + shift,
    }));
    const updated = await unlessRefused(() => fit(job, shifted, startFrom(job, job.model, 2)));
    if (updated === undefined) return;
    const findMedian = async (model: Duck) =>
      mean(
        (await respond(job, model))
          .flat()
          .sort((a, b) => a - b)
          .slice(25, 75),
      );
    const share = ((await findMedian(updated)) - (await findMedian(job.model))) / shift;
    // A model that averages the two equally large batches follows by a half.
    assert.ok(share > 0.3 && share < 1.3, `the predictions follow ${show(share)} of the shift`);
  },
};

const lateColumn: Law = {
  name: 'a warm start learns what the first rows lacked',
  applies: takesWarmStart,
  favours: ['text', 'categories'],
  excludes: ['pipeline', 'rare class'],
  drawSizes: () => ({ train: 400, test: 400 }),
  async check(job) {
    const [lack, degenerate] = job.random.pick(
      listDegenerations(job).filter(([name]) => name.includes('column')),
    );
    const rows = degenerate(job, job.table.more.slice(0, 50));
    // A convolution ties its weights to the positions of the columns, and a further column would move them.
    if (job.subject.model === 'cnn' && /empty|less/.test(lack)) return;
    const isLacking = !(findMainColumn(job) in rows[0]!);
    const columns = job.table.columns.slice(Number(isLacking));
    const first = await fit({ ...job, table: { ...job.table, columns } }, rows);
    // A warm start takes a new column only if it is named.
    const names = job.table.columns.map(({ name }) => name);
    const named = isLacking && { table: { ...nameTextColumns(job).table, columns: names } };
    const changes = { ...startFrom(job, first, 5), ...named };
    const updated = await unlessRefused(() => fit(job, job.table.train, changes));
    if (updated === undefined) return;
    await assertGain(job, [updated, job.model], 0.5).catch((error: Error) => {
      throw new Error(`first rows with ${lack}: ${error.message}`);
    });
  },
};

export const batchLaws = [partialFit, shiftedTarget, lateColumn];
