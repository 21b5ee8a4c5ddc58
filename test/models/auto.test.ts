// auto selects and saves the model that suits the data, within its time budget.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { AutoClassifier } from '../../src/index.ts';
import { AutoRegressor } from '../../src/apps/api/estimators/predicting.ts';
import { load } from '../../src/apps/api/fitted/load.ts';
import { train } from '../../src/apps/api/train/jobs.ts';
import { pickBestEntry, signedScore } from '../../src/models/metrics/compare.ts';
import { listCandidates, formatCandidate } from '../../src/models/auto/candidates.ts';
import { orderCandidates, extrapolateSeconds } from '../../src/models/auto/trials.ts';
import type { JobEvent } from '../../src/jobs/job.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { takeSamples } from '../../src/models/core/holdout/subset.ts';
import { withHost } from '../helpers/hosts.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { placeSamples, trainOn, type PlainSamples } from '../helpers/models.ts';
import { all, longTest } from '../helpers/long.ts';
import { formatMessage } from '../../src/base/message.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-auto-'));
test.after(() => rmSync(folder, { recursive: true }));

const prng = createTestPrng(2);
const draw = (count: number) => Array.from({ length: count }, () => prng.uniform());

test('auto: subsampling returns the requested rows in every storage format', async () => {
  await withHost(1, (host) => {
    for (const storage of ['u8', 'f32', 'csr'] as const) {
      const values = Array.from({ length: 11 }, (_, i) => [i, 0, i % 3, 5]);
      const targets = values.map((_, i) => i % 2);
      const plain: PlainSamples = { storage, values, targets, columns: 4, classes: 2, scale: 1 };
      const some = takeSamples(host.arena, placeSamples(host.arena, plain), [1, 3, 4, 10]);
      const [block] = some.blocks;
      assert.is(some.rows, 4);
      const { f32, i32, u8 } = host.arena;
      assert.equal([...i32.subarray(block!.target / 4, block!.target / 4 + 4)], [1, 1, 0, 0]);
      const found = [0, 1, 2, 3].map((i) => {
        if (storage !== 'csr') {
          const cells = storage === 'u8' ? u8 : f32;
          const at = block!.x / cells.BYTES_PER_ELEMENT + i * some.stride;
          return [...cells.subarray(at, at + 4)];
        }
        const row = [0, 0, 0, 0];
        for (let k = i32[block!.rowStart / 4 + i]!; k < i32[block!.rowStart / 4 + i + 1]!; k++) {
          row[i32[block!.index / 4 + k]!] = f32[block!.value / 4 + k]!;
        }
        return row;
      });
      assert.equal(
        found,
        [1, 3, 4, 10].map((i) => values[i]),
        storage,
      );
    }
    return Promise.resolve();
  });
});

longTest('auto: selects and saves the best model for XOR data', async () => {
  // A separate generator, so that the later tests have the same data in every tier.
  const own = createTestPrng(2);
  const lines = Array.from({ length: 300 }, () => {
    const [x, z] = [own.uniform(), own.uniform()];
    return `${x},${z},${x > 0.5 === z > 0.5 ? 'same' : 'other'}`;
  });
  const data = join(folder, 'squares.csv');
  writeFileSync(data, `x,z,kind\n${lines.join('\n')}\n`);
  const out = join(folder, 'squares');
  const told: string[] = [];
  const done = await trainOn('auto', {
    data,
    out,
    options: { cv: 3 },
    onEvent: (event) => event.kind === 'facts' && told.push(formatMessage(event.text)),
  });
  assert.ok((done.metrics['validationAccuracy'] ?? 0) > 0.9, JSON.stringify(done.metrics));
  const card = JSON.parse(readFileSync(join(out, 'model.json'), 'utf8')) as { model: string };
  const compared = told.filter((line) => line.startsWith('log loss '));
  assert.ok(compared.length >= 4 && compared.some((line) => line.includes('svm')), told.join('\n'));
  const [best = ''] = compared
    .filter((line) => line.includes('(3 folds'))
    .sort((a, b) => Number(a.split(' ')[2]) - Number(b.split(' ')[2]));
  assert.match(best, `)  ${card.model}`);
  assert.match(card.model, /^(random-forest|boosting|dnn)$/);
  assert.match(told.at(-1) ?? '', `selected: ${card.model}`);
  const model = (await load(out)) as { predictOne(row: object): unknown };
  assert.is(model.predictOne({ x: 0.9, z: 0.9 }), 'same');
  assert.is(model.predictOne({ x: 0.9, z: 0.1 }), 'other');
});

