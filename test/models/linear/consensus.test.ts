// The consensus solver of svm, svr and mlr, against the solvers in float64. Hosts are simulated.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { decodeSnapshot } from '../../../src/jobs/checkpoint/snapshot-codec.ts';
import type { TrainDone } from '../../../src/jobs/job.ts';
import { vectorLimits } from '../../../src/models/linear/solvers/consensus/layout.ts';
import { largeData } from '../../../src/models/linear/solvers/newton/layout.ts';
import { some } from '../../helpers/long.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';
import { readSafetensors } from '../../oracle/safetensors.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-consensus-'));
test.after(() => rmSync(folder, { recursive: true }));

const [rows, fields, fieldSize] = [8000, 28, 1200];
const columns = fields * fieldSize;

/** One-hot fields, half of them with frequent values. `label` gets a noisy score. */
function writeRows(
  name: string,
  label: (score: number, row: number) => number,
  { isSorted = false, length = rows } = {},
): string {
  const prng = createPrng(1);
  const effects = Array.from({ length: columns }, () => prng.uniform() - 0.5);
  const lines = Array.from({ length }, (_, row) => {
    const ids = Array.from({ length: fields }, (_, field) => {
      const value = field % 2 ? prng.below(fieldSize) : Math.floor(40 ** prng.uniform());
      return field * fieldSize + value;
    });
    const score = ids.reduce((sum, id) => sum + effects[id]!, 2 * prng.uniform() - 1);
    return `${label(score, row)} ${ids.map((id) => `${id + 1}:1`).join(' ')}`;
  });
  const path = join(folder, name);
  writeFileSync(path, (isSorted ? lines.sort() : lines).join('\n'));
  return path;
}

const toThree = (score: number) => Number(score > -1) + Number(score > 0.5);
const two = writeRows('two.svm', (score) => Number(score > 0));
const three = writeRows('three.svm', toThree);
const numbers = writeRows('numbers.svm', (score) => 1000 * score);
const sorted = writeRows('sorted.svm', (score) => Number(score > 0), { isSorted: true });

const train = (line: string, threads: readonly number[]) =>
  trainOnSite(parseTrainJob(line), { threads }, () => ({}));

/** Trains, and lists the programs that saved a state. */
async function traceSolvers(line: string, threads: readonly number[]) {
  const { done, states } = await takeAllCheckpoints(line, { threads });
  return { done, states, programs: [...new Set(states.map(({ program }) => program))] };
}

async function checkOptimum(line: string, { objective, gap, converged }: TrainDone) {
  const best = await train(`${line} --tolerance 1e-6`, [1]);
  const above = 1 - best.objective / objective;
  assert.ok(converged, `gap ${gap}`);
  assert.ok(above > -1e-6 && above <= gap!, `${above} above the optimum, gap ${gap}`);
}

const svm = `svm ${two} --lambda 0.005`;
const mlr = `mlr ${three} --lambda 0.005`;
const lines = [
  svm,
  `svm ${two} --lambda 0.005 --no-intercept --class-weight balanced`,
  `svr ${numbers} --lambda 0.005 --loss squared --epsilon 100`,
  `svm ${three} --lambda 0.005 --multi-class one-vs-rest`,
  `mlr ${three} --lambda 0.005 --no-intercept`,
  `mlr ${two} --lambda 0.005`,
  mlr,
];

for (const line of some(lines, 3)) {
  const name = line.replace(`${folder}/`, '');
  test(`consensus: ${name} has a valid gap, and resumes to the same bits on other hosts`, async () => {
    const { done, states, programs } = await traceSolvers(line, [1, 1]);
    assert.equal(programs, ['consensus']);
    await checkOptimum(line, done);
    for (const threads of [[2, 1, 2], [3]]) {
      const resumed = await resumeTraining(line, { threads }, states[states.length - 2]!);
      assert.is(resumed.modelHash, done.modelHash, `threads ${threads.join()}`);
    }
  });
}

/** Runs `action` with room for only `width` classes at a time. */
async function withStages<T>(width: number, action: () => Promise<T>): Promise<T> {
  const { smallWeights } = vectorLimits;
  Object.assign(vectorLimits, { smallWeights: width * 18_000 });
  try {
    return await action();
  } finally {
    Object.assign(vectorLimits, { smallWeights });
  }
}

