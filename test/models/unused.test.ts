// Options that a model reports to ignore: users are told, and the options have no effect.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { formatMessage } from '../../src/base/message.ts';
import type { JobEvent } from '../../src/jobs/job.ts';
import type { ScalarOptions, OptionSpec } from '../../src/models/core/options/options.ts';
import { largeRows } from '../../src/models/trees/boosting/options.ts';
import { noData } from '../helpers/hosts.ts';
import { models } from '../helpers/registry.ts';
import { trainOn } from '../helpers/models.ts';
import { addSources } from '../../src/models/core/settings/sources.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-unused-'));
test.after(() => rmSync(folder, { recursive: true }));

const prng = createPrng(3);
const words = ['river', 'boat', 'fish', 'engine', 'road', 'brake'];
const lines = {
  class: () => {
    const [x, z] = [prng.uniform(), prng.uniform()];
    return `${x},${z},${x + z / 4 > 0.6 ? 'yes' : 'no'}`;
  },
  number: () => {
    const [x, z] = [prng.uniform(), prng.uniform()];
    return `${x},${z},${3 * x - z + prng.uniform() / 9}`;
  },
  ratings: (i: number) =>
    `${i % 12},${(7 * (i % 12) + Math.floor(i / 12)) % 15},${1 + prng.below(5)}`,
  corpus: (i: number) =>
    `${i % 2 ? 'wet' : 'dry'}\t${Array.from({ length: 9 }, () => words[(i % 2) * 3 + prng.below(3)]).join(' ')}`,
};
const files = Object.fromEntries(
  Object.entries(lines).map(([kind, line]) => {
    const rows = Array.from({ length: 60 }, (_, i) => line(i));
    const path = join(folder, kind);
    writeFileSync(path, [...(kind === 'corpus' ? ['label\ttext'] : []), ...rows, ''].join('\n'));
    return [kind, path];
  }),
);

/** Small models, each with options beside which others change nothing. */
const variants: Readonly<Record<string, readonly ScalarOptions[]>> = {
  logistic: [{}, { updates: 'independent' }],
  mlr: [{}, { solver: 'sgd' }],
  lasso: [{}, { alpha: 0.01, updates: 'independent' }, { path: 4 }],
  'random-forest': [{ 'n-estimators': 5 }],
  boosting: [
    { 'n-estimators': 5, 'early-stopping': 'auto' },
    { 'n-estimators': 5, 'early-stopping': false },
  ],
  dnn: [{ 'hidden-layer-sizes': '4' }, { 'hidden-layer-sizes': '4', 'n-iter-no-change': 0 }],
  cnn: [{ layers: 'conv 2, mean' }],
  kmeans: [{ 'n-clusters': 2 }],
  nmf: [{ 'n-components': 2 }, { 'n-components': 2, 'beta-loss': 'kullback-leibler' }],
  'sparse-coding': [{ 'n-components': 3 }],
  dml: [{ 'n-components': 1, pairs: 200 }],
  mf: [
    { 'n-components': 4 },
    { 'n-components': 4, solver: 'als' },
    { 'n-components': 4, solver: 'als', implicit: true },
  ],
  lda: [{ 'n-components': 2 }],
  medlda: [{ 'n-components': 2 }],
};

/** Another value than the usual one. */
function otherValue({ type, choices = [], default: usual, minimum = 0, maximum = 9 }: OptionSpec) {
  if (type === 'boolean') return usual !== true;
  if (type === 'choice') return choices.find((choice) => choice !== usual)!;
  if (type === 'text') return 'another';
  const near = [minimum + 4, (minimum + maximum) / 2].find(
    (value) => value <= maximum && value !== usual,
  )!;
  return type === 'integer' ? Math.floor(near) : near;
}

