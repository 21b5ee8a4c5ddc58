// Sharded checkpoints: each host writes its own shards, and any number of hosts can read them. A checkpoint is
// committed only when all shards exist, so a kill always leaves the previous one intact.
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { splitRange } from '../../src/base/ranges.ts';
import { collective } from '../../src/base/collective.ts';
import type { World } from '../../src/base/world.ts';
import {
  removeUnfinished,
  readStates,
  writeState,
  type SavedState,
} from '../../src/jobs/checkpoint/files.ts';
import {
  claimStates,
  lockName,
  createPartsFolder,
  withPartsDestination,
  withStates,
} from '../../src/jobs/checkpoint/storage.ts';
import {
  withSharedVerification,
  readStateFiles,
  writeStateFiles,
} from '../../src/jobs/checkpoint/state-files.ts';
import { createMemory, openArena } from '../../src/engine/memory/arena.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import type { WeightsDestination } from '../../src/models/store/model-folder.ts';
import type { LocalSlice } from '../../src/engine/program/passes.ts';
import { withFolder } from '../helpers/command.ts';
import { createBucketVariables, serveFiles } from '../helpers/file-server.ts';
import { fakeWorlds, onAll } from '../helpers/worlds.ts';

const layout = planLayout(1, 16 * 2 ** 20);
const identity = { job: {}, kernels: 'release', data: [], program: [] };

/** Bytes of each part; a host has pieces, and some rows of `rows`. */
const sizes = { 'items #0': 7, 'items #1': 300_000, 'items #2': 20, rows: 600_000 } as const;
const names = Object.keys(sizes) as (keyof typeof sizes)[];
const hashValue = (name: string, i: number, clock: number) =>
  (Math.imul(i + clock, 0x9e3779b1) >>> 24) ^ name.length;

/** The parts of a host at a clock. */
function createHostParts({ rank, size }: World, clock: number) {
  const arena = openArena(createMemory(layout.bytes), layout, true);
  const held = names.flatMap((name, piece): LocalSlice[] => {
    const whole = sizes[name];
    const own = name === 'rows' ? splitRange(whole, size, rank) : { first: 0, last: whole };
    if (name !== 'rows' && piece % size !== rank) return [];
    const bytes = own.last - own.first;
    const at = arena.allocate(bytes);
    for (let i = 0; i < bytes; i++) arena.u8[at + i] = hashValue(name, own.first + i, clock);
    return [{ name, from: own.first, bytes, whole, at }];
  });
  return { arena, held };
}

type Observer = () => void;

/** Looks at the disk before and after each step of a host. */
const watched = (place: WeightsDestination, look: Observer): WeightsDestination => ({
  async open() {
    const file = await place.open();
    look();
    return {
      discard: () => file.discard(),
      async write(piece) {
        await file.write(piece);
        look();
      },
      async finish(name) {
        await file.finish(name);
        look();
      },
    };
  },
});

/** Saves the state at a clock from `size` hosts. */
async function saveFrom(
  size: number,
  directory: string,
  clock: number,
  observe: Observer = () => undefined,
) {
  const all = await onAll(fakeWorlds(size), (world) =>
    collective(world, 'state', async (comm) => {
      const { rank } = world;
      const { arena, held } = createHostParts(world, clock);
      const group = { arena, rank, comm };
      const [folder = ''] = await comm.allGather(
        rank === 0 ? await createPartsFolder(directory, 0) : '',
      );
      return withPartsDestination(directory, { folder, group }, (place) =>
        writeStateFiles(group, held, place && watched(place, observe)),
      );
    }),
  );
  const [first] = all;
  assert.ok(first?.status === 'fulfilled', JSON.stringify(all));
  const card = { run: 0, program: 'mf-sgd', partitions: 4, identity, written: 'then' };
  const kept = { clock, partitions: 4, hosts: size, state: null, parts: {}, filed: sizes };
  await withStates(directory, { needsContent: false }, (folder) =>
    writeState(folder, { ...card, files: first.value }, kept),
  );
}

/** Reads the states as three hosts, which verify the part files together. */
async function readFolderStates(directory: string, said: string[] = []) {
  const hosts = fakeWorlds(3).map((world) =>
    collective(world, 'states', (comm) =>
      withSharedVerification(world, comm, (verify) =>
        readStates(directory, {
          onSkip: (text) => void said.push(text),
          check: async ({ files = [], folder }) => verify({ folder, files }),
          replace: () => Promise.resolve(false),
        }),
      ),
    ),
  );
  return (await Promise.all(hosts))[0]!;
}

/** Reads all parts as hosts that have other rows of them. */
async function checkValues({ folder, files = [], kept }: SavedState, worlds: readonly World[]) {
  const all = await onAll(worlds, async (world) => {
    const wanted = names.map((name) => {
      const { first: from, last } = splitRange(sizes[name], world.size, world.rank);
      return { name, from, bytes: last - from, into: new Uint8Array(last - from) };
    });
    await readStateFiles({ world, folder, files }, wanted);
    for (const { name, from, into } of wanted) {
      const isRight = (value: number, i: number) => value === hashValue(name, from + i, kept.clock);
      assert.ok(into.every(isRight), `${name} on host ${world.rank}`);
    }
  });
  for (const one of all) assert.is(one.status, 'fulfilled', JSON.stringify(one));
}

