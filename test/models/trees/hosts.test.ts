// Trees on several hosts: each has only its own rows, what it sends does not grow with them, and the model is that of
// one host.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { formatMessage } from '../../../src/base/message.ts';
import type { Samples } from '../../../src/engine/dataset/dataset.ts';
import type { AnyProgram, Context } from '../../../src/engine/program/program.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { countLocalRows } from '../../../src/models/core/parallel/rows.ts';
import { countSearchersBefore } from '../../../src/models/trees/boosting/layout.ts';
import { trainCopying, trainWithCheckpoints, withLargeStates } from '../../helpers/large-states.ts';
import { longTest } from '../../helpers/long.ts';
import { trainOn } from '../../helpers/models.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';
import { trainSimulated } from '../../helpers/simulate.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-tree-hosts-'));
test.after(() => rmSync(folder, { recursive: true }));

function write(
  name: string,
  rows: number,
  header: string[],
  line: (row: number) => string,
): string {
  const path = join(folder, name);
  writeFileSync(
    path,
    `${[...header, ...Array.from({ length: rows }, (_, i) => line(i))].join('\n')}\n`,
  );
  return path;
}

const prng = createPrng(3);
const labels = ['price', 'rent', 'kind', 'grade'];

/** Sorted by area, so that no host's rows stand for all. `twin` repeats `area`: their splits tie across hosts. */
const writeTable = (name: string, rows: number) =>
  write(name, rows, [`area,rooms,city,age,w,query,mixed,twin,${labels.join()}`], (row) => {
    const area = (20 + (130 * row) / rows + prng.uniform()).toFixed(2);
    const [rooms, city, age] = [prng.below(6), prng.below(7), prng.below(90)];
    const price = Number(area) * (city % 3 === 0 ? 3 : 1) + 10 * rooms + 40 * prng.uniform();
    const grade = Math.min(2, Math.floor(price / 120));
    const groups = [`q${Math.floor(row / 23)}`, `m${prng.below(40)}`];
    const cells = [area, rooms || '', `town${city}`, age, 0.3 + prng.below(9) / 3, ...groups, area];
    return [...cells, price, Math.exp(price / 50), ['low', 'middle', 'high'][grade], grade].join();
  });

const [table, other] = [writeTable('table.csv', 900), writeTable('other.csv', 300)];
const sparse = write('sparse.svm', 900, [], (row) => {
  const columns = [...new Set(Array.from({ length: 5 }, () => 1 + prng.below(120)))].sort(
    (a, b) => a - b,
  );
  const entries = columns.map((column) => `${column}:${1 + prng.below(9)}`);
  return `${Number(columns[0]! < 15)} qid:${row % 31} ${entries.join(' ')}`;
});

/** The table and its options, to predict `label`. Other labels and groups are dropped unless the options name them. */
function onTable(label: string, options = '', path = table): string {
  const isUnused = (name: string) => !`${label} ${options}`.split(/[ ,]/).includes(name);
  return `${path} --label ${label} --drop ${[...labels, 'query', 'mixed'].filter(isUnused).join()} ${options}`;
}

const boost = (data: string) =>
  `boosting ${data} --n-estimators 4 --early-stopping=auto --max-depth 4`;
const grow = (data: string) => `random-forest ${data} --n-estimators 7`;

const cases = [
  boost(onTable('kind', '--class-weight balanced --subsample 0.7 --colsample-bytree 0.4')),
  boost(onTable('price', '--quantile 0.8 --sample-weight w --max-leaves 6')),
  boost(
    onTable(
      'rent',
      '--monotone-constraints age:- --interaction-constraints area,city;rooms,age,twin',
    ),
  ),
  boost(onTable('kind', `--validation ${other} --eval-metric auc --sample-weight w`)),
  boost(onTable('price', '--interval 80 --validation-fraction 0.3 --eval-metric rmse')),
  boost(onTable('grade', `--task ranking --group query --validation-fraction 0.2 --test ${other}`)),
  boost(`${sparse} --task ranking --validation ${sparse}`),
  grow(onTable('kind', '--class-weight balanced')),
  grow(onTable('price,rent', '--sample-weight w --interval 80')),
  grow(sparse),
  `decision-tree ${onTable('price', '--sample-weight w')}`,
];

const longCases = [
  boost(onTable('price,rent', `--test ${other}`)),
  boost(onTable('price', `--loss poisson --exposure w --validation ${other}`)),
  boost(onTable('price', `--base-margin w --validation ${other}`)),
  boost(onTable('grade', '--task ranking --group mixed --base-margin w')),
  boost(onTable('grade', '--task ranking --group mixed --sample-weight w')),
  boost(onTable('kind', `--spill ${folder}`)),
  boost(sparse),
  `boosting ${onTable('kind', '--n-estimators 30 --early-stopping-rounds 3')}`,
  grow(onTable('price', `--spill ${folder}`)),
  `random-forest ${onTable('price', '--n-estimators 31')}`,
];

