// The dual ascent of the linear models, with one replica and with several. Hosts are simulated.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { decodeSnapshot } from '../../../src/jobs/checkpoint/snapshot-codec.ts';
import type { TrainDone } from '../../../src/jobs/job.ts';
import { exceedsBudget, isHopeless } from '../../../src/models/linear/solvers/dual/progress.ts';
import { shortenLocalSteps } from '../../../src/models/linear/solvers/dual/replicated.ts';
import { countReplicas, replicaLimits } from '../../../src/models/linear/solvers/dual/solve.ts';
import type { Samples } from '../../../src/engine/dataset/dataset.ts';
import { some } from '../../helpers/long.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';
import { readSafetensors } from '../../oracle/safetensors.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-dual-'));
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

function readStep({ bytes }: { readonly bytes: Uint8Array }): number {
  const state = decodeSnapshot(bytes).state as { problems: [{ merge: { minStep: number } }] };
  return state.problems[0].merge.minStep;
}

const optima = new Map<string, TrainDone>();

async function checkOptimum(line: string, { objective, gap, converged }: TrainDone) {
  const best = optima.get(line) ?? (await train(`${line} --tol 1e-6`, [1]));
  optima.set(line, best);
  const above = 1 - best.objective / objective;
  assert.ok(converged, `gap ${gap}`);
  assert.ok(above > -1e-6 && above <= gap!, `${above} above the optimum, gap ${gap}`);
}

const svm = `svm ${two} --lambda 0.005`;
const mlr = `mlr ${three} --lambda 0.005`;
const lines = [
  svm,
  `svm ${two} --lambda 0.005 --no-fit-intercept --class-weight balanced`,
  `svr ${numbers} --lambda 0.005 --loss squared_epsilon_insensitive --epsilon 100`,
  `svm ${three} --lambda 0.005 --multi-class one-vs-rest`,
  `mlr ${three} --lambda 0.005 --no-fit-intercept`,
  `mlr ${two} --lambda 0.005 --method ascent`,
  mlr,
];

for (const line of some(lines, 3)) {
  const name = line.replace(`${folder}/`, '');
  test(`dual: ${name} has a valid gap, and resumes bit-identically on other hosts`, async () => {
    const { done, states, programs } = await traceSolvers(line, [1, 1]);
    assert.equal(programs, ['dual-ascent']);
    await checkOptimum(line, done);
    for (const threads of some([[2, 1, 2], [3]], 1)) {
      const resumed = await resumeTraining(line, { threads }, states[states.length - 2]!);
      assert.is(resumed.modelHash, done.modelHash, `threads ${threads.join()}`);
    }
  });
}

const serialLines = [
  `svm ${three} --lambda 0.005 --multi-class one-vs-rest --loss hinge`,
  `svm ${three} --lambda 0.005 --multi-class crammer-singer`,
  `logistic ${two} --lambda 0.005`,
  `svr ${numbers} --lambda 0.00001 --loss epsilon_insensitive --epsilon 100`,
  ...lines,
];

for (const line of some(serialLines, 4)) {
  test(`dual: one replica of ${line.replace(`${folder}/`, '')} resumes bit-identically on any host`, async () => {
    const serial = `${line} --partitions 1`;
    // On several hosts, logistic starts with Newton's method.
    const hosts = line.startsWith('logistic') ? [1] : [1, 1];
    const { done, states, programs } = await traceSolvers(serial, hosts);
    assert.equal(programs, ['dual-ascent']);
    await checkOptimum(line, done);
    for (const threads of some([[2], [1, 2]], 1)) {
      assert.is((await resumeTraining(serial, { threads }, states[1]!)).modelHash, done.modelHash);
    }
  });
}

const oneVsRest = `svm ${three} --lambda 0.05 --multi-class one-vs-rest --class-weight balanced`;

test('dual: replicas resume within and between one-vs-rest classes', async () => {
  const line = `${oneVsRest} --max-iter 2`;
  const { done, states, programs } = await traceSolvers(line, [1, 1]);
  assert.equal([programs, done.nIter, done.converged], [['dual-ascent'], 2, false]);
  for (const [i, threads] of [[2], [1, 2, 1], [1, 1]].entries()) {
    const resumed = await resumeTraining(line, { threads }, states[i]!);
    assert.equal([resumed.modelHash, resumed.objective], [done.modelHash, done.objective]);
  }
});

test('dual: the last progress report has the objective of all classes', async () => {
  let reported: number | undefined;
  const done = await trainOnSite(parseTrainJob(oneVsRest), { threads: [1, 1] }, () => ({
    onEvent(event) {
      if (event.kind === 'progress') reported = event.values['objective'] ?? reported;
    },
  }));
  assert.is(reported, done.objective);
  await checkOptimum(oneVsRest, done);
});

