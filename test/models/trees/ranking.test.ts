// Boosting that ranks: it learns the order within groups, for any groups, and gives the same model on threads and
// hosts, and for groups whose rows are scattered.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import {
  GradientBoostingRanker,
  GradientBoostingRegressor,
  close,
  load,
} from '../../../src/index.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { trainOn } from '../../helpers/models.ts';
import { a9aJob, trainSimulated } from '../../helpers/simulate.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-ranking-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

type SearchResult = { query: string; words: number; age: number; clicks: number; grade: number };

/** Results of some queries: a good result for one query is not good for another. */
function findings(queries: number, seed: number): SearchResult[] {
  const prng = createPrng(seed);
  return Array.from({ length: queries }, (_, query) => {
    const level = 2 * prng.uniform();
    const own = Array.from({ length: 6 + prng.below(15) }, () => {
      const [words, age, clicks] = [level + prng.uniform(), prng.below(30), prng.uniform()];
      const worth = 3 * (words - level) + (age < 10 ? 1 : 0) + 0.4 * prng.uniform();
      return { query: `query ${query}`, words, age, clicks, worth };
    });
    const order = own.map(({ worth }) => worth).sort((a, b) => b - a);
    return own.map(({ worth, ...row }) => {
      const place = order.indexOf(worth);
      return { ...row, grade: place < 1 ? 3 : place < 3 ? 2 : place < 6 ? 1 : 0 };
    });
  }).flat();
}

const [known, fresh] = [findings(200, 1), findings(100, 2)];

/** Mean NDCG of the first five by the scores. */
function computeNdcg(rows: readonly SearchResult[], scores: readonly number[]): number {
  const groups = new Map<string, number[]>();
  rows.forEach(({ query }, row) => groups.set(query, [...(groups.get(query) ?? []), row]));
  const computeDcg = (own: readonly number[], by: (row: number) => number) =>
    [...own]
      .sort((a, b) => by(b) - by(a))
      .slice(0, 5)
      .reduce((sum, row, place) => sum + (2 ** rows[row]!.grade - 1) / Math.log2(place + 2), 0);
  const all = [...groups.values()].map(
    (own) => computeDcg(own, (row) => scores[row]!) / computeDcg(own, (row) => rows[row]!.grade),
  );
  return all.reduce((a, b) => a + b, 0) / all.length;
}

test('the ranker orders results for new queries better than pointwise regression', async () => {
  const options = { threads: 2, nEstimators: 60, maxDepth: 4 };
  const ranker = await new GradientBoostingRanker({ ...options, group: 'query', top: 5 }).fit(
    known,
    'grade',
  );
  const scores = await ranker.predict(fresh);
  const found = computeNdcg(fresh, scores);
  const grades = known.map(({ query: _, ...row }) => row);
  const regressor = await new GradientBoostingRegressor(options).fit(grades, 'grade');
  const usual = computeNdcg(fresh, await regressor.predict(fresh));
  assert.ok(found > 0.85 && found > usual + 0.05, `NDCG ${found}, of grades ${usual}`);
  const { ndcg = 0 } = await ranker.score(fresh);
  // Rows with the same score come in any order.
  assert.ok(Math.abs(ndcg - found) < 0.01, `it says ${ndcg} of itself, found ${found}`);
  // One row, and a saved model, need no query.
  const { query: _, ...row } = fresh[0]!;
  assert.ok(Math.abs(ranker.predictOne(row) - scores[0]!) < 1e-5);
  await ranker.save(join(folder, 'saved'));
  const again = await load(join(folder, 'saved'), GradientBoostingRanker);
  assert.is(again.predictOne(row), ranker.predictOne(row));
});

test('groups are also read from rows that are not plain objects', async () => {
  const estimator = new GradientBoostingRanker({ threads: 1, nEstimators: 5, group: 'query' });
  const ranker = await estimator.fit(known, 'grade');
  const bare = fresh.map((row) => Object.assign(Object.create(null) as object, row));
  assert.equal(await ranker.score(bare), await ranker.score(fresh));
});

const names = ['query', 'words', 'age', 'clicks', 'grade'] as const;
const formatCsv = (rows: readonly SearchResult[]) =>
  [names.join(), ...rows.map((row) => names.map((name) => row[name]).join())].join('\n') + '\n';
function put(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}
const some = known.slice(0, 400);
const table = put('found.csv', formatCsv(some));
const ranking = {
  task: 'ranking',
  group: 'query',
  'n-estimators': 6,
  'validation-fraction': 0.2,
} as const;