for (const model of models) {
  const kind =
    model.input === 'samples' ? (model.labels === 'number' ? 'number' : 'class') : model.input;
  const passes = model.input === 'corpus' || /nn$/.test(model.name) ? 3 : undefined;
  for (const options of variants[model.name] ?? [{}]) {
    const beside = Object.entries(options).map(([name, value]) => ` --${name} ${value}`);
    test(`${model.name}${beside.join('')}: ignored options have no effect, and are reported`, async () => {
      const defaults = Object.fromEntries(
        model.options.flatMap((spec) =>
          spec.default === undefined ? [] : [[spec.name, spec.default]],
        ),
      ) as ScalarOptions;
      const unused = model.unused!({ ...defaults, ...options }, { ...noData, rows: 60 } as never);
      const ignored = Object.keys(unused).filter((name) => unused[name]);
      const own = model.options.filter(({ name }) => ignored.includes(name) && !(name in options));
      const others = Object.fromEntries(own.map((spec) => [spec.name, otherValue(spec)]));
      const told: string[] = [];
      const onEvent = (event: JobEvent) =>
        event.kind === 'warning' && told.push(formatMessage(event.text));
      const job = {
        data: files[kind]!,
        threads: 1,
        audit: false,
        ...(passes !== undefined && { maxIter: passes }),
      };
      const plain = await trainOn(model.name, { ...job, options, sources: {}, onEvent });
      assert.not.match(told.join('\n'), / ignores /);
      const more = await trainOn(model.name, {
        ...job,
        options: { ...options, ...others },
        ...(ignored.includes('tol') && { tol: 0.5 }),
        ...(ignored.includes('max-iter') && { maxIter: 7 }),
        sources: addSources({}, [...ignored, 'random-state'], 'user'),
        onEvent,
      });
      assert.is(more.modelHash, plain.modelHash, ignored.join());
      for (const name of ignored) {
        // In lock-step this is the only staleness that the training asks for.
        if (['consistency', 'staleness', 'audit'].includes(name)) continue;
        const line = new RegExp(`^${model.name} ignores .*--${name}\\b`);
        assert.ok(
          told.some((text) => line.test(text)),
          `${name}: ${told.join('\n')}`,
        );
      }
    });
  }
}

test('boosting: warns once per reason, and only about options that were passed', async () => {
  const told: string[] = [];
  const onEvent = (event: JobEvent) =>
    event.kind === 'warning' && told.push(formatMessage(event.text));
  const typed = ['consistency', 'staleness', 'tol', 'n-estimators', 'drop', 'user', 'vocabulary'];
  const policy = { consistency: 'ssp', staleness: 3, tol: 0.1 } as const;
  const options = { 'n-estimators': 2 };
  await trainOn('boosting', {
    data: files['class']!,
    options,
    ...policy,
    sources: addSources({}, typed, 'user'),
    onEvent,
  });
  assert.equal(
    told.filter((text) => / ignores /.test(text)),
    [
      'boosting ignores --consistency and --staleness because it is synchronous',
      'boosting ignores --tol because it stops after its rounds, or by --validation-fraction',
      'boosting ignores --user and --vocabulary because it trains on rows',
    ],
  );
});

test('data-dependent options are reported when they have no effect', async () => {
  const collectWarnings = async (
    model: string,
    lines: readonly string[],
    typed: readonly string[],
  ) => {
    const data = join(folder, `${model}-${lines.length}`);
    writeFileSync(data, [...lines, ''].join('\n'));
    const told: string[] = [];
    const onEvent = (event: JobEvent) =>
      event.kind === 'warning' && told.push(formatMessage(event.text));
    await trainOn(model, {
      data,
      maxIter: 2,
      options: {},
      sources: addSources({}, typed, 'user'),
      onEvent,
    });
    return told.filter((text) => / ignores /.test(text));
  };
  const ratings = Array.from({ length: 60 }, (_, i) => lines.ratings(i));
  const pairs = ratings.map((line) => line.replace(/,\d+$/, '')).slice(1);
  const solvers = ['subspace', 'blocks'];
  assert.equal(await collectWarnings('mf', ratings, solvers), [
    'mf ignores --subspace without --solver als or ccd',
  ]);
  assert.equal(await collectWarnings('mf', pairs, solvers), [
    'mf ignores --blocks without --solver sgd',
  ]);
  // --group has an effect: the model is tried on groups that it has not seen.
  assert.equal(await collectWarnings('boosting', ratings, ['group']), []);
  assert.equal(await collectWarnings('mf', ratings, ['group']), [
    'mf ignores --group because it trains on ratings',
  ]);
  // Trial runs stop early, and end at a limit.
  const [small, large] = [60, largeRows].map((length) => Array.from({ length }, lines.class));
  assert.equal(await collectWarnings('boosting', small!, ['early-stopping-rounds']), []);
  assert.equal(await collectWarnings('boosting', large!, ['early-stopping-rounds']), [
    'boosting ignores --early-stopping-rounds without --validation-fraction',
  ]);
});

test.run();
