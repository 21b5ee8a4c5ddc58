// Sparse values that are all 1 are not stored, and sharded vectors need no copy of the indices. Neither changes a model.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { InputOptions } from '../../src/apps/api/inputs/input-types.ts';
import { stageMatrix } from '../../src/apps/api/inputs/matrix-copy.ts';
import { loadMatrix, prepareMatrix } from '../../src/apps/api/inputs/matrix-input.ts';
import { upTo } from '../../src/base/lists.ts';
import { loadSamples } from '../../src/data/load-samples.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import { mapStoredBlocks } from '../../src/engine/dataset/rows/file-blocks.ts';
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
const overlapping = writeClicks('overlapping.libsvm', [7000, 20, 900], 2);

const columnData = upTo(8).map((j) => ({
  name: `f${j}`,
  data: upTo(3000).map(() => `v${below(j < 7 ? 20 : 2)}`),
}));
const put = (name: string, content: string | Uint8Array) => (
  writeFileSync(join(folder, name), content),
  join(folder, name)
);
const lines = upTo(3000).map((row) => columnData.map(({ data }) => data[row]).join());
const entries = upTo(21_000).map(
  (i) => `${1 + Math.floor(i / 7)} ${1 + 20 * (i % 7) + below(20)}\n`,
);
const oneHot = {
  CSV: put('clicks.csv', `${columnData.map(({ name }) => name).join()}\n${lines.join('\n')}\n`),
  Parquet: put(
    'clicks.parquet',
    new Uint8Array(parquetWriteBuffer({ columnData, rowGroupSize: 300 })),
  ),
  'Matrix Market': put(
    'clicks.mtx',
    `%%MatrixMarket matrix coordinate pattern general\n3000 140 21000\n${entries.join('')}`,
  ),
};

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
      maxIter: 2,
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

/** The entries of the blocks, which may be slices, or spilled. */
const readRows = async (data: Samples) =>
  (
    await mapStoredBlocks(arena, data, 'read', ({ rowStart, index, value, nonzeros }) =>
      upTo(nonzeros).map((i) => {
        const at = arena.i32[rowStart / 4]! + i;
        return `${arena.i32[index / 4 + at]}:${arena.f32[value / 4 + at]}`;
      }),
    )
  )
    .flat()
    .join();

const spillAll = { minBytes: 0, choose: () => Promise.resolve({ directory: disk, kept: 0 }) };
const indices = Int32Array.from(upTo(280_000), (i) => 20 * (i % 7) + below(20));
const matrix = {
  columns: 140,
  rowStart: Int32Array.from(upTo(40_001), (row) => 7 * row),
  index: indices,
  value: new Float32Array(indices.length).fill(1),
};
const y = upTo(40_000).map((row) => indices[7 * row]! % 2);

async function loadFromMatrix(options: Partial<InputOptions>, isStaged = false) {
  const all = { labels: 'class', ...options } as const;
  const input = {
    ...prepareMatrix({ X: matrix, y }, all),
    ...(isStaged && stageMatrix(arena, matrix)),
  };
  return (await loadMatrix(createTestSession(host), input, all)).data;
}

const sources: Record<string, (sharesOnes: boolean) => Promise<Samples>> = {
  'a one-hot table': (sharesOnes) => load(oneHot.CSV, { sharesOnes }),
  'a spilled table': (sharesOnes) => load(oneHot.CSV, { sharesOnes, spillPolicy: spillAll }),
  Parquet: (sharesOnes) => load(oneHot.Parquet, { sharesOnes }),
  'Matrix Market': (sharesOnes) => load(oneHot['Matrix Market'], { sharesOnes, labels: 'none' }),
  'a matrix': (sharesOnes) => loadFromMatrix({ sharesOnes }),
  'a staged matrix': (sharesOnes) => loadFromMatrix({ sharesOnes }, true),
  'a spilled matrix': (sharesOnes) =>
    loadFromMatrix({ sharesOnes, createSpillPolicy: () => Promise.resolve(spillAll) }),
};

for (const [name, loadSource] of Object.entries(sources)) {
  test(`ones are not stored, and give the same rows and model: ${name}`, async () => {
    const measure = async (sharesOnes: boolean) => {
      const mark = arena.mark();
      const data = await loadSource(sharesOnes);
      const bytes = data.spill?.bytes ?? arena.mark() - mark;
      const model = data.labels === 'none' ? 'truncated-svd' : 'logistic';
      const hash = hashTensors(
        host,
        await train(model, data, model === 'logistic' ? { standardize: true } : {}),
      );
      const rows = await readRows(data);
      assert.is(countSharedOnes(data), sharesOnes ? data.nonzeros : 0);
      if (data.spill) await closeSpill(data.spill);
      arena.release(mark);
      return { bytes: bytes / data.nonzeros, hash, rows };
    };
    const [stored, shared] = [await measure(false), await measure(true)];
    assert.ok(stored.bytes - shared.bytes > 3, `${stored.bytes} and ${shared.bytes} bytes`);
    assert.ok(shared.rows === stored.rows);
    assert.is(shared.hash, stored.hash);
  });
}

test('tf-idf does not change shared ones', async () => {
  const path = put(
    'words.csv',
    `text,y\n${upTo(300)
      .map((row) => `plum ${['fig', 'kiwi', 'lime'][row % 3]},${row % 2}\n`)
      .join('')}`,
  );
  const table = { text: ['text'] };
  const data = await load(path, { sharesOnes: true, table });
  assert.is(await readRows(data), await readRows(await load(path, { table })));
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

test('partitions that share their local vectors give the model of those that have their own', async () => {
  const line = `logistic ${overlapping} --lambda 1e-4 --partitions 7 --max-iter 4`;
  const fit = async (more: string, threads: number[]) =>
    (await trainOnSite(parseTrainJob(line + more), { threads }, () => ({}))).modelHash;
  const apart = await fit('', [7]);
  assert.is(await fit('', [1]), apart);
  assert.is(await fit('', [2, 1]), apart);
  assert.is(await fit(` --spill ${disk}`, [1]), apart);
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
