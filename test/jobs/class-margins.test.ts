// Each row keeps its base margins, one for each class, on several hosts, out of core and after a checkpoint.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { createDiskFixture } from '../helpers/on-disk.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../helpers/resumed.ts';

const { folder, disk } = createDiskFixture();
const { uniform, below } = createPrng(4);

/** The margins decide the class, apart from close calls. A quarter of the rows weigh nothing. */
const [table, other] = ['a.csv', 'b.csv'].map((name) => {
  const lines = upTo(400).map(() => {
    const [x, margins] = [uniform(), upTo(3).map(() => below(80) / 8)];
    const scores = margins.map((margin, k) => margin + k * x + uniform());
    const label = 'abc'[scores.indexOf(Math.max(...scores))];
    return `${margins[2]},${x.toFixed(3)},${margins[0]},${below(4)},${margins[1]},${label}\n`;
  });
  writeFileSync(join(folder, name), `mc,x,ma,w,mb,y\n${lines.join('')}`);
  return join(folder, name);
});

const common = `${table} --base-margin ma,mb,mc --sample-weight w --test ${other} --partitions 4`;

async function train(line: string, threads: readonly number[]) {
  const { modelHash, metrics } = await trainOnSite(parseTrainJob(line), { threads }, () => ({}));
  return { modelHash, metrics };
}

for (const [model, options] of [
  ['boosting', `--n-estimators 4 --validation ${other}`],
  ['boosting', '--n-estimators 4 --validation-fraction 0.3'],
  ['mlr', '--C 1'],
] as const)
  test(`${model} ${options.replace(folder, '')} has the same margins everywhere`, async () => {
    const line = `${model} ${common} ${options}`;
    const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
    const { modelHash, metrics } = done;
    assert.ok(metrics['accuracy']! > 0.88, JSON.stringify(metrics));
    assert.equal(await train(line, [1, 1, 1]), { modelHash, metrics });
    assert.equal(await train(`${line} --spill ${disk}`, [1, 1]), { modelHash, metrics });
    const resumed = await resumeTraining(line, { threads: [2] }, states[1]!);
    assert.is(resumed.modelHash, modelHash);
  });

test.run();