const five = writeRows('five.svm', (score) => toThree(score + 0.7) + toThree(score));
const oneVsRest = `svm ${five} --lambda 0.05 --multi-class one-vs-rest --class-weight balanced`;

for (const width of [1, 4]) {
  test(`consensus: stages of up to ${width} classes find the weights of one host`, async () => {
    const readModel = async (threads: readonly number[]) => {
      const out = join(folder, `staged-${width}-${threads.length}`);
      const done = await train(`${oneVsRest} --tolerance 1e-5 --out ${out}`, threads);
      return { done, tensors: readSafetensors(readFileSync(join(out, 'weights.safetensors'))) };
    };
    const [expected, staged] = [
      await readModel([1]),
      await withStages(width, () => readModel([2, 1])),
    ];
    await checkOptimum(oneVsRest, staged.done);
    for (const name of ['weights', 'intercept']) {
      const { values } = staged.tensors.get(name)!;
      const isClose = (x: number, i: number) => Math.abs(x - values[i]!) < 0.005;
      assert.ok([...expected.tensors.get(name)!.values].every(isClose), name);
    }
  });

  test(`consensus: stages of up to ${width} classes resume within and between stages`, () =>
    withStages(width, async () => {
      const line = `${oneVsRest} --passes 2`;
      const { done, states, programs } = await traceSolvers(line, [1, 1]);
      assert.equal(
        [programs, done.passes, done.converged],
        [['consensus'], 2 * Math.ceil(5 / width), false],
      );
      for (const [i, threads] of [[2], [1, 2, 1], [1, 1]].entries()) {
        const resumed = await resumeTraining(line, { threads }, states[i]!);
        assert.equal([resumed.modelHash, resumed.objective], [done.modelHash, done.objective]);
      }
    }));
}

test('consensus: the last progress report has the objective of all stages', () =>
  withStages(4, async () => {
    let reported: number | undefined;
    const done = await trainOnSite(parseTrainJob(oneVsRest), { threads: [1, 1] }, () => ({
      onEvent(event) {
        if (event.kind === 'progress') reported = event.values['objective'] ?? reported;
      },
    }));
    assert.is(reported, done.objective);
  }));

test('consensus: four hosts need few more passes than one, and two all-reduces a pass', async () => {
  const [one, several] = [await train(svm, [1]), await train(svm, [1, 1, 1, 1])];
  assert.ok(several.passes <= 1.5 * one.passes, `${several.passes} passes for ${one.passes}`);
  // Two rounds a pass, of one clock each; a measurement in some passes.
  assert.ok(several.clocks <= 3 * several.passes + 3, `${several.clocks} clocks`);
});

test('consensus: under a strong penalty the intercepts of mlr do not hold the gap up', async () => {
  const line = `mlr ${three} --lambda 0.1`;
  const done = await train(line, [1, 1]);
  await checkOptimum(line, done);
  assert.ok(done.passes <= 10, `${done.passes} passes`);
});

test('consensus: mlr shortens its steps under a weak penalty, and finds the optimum', async () => {
  const line = `mlr ${three} --lambda 0.001`;
  const { done, states } = await traceSolvers(`${line} --tolerance 1e-5`, [1, 1]);
  await checkOptimum(line, done);
  const last = states.findLast(({ program }) => program === 'consensus')!;
  assert.ok((decodeSnapshot(last.bytes).state as { stepScale: number }).stepScale < 1);
});

test('consensus: a weak penalty gets four rounds a pass', async () => {
  const { clocks } = await train(`svm ${two} --passes 3`, [1, 1]);
  // Three clocks open and begin, and one measures.
  assert.is(clocks, 4 * 3 + 4);
});

test('consensus: folds give the calibration of one host', async () => {
  const readMap = async (threads: readonly number[]) => {
    const out = join(folder, `calibrated-${threads.length}`);
    await train(`${svm} --calibration-folds 2 --out ${out}`, threads);
    const tensors = readSafetensors(readFileSync(join(out, 'weights.safetensors')));
    return tensors.get('calibration')!.values[0]!;
  };
  const [expected, slope] = [await readMap([1]), await readMap([1, 1])];
  // Scores of rows that were trained on would give a much steeper slope.
  assert.ok(Math.abs(slope / expected - 1) < 0.05, `slope ${slope} for ${expected}`);
});

