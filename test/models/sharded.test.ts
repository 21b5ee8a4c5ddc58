// A model sharded across hosts is saved exactly as a single host would save it.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { splitRange, type Range } from '../../src/base/ranges.ts';
import { collective } from '../../src/base/collective.ts';
import { singleHostWorld, type World } from '../../src/base/world.ts';
import { createMemory, openArena } from '../../src/engine/memory/arena.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import type { GatheredRows, Tensor, TrainedModel } from '../../src/models/core/model.ts';
import { loadModel, saveModel } from '../../src/models/store/saved.ts';
import { hashModel } from '../../src/models/store/weights.ts';
import { writeParts } from '../../src/models/store/parts.ts';
import { nullDestination, reserveFolder } from '../../src/models/store/model-folder.ts';
import type { ModelCard } from '../../src/models/store/card.ts';
import { limits } from '../../src/base/limits.ts';
import { toTrainedTables } from '../../src/models/custom/row-list.ts';
import { SystemError } from '../../src/base/errors.ts';
import { formatMessage } from '../../src/base/message.ts';
import type { JobHost } from '../../src/engine/supervisor/host.ts';
import type { JobHooks, TrainJob } from '../../src/jobs/job.ts';
import { createModelSaver } from '../../src/jobs/save/model-saver.ts';
import { withLimits } from '../helpers/filled-model.ts';
import { withFolder } from '../helpers/command.ts';
import { createBucketVariables, serveFiles } from '../helpers/file-server.ts';
import { fakeWorlds, onAll } from '../helpers/worlds.ts';
import { readSafetensors } from '../oracle/safetensors.ts';

const layout = planLayout(1, 64 * 2 ** 20);
const newArena = () => openArena(createMemory(layout.bytes), layout, true);
const card = { version: '1.2.3', options: {}, training: {} };

const [rows, columns] = [4007, 101];
const cell = (row: number, column: number) => Math.fround(row + column / 1000);
const createRow = (row: number) => Float32Array.from({ length: columns }, (_, j) => cell(row, j));

/** A model as host `rank` of `size` has it: some rows in their order, some in none. */
function createShard({ rank, size }: Pick<World, 'rank' | 'size'>) {
  const arena = newArena();
  const allocate = (cells: number) => arena.allocate(4 * cells);
  const own = splitRange(rows, size, rank);
  const at = allocate((own.last - own.first) * columns);
  for (let row = own.first; row < own.last; row++) {
    arena.f32.set(createRow(row), at / 4 + (row - own.first) * columns);
  }
  const bias = allocate(3);
  arena.f32.set([7, 8, 9], bias / 4);
  const room = allocate(rows * columns);
  const lay = ({ first, last }: Range): GatheredRows => {
    const mine = Array.from({ length: last - first }, (_, i) => last - 1 - i);
    const list = Int32Array.from(mine.filter((row) => row % size === rank));
    list.forEach((row, i) => arena.f32.set(createRow(row), room / 4 + i * columns));
    return { at: room, list };
  };
  const tensors: Tensor[] = [
    { name: 'vectors', shape: [rows, columns], at, ...(size > 1 && { own }) },
    { name: 'bias', shape: [3], at: bias },
    { name: 'mixed', shape: [rows, columns], at: 0, lay, isScattered: true },
  ];
  const trained: TrainedModel = { model: 'mlr', facts: {}, tensors };
  return { arena, trained };
}

/** Saves the model from `size` hosts; returns its hash. */
async function saveFromHosts(size: number, directory: string): Promise<string> {
  const hashes: string[] = [];
  await onAll(fakeWorlds(size), async (world) => {
    const { arena, trained } = createShard(world);
    const hash = await hashModel(arena, trained, world);
    const saved = await saveModel(directory, arena, trained, { ...card, world });
    if (world.rank === 0) hashes.push(hash, saved);
  });
  assert.is(hashes[0], hashes[1]);
  return hashes[0]!;
}

async function checkValues(directory: string): Promise<ModelCard> {
  const arena = newArena();
  const { trained, card: found } = await loadModel(directory, arena);
  assert.equal(trained.tensors.map(({ name }) => name).sort(), ['bias', 'mixed', 'vectors']);
  for (const { name, shape, at } of trained.tensors) {
    if (name === 'bias') continue;
    assert.equal(shape, [rows, columns]);
    const values = arena.f32.subarray(at / 4, at / 4 + rows * columns);
    const isRight = (value: number, i: number) =>
      value === cell(Math.floor(i / columns), i % columns);
    assert.ok(values.every(isRight), name);
  }
  return found;
}

test('sharded models: three hosts write the same file as one', () =>
  withFolder(async (folder) => {
    const hashes = [
      await saveFromHosts(1, join(folder, '1')),
      await saveFromHosts(3, join(folder, '3')),
    ];
    for (const size of ['1', '3']) {
      assert.is((await checkValues(join(folder, size))).modelHash, hashes[0]);
    }
    assert.is(hashes[1], hashes[0]);
  }));

