// Data, tables and scratch above 2 GiB, where an address is a negative i32: every model gives the same result there
// as below. Hosts of many threads begin there, and large data ends there.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withDefaults } from '../../src/apps/api/estimators/estimator.ts';
import { createHostPool, type HostPool } from '../../src/apps/api/hosts/shared-hosts.ts';
import { createPrng } from '../../src/base/prng.ts';
import type { Job, JobDone } from '../../src/jobs/job.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import type { ScalarOptions } from '../../src/models/core/options/options.ts';
import { findModel, models, specsFor } from '../helpers/registry.ts';
import { longTest, some } from '../helpers/long.ts';
import { useHost } from '../helpers/host-pool.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-addresses-'));
const poolOptions = { cores: 64, idleMs: 60_000 };
const low = createHostPool(poolOptions);
const high = createHostPool({ ...poolOptions, unusedBytes: 2 ** 31 });
test.after(async () => {
  await Promise.all([low.close(), high.close()]);
  rmSync(folder, { recursive: true });
});

const prng = createPrng(3);
const words = ['river', 'boat', 'fish', 'engine', 'road', 'brake', 'tax', 'vote'];
const sides = { mixed: ['north', 'south', 'east'], plain: [] } as const;

function line(kind: string, i: number): string {
  const [x, z] = [prng.uniform(), prng.uniform()];
  if (kind === 'classes') return `${sides.mixed[i % 3]},${x},${z},${['a', 'b', 'c'][i % 3]}`;
  if (kind === 'sparse') return `${x + z > 1 ? 1 : 0} ${1 + (i % 5)}:${x} ${7 + (i % 3)}:${z}`;
  if (kind === 'numbers') return `${x},${z},${x * z},${3 * x - z + prng.uniform() / 9}`;
  if (kind === 'ratings') return `user ${i % 12},item ${prng.below(15)},${1 + prng.below(5)}`;
  const text = Array.from({ length: 9 }, () => words[(i % 2) * 4 + prng.below(4)]!).join(' ');
  return `${i % 2 ? 'wet' : 'dry'}\t${text}`;
}

function put(kind: string, head = ''): string {
  const path = join(folder, kind);
  writeFileSync(path, head + Array.from({ length: 90 }, (_, i) => `${line(kind, i)}\n`).join(''));
  return path;
}

const data = {
  classes: put('classes', 'side,x,z,kind\n'),
  sparse: put('sparse'),
  numbers: put('numbers', 'x,z,both,y\n'),
  ratings: put('ratings', 'user,item,rating\n'),
  corpus: put('corpus', 'label\ttext\n'),
};
type Run = readonly [model: string, data: keyof typeof data, options?: ScalarOptions];

/** Models that need options, have several solvers, or keep their data in several ways. */
const listed: readonly Run[] = [
  ['boosting', 'classes', { 'n-estimators': 6 }],
  ['boosting', 'numbers', { 'n-estimators': 6 }],
  ['cnn', 'sparse', { layers: 'conv 2, mean', 'batch-size': 30 }],
  ['dbscan', 'classes', { eps: 0.3 }],
  ['hdbscan', 'classes', { 'store-centers': 'both' }],
  ['hdbscan', 'sparse', { 'store-centers': 'both' }],
  ['decision-tree', 'classes', { 'max-leaf-nodes': 9 }],
  ['extra-trees', 'numbers', { 'n-estimators': 6 }],
  ['gaussian-mixture', 'classes', { 'n-components': 2 }],
  ['naive-bayes', 'sparse'],
  ['neighbour-search', 'sparse', { metric: 'cosine' }],
  ['neighbour-search', 'sparse', { algorithm: 'approximate', 'ef-construction': 20 }],
  ['truncated-svd', 'sparse'],
  ['umap', 'classes', { 'n-components': 3 }],
  ['dml', 'classes', { 'n-components': 1, pairs: 200 }],
  ['dnn', 'classes', { 'hidden-layer-sizes': '4', 'batch-size': 30 }],
  ['isolation-forest', 'classes', { 'n-estimators': 6, contamination: 0.1 }],
  ['kmeans', 'classes', { 'n-clusters': 3 }],
  ['lasso', 'numbers', { cv: 3, path: 5 }],
  ['lda', 'corpus', { 'n-components': 2 }],
  ['lda', 'corpus', { 'n-components': 2, sampler: 'mh' }],
  ['logistic', 'sparse'],
  ['logistic', 'sparse', { 'l1-ratio': 1 }],
  ['medlda', 'corpus', { 'n-components': 2 }],
  ['mf', 'ratings', { 'n-components': 4 }],
  ['mf', 'ratings', { 'n-components': 4, solver: 'ccd' }],
  ['mf', 'ratings', { 'n-components': 4, solver: 'als', implicit: true }],
  ['mlr', 'classes'],
  ['mlr', 'sparse', { solver: 'sgd' }],
  ['nmf', 'classes', { 'n-components': 2 }],
  ['pca', 'numbers', { 'n-components': 1 }],
  ['random-forest', 'classes', { 'n-estimators': 6 }],
  ['random-forest', 'numbers', { 'n-estimators': 6 }],
  ['sparse-coding', 'classes', { 'n-components': 3 }],
  ['fm', 'numbers'],
];
const others = models
  .filter(({ name }) => !listed.some(([model]) => model === name))
  .map(({ name, input: kind, labels }): Run => [
    name,
    kind === 'samples' ? (labels === 'number' ? 'numbers' : 'classes') : kind,
  ]);

