// The exits of a job run in reverse, learn of its failure, and behave as nested `finally` blocks do.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withExitStack } from '../../src/base/exit-stack.ts';

const errors = [0, 1, 2, 3].map((i) => new Error(`step ${i}`));

/** Three exits around a body, which is step 3. The steps in `failing` throw their error. */
async function run(failing: readonly number[]) {
  const seen: unknown[] = [];
  const step = async (i: number) => {
    await Promise.resolve();
    if (failing.includes(i)) throw errors[i]!;
    return 'done';
  };
  const result = await withExitStack((exits) => {
    for (const i of [0, 1, 2])
      exits.defer((failure) => {
        seen.push([i, failure?.thrown]);
        return step(i);
      });
    return step(3);
  }).catch((thrown: unknown) => thrown);
  return { result, seen };
}

test('exit stack: every exit runs, and gets the latest error, whichever steps fail', async () => {
  for (let mask = 0; mask < 16; mask++) {
    const failing = [0, 1, 2, 3].filter((i) => mask & (1 << i));
    assert.equal(await run(failing), {
      result: errors[failing[0]] ?? 'done',
      seen: [2, 1, 0].map((i) => [i, errors[failing.find((other) => other > i)]]),
    });
  }
});

test.run();
