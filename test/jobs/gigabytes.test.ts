// Training on 6 and 20 GB of text in 4 GB of memory. The text is 50 copies of the same rows, so the model
// must match in-memory training on one copy. Each case reports its time and memory.
import { statfsSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { lastEvent, perpetuum, withFolder } from '../helpers/command.ts';
import { repeatFile, writeRatings, writeRows } from '../helpers/large-rows.ts';
import { longTest } from '../helpers/long.ts';

const copies = 50;
const limitBytes = 4 * 2 ** 30;

/** `error`: share by which the objectives may differ; rows that a training begins with are others. */
type Case = { readonly options: readonly string[]; readonly error: number };
const models: Readonly<Record<string, Case>> = {
  kmeans: { options: ['--max-iter', '2'], error: 0.02 },
  pca: { options: ['--max-iter', '2'], error: 0.01 },
  nmf: { options: ['--max-iter', '2'], error: 0.02 },
  'sparse-coding': { options: ['--n-components', '8', '--max-iter', '1'], error: 0.02 },
  logistic: { options: ['--max-iter', '10', '--lambda', '1e-3'], error: 0.005 },
  mlr: { options: ['--max-iter', '8', '--lambda', '1e-3'], error: 0.005 },
  lasso: { options: ['--alpha', '1e-2'], error: 0.005 },
  svm: { options: ['--loss', 'squared_hinge', '--lambda', '1e-3'], error: 0.005 },
  boosting: { options: ['--n-estimators', '2'], error: 0.001 },
  dnn: { options: ['--hidden-layer-sizes', '4', '--max-iter', '1'], error: 0.05 },
  // With other activations the optimum that so few channels find depends on the order of the rows.
  cnn: {
    options: [
      '--layers',
      'conv 2 stride 2',
      '--activation',
      'tanh',
      '--shift',
      '0',
      '--weight-decay',
      '0',
      '--max-iter',
      '1',
    ],
    error: 0.01,
  },
};
/** Their steps depend on the order of the rows, and passes over one copy stand for copies. */
const networks = ['dnn', 'cnn'];
/** Objectives that are sums over the rows, not means. */
const areSums = ['kmeans', 'nmf', 'sparse-coding'];

type Done = {
  readonly objective: number;
  readonly hosts?: number;
  readonly memoryBytesMax: number;
  readonly metrics: { readonly trainRmse: number };
};

async function train(model: string, path: string, options: readonly string[]): Promise<Done> {
  const begun = performance.now();
  const ended = await perpetuum(['train', model, path, ...options, '--json']);
  assert.is(ended.code, 0, ended.err);
  const done = lastEvent(ended) as Done;
  const seconds = ((performance.now() - begun) / 1000).toFixed(0);
  const megabytes = (done.memoryBytesMax / 1e6).toFixed(0);
  process.stdout.write(`${model} ${options.join(' ')}: ${seconds} s, ${megabytes} MB\n`);
  return done;
}

/** The same number of steps over one copy. */
const onOneCopy = (model: string, options: readonly string[]) =>
  networks.includes(model) ? [...options.slice(0, -1), String(copies)] : options;

const shape = { each: 50, columns: 400 };
const sizes = [
  { gigabytes: 6, rows: 12_500_000, which: Object.keys(models) },
  { gigabytes: 20, rows: 41_500_000, which: ['logistic', 'kmeans', 'lasso'] },
];

/** The text, and what models write: lasso writes all numbers twice. */
const diskBytes = (gigabytes: number) => 2.8e9 * gigabytes;

function hasDisk(gigabytes: number, what: string): boolean {
  const { bavail, bsize } = statfsSync(tmpdir());
  const bytes = diskBytes(gigabytes);
  if (bavail * bsize >= bytes) return true;
  const needed = Math.ceil(bytes / 1e9);
  process.stdout.write(`SKIPPED ${gigabytes} GB of ${what}: they need ${needed} GB of disk\n`);
  return false;
}

test('gigabytes: the generated data has the stated size', () =>
  withFolder((own) => {
    const { size } = statSync(writeRows(own, { rows: 2000, ...shape }));
    for (const { gigabytes, rows } of sizes) {
      assert.ok(Math.abs((size / 2000) * rows - gigabytes * 1e9) < 0.02 * gigabytes * 1e9);
    }
  }));

for (const { gigabytes, rows, which } of sizes) {
  longTest(
    `gigabytes: ${gigabytes} GB of repeated rows train in 4 GB to the objective of one copy`,
    () =>
      withFolder(async (own) => {
        if (!hasDisk(gigabytes, 'rows')) return;
        const one = writeRows(own, { rows: rows / copies, ...shape });
        const all = repeatFile(one, copies);
        for (const model of which) {
          const { options, error } = models[model]!;
          const wanted = await train(model, one, onOneCopy(model, options));
          const found = await train(model, all, [...options, '--memory', '4G']);
          const ratio = found.objective / wanted.objective / (areSums.includes(model) ? copies : 1);
          // A network that has seen a row 50 times is not the one that has seen 50 copies of it.
          const least = networks.includes(model) ? 0 : 1 - error;
          assert.ok(least < ratio && ratio < 1 + error, `${model}: ${ratio} times the objective`);
          const bytes = (found.hosts ?? 1) * found.memoryBytesMax;
          assert.ok(bytes < limitBytes, `${model}: ${bytes} bytes`);
        }
        if (which.includes('boosting')) return;
        // Trees keep 4 bytes for each nonzero value: over 8 GB.
        const refused = await perpetuum(['train', 'boosting', all, '--memory', '4G']);
        assert.match(refused.err, /ERR_LIMIT .* boosting would need at least \d+\.\d GB/);
      }),
  );
}

longTest('gigabytes: 2 GB of ratings train in 1 GB as accurately as a fifth of them', () =>
  withFolder(async (own) => {
    if (!hasDisk(2, 'ratings')) return;
    const sides = { users: 100_000, items: 20_000 };
    const trainOn = (ratings: number, options: readonly string[]) =>
      train('mf', writeRatings(own, { ratings, ...sides }), ['--max-iter', '3', ...options]);
    const some = await trainOn(30_000_000, []);
    const all = await trainOn(150_000_000, ['--memory', '1G']);
    const [wanted, found] = [some, all].map(({ metrics }) => metrics.trainRmse);
    assert.ok(found! < 1.02 * wanted!, `${found}, not ${wanted}`);
    assert.ok(all.memoryBytesMax < 2 ** 30, `${all.memoryBytesMax} bytes`);
  }),
);

test.run();