test('auto: trains on a subsample if the time budget is too short', async () => {
  const rows = Array.from({ length: 10_000 }, () => draw(2));
  const kinds = rows.map(([x = 0, z = 0]) => (x + z > 1 ? 'up' : 'down'));
  const messages: string[] = [];
  const onMessage = (text: string) => messages.push(text);
  const model = await new AutoClassifier({ budget: '0.001', threads: 1, onMessage }).fit(
    rows,
    kinds,
  );
  assert.match(messages.join('\n'), /on only 500 of 10000 rows/);
  assert.ok(((await model.score(rows, kinds)).accuracy ?? 0) > 0.95);
});

test('auto: extrapolates training time as a fixed cost plus a cost per row', () => {
  const few = { rows: 1000, seconds: 1.25 };
  assert.is(extrapolateSeconds(33_000, few, { rows: 5000, seconds: 2.25 }), 9.25);
  assert.is(
    extrapolateSeconds(33_000, few, { rows: 5000, seconds: 1 }),
    1,
    'a trial was disturbed',
  );
  const none = { rows: 1000, seconds: 0 };
  assert.is(
    extrapolateSeconds(50_000, none, { rows: 5000, seconds: 1 }),
    10,
    'no more than by the share',
  );
});

test('auto: compares candidates only on the folds that both completed', () => {
  const scored = (...accuracies: number[]) => ({
    scores: accuracies.map((accuracy) => ({ accuracy })),
    testRowCounts: accuracies.map((_, i) => 10 - (i % 2)),
  });
  const [quick, slow, poor] = [scored(0.86, 0.85, 0.9), scored(0.87, 0.88), scored(0.8)];
  const best = (entries: readonly ReturnType<typeof scored>[]) =>
    pickBestEntry(entries, 'accuracy');
  assert.is(best([scored(), quick, slow, poor]), slow);
  // Two mistakes in 19 rows each.
  const [early, late] = [scored(1, 7 / 9), scored(0.8, 1)];
  assert.is(best([early, late]), early);
  assert.is(best([late, early]), late);
  // Predictions beyond all numbers.
  assert.is(best([scored(-Infinity, 0.5), poor]), poor);
  assert.is(signedScore({ accuracy: 1 }, 'logLoss'), -Infinity, 'scores without probabilities');
});

test('auto: trees are tried on tables of many columns, but not on texts', async () => {
  await withHost(1, (host) => {
    const values = [0, 1, 2, 3].map((i) => Array.from({ length: 2500 }, (_, j) => (i * j) % 7));
    const plain = { values, targets: [0, 1, 0, 1], columns: 2500, classes: 2, scale: 1 };
    const listCandidateNames = (storage: 'f32' | 'csr') =>
      listCandidates(placeSamples(host.arena, { storage, ...plain })).map(
        ({ model }) => model.name,
      );
    assert.ok(
      ['boosting', 'random-forest'].every((name) => listCandidateNames('f32').includes(name)),
    );
    assert.not.ok(listCandidateNames('csr').includes('boosting'));
    const wide = listCandidates(placeSamples(host.arena, { storage: 'f32', ...plain })).map(
      formatCandidate,
    );
    assert.ok(wide.includes('logistic --standardize --l1-ratio 1 --lambda-ratio 0.3'), wide.join());
    return Promise.resolve();
  });
});

test('auto: runs the best trial candidate first if it fits the budget', () => {
  const entries = [
    { name: 'linear', trialScore: 0.85, seconds: 1 },
    { name: 'slow', trialScore: 0.9, seconds: 50 },
    { name: 'trees', trialScore: 0.87, seconds: 9 },
    { name: 'untried', trialScore: 0, seconds: Infinity },
  ];
  const order = (left: number) => orderCandidates(entries, left).map(({ name }) => name);
  assert.equal(order(200), ['slow', 'trees', 'linear', 'untried']);
  assert.equal(order(20), ['trees', 'linear', 'slow', 'untried']);
  assert.equal(order(1), ['linear', 'trees', 'slow', 'untried']);
});

test('auto: selects a linear model for linear classification and regression data', async () => {
  const rows = Array.from({ length: 200 }, () => draw(8));
  const score = (row: readonly number[]) => row.reduce((sum, x, j) => sum + (j % 2 ? x : -x), 0);
  const messages: string[] = [];
  const onMessage = (text: string) => messages.push(text);
  const kinds = rows.map((row) => (score(row) > 0 ? 'up' : 'down'));
  const classes = await new AutoClassifier({ cv: 3, onMessage }).fit(rows, kinds);
  assert.ok((classes.summary.metrics['validationAccuracy'] ?? 0) > 0.93, messages.join('\n'));
  assert.match(messages.at(-1) ?? '', /^selected: (logistic|svm)/, messages.join('\n'));
  if (!all) return;
  const numbers = await new AutoRegressor({ cv: 3, onMessage }).fit(rows, rows.map(score));
  assert.match(messages.at(-1) ?? '', /^selected: (elastic-net|svr)/);
  assert.ok(Math.abs(numbers.predictOne(rows[0]!) - score(rows[0]!)) < 0.1);
});