test('dual: a warm start from the solution ends within two passes', async () => {
  for (const [i, line] of [svm, mlr].entries()) {
    const out = join(folder, `warm-${i}`);
    const cold = await train(`${line} --tol 1e-5 --out ${out}`, [1]);
    for (const threads of [[1], [1, 1]]) {
      const warm = await train(`${line} --warm-start ${out}`, threads);
      assert.ok(
        warm.converged && warm.nIter <= 2,
        `${warm.nIter} passes of ${line} on ${threads.length}`,
      );
      assert.ok(warm.objective <= cold.objective * (1 + 1e-12));
    }
  }
});

test('dual: four hosts need only slightly more passes than one, with two all-reduces each', async () => {
  const [one, several] = [await train(svm, [1]), await train(svm, [1, 1, 1, 1])];
  assert.ok(several.nIter <= 1.5 * one.nIter, `${several.nIter} passes for ${one.nIter}`);
  // Two rounds a pass, of one clock each; a measurement in some passes.
  assert.ok(several.clocks <= 3 * several.nIter + 3, `${several.clocks} clocks`);
});

test('dual: mlr intercepts do not stall the duality gap under strong regularization', async () => {
  const line = `mlr ${three} --lambda 0.1`;
  const done = await train(line, [1, 1]);
  await checkOptimum(line, done);
  assert.ok(done.nIter <= 10, `${done.nIter} passes`);
});

test('dual: the replicas of mlr adapt their steps under a weak penalty, and find the optimum', async () => {
  const line = `mlr ${three} --lambda 0.001`;
  const { done, states } = await traceSolvers(`${line} --tol 1e-5 --method ascent`, [1, 1]);
  await checkOptimum(line, done);
  assert.ok(readStep(states[0]!) < readStep(states.at(-1)));
});

