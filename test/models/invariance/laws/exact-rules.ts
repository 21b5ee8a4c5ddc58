// Exact rules are learnt: where the target is a rule of the features, a tree comes close to one that tries every split.
import * as assert from 'uvu/assert';
import { mean } from '../../../../bench/quality/losses.ts';
import { labelColumn, mapRows, type Row } from '../../../../bench/quality/table.ts';
import { upTo } from '../../../../src/base/lists.ts';
import { show } from './compare.ts';
import { fit, respond, type Law } from './job.ts';

const excludes = [
  'option',
  'second option',
  'missing values',
  'three classes',
  'rare class',
  'label unit',
];

const threshold: Law = {
  name: 'a tree finds a threshold between the nearest values on its two sides',
  applies: ({ model }) => model === 'decision-tree',
  excludes: [...excludes, 'text', 'tags'],
  requires: ['default sizes'],
  drawSizes: (_, random) => ({ train: random.size(500, 4000), test: 4000 }),
  async check(job) {
    const { random, subject } = job;
    const errors = { own: 0, exact: 0 };
    for (const name of ['x0', 'x1', 'x2', 'x3']) {
      const read = (row: Row) => Number(row[name]);
      const sorted = job.table.more.map(read).sort((a, b) => b - a);
      const cut = sorted[Math.round(sorted.length * random.logUniform(0.01, 0.3))]!;
      const { train, test } = mapRows(job.table, (row) => ({
        ...row,
        [labelColumn]: Number(read(row) > cut),
      }));
      const [below, above] = [0, 1].map((side) =>
        train.filter((row) => row[labelColumn] === side).map(read),
      );
      if (above!.length === 0) continue;
      const midpoint = (Math.max(...below!) + Math.min(...above!)) / 2;
      const responses = await respond(job, await fit(job, train), test);
      errors.own += test.filter(
        (row, i) => Number(responses[i]!.at(-1) > 0.5) !== row[labelColumn],
      ).length;
      errors.exact += test.filter(
        (row) => Number(read(row) > midpoint) !== row[labelColumn],
      ).length;
    }
    // Two thresholds in the same gap differ by a Poisson number of rows, with a mean below this.
    const gap = job.table.test.length / job.table.train.length;
    assert.ok(
      errors.own <= 2 * errors.exact + 4 * gap + 5,
      `${subject.name} makes ${errors.own} errors, an exact tree ${errors.exact}`,
    );
  },
};

const subsets: Law = {
  name: 'each node of a tree takes its own best subset of categories',
  applies: ({ model, role }) =>
    /decision-tree|random-forest|boosting/.test(model) && role === 'regressor',
  excludes: [...excludes, 'matrix', 'pipeline', 'text', 'tags'],
  // Boosting penalizes a split of categories: by 10 rows' worth of each child's squared mean, and by what 15 of 20
  // categories gain by chance. Here that is at most 545 + 260, and a node gains 2.25 per row: it needs 360 rows.
  drawSizes: ({ model }, random) => ({
    train: random.size(model === 'boosting' ? 1000 : 600, 2000),
    test: 1,
  }),
  drawOptions: ({ model }) => ({
    maxDepth: 2,
    ...(model === 'boosting' && { nEstimators: 1, learningRate: 1, loss: 'squared_error' }),
    ...(model === 'random-forest' && { maxFeatures: 'all' }),
  }),
  async check(drawn) {
    const { random } = drawn;
    const count = random.size(4, 20);
    const halves = upTo(2).map(() => random.shuffle(upTo(count)).slice(0, count / 2));
    const rows = mapRows(drawn.table, (row) => {
      const [shop, isWeekend] = [random.below(count), random.below(2)];
      const sales = 10 * isWeekend + 3 * Number(halves[isWeekend]!.includes(shop));
      return {
        ...row,
        shop: `shop ${shop}x`,
        day: isWeekend ? 'weekend' : 'weekday',
        [labelColumn]: sales,
      };
    });
    const added = ['shop', 'day'].map((name) => ({ name, kind: 'category' as const }));
    const job = { ...drawn, table: { ...rows, columns: [...rows.columns, ...added] } };
    const predictions = await respond(job, await fit(job, rows.train), rows.train);
    const error = mean(
      rows.train.map((row, i) => Math.abs(predictions[i]![0]! - Number(row[labelColumn]))),
    );
    assert.ok(error < 0.1, `four leaves are exact, but the mean error is ${show(error)}`);
  },
};

const order: Law = {
  name: 'a ranker learns an exact order from any number of queries',
  applies: ({ role }) => role === 'ranker',
  excludes: [...excludes, 'weights'],
  async check(drawn) {
    const { random, table } = drawn;
    const [queries, size] = [random.size(1, 20), random.size(2, 5)];
    const rows = upTo(queries * size).map((i) => ({
      ...table.train[0]!,
      qid: `q${Math.floor(i / size)}`,
      x0: i % size,
      [labelColumn]: Number(i % size === 0),
    }));
    const [best, ...others] = (await respond(drawn, await fit(drawn, rows), rows)).flat();
    const second = Math.max(...others.slice(0, size - 1));
    assert.ok(best! > second, `${queries} queries of ${size}: ${show(best!)}, ${show(second)}`);
  },
};

export const exactRuleLaws = [threshold, subsets, order];