const { partBytes } = limits;
test.before(() => void Object.assign(limits, { partBytes: 2 ** 18 }));
test.after(() => void Object.assign(limits, { partBytes }));

/** A folder that hosts know by its lock. */
const withDirectory = (body: (directory: string, folder: string) => Promise<void>) =>
  withFolder(async (folder) => {
    const directory = join(folder, 'state');
    const lock = await claimStates(directory);
    try {
      await body(directory, folder);
    } finally {
      lock.release();
    }
  });

test('a kill at any point during a save leaves the previous checkpoint intact', () =>
  withDirectory(async (directory, folder) => {
    await saveFrom(2, directory, 1);
    let count = 0;
    const observe = () => {
      const to = join(folder, `seen-${count}`);
      try {
        cpSync(directory, to, { recursive: true });
        count += 1;
      } catch {
        // Another host has renamed a file meanwhile: the next moment is as good.
        rmSync(to, { recursive: true, force: true });
      }
    };
    await saveFrom(3, directory, 2, observe);
    assert.ok(count > 10, `${count} moments`);
    observe();
    for (let moment = 0; moment < count; moment++) {
      const seen = join(folder, `seen-${moment}`);
      await removeUnfinished(seen);
      const [state] = await readFolderStates(seen);
      const isLast = moment === count - 1;
      assert.is(state?.kept.clock, isLast ? 2 : 1, `at moment ${moment}`);
      const left = readdirSync(seen).filter((name) => name !== lockName);
      const own = isLast ? ['run-0-2.parts', 'run-0-2.state'] : [];
      assert.equal(left.sort(), ['run-0-1.parts', 'run-0-1.state', ...own]);
      if (moment % 10 === 0 || isLast) await checkValues(state!, fakeWorlds(2));
    }
  }));

test('any number of hosts can read checkpoint shards, directly or through rank 0', () =>
  withDirectory(async (directory) => {
    await saveFrom(3, directory, 5);
    const [state] = await readFolderStates(directory);
    for (const size of [1, 2, 4]) await checkValues(state!, fakeWorlds(size));
    const remote = (path: string) => path.replace('/nowhere', directory);
    const folder = state!.folder.replace(directory, '/nowhere');
    const [, ...others] = fakeWorlds(3, { remote });
    await checkValues({ ...state!, folder }, others);
  }));

test('rank 0 writes shards for hosts that cannot access the checkpoint folder', () =>
  withFolder(async (directory) => {
    // Without a lock it is not the same one.
    await saveFrom(3, directory, 4);
    const [state] = await readFolderStates(directory);
    await checkValues(state!, fakeWorlds(2));
  }));

test('a missing or corrupt shard is reported, and the previous checkpoint is used', () =>
  withDirectory(async (directory) => {
    for (const clock of [1, 2, 3]) await saveFrom(2, directory, clock);
    assert.is(readdirSync(directory).filter((name) => name.endsWith('.parts')).length, 2);
    const [newest] = await readFolderStates(directory);
    const path = join(newest!.folder, newest!.files!.at(-1)!.file);
    const bytes = readFileSync(path);
    bytes[bytes.length - 9]! ^= 1;
    writeFileSync(path, bytes);
    const said: string[] = [];
    const [before] = await readFolderStates(directory, said);
    assert.is(before?.kept.clock, 2);
    assert.match(said.join(), `run-0-3.state: ${path} is corrupt`);

    const other = join(before!.folder, before!.files![0]!.file);
    rmSync(other);
    const refused = await readFolderStates(directory).then(() => 'read', String);
    assert.match(refused, `${other} is missing`);
    assert.match(refused, '--fresh starts over');
    // It went while the hosts read their data.
    const { folder, files = [] } = before!;
    const [world] = fakeWorlds(1);
    const wanted = names.map((name) => ({ name, from: 0, bytes: 7, into: new Uint8Array(7) }));
    const gone = await readStateFiles({ world: world!, folder, files }, wanted).then(
      () => 'read',
      String,
    );
    assert.match(gone, `${other} is missing: it holds part of the checkpoint`);
  }));

test('sharded checkpoints work in a bucket, and older ones are pruned', async () => {
  const server = await serveFiles();
  const before = { ...process.env };
  Object.assign(process.env, {
    ...createBucketVariables(server.url),
    AWS_REGION: 'eu-west-1',
  });
  const directory = 's3://bucket/state';
  try {
    for (const clock of [1, 2, 3]) await saveFrom(2, directory, clock);
    const kept = [...server.files.keys()].map((path) => path.split('/')[3]);
    assert.equal([...new Set(kept)].sort(), [
      'run-0-2.parts',
      'run-0-2.state',
      'run-0-3.parts',
      'run-0-3.state',
      'states.json',
    ]);
    const [state] = await withStates(directory, { needsContent: true }, (folder) =>
      readStates(folder, {
        onSkip: () => undefined,
        replace: () => Promise.resolve(false),
      }),
    );
    await checkValues({ ...state!, folder: `${directory}/run-0-3.parts` }, fakeWorlds(3));
  } finally {
    process.env = before;
    await server.close();
  }
});

test.run();