test('dual: cross-validated calibration matches that of a single host', async () => {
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
  test(`dual: several hosts shuffle the sorted rows of ${model}, and resume in that order`, async () => {
    const line = `${model} ${file} --lambda 0.005${model === 'svr' ? ' --loss squared_epsilon_insensitive --epsilon 0.01' : ''}`;
    const { done, states, programs } = await traceSolvers(line, [1, 1]);
    assert.equal(programs, ['dual-ascent']);
    await checkOptimum(line, done);
    assert.is((decodeSnapshot(states[0]!.bytes).state as { order: string }).order, 'shuffled');
    for (const threads of some([[1, 1, 1], [2]], 1)) {
      assert.is(
        (await resumeTraining(line, { threads }, states[states.length - 2]!)).modelHash,
        done.modelHash,
      );
    }
  });
}

test('dual: mlr with class weights finds the weighted optimum', async () => {
  const skewed = writeRows('skewed.svm', (score) => toThree(score - 1.5));
  const line = `mlr ${skewed} --lambda 0.05 --class-weight balanced`;
  const { done, programs } = await traceSolvers(line, [1, 1]);
  assert.equal(programs, ['dual-ascent']);
  await checkOptimum(line, done);
  const expected = (await train(line, [1])).metrics['trainAccuracy']!;
  assert.ok(Math.abs(done.metrics['trainAccuracy']! - expected) < 0.005);
});

test('dual: sorted rows on disk need about as many passes as in memory', async () => {
  // Each of the four partitions has several blocks.
  const file = writeRows('disk.svm', toThree, { isSorted: true, length: 5 * rows });
  for (const model of ['svm', 'mlr']) {
    const line = `${model} ${file} --lambda 0.002 --partitions 4 --max-iter 60`;
    const [memory, disk] = [
      await train(line, [1, 1]),
      await train(`${line} --spill ${folder}`, [1, 1]),
    ];
    assert.ok(
      disk.converged && disk.nIter <= 1.3 * memory.nIter,
      `${model}: ${disk.nIter} for ${memory.nIter}`,
    );
    assert.ok(Math.abs(disk.objective / memory.objective - 1) <= disk.gap! + memory.gap!);
  }
});

test('dual: replicas reduce their step size when they lag, down to a floor', () => {
  const merge = { minStep: 0.25, damping: 1, momentum: 0, lags: 0, lastGap: 0 };
  for (const expected of [1 / 4, 1 / 16, 1 / 64, 1 / 64]) {
    shortenLocalSteps(merge);
    assert.is(merge.minStep, expected);
  }
});

test('dual: near-duplicate rows with few positives have no slow tail under the hinge loss', async () => {
  const prng = createPrng(4);
  const effects = Array.from({ length: 300 }, () => 3 * prng.uniform() - 2);
  const patterns = Array.from({ length: 300 }, () =>
    Array.from({ length: 60 ** prng.uniform() }, () => Math.floor(300 * prng.uniform() ** 2)),
  );
  const lines = Array.from({ length: 30_000 }, () => {
    const pattern = patterns[Math.floor(300 * prng.uniform() ** 3)]!;
    const ids = [...new Set([...pattern, prng.below(300)].filter(() => prng.uniform() < 0.97))];
    const score = ids.reduce((sum, id) => sum + effects[id]!, prng.uniform());
    return [Number(score > 3), ...ids.sort((a, b) => a - b).map((id) => `${id + 1}:1`)].join(' ');
  });
  const path = join(folder, 'patterns.svm');
  writeFileSync(path, lines.join('\n'));
  const done = await train(`svm ${path} --loss hinge --no-fit-intercept --tol 1e-4`, [1]);
  // It takes 486 if shrunk rows return only when the passes have tripled.
  assert.ok(done.converged && done.nIter < 400, `${done.nIter} passes`);
});

test('dual: another solver takes over when the gap stalls', async () => {
  // Each partition has labels of its own, so the replicas disagree. The zigzag hides that from the test for sorted rows.
  const zigzag = writeRows('zigzag.svm', (_, row) => row + (row % 2) * 0.55 * rows);
  const line = `svr ${zigzag} --lambda 0.005 --loss squared_epsilon_insensitive --epsilon 1`;
  const { done, programs } = await traceSolvers(`${line} --tol 1e-5`, [1, 1]);
  assert.equal(programs, ['dual-ascent', 'newton-cg']);
  await checkOptimum(line, done);
});

test('dual: one host trains a large sorted file on several threads, bit-identically', async () => {
  const limits = { ...replicaLimits };
  Object.assign(replicaLimits, { operations: 1, rows: rows / 4, entriesPerVector: 1 });
  try {
    const line = `svm ${sorted} --lambda 0.005`;
    const { done, states, programs } = await traceSolvers(line, [1]);
    assert.equal([programs, decodeSnapshot(states[0]!.bytes).partitions], [['dual-ascent'], 4]);
    await checkOptimum(line, done);
    assert.is((await resumeTraining(line, { threads: [5] }, states[0]!)).modelHash, done.modelHash);
    assert.ok(done.nIter <= 1.5 * (await train(svm, [1])).nIter);
  } finally {
    Object.assign(replicaLimits, limits);
  }
});

test('dual: out-of-core training uses several replicas, unless the rows are sorted by label', async () => {
  const limits = { ...replicaLimits };
  Object.assign(replicaLimits, { operations: 1, rows: rows / 4, entriesPerVector: 1 });
  try {
    for (const [file, replicas] of [
      [two, 4],
      [sorted, 1],
    ] as const) {
      const { done, states } = await traceSolvers(
        `svm ${file} --lambda 0.005 --spill ${folder}`,
        [2],
      );
      assert.equal([done.converged, decodeSnapshot(states[0]!.bytes).partitions], [true, replicas]);
    }
  } finally {
    Object.assign(replicaLimits, limits);
  }
});

test('dual: the number of replicas grows with the data, up to 16', () => {
  const count = (length: number, kind: 'squared-hinge' | 'hinge') => {
    const sizes = { kind: 'samples', rows: length, nonzeros: 50 * length, columns: 50_000 };
    return countReplicas({ ...sizes, storage: 'csr', classes: ['a', 'b'] } as unknown as Samples, {
      kind,
    });
  };
  assert.equal(
    [1e4, 2e5, 1e6, 1e7].map((length) => count(length, 'squared-hinge')),
    [1, 2, 8, 16],
  );
  assert.is(count(1e7, 'hinge'), 1);
});

test('dual: it gives up when the projected work exceeds the budget', () => {
  const givesUp = (ratio: number, { length = 4, cost = 1, budget = 100, isSmooth = true } = {}) => {
    const history = Array.from({ length }, (_, i) => ({ work: (i + 1) * cost, gap: ratio ** i }));
    return exceedsBudget(history, { target: 1e-3, budget, isSmooth });
  };
  assert.equal(
    [0.5, 0.95, 1, 2].map((ratio) => givesUp(ratio)),
    [false, true, true, true],
  );
  assert.not(givesUp(0.95, { cost: 0.1 }), 'cheap passes');
  assert.not(givesUp(2, { length: 3 }), 'too early');
  assert.not(givesUp(2, { budget: Infinity }));
  assert.equal(
    [4, 8].map((length) => givesUp(1, { length, isSmooth: false })),
    [false, true],
  );
  assert.equal(
    [0.1, 100].map((rowsPerWeight) => isHopeless({ condition: 1000, rowsPerWeight }, 100)),
    [false, true],
  );
});

test('dual ascent: 64 replicas of a softmax need no more passes than 16', async () => {
  const line = `mlr ${three} --lambda 0.05 --partitions`;
  const few = await train(`${line} 16`, [1]);
  const { done, programs } = await traceSolvers(`${line} 64`, [1]);
  assert.equal(programs, ['dual-ascent']);
  assert.ok(done.converged && done.nIter <= few.nIter, `${done.nIter}, ${few.nIter} with 16`);
});

test.run();