test('the model is the same on 1, 2 and 3 threads, on two hosts, and for scattered groups', async () => {
  const hashes = [];
  for (const threads of [1, 2, 3]) {
    const job = { data: table, options: ranking, partitions: 8, threads };
    hashes.push((await trainOn('boosting', job)).modelHash);
  }
  const own = a9aJob({ model: 'boosting', options: ranking, data: [table], partitions: 8 });
  const { done } = await trainSimulated({ ...own, maxIter: undefined }, [2, 1], noFaults);
  hashes.push(done.modelHash);
  // By turns a row of each query, the queries in their order.
  const rank = new Map<SearchResult, number>();
  const seen = new Map<string, number>();
  for (const row of some) {
    rank.set(row, seen.get(row.query) ?? 0);
    seen.set(row.query, (seen.get(row.query) ?? 0) + 1);
  }
  const scattered = [...some].sort((a, b) => rank.get(a)! - rank.get(b)!);
  const data = put('scattered.csv', formatCsv(scattered));
  hashes.push((await trainOn('boosting', { data, options: ranking, partitions: 8 })).modelHash);
  assert.equal(new Set(hashes).size, 1, hashes.join('\n'));
});

const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };

test('a validation file has groups of its own, and none of its rows is trained on', async () => {
  const write = (name: string, rows: readonly SearchResult[]) => {
    const path = join(folder, name);
    const lines = rows.map((row) => Object.values(row).join());
    writeFileSync(path, [Object.keys(rows[0]!).join(), ...lines, ''].join('\n'));
    return path;
  };
  // Other queries of the training data have the same names.
  const options = { task: 'ranking', group: 'query', 'n-estimators': 12, 'early-stopping': true };
  const data = write('known.csv', known);
  const validation = write('fresh.csv', fresh);
  const done = await trainOn('boosting', { data, options: { ...options, validation } });
  const plain = await trainOn('boosting', {
    data,
    options: { ...options, 'n-estimators': done.nIter },
  });
  assert.is(done.modelHash, plain.modelHash);
  const { summary } = await new GradientBoostingRanker({
    group: 'query',
    nEstimators: options['n-estimators'],
    earlyStopping: true,
    validation,
  }).fit(known, 'grade');
  assert.is(summary.objective, done.objective);
});

test('groups are read from qid: entries in libsvm files', async () => {
  const line = ({ query, words, age, clicks, grade }: SearchResult) =>
    `${grade} qid:${query.slice(6)} 1:${words} 2:${age} 3:${clicks}`;
  const data = put('found.svm', some.map((row) => `${line(row)}\n`).join(''));
  const options = { task: 'ranking', 'n-estimators': 30 } as const;
  const out = join(folder, 'libsvm');
  const done = await trainOn('boosting', { data, options, out });
  assert.ok(done.objective < 0.1, `1 − NDCG is ${done.objective}`);
  const common = { modelDirectory: out, data: [data], threads: 1, input };
  const scored = await runJob({ command: 'evaluate', ...common }, hooks);
  const ndcg = scored.command === 'evaluate' ? scored.metrics['ndcg']! : 0;
  assert.ok(Math.abs(ndcg - (1 - done.objective)) < 1e-6, `NDCG ${ndcg}`);
  // Predictions need neither groups nor grades.
  const bare = put(
    'bare.svm',
    some.map((row) => `${line(row).replace(/^.*?1:/, '1:')}\n`).join(''),
  );
  const to = join(folder, 'scores');
  await runJob(
    { command: 'predict', ...common, data: [bare], out: to, probabilities: false },
    hooks,
  );
  assert.is(readFileSync(to, 'utf8').trimEnd().split('\n').length, some.length);
});

test('invalid ranking input is rejected with a reason', async () => {
  const refused = (data: string, options: Record<string, string>, label = 'last') =>
    trainOn('boosting', { data, options: { ...ranking, ...options }, label }).then(
      () => 'trained',
      ({ code, message }: { code: string; message: string }) => `${code} ${message}`,
    );
  assert.match(
    await refused(table, { group: 'q' }),
    /ERR_CONFIG --group must name columns .*\n.*query/,
  );
  assert.match(
    await refused(table, { group: 'grade' }, 'grade'),
    /ERR_CONFIG --group grade is the target column/,
  );
  const high = put('high.csv', formatCsv(some.map((row) => ({ ...row, grade: 40 }))));
  assert.match(await refused(high, {}, 'grade'), /ERR_DATA .*grades from 0 to 31, .*got 40/);
  const gap = put(
    'gap.csv',
    formatCsv(some.map((row, i) => (i === 4 ? { ...row, query: '' } : row))),
  );
  assert.match(await refused(gap, {}), /ERR_DATA .*query is empty in row 5/);
  const svm = put('none.svm', '1 qid:1 1:2\n0 1:3\n');
  assert.match(await refused(svm, { group: 'qid' }), /ERR_DATA .*no qid: entry in row 2/);
  assert.match(await refused(svm, {}), /ERR_CONFIG .*remove --group query/);
});

test.run();
