// Networks on several hosts (src/models/nets/rounds.ts, replica.ts): work and bytes of a host, and the model's quality.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Samples } from '../../../src/engine/dataset/dataset.ts';
import type { AnyProgram } from '../../../src/engine/program/program.ts';
import { noFaults, type FaultPlan } from '../../../src/engine/simulator/faults.ts';
import { decodeSnapshot, encodeSnapshot } from '../../../src/jobs/checkpoint/snapshot-codec.ts';
import { dnn } from '../../../src/models/nets/dnn.ts';
import { countLocalClocks, listStages } from '../../../src/models/nets/rounds.ts';
import type { TrainState } from '../../../src/models/nets/state.ts';
import { exampleData } from '../../helpers/models.ts';
import { parseTrainJob, resumeTraining, takeAllCheckpoints } from '../../helpers/resumed.ts';
import { trainSimulated } from '../../helpers/simulate.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-local-steps-'));
test.after(() => rmSync(folder, { recursive: true }));

/** The digits, sorted by class. */
const sorted = join(folder, 'sorted.csv');
const lines = gunzipSync(readFileSync(exampleData('digits.csv.gz')))
  .toString()
  .trim()
  .split('\n');
const rows = lines.filter((line) => /^\d/.test(line));
writeFileSync(sorted, rows.toSorted((a, b) => Number(a.at(-1)) - Number(b.at(-1))).join('\n'));

const repeat = (count: number, value: number) => new Array<number>(count).fill(value);

/** Trains on simulated hosts, and counts the optimizer steps of each. */
async function train(options: string, threads: readonly number[], faults: FaultPlan = noFaults) {
  const steps = repeat(threads.length, 0);
  const countSteps = (program: AnyProgram, rank: number): AnyProgram => ({
    ...program,
    push(ctx, work: { readonly stage?: number }) {
      program.push(ctx, work);
      const stage = (ctx.state as Partial<TrainState> | null)?.stages?.[work.stage ?? 0];
      if (typeof stage === 'number' && stage > 0 && stage % 2 === 0) steps[rank]! += 1;
    },
  });
  const job = parseTrainJob(`dnn ${sorted} --hidden-layer-sizes 32 ${options}`);
  const { done, runs } = await trainSimulated(job, threads, faults, countSteps);
  return { ...done, steps, bytes: runs.reduce((sum, run) => sum + run.bytesSent, 0) };
}

test('local steps: each phase runs once per pass, and a merge follows a send by two clocks', () => {
  const shape = { slots: 9, phases: 20, roundSteps: 3, overlapSteps: 1, momentum: 0 };
  const listClocks = (overlapSteps: number) =>
    Array.from({ length: countLocalClocks({ ...shape, overlapSteps }) }, (_, clock) =>
      listStages({ ...shape, overlapSteps }, clock).join(' '),
    );
  assert.equal(listClocks(1), [
    'load 0 1 2 3 4 5 6 send',
    '7 8',
    'merge 9 10 11 12 send',
    '13 14',
    'merge 15 16 17 18 send',
    'load 19',
  ]);
  assert.equal(listClocks(0), [
    'load 0 1 2 3 4 5 6 send',
    'merge 7 8 9 10 11 12 send',
    'merge 13 14 15 16 17 18 send',
    'load 19',
  ]);
});

test('local steps: 2 and 8 hosts split the steps on a sorted file, and send once per round', async () => {
  const options = '--batch-size 4 --max-iter 12 --n-iter-no-change 0 --learning-rate 0.002';
  const one = await train(options, [1]);
  const tableBytes = 4 * (65 * 32 + 33 * 12);
  for (const hosts of [2, 8]) {
    const { steps, metrics, bytes, clocks } = await train(options, repeat(hosts, 1));
    assert.equal(steps, repeat(hosts, 12 * Math.round(rows.length / 4 / hosts)));
    const [expected, actual] = [one.metrics['trainAccuracy']!, metrics['trainAccuracy']!];
    assert.ok(actual > expected - 0.015, `${hosts} hosts: ${actual} against ${expected}`);
    // In a round a host sends its changes of the others' rows, and its own rows to each of the others.
    const [rounds, roundBytes] = [clocks / 2, 2 * (hosts - 1) * tableBytes];
    assert.is(rounds, 36);
    assert.ok(bytes < 2 * rounds * roundBytes, `${bytes} bytes on ${hosts} hosts`);
  }
});

test('local steps: any staleness and a faulty network give nearly the same loss', async () => {
  const faults = {
    ...noFaults,
    link: { latencyMs: 3, jitterMs: 5, bytesPerMs: 1e6, loss: 0 },
    channel: { lost: 0.02, twice: 0.02, overtaking: 0.1, stale: false },
    resets: [20, 90].map((atMs) => ({ a: 0, b: 1, atMs })),
  };
  for (const policy of ['bsp', 'essp --staleness 4', 'ssp --audit', 'async', 'auto']) {
    const options = `--batch-norm --max-iter 8 --consistency ${policy}`;
    const { objective } = await train(options, [2, 1, 1], faults);
    // It is 2.3 before the first step.
    assert.ok(objective < 0.3, `${policy}: ${objective}`);
  }
});

test('local steps: early stopping on several hosts gives the same model on any threads', async () => {
  // At this rate the loss of the held-out rows soon rises.
  const options =
    '--learning-rate 0.1 --validation-fraction 0.9 --n-iter-no-change 2 --max-iter 60 --consistency bsp';
  const hashes = [];
  for (const threads of [1, 2]) {
    const { nIter, metrics, modelHash } = await train(options, repeat(3, threads));
    assert.ok(nIter < 60 && metrics['trainAccuracy']! > 0.8, `${nIter} passes`);
    hashes.push(modelHash);
  }
  assert.is(hashes[0], hashes[1]);
});

test('local steps: checkpoints include momentum, and obsolete state is ignored', async () => {
  const line = `dnn ${sorted} --hidden-layer-sizes 8 --max-iter 4 --batch-size 4 --consistency bsp`;
  const site = { threads: [1, 1, 1] };
  const { done, states } = await takeAllCheckpoints(line, site);
  const snapshot = decodeSnapshot(states[1]!.bytes);
  assert.ok('velocity (rank 2)' in snapshot.parts);
  const parts = {
    ...snapshot.parts,
    peers: new Uint8Array(64),
    'peers (rank 1)': new Uint8Array(64),
  };
  const bytes = encodeSnapshot({ ...snapshot, parts });
  assert.is((await resumeTraining(line, site, { ...states[1]!, bytes })).modelHash, done.modelHash);
});

test('local steps: rank 0 trains alone where more hosts would be slower', () => {
  const mnist = {
    kind: 'samples',
    rows: 60_000,
    columns: 784,
    storage: 'u8',
    labels: 'class',
    classes: ['a', 'b'],
  };
  const choose = (data: object, options = {}, hosts = 2) =>
    dnn.choosePartitions?.({ ...mnist, ...data } as unknown as Samples, options, { size: hosts });
  assert.is(choose({}), undefined);
  assert.is(choose({ rows: 2000 }), 1);
  assert.is(choose({ rows: 2000 }, {}, 1), undefined);
  assert.is(choose({}, { 'hidden-layer-sizes': '8' }), 1);
  assert.is(choose({ storage: 'csr', columns: 1e5, nonzeros: 6e6 }), 1);
  assert.is(choose({}, { optimizer: 'adarevision' }), 1);
});

test.run();