async function train(line: string, threads: readonly number[]) {
  const { modelHash, objective, metrics, nIter } = await trainOnSite(
    parseTrainJob(line),
    { threads },
    () => ({}),
  );
  return { modelHash, objective, metrics, nIter };
}

for (const line of [...cases, ...longCases]) {
  const name = line.replaceAll(folder, '').replace(/ --drop \S+/, '');
  (cases.includes(line) ? test : longTest)(
    `trees: three hosts train the same model as one (${name})`,
    async () => {
      assert.equal(await train(line, [2, 1, 3]), await train(line, [1]));
    },
  );
}

test('trees: hosts without rows or columns take part', async () => {
  const narrow = write(
    'narrow.csv',
    200,
    ['x,y'],
    (row) => `${row % 17},${(row % 17) * 2.5 + prng.uniform()}`,
  );
  for (const line of [boost(`${narrow} --interval 80`), grow(`${narrow} --interval 80`)]) {
    const few = `${line} --partitions 2`;
    assert.equal(await train(few, [1, 1, 1, 1]), await train(few, [1]));
  }
});

test('boosting: only hosts with columns propose splits', () => {
  assert.equal(countSearchersBefore([0, 0, 2, 2, 3, 3]), [0, 0, 1, 1, 2, 2]);
});

test('trees: a warm start gives the same model on two hosts as on one', async () => {
  for (const line of [boost(onTable('price')), grow(onTable('kind'))]) {
    const out = join(folder, line.split(' ')[0]!);
    await train(`${line} --out ${out}`, [1]);
    const more = `${line.replace('--n-estimators 7', '--n-estimators 12')} --warm-start ${out}`;
    assert.equal(await train(more, [1, 2]), await train(more, [1]));
  }
});

test('forests: the leaves take a batch alike on one host and on three', async () => {
  for (const [label, options] of [
    ['price', '--sample-weight w'],
    ['kind', '--class-weight balanced'],
  ] as const) {
    const out = join(folder, `leaves-${label}`);
    const first = await train(`${grow(onTable(label, options))} --out ${out}`, [1]);
    const update = `random-forest ${onTable(label, options, other)} --warm-start ${out}`;
    const updated = await train(update, [1]);
    assert.not.equal(updated, first);
    assert.equal(await train(update, [1, 2, 1]), updated);
  }
});

test('boosting: checkpointed scores are redistributed to different hosts', async () => {
  const line = boost(onTable('grade', '--task ranking --group query'));
  const { done, states } = await takeAllCheckpoints(line, { threads: [1, 2] });
  for (const threads of [[1], [1, 1, 1]]) {
    assert.is((await resumeTraining(line, { threads }, states[1]!)).modelHash, done.modelHash);
  }
});

longTest('boosting: each host writes its scores to the files of a large checkpoint', () =>
  withLargeStates(async () => {
    const line = `boosting ${onTable('price', '--n-estimators 20 --no-early-stopping --partitions 4')}`;
    const { done, copies } = await trainCopying(join(folder, 'large'), line, [1, 1]);
    const said: string[] = [];
    const resumed = await trainWithCheckpoints(copies[0]!, line, [1, 1, 1], (event) => {
      if (event.kind === 'facts') said.push(formatMessage(event.text));
    });
    assert.match(said.join('\n'), 'resuming after pass');
    assert.is(resumed.modelHash, done.modelHash);
  }),
);

test('boosting: the threads of one host share the columns of wide sparse data', async () => {
  const data = write('wide.svm', 12_000, [], () => {
    const x = prng.uniform();
    const entries = [0, 1, 2, 3].map((i) => `${2 + 700 * i + prng.below(700)}:${prng.uniform()}`);
    return `${x + prng.uniform() > 1 ? 1 : 0} 1:${x} ${entries.join(' ')}`;
  });
  const options = { 'n-estimators': 2, 'max-depth': 7 };
  const one = await trainOn('boosting', { data, threads: 1, options });
  const three = await trainOn('boosting', { data, threads: 3, options });
  assert.is(three.modelHash, one.modelHash);
  assert.is(three.clocks, 2 + 2 + 1);
});