const small = 2 ** 19;
const { partBytes, residentBytes } = limits;
const inParts = (body: () => Promise<void>) => async () => {
  Object.assign(limits, { partBytes: small });
  await body().finally(() => Object.assign(limits, { partBytes }));
};

for (const sees of [true, false]) {
  const who = sees ? 'each host writes its rows' : 'rank 0 writes for hosts without its folder';
  test(
    `multipart models: ${who}, and the hash matches a single host's`,
    inParts(() =>
      withFolder(async (folder) => {
        const [alone, directory] = [join(folder, 'alone'), join(folder, 'm')];
        const hash = await saveFromHosts(1, alone);
        // Hosts know the folder by its lock.
        const place = sees ? await reserveFolder(directory) : undefined;
        assert.is(await saveFromHosts(3, directory), hash);
        place?.release();
        for (const one of [alone, directory]) {
          const { format, modelHash, parts = [] } = await checkValues(one);
          assert.equal([format, modelHash], [3, hash]);
          const names = parts.map(({ file }) => file);
          assert.equal(readdirSync(one).sort(), ['model.json', ...names].sort());
          for (const { file, bytes } of parts) {
            const found = readFileSync(join(one, file));
            assert.is(found.length, bytes);
            assert.ok(bytes < small + 2 ** 12, `${bytes} bytes`);
            readSafetensors(found);
          }
        }
      }),
    ),
  );
}

test(
  'multipart models: each host uploads its shard, and old parts are deleted',
  inParts(async () => {
    const server = await serveFiles();
    const own = {
      ...createBucketVariables(server.url),
      AWS_REGION: 'eu-west-1',
    };
    const before = { ...process.env };
    Object.assign(process.env, own);
    try {
      const hash = await saveFromHosts(3, 's3://bucket/m');
      const { parts = [] } = await checkValues('s3://bucket/m');
      const names = ['model.json', ...parts.map(({ file }) => file)].map(
        (name) => `/bucket/m/${name}`,
      );
      assert.equal([...server.files.keys()].sort(), names.sort());
      // One host cuts it elsewhere.
      assert.is(await saveFromHosts(1, 's3://bucket/m'), hash);
      const { parts: others = [] } = await checkValues('s3://bucket/m');
      assert.is([...server.files.keys()].length, 1 + others.length);
    } finally {
      process.env = before;
      await server.close();
    }
  }),
);

test(
  'multipart models: rows are read from disk, and corruption is detected',
  inParts(() =>
    withFolder(async (folder) => {
      const { arena, trained } = createShard(singleHostWorld(1));
      const facts = { program: 'own.mjs' };
      await saveModel(folder, arena, { ...trained, facts }, card);
      Object.assign(limits, { residentBytes: 2 ** 20 });
      const other = newArena();
      const mark = other.mark();
      const loaded = await loadModel(folder, other);
      assert.ok(other.mark() - mark < 100, 'only the small tensor is in memory');
      const { vectors, mixed, bias } = toTrainedTables(other, loaded.trained.tensors);
      assert.equal(bias?.length, 3);
      assert.is(vectors?.length, rows);
      for (const row of [0, 1, 2, 3000, 7, 7, rows - 1, 3001]) {
        assert.equal([vectors![row], mixed![row]], [createRow(row), createRow(row)]);
      }
      assert.is(vectors![rows], undefined);
      // The model is saved again from its files.
      const copy = join(folder, 'copy');
      await saveModel(copy, other, loaded.trained, card);
      const again = await loadModel(copy, other);
      assert.is(again.card.modelHash, loaded.card.modelHash);
      assert.equal(toTrainedTables(other, again.trained.tensors)['mixed']![77], createRow(77));
      const [{ file } = { file: '' }] = loaded.card.parts ?? [];
      const bytes = readFileSync(join(folder, file));
      bytes[bytes.length - 5]! ^= 1;
      writeFileSync(join(folder, file), bytes);
      const broken = toTrainedTables(other, (await loadModel(folder, other)).trained.tensors);
      const readAll = () =>
        [broken['vectors']!, broken['mixed']!].map((table) => table.map(([x]) => x));
      assert.throws(readAll, /from \d+ on differ from those that were saved/);
    }).finally(() => Object.assign(limits, { residentBytes })),
  ),
);

test('sharded models: a failure on one host aborts the save on all, and keeps the old model', () =>
  withFolder(async (folder) => {
    const alone = createShard(singleHostWorld(1));
    await saveModel(folder, alone.arena, alone.trained, card);
    const before = readFileSync(join(folder, 'model.json'), 'utf8');
    const done = await onAll(fakeWorlds(3), (world) => {
      const { arena, trained } = createShard(world);
      const lay = () => {
        throw new Error('no rows');
      };
      const tensors = trained.tensors.map((one) => (one.lay ? { ...one, lay } : one));
      const own = world.rank === 2 ? { ...trained, tensors } : trained;
      return saveModel(folder, arena, own, { ...card, world });
    });
    for (const one of done)
      assert.match(String(one.status === 'rejected' && one.reason), /no rows/);
    assert.is(readFileSync(join(folder, 'model.json'), 'utf8'), before);
    assert.equal(readdirSync(folder).sort(), ['model.json', 'weights.safetensors']);
  }));

