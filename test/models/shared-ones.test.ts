// Sparse values that are all 1 are not stored, and sharded vectors need no copy of the indices. Neither changes a model.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { loadSamples } from '../../src/data/load-samples.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import { countSharedOnes } from '../../src/engine/dataset/shared-ones.ts';
import { closeSpill } from '../../src/engine/dataset/spill/file.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { withLoaders } from '../../src/jobs/read/input.ts';
import type { Model, Session } from '../../src/models/core/model.ts';
import { maxCopiedValues } from '../../src/models/linear/shared/scaled-rows.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { createTestSession, createTrainRequest, hashTensors } from '../helpers/models.ts';
import { createDiskFixture } from '../helpers/on-disk.ts';
import { findModel, models } from '../helpers/registry.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../helpers/resumed.ts';

const { folder, disk } = createDiskFixture();
const host = createInlineHost({
  threads: 1,
  loaders: 1,
  variant: 'release',
  pushTimeoutMs: 60_000,
});
const { arena } = host;
const { below } = createTestPrng(7);

/** Rows of one-hot fields. The last row has the values `last`. */
function writeClicks(name: string, [rows, fields, width]: [number, number, number], last = 1) {
  const lines = upTo(rows).map((row) => {
    const ids = upTo(fields).map((field) => 1 + field * width + below(width));
    return `${(ids[0]! + Number(below(5) === 0)) % 2} ${ids.map((id) => `${id}:${row === rows - 1 ? last : 1}`).join(' ')}\n`;
  });
  writeFileSync(join(folder, name), lines.join(''));
  return join(folder, name);
}
const small = writeClicks('small.libsvm', [240, 6, 6]);
const mixed = writeClicks('mixed.libsvm', [240, 6, 6], 2);
const wide = writeClicks('wide.libsvm', [2000, 20, 900]);

const load = (path: string, options: SamplesOptions) =>
  withLoaders(host, (pool) =>
    loadSamples([path], options, {
      arena,
      pool: { ...pool, chunkBytes: path === wide ? 1 << 16 : 2048 },
    }),
  );

const readEntries = ({ blocks }: Samples) =>
  blocks
    .flatMap(({ index, value, nonzeros }) =>
      [index, value].map((at) => arena.i32.subarray(at / 4, at / 4 + nonzeros).join()),
    )
    .join();

const train = (name: string, data: Samples, options = {}, session: Partial<Session> = {}) =>
  (findModel(name) as Model<Samples>).train(
    { ...createTestSession(host), ...session },
    createTrainRequest(name, data, options, {
      passes: 2,
      ...(data.columns > 1000 && { partitions: 4 }),
    }),
  );

test('ones take no memory, but a block with another value keeps all of its own', async () => {
  const measure = async (sharesOnes: boolean) => {
    const mark = arena.mark();
    await load(wide, { sharesOnes });
    return arena.mark() - mark;
  };
  assert.ok((await measure(false)) - (await measure(true)) > 0.5 * 4 * 2000 * 20);
  const data = await load(mixed, { sharesOnes: true });
  assert.is(countSharedOnes(data), data.nonzeros - data.blocks.at(-1)!.nonzeros);
  assert.is(readEntries(data), readEntries(await load(mixed, {})));
});

for (const model of models.filter(({ input }) => input === 'samples')) {
  test(`${model.name} learns the same from shared ones as from stored ones, and leaves them alone`, async () => {
    const has = (option: string) => model.options.some(({ name }) => name === option);
    const options = Object.entries({
      standardize: true,
      'n-estimators': 3,
      'n-components': 2,
      'n-clusters': 2,
    }).filter(([name]) => has(name));
    const [mark, hashes] = [arena.mark(), [] as string[]];
    for (const sharesOnes of [false, true]) {
      const data = await load(small, {
        sharesOnes,
        labels: model.labels === 'number' ? 'number' : 'class',
      });
      const before = readEntries(data);
      assert.is(countSharedOnes(data), sharesOnes ? data.nonzeros : 0);
      hashes.push(hashTensors(host, await train(model.name, data, Object.fromEntries(options))));
      assert.ok(readEntries(data) === before, 'the rows are unchanged');
      arena.release(mark);
    }
    assert.is(hashes[1], hashes[0]);
  });
}

test('shared ones are not scaled in place, as large data is', async () => {
  const fit = async (sharesOnes: boolean) => {
    const data = { ...(await load(mixed, { sharesOnes })), nonzeros: maxCopiedValues + 1 };
    return hashTensors(host, await train('logistic', data, { standardize: true }));
  };
  assert.is(await fit(true), await fit(false));
});

test('hosts shuffle shared ones, also from disk and beside other values', async () => {
  for (const data of [small, `${small} ${mixed}`]) {
    const line = `fm ${data} --max-iter 2 --partitions 4 --consistency bsp --lambda 0.1 --batch-size 20 --no-standardize`;
    const fit = async (more: string, threads: number[]) =>
      (await trainOnSite(parseTrainJob(line + more), { threads }, () => ({}))).modelHash;
    assert.is(await fit(` --spill ${disk}`, [1, 1]), await fit('', [1]));
  }
});

test('a sharded solver restores the columns of its rows, also after an abort', async () => {
  const data = await load(wide, {});
  const [before, controller] = [readEntries(data), new AbortController()];
  await train('logistic', data);
  assert.ok(readEntries(data) === before);
  let during = before;
  const onEvent = () => {
    during = readEntries(data);
    controller.abort();
    controller.signal.throwIfAborted();
  };
  assert.ok(
    await train('logistic', data, {}, { onEvent, signal: controller.signal }).then(
      () => false,
      () => true,
    ),
  );
  assert.ok(during !== before && readEntries(data) === before);
});

test('spilled rows keep sharded vectors: the model and the checkpoints are those of rows in memory', async () => {
  const line = `logistic ${wide} --lambda 1e-4 --partitions 4 --max-iter 3 --standardize`;
  const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
  const spilled = `${line} --spill ${disk}`;
  assert.is(
    (await takeAllCheckpoints(spilled, { threads: [2, 1] })).done.modelHash,
    done.modelHash,
  );
  assert.is(
    (await resumeTraining(spilled, { threads: [1] }, states[1]!)).modelHash,
    done.modelHash,
  );
});

test('rows that are partly spilled keep sharded vectors too', async () => {
  const spillPolicy = {
    minBytes: 0,
    choose: () => Promise.resolve({ directory: disk, kept: 0.5 }),
  };
  const data = await load(wide, { sharesOnes: true, spillPolicy });
  const outcome = await train('logistic', data);
  await closeSpill(data.spill!);
  assert.is(
    hashTensors(host, outcome),
    hashTensors(host, await train('logistic', await load(wide, {}))),
  );
});

test.run();