const trend = writeRows('trend.svm', (score, row) => score + row / 500);

for (const [model, file] of Object.entries({ svm: sorted, svr: trend })) {
  test(`consensus: several hosts shuffle the sorted rows of ${model}, and resume in that order`, async () => {
    const line = `${model} ${file} --lambda 0.005`;
    const { done, states, programs } = await traceSolvers(line, [1, 1]);
    assert.equal(programs, ['consensus']);
    await checkOptimum(line, done);
    const { isShuffled } = decodeSnapshot(states[0]!.bytes).state as { isShuffled: boolean };
    assert.is(isShuffled, true);
    for (const threads of [[2], [1, 1, 1]]) {
      assert.is(
        (await resumeTraining(line, { threads }, states[states.length - 2]!)).modelHash,
        done.modelHash,
      );
    }
  });
}

test('consensus: mlr with class weights finds the weighted optimum', async () => {
  const skewed = writeRows('skewed.svm', (score) => toThree(score - 1.5));
  const line = `mlr ${skewed} --lambda 0.05 --class-weight balanced`;
  const { done, programs } = await traceSolvers(line, [1, 1]);
  assert.equal(programs, ['consensus']);
  await checkOptimum(line, done);
  const expected = (await train(line, [1])).metrics['trainAccuracy']!;
  assert.ok(Math.abs(done.metrics['trainAccuracy']! - expected) < 0.005);
});

test('consensus: sorted rows on disk need about as many passes as in memory', async () => {
  // Each of the four partitions has several blocks.
  const file = writeRows('disk.svm', toThree, { isSorted: true, length: 5 * rows });
  for (const model of ['svm', 'mlr']) {
    const line = `${model} ${file} --lambda 0.002 --partitions 4 --passes 60`;
    const [memory, disk] = [
      await train(line, [1, 1]),
      await train(`${line} --spill ${folder}`, [1, 1]),
    ];
    assert.ok(
      disk.converged && disk.passes <= 1.3 * memory.passes,
      `${model}: ${disk.passes} for ${memory.passes}`,
    );
    assert.ok(Math.abs(disk.objective / memory.objective - 1) <= disk.gap! + memory.gap!);
  }
});

test('consensus: another solver takes over when the gap stalls', async () => {
  // Each partition has labels of its own, so the replicas disagree. The zigzag hides that from the test for sorted rows.
  const zigzag = writeRows('zigzag.svm', (_, row) => row + (row % 2) * 0.55 * rows);
  const line = `svr ${zigzag} --lambda 0.005`;
  const { done, programs } = await traceSolvers(`${line} --tolerance 1e-5`, [1, 1]);
  assert.equal(programs, ['consensus', 'logistic']);
  await checkOptimum(line, done);
});

test('consensus: one host trains large data on several threads, sorted or not, to the same bits', async () => {
  const line = `svm ${sorted} --lambda 0.005`;
  const { entries } = largeData;
  Object.assign(largeData, { entries: rows * fields });
  try {
    const { done, states, programs } = await traceSolvers(line, [1]);
    assert.equal(programs, ['consensus']);
    await checkOptimum(line, done);
    assert.is((await resumeTraining(line, { threads: [5] }, states[0]!)).modelHash, done.modelHash);
  } finally {
    Object.assign(largeData, { entries });
  }
});

test('consensus: one host needs about as many passes on a long sorted file as on a mixed one', async () => {
  const { entries } = largeData;
  Object.assign(largeData, { entries: rows * fields });
  const countPasses = async (isSorted: boolean) => {
    const file = writeRows('long.svm', (score) => Number(score > 0), {
      isSorted,
      length: 12 * rows,
    });
    return (await train(`svm ${file} --lambda 0.0005`, [1])).passes;
  };
  try {
    const [mixed, ordered] = [await countPasses(false), await countPasses(true)];
    assert.ok(ordered <= 1.5 * mixed, `${ordered} passes for ${mixed}`);
  } finally {
    Object.assign(largeData, { entries });
  }
});

test.run();