/** Ends a training in which every host has the whole model. Returns the hash, the number of parts, and the warnings. */
async function finishWithCopies(worlds: readonly World[], out: string, failingRank?: number) {
  const warnings: string[] = [];
  const onEvent: JobHooks['onEvent'] = (event) =>
    void (event.kind === 'warning' && warnings.push(formatMessage(event.text)));
  const hooks = { onEvent, signal: new AbortController().signal };
  const job = { out, options: {}, data: [] } as unknown as TrainJob;
  const [done] = await onAll(worlds, async (world) => {
    const { arena, trained } = createShard(singleHostWorld(1));
    const [vectors, bias] = trained.tensors as [Tensor, Tensor];
    const lay = ({ first }: Range) => {
      if (world.rank === failingRank) throw new Error('no rows');
      return { at: vectors.at + 4 * columns * first };
    };
    const tensors = [vectors, bias, { ...vectors, name: 'mixed', at: 0, lay }];
    const saver = createModelSaver(job, { host: { arena } as JobHost, world }, hooks);
    const scored = { trained: { ...trained, tensors } } as never;
    return (await saver.tryInShares(scored)) ?? (world.rank === 0 ? saver.finish(scored) : null);
  });
  const { modelHash, parts = [] } = await checkValues(out);
  assert.equal(done, { status: 'fulfilled', value: { modelHash, out } });
  return { modelHash, parts: parts.length, warnings };
}

test('multipart models: hosts that have copies write shares, and rank 0 does without any of them', () =>
  withLimits({ partBytes: 3_000_000 }, () =>
    withFolder(async (folder) => {
      const alone = await finishWithCopies(fakeWorlds(1), join(folder, 'alone'));
      // Without its lock, other hosts do not know the folder.
      assert.equal(await finishWithCopies(fakeWorlds(3), join(folder, 'unseen')), alone);
      const out = join(folder, 'm');
      const { release } = await reserveFolder(out);
      assert.equal(await finishWithCopies(fakeWorlds(3), out), { ...alone, parts: 3 });
      const failed = await finishWithCopies(fakeWorlds(3), out, 2);
      assert.equal({ ...failed, warnings: [] }, alone);
      assert.match(failed.warnings.join(), /no rows; rank 0 saves the model alone/);
      const allGather = () => Promise.reject(new SystemError('ERR_PEER_LOST', 'rank 1 is lost'));
      const lost = await finishWithCopies([{ ...fakeWorlds(3)[0]!, allGather }], out);
      assert.is(lost.modelHash, alone.modelHash);
      release();
      assert.is(readdirSync(out).length, 1 + alone.parts);
    }),
  ));

const scattered = (world: World) => {
  const { arena, trained } = createShard(world);
  return { arena, tensors: trained.tensors.filter(({ lay }) => lay !== undefined) };
};

test(
  'multipart models: scattered rows are divided among the hosts that can write',
  inParts(async () => {
    const written = [0, 0, 0];
    const hashes = new Set<string>();
    const done = await onAll(fakeWorlds(3), async (world) => {
      const { rank } = world;
      const { arena, tensors } = scattered(world);
      const write = (piece: Uint8Array) => Promise.resolve(void (written[rank]! += piece.length));
      const place = { open: async () => ({ ...(await nullDestination.open()), write }) };
      const { modelHash } = await collective(world, 'weights', (comm) =>
        writeParts({ arena, rank, comm }, tensors, rank === 1 ? undefined : place),
      );
      hashes.add(modelHash);
    });
    assert.ok(done.every(({ status }) => status === 'fulfilled'));
    const { arena, tensors } = scattered(singleHostWorld(1));
    hashes.add(await hashModel(arena, { model: 'mlr', facts: {}, tensors }));
    assert.is(hashes.size, 1);
    assert.is(written[1], 0);
    // Shares end with whole blocks of 256 KiB.
    const half = (rows * columns * 4) / 2;
    for (const rank of [0, 2])
      assert.ok(Math.abs(written[rank]! - half) <= 2 ** 18, written.join());
  }),
);

test(
  'multipart models: a write failure on one host aborts the save on all',
  inParts(async () => {
    const done = await onAll(fakeWorlds(3), (world) => {
      const { arena, tensors } = scattered(world);
      let writes = 0;
      const write = () =>
        world.rank === 1 && ++writes > 1
          ? Promise.reject(new Error('disk full'))
          : Promise.resolve();
      const place = { open: async () => ({ ...(await nullDestination.open()), write }) };
      return collective(world, 'weights', (comm) =>
        writeParts({ arena, rank: world.rank, comm }, tensors, place),
      );
    });
    for (const one of done) {
      assert.match(String(one.status === 'rejected' && one.reason), /disk full/);
    }
  }),
);

test.run();
