// A training's score holds for new rows: with copied rows, dates in any order, and a time that is no feature.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { trainInFolder } from '../helpers/split-data.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-honest-'));
test.after(() => rmSync(folder, { recursive: true }));

const { uniform, below } = createPrng(7);
const write = (name: string, lines: readonly string[]) =>
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`);
const train = (line: string, threads = [1]) =>
  trainInFolder(folder, `${line} --consistency bsp`.split(' '), { threads });
const three = [1, 1, 1];

const flips = upTo(200).map(() => `${uniform()},${uniform()},${below(2) ? 'yes' : 'no'}`);
write('copied.csv', ['id,a,b,y', ...upTo(600).map((row) => `${row},${flips[row % 200]}`)]);
const tree = 'random-forest @copied.csv --label y --n-estimators 5 --min-samples-leaf 1';

for (const split of ['--test 30%', '--cross-validate 3']) {
  test(`copies with their own ids stay on one side, on any number of hosts: ${split}`, async () => {
    const [one, several] = [
      await train(`${tree} ${split}`),
      await train(`${tree} ${split}`, three),
    ];
    const { accuracy } = one.scores.metrics!;
    assert.ok(accuracy! < 0.7, `${accuracy}`);
    assert.equal([several.scores, several.hash], [one.scores, one.hash]);
  });
}

write(
  'sparse.svm',
  upTo(600).map((row) => {
    const [a, b, y] = flips[row % 200]!.split(',');
    return `${Number(y === 'yes')} ${1 + (row % 20)}:${a} 30:${b}`;
  }),
);
// Each patient has nearly equal rows, and one label.
write('visits.csv', [
  'patient,day,w,a,b,y',
  ...upTo(600).map((row) => {
    const [a, b, y] = flips[row % 30]!.split(',');
    return [`p${row % 30}`, row, 1 + (row % 3), Number(a) + uniform() / 1e3, b, y].join();
  }),
]);
const visits = '@visits.csv --label y --sample-weight w';

for (const line of [
  `${tree} --cross-validate 3`,
  'boosting @sparse.svm --n-estimators 20 --validation-fraction 0.2 --test 30%',
  `decision-tree ${visits} --group patient --drop day --test 30%`,
  `decision-tree ${visits} --time day --drop patient --cross-validate 2`,
]) {
  test(`rows on disk are split like those in memory: ${line}`, async () => {
    const { scores, hash } = await train(line);
    assert.ok(scores.report);
    for (const threads of [[1], three]) {
      const onDisk = await train(`${line} --spill @spill`, threads);
      assert.equal([onDisk.scores, onDisk.hash], [scores, hash]);
    }
  });
}

test('copies are found by a single column of measurements', async () => {
  const { metrics } = (await train(`${tree} --drop b --cross-validate 3`)).scores;
  assert.ok(metrics!['accuracy']! < 0.7, `${metrics!['accuracy']}`);
});

test('the margin of a report counts 200 rows and their copies, or 30 patients, as no more than that', async () => {
  for (const [line, units] of [
    [`${tree} --cross-validate 3`, 200],
    [`${tree} --test @copied.csv --max-depth 1`, 200],
    [`decision-tree ${visits} --group patient --drop day --cross-validate 3`, 30],
  ] as const) {
    const { report, metrics: { accuracy = NaN } = {} } = (await train(line)).scores;
    const ratio = report!.margin! / (1.96 * Math.sqrt((accuracy * (1 - accuracy)) / units));
    assert.ok(ratio > 0.8 && ratio < 1.3, `${line}: ${ratio}`);
  }
});

test('a network whose rows are on disk stops before it has memorized the groups', async () => {
  const line = `dnn ${visits} --group patient --drop day --validation-fraction 0.3 --test @visits.csv`;
  for (const threads of [[1], [1, 1]]) {
    const { scores } = await train(`${line} --max-iter 60 --spill @spill`, threads);
    assert.ok(scores.metrics!['accuracy']! < 0.8, `${scores.metrics!['accuracy']}`);
  }
});

const formatDay = (day: number) => new Date(Date.UTC(2021, 0, 1 + day)).toISOString().slice(0, 10);
// The latest fifth of the days has another level. Some rows lack the label, the feature or their weight.
const days = upTo(300).map((row) => (row * 77) % 300);
write('log.csv', [
  'step,x,w,y,day',
  ...days.map((day, row) => {
    const [x, weight] = [row % 11 === 3 ? '' : uniform(), row % 13 === 5 ? 0 : 1];
    const y = row % 17 === 2 ? '' : uniform() + (day >= 240 ? 100 : 0);
    return [row, x, weight, y, formatDay(day)].join();
  }),
]);
const ridge = 'boosting @log.csv --label y --n-estimators 2 --test 15%';

for (const columns of [
  '--drop day,w',
  '--columns x',
  '--drop day --sample-weight w',
  '--drop day,w --missing drop',
]) {
  test(`--time orders the rows by a column that is no feature: ${columns}`, async () => {
    const line = `${ridge} ${columns} --time DAY`;
    const { scores, hash } = await train(line);
    assert.ok(scores.report?.kind === 'numbers' && scores.report.deciles[0]!.from >= 100);
    assert.is(hash, (await train(`${ridge} ${columns}`)).hash);
    assert.equal((await train(line, three)).scores, scores);
  });
}

test('--time takes a column that counts the rows', async () => {
  write('steps.csv', ['id,x,y', ...upTo(100).map((row) => `${row},${uniform()},${row + 0.5}`)]);
  for (const drop of ['', ' --drop id']) {
    const { report } = (await train(`lasso @steps.csv --label y --test 20% --time id${drop}`))
      .scores;
    assert.is(report?.kind === 'numbers' && report.deciles[0]!.from, 80.5);
  }
});

test('an extreme target is found among the training rows and the test rows', async () => {
  const rows = upTo(200).map((row) => `${row % 20},${1000 + 50 * (row % 20) + below(99)}`);
  write('usual.csv', ['x,y', ...rows]);
  write('wild.csv', ['x,y', ...rows, '3,-99999999999']);
  const find = async (data: string, held: string, threads = [1]) =>
    (await train(`lasso @${data}.csv --label y --test @${held}.csv`, threads)).scores.extremeTarget;
  assert.is(await find('usual', 'usual'), undefined);
  assert.is(await find('usual', 'wild'), -99999999999);
  assert.is(await find('wild', 'usual', three), -99999999999);
});

for (const split of ['--test 50%', '--cross-validate 3']) {
  test(`a threshold that costs have tuned saves nothing on noise, on any number of hosts: ${split}`, async () => {
    const noise = createPrng(11);
    const line = `naive-bayes @noise.csv --label y --cost fn=9,fp=1 ${split}`;
    let cost = 0;
    for (let sample = 0; sample < 16; sample++) {
      const rows = upTo(100).map(
        (i) => `${noise.uniform()},${noise.uniform()},${i % 10 ? 'no' : 'yes'}`,
      );
      write('noise.csv', ['a,b,y', ...rows]);
      const { scores } = await train(line);
      // Whatever the threshold, recall and specificity add up to 1 on new rows.
      cost += (2 - 2 * scores.metrics!['balancedAccuracy']!) / 16;
      if (sample === 0) assert.equal((await train(line, three)).scores, scores);
    }
    assert.ok(cost > 0.9, `${cost} of the cost on new rows`);
  });
}

test.run();
