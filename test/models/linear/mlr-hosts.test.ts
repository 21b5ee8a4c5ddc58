// mlr on wide sparse rows of several hosts, which share the vectors over the columns. Hosts are simulated.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';
import { smallData } from '../../helpers/small-data.ts';

const { broadClasses } = smallData('mlr-hosts');

const train = (options: string, threads: readonly number[]) =>
  trainOnSite(parseTrainJob(`mlr ${broadClasses} ${options}`), { threads }, () => ({}));

for (const options of [
  '--lambda 2e-3',
  '--lambda 1e-2 --class-weight balanced --no-fit-intercept',
]) {
  test(`mlr ${options} is bit-identical with sharded vectors, and has a valid duality gap`, async () => {
    const best = await train(`${options} --method descent --tol 1e-9`, [1]);
    const hashes: string[] = [];
    for (const tolerance of [0.3, 1e-2, 1e-6]) {
      const line = `${options} --tol ${tolerance}`;
      const { objective, gap, converged, modelHash } = await train(line, [1, 1]);
      assert.ok(converged, `${tolerance}: gap ${gap}`);
      const above = objective / best.objective - 1;
      assert.ok(above > -1e-8, `${tolerance}: ${above} below the optimum`);
      assert.ok(above <= gap! + 1e-8, `${tolerance}: ${above} above the optimum, gap ${gap}`);
      hashes.push(modelHash);
    }
    const others = await train(`${options} --tol 1e-6`, [2, 1, 1, 1]);
    assert.is(others.modelHash, hashes.at(-1));
  });
}

test.run();
