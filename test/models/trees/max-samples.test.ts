// With --max-samples, the hosts of a forest fetch only the rows that their trees draw, and grow the trees of one host.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import type { Context } from '../../../src/engine/program/program.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import type { TrainDone } from '../../../src/jobs/job.ts';
import type { GrowOptions } from '../../../src/models/trees/forest/program.ts';
import { close } from '../../helpers/lab.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';
import { trainSimulated } from '../../helpers/simulate.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-samples-'));
test.after(() => rmSync(folder, { recursive: true }));

const prng = createPrng(6);
const table = join(folder, 'table.csv');
const lines = upTo(1501).map(() => {
  const [a, b, city] = [prng.below(100), prng.below(6), prng.below(7)];
  const y = a * (city % 3 === 0 ? 3 : 1) + 10 * b + 90 * prng.uniform();
  return [a, b || '', `town${city}`, 1 + prng.below(3), y, y > 150 ? 'high' : 'low'].join();
});
writeFileSync(table, `a,b,city,weight,y,kind\n${lines.join('\n')}\n`);

const common = `${table} --max-samples 80 --partitions 8`;
const forest = `random-forest ${common} --drop y`;
const [one, three] = [{ threads: [1] }, { threads: [2, 1, 1] }];
const train = (line: string, site: typeof one) =>
  trainOnSite(parseTrainJob(line), site, () => ({}));

function assertSameForest(found: TrainDone, expected: TrainDone): void {
  assert.is(found.modelHash, expected.modelHash);
  close(found.objective, expected.objective, 1e-9 * expected.objective, 'out-of-bag error');
}

for (const [name, line] of Object.entries({
  'fewer trees than hosts': `${forest} --n-estimators 2`,
  weights: `${forest} --n-estimators 7 --sample-weight weight --class-weight balanced`,
  'tuned regression': `random-forest ${common} --label y --drop kind --n-estimators 31`,
  'extra trees': `extra-trees ${common} --drop y --bootstrap --n-estimators 5 --max-leaf-nodes 9`,
})) {
  test(`forest: gathered samples give the trees and the error of one host (${name})`, async () => {
    assertSameForest(await train(line, three), await train(line, one));
  });
}

test('forest: a host gets the samples of its own trees only', async () => {
  const held: number[][] = [];
  await trainSimulated(
    parseTrainJob(`${forest} --n-estimators 6`),
    [1, 1, 1],
    noFaults,
    (program, rank) => ({
      ...program,
      start(ctx) {
        if (program.name === 'forest-grow') {
          const { samples } = (ctx as Context<GrowOptions>).options.gathered!;
          held[rank] = Object.keys(samples).map(Number);
          assert.ok(Object.values(samples).every(({ rows }) => rows <= 80));
        }
        return program.start(ctx) as unknown;
      },
    }),
  );
  assert.equal(held, [
    [0, 3],
    [1, 4],
    [2, 5],
  ]);
});

test('forest: checkpoints pass between hosts with samples and a host with all rows', async () => {
  const line = `${forest} --n-estimators 9`;
  for (const [from, to] of [
    [one, three],
    [three, one],
  ] as const) {
    const { done, states } = await takeAllCheckpoints(line, from);
    assertSameForest(await resumeTraining(line, to, states[0]!), done);
  }
});

test('forest: hosts with samples continue the forest of one host', async () => {
  const model = join(folder, 'model');
  await train(`${forest} --n-estimators 3 --out ${model}`, one);
  const line = `${forest} --n-estimators 7`;
  assertSameForest(await train(`${line} --warm-start ${model}`, three), await train(line, one));
});

test('forest: the memory error names --max-samples', async () => {
  const job = { ...parseTrainJob(`random-forest ${table}`), memory: 10_000 };
  const error = await trainOnSite(job, three, () => ({})).catch((thrown: unknown) => thrown);
  assert.match((error as Error).message, /would need at least[^]*max-?samples/i);
});

test.run();