const input = {
  format: undefined,
  label: 'last',
  delimiter: undefined,
  header: undefined,
} as const;

/** Jobs of the command line, on threads of `hosts`. */
function doneOn(hosts: HostPool, threads: number, job: Job): Promise<JobDone> {
  const { signal } = new AbortController();
  return useHost(hosts, { job: 'fit', threads, reproducible: true }, signal, (host) =>
    runJob(job, { signal, onEvent: () => undefined, makeHost: () => host }),
  );
}

/** Results of jobs with a saved model besides its metrics and predictions. */
function questions(model: string, paths: readonly string[]): readonly Job[] {
  const common = { modelDirectory: join(folder, 'model'), data: paths, threads: 1, input } as const;
  const { input: kind, topics } = findModel(model)!;
  const asked: Job[] = [];
  if (kind === 'ratings') {
    const users = ['user 1', 'user 7', 'somebody'];
    const wanted = { users, top: 5, leastRatings: 0, out: join(folder, 'answer'), json: true };
    asked.push({ ...common, command: 'recommend', ...wanted });
  }
  if (topics !== undefined) {
    const ask = { by: 'relevance', show: 2, words: 4, topic: undefined } as const;
    // Rows of a table have no names to show.
    const documents = kind === 'corpus' ? paths : [];
    asked.push({ ...common, command: 'topics', data: documents, ask, page: undefined });
  }
  if (/boosting|random-forest/.test(model)) {
    const ask = { row: undefined, label: undefined, show: 5, page: undefined };
    asked.push({ ...common, command: 'explain', ask });
  }
  return asked;
}

/** All that a model is and says. */
async function lifeOn(
  hosts: HostPool,
  { threads, partitions }: { readonly threads: number; readonly partitions: number },
  [model, kind, given = {}]: Run,
) {
  const paths = [data[kind]];
  const options = withDefaults(specsFor(model), given);
  const out = join(folder, 'model');
  const answer = join(folder, 'answer');
  const done = await doneOn(hosts, threads, {
    command: 'train',
    model,
    data: paths,
    test: paths,
    out,
    threads,
    input,
    options,
    consistency: 'bsp',
    staleness: 0,
    partitions,
    maxIter: 4,
    tol: undefined,
    randomState: 1,
    audit: true,
    pushTimeoutMs: 60_000,
  });
  assert.ok(done.command === 'train');
  const { modelHash, objective, metrics } = done.result;
  const common = { modelDirectory: out, data: paths, threads, input };
  const scored = await doneOn(hosts, threads, { command: 'evaluate', ...common });
  const predict = { command: 'predict', ...common, out: answer, probabilities: false } as const;
  await doneOn(hosts, threads, predict);
  const said: unknown[] = [readFileSync(answer, 'utf8')];
  for (const job of questions(model, paths)) {
    said.push(await doneOn(hosts, threads, job), readFileSync(answer, 'utf8'));
  }
  return { modelHash, objective, metrics, scored, said };
}

for (const run of some([...listed, ...others], 16)) {
  const [model, , options = {}] = run;
  const name = [model, ...Object.values(options)].join(' ');

  test(`addresses: ${name} is the same above 2 GiB`, async () => {
    const few = { threads: 2, partitions: 2 };
    assert.equal(await lifeOn(high, few, run), await lifeOn(low, few, run));
  });

  longTest(`addresses: ${name} is the same on 64 threads`, async () => {
    const [many, few] = [64, 2].map((threads) => ({ threads, partitions: 64 }));
    assert.equal(await lifeOn(low, many!, run), await lifeOn(low, few!, run));
  });
}

test.run();