/** The job of a command line, in a host without threads. */
async function run(line: string) {
  const out = join(folder, 'saved');
  const job = { ...parseTrainJob(`${line} --out ${out}`), threads: 1 };
  const done = await trainOnSite(job, { threads: [1] }, () => ({}));
  return { done, card: JSON.parse(readFileSync(join(out, 'model.json'), 'utf8')) as object };
}

test('auto: matches `train` with the selected options, given categories and missing values', async () => {
  // The price goes up and down with the size, which trees know.
  const rows = Array.from({ length: 300 }, (_, i) => {
    const [city, size, ...noise] = [12, 40, 99, 99, 99].map((limit) => prng.below(limit));
    const price = [300, 0, 500, 100][Math.floor(size! / 10)]! + ((5 * city!) % 12) * 20;
    return `c${city},${i % 9 === 4 ? '' : size},${noise.join()},${price},${price > 300 ? 'dear' : 'cheap'}`;
  });
  const data = join(folder, 'cities.csv');
  writeFileSync(data, `city,size,a,b,c,price,kind\n${rows.join('\n')}\n`);
  for (const label of ['price', 'kind']) {
    const asked = `${data} --label ${label} --drop ${label === 'price' ? 'kind' : 'price'}`;
    const { done, card } = await run(`auto ${asked} --cv 2`);
    const { model, options } = done.bestModel!;
    assert.match(model, /random-forest|boosting/);
    const given = Object.entries(options).map(([name, value]) =>
      typeof value === 'boolean' ? `--${value ? '' : 'no-'}${name}` : `--${name} ${value}`,
    );
    const plain = await run([model, asked, ...given].join(' '));
    assert.is(done.modelHash, plain.done.modelHash, model);
    const settled = ({ facts, options: all }: Record<string, unknown>) => ({ facts, options: all });
    assert.equal(settled(card as never), settled(plain.card as never));
  }
});

longTest('auto: handles a day-of-month target with 31 classes', async () => {
  const data = join(folder, 'days.csv');
  const lines = Array.from({ length: 155 }, (_, i) => `${i % 7},${1 + (i % 31)}`);
  writeFileSync(data, `wind,day\n${lines.join('\n')}\n`);
  const { bestModel } = await train({ model: 'auto', data });
  assert.ok(bestModel !== undefined);
});