/** Trains on hosts of one thread. Returns each host's rows, the bytes of its buffers, and the last run. */
async function measure(line: string, hosts: number) {
  const shares: { rows: number; bytes: number }[] = [];
  const observe = (program: AnyProgram, rank: number): AnyProgram => ({
    ...program,
    start(ctx) {
      const bytes = sumBy(program.buffers!(ctx), (buffer) => buffer.bytes);
      const rows = countLocalRows((ctx as Context<unknown>).data as Samples);
      shares[rank] = { rows, bytes: bytes + (shares[rank]?.bytes ?? 0) };
      return program.start(ctx) as unknown;
    },
  });
  const threads = new Array<number>(hosts).fill(1);
  const { runs } = await trainSimulated(parseTrainJob(line), threads, noFaults, observe);
  return { shares, run: runs.at(-1)! };
}

const writeNumbers = (rows: number) =>
  write(`numbers-${rows}.csv`, rows, ['a,b,c,d,y'], () => {
    const x = [0, 0, 0, 0].map(() => prng.below(30) + 0.5);
    return `${x.join()},${x[0]! + x[3]! + prng.below(20) > 40 ? 'yes' : 'no'}`;
  });

test('boosting: four hosts hold four times the rows, and traffic does not grow with rows', async () => {
  const lines = [10_000, 30_000].map(
    (rows) => `boosting ${writeNumbers(rows)} --n-estimators 3 --early-stopping=auto --max-depth 3`,
  );
  const [few, many] = [await measure(lines[0]!, 4), await measure(lines[1]!, 4)];
  assert.equal(
    many.shares.map(({ rows }) => rows),
    [7500, 7500, 7500, 7500],
  );
  // A row has a label, 4 bins, a score, a gradient with its hessian, and a place in the order.
  const added = many.shares.map(({ bytes }, rank) => bytes - few.shares[rank]!.bytes);
  assert.equal(added, new Array(4).fill(5000 * (4 + 4 + 4 + 8 + 4)));
  // One clock registers the scores, and one sums the classes. A tree takes one, and so does the last evaluation.
  assert.is(many.run.clocks, 2 + 3 + 1);
  assert.ok(many.run.bytesSent < 1.05 * few.run.bytesSent, `${many.run.bytesSent} bytes`);
});

test('boosting: histograms travel in fewer than 8 bytes per cell', async () => {
  const line = () => Array.from({ length: 9 }, () => prng.uniform().toFixed(4)).join();
  const file = write('uniform.csv', 4000, ['a,b,c,d,e,f,g,h,y'], line);
  const { run } = await measure(
    `boosting ${file} --n-estimators 3 --max-depth 1 --no-early-stopping`,
    2,
  );
  const more = await measure(
    `boosting ${file} --n-estimators 13 --max-depth 1 --no-early-stopping`,
    2,
  );
  // So small a histogram is all-reduced: for each stump, a host sends the 256 cells of all eight columns.
  const bytes = (more.run.bytesSent - run.bytesSent) / 10;
  assert.ok(bytes < 8 * 256 * 8, `${bytes} bytes`);
});

test('boosting: traffic for --eval-metric does not grow with the number of rows', async () => {
  const options =
    '--n-estimators 3 --early-stopping=auto --max-depth 3 --validation-fraction 0.5 --eval-metric';
  const files = [10_000, 30_000].map(writeNumbers);
  for (const metric of ['accuracy', 'auc']) {
    const countBytes = async (file: string) =>
      (await measure(`boosting ${file} ${options} ${metric}`, 2)).run.bytesSent;
    const [few, many] = [await countBytes(files[0]!), await countBytes(files[1]!)];
    assert.ok(many < 1.1 * few, `${metric}: ${many} bytes against ${few}`);
  }
});

longTest('boosting: a column-major copy of the bins does not change the trees', async () => {
  // One host has 2 MiB of bins, from which on it copies them; two hosts have less each.
  const line = `boosting ${writeNumbers(530_000)} --n-estimators 2 --early-stopping=auto --max-depth 3`;
  assert.equal(await train(line, [1, 1]), await train(line, [1]));
});

test('forest: each host holds its own rows', async () => {
  const { shares } = await measure(grow(onTable('kind')), 2);
  assert.equal(
    shares.map(({ rows }) => rows),
    [450, 450],
  );
});

test('boosting: rank 0 trains a small table alone', async () => {
  const line = boost(onTable('kind'));
  const said: string[] = [];
  const done = await trainWithCheckpoints(join(folder, 'states'), line, [1, 1], (event) => {
    if (event.kind === 'facts') said.push(formatMessage(event.text));
  });
  assert.match(said.join('\n'), 'rank 0 trains alone');
  assert.is(done.modelHash, (await train(line, [1])).modelHash);
});

test.run();
