// lda on a corpus so large that the topic totals are merged once a pass. Hosts are simulated.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-lda-large-'));
test.after(() => rmSync(folder, { recursive: true }));

// 1.2 million tokens. Document d has the words that are congruent to d modulo 5.
const prng = createPrng(1);
const writeDocument = (d: number) =>
  `0 ${upTo(50)
    .map((i) => `${1 + 5 * (4 * i + prng.below(4)) + (d % 5)}:8`)
    .join(' ')}`;
const file = join(folder, 'corpus.svm');
writeFileSync(file, upTo(3000).map(writeDocument).join('\n'));
const line = `lda ${file} --n-components 5 --max-iter 16`;

test('lda: later passes take one clock, and the model is bit-identical on several hosts', async () => {
  const train = (threads: readonly number[]) =>
    trainOnSite(parseTrainJob(line), { threads }, () => ({}));
  const [one, several] = [await train([1]), await train([2, 1, 2])];
  assert.is(several.modelHash, one.modelHash);
  // With a clock for each stratum, the passes alone would take 16 × (8 + 1).
  for (const { clocks } of [one, several]) assert.ok(clocks < 16 * 9, `${clocks} clocks`);
  const { states } = await takeAllCheckpoints(line, { threads: [1, 1] });
  assert.is(
    (await resumeTraining(line, { threads: [1, 1, 1] }, states[states.length - 2]!)).modelHash,
    one.modelHash,
  );
});

test('lda: the totals are merged after every stratum while they still drift', async () => {
  const train = (threads: readonly number[]) =>
    trainOnSite(
      parseTrainJob(`lda ${file} --n-components 5 --max-iter 2`),
      { threads },
      () => ({}),
    );
  for (const threads of [[1], [1, 1]]) assert.ok((await train(threads)).clocks >= 2 * 9);
});

test.run();