test('auto: ranks by predicted probabilities on imbalanced data, unless --scoring is set', async () => {
  // Nobody is likelier than not to leave, but some are much likelier than others.
  const lines = Array.from({ length: 600 }, (_, i) => {
    const risk = i % 10;
    return `${risk},${prng.below(100)},${prng.uniform() < 0.004 * risk ** 2 ? 'left' : 'stayed'}`;
  });
  const data = join(folder, 'rare.csv');
  writeFileSync(data, `risk,noise,end\n${lines.join('\n')}\n`);
  const { done } = await run(`auto ${data} --cv 3`);
  const { validationLogLoss = NaN, validationAuc = 0 } = done.metrics;
  const share = lines.filter((line) => line.endsWith('left')).length / lines.length;
  const guess = -share * Math.log(share) - (1 - share) * Math.log(1 - share);
  assert.ok(validationLogLoss < 0.95 * guess, `${validationLogLoss}, the baseline has ${guess}`);
  assert.ok(validationAuc > 0.7, String(validationAuc));
  const said: string[] = [];
  const onEvent = (event: JobEvent) =>
    void (event.kind === 'facts' && said.push(formatMessage(event.text)));
  const job = parseTrainJob(`auto ${data} --cv 2 --scoring balanced-accuracy`);
  await trainOnSite(job, { threads: [1] }, () => ({ onEvent }));
  assert.match(said.join('\n'), /^balanced accuracy \S+%? ?\(1 fold, /m);
  const wrong = await trainOnSite(
    parseTrainJob(`auto ${data} --scoring rmse`),
    { threads: [1] },
    () => ({}),
  ).then(() => 'trained', String);
  assert.match(wrong, /--scoring must be one of accuracy, auc, .*, got rmse/);
});

longTest('auto: works with few rows, on narrow and very wide tables', async () => {
  const kinds = ['well', 'ill', 'well'];
  const few = [draw(2), draw(2), draw(2)];
  assert.ok(
    kinds.includes(String((await new AutoClassifier().fit(few, kinds)).predictOne(few[0]!))),
  );
  assert.type((await new AutoRegressor().fit(few, [1, 2.5, 4])).predictOne(few[0]!), 'number');
  const genes = Array.from({ length: 24 }, (_, i) => [i % 2, ...draw(49_999)]);
  const model = await new AutoClassifier({ budget: '4s' }).fit(
    genes,
    genes.map((_, i) => kinds[i % 2]!),
  );
  assert.ok(kinds.includes(String(model.predictOne(genes[0]!))));
});

test('auto: an exhausted budget still gives a model, and an invalid one is rejected', async () => {
  const rows = Array.from({ length: 40 }, () => draw(2));
  const labels = rows.map(([x = 0]) => x > 0.5);
  const messages: string[] = [];
  // The first trials can begin within a millisecond, and then every lane starts one.
  const options = { budget: '0.000001s', onMessage: (text: string) => messages.push(text) };
  const model = await new AutoClassifier(options).fit(rows, labels);
  assert.is(model.predictOne([1, 0.5]), true);
  assert.is(messages.length, 2, messages.join('\n'));
  const wrong = await new AutoClassifier({ budget: 'soon' }).fit(rows, labels).then(
    () => 'fitted',
    ({ code, message }: { code: string; message: string }) => `${code} ${message}`,
  );
  assert.match(wrong, /ERR_CONFIG .*60s, 10m or 2h, got "soon"/);
});

const curves = join(folder, 'curves.csv');
{
  const own = createTestPrng(5);
  const lines = Array.from({ length: 1000 }, (_, i) => {
    const [x, z, city] = [own.uniform(), own.uniform(), own.below(4)];
    const y = 4 * x + (z > 0.5 ? city : 0) + own.uniform();
    return `${x},${i % 11 === 0 ? '' : z},c${city},${y},${y > 3.2 ? 'high' : 'low'}`;
  });
  writeFileSync(curves, `x,z,city,y,level\n${lines.join('\n')}\n`);
}
/** One pass keeps the candidates quick. */
const quick = { model: 'auto', data: curves, table: { drop: ['y'] }, maxIter: 1 } as const;

test('auto: threads and hosts share the trials, and select the model of one thread', async () => {
  for (const ensemble of all ? [false, true] : [true]) {
    const request = { ...quick, options: { cv: 2, ensemble } };
    const one = await train({ ...request, threads: 1 });
    for (const place of [...(all ? [{ threads: 2 }] : []), { hosts: 2, threads: 1 }]) {
      const done = await train({ ...request, ...place });
      assert.equal([done.metrics, done.modelHash], [one.metrics, one.modelHash]);
    }
  }
});

/** Trains on a host that fails after `runsMax` runs. Returns the result or the error, and the number of runs. */
async function runUntil(line: string, runsMax = Infinity) {
  let runs = 0;
  const makeHost: typeof createInlineHost = (options) => {
    const host = createInlineHost(options);
    const fail = () => Promise.reject(new Error('interrupted'));
    return { ...host, run: (...args) => (++runs > runsMax ? fail() : host.run(...args)) };
  };
  const site = { threads: [1], makeHost };
  const done = await trainOnSite(parseTrainJob(line), site, () => ({})).catch(String);
  return {
    runs,
    outcome: typeof done === 'string' ? done : JSON.stringify([done.modelHash, done.metrics]),
  };
}

test('auto: resumes its trials from a checkpoint, which no other job may use', async () => {
  const state = join(folder, 'state');
  for (const flags of all ? ['', '--ensemble'] : ['--ensemble']) {
    const line = `auto ${curves} --drop y --max-iter 1 --cv 2 ${flags}`;
    const expected = await runUntil(line);
    const saved = `${line} --checkpoint ${state}`;
    for (const runsMax of [0.7 * expected.runs, ...(all ? [expected.runs - 2] : [])]) {
      assert.match((await runUntil(saved, runsMax)).outcome, /interrupted/);
      const other = await runUntil(`${saved} --scoring auc`);
      assert.match(other.outcome, /from a different training run: --scoring was/);
      const { outcome, runs } = await runUntil(saved);
      assert.equal(outcome, expected.outcome);
      assert.ok(runs < 0.6 * expected.runs, `${runs} of ${expected.runs} runs`);
      assert.not.ok(existsSync(state));
    }
  }
});

test.run();
