// Files of large states: each host writes the parts that it has, and any number of hosts read them. They are a state when the
// last of them is there, and not before: whenever the hosts are killed, the state before is whole.
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { rangeOf } from '../../src/base/ranges.ts';
import { together } from '../../src/base/together.ts';
import type { World } from '../../src/base/world.ts';
import { takeLock } from '../../src/base/files/lock.ts';
import {
  openFolder,
  readStates,
  writeState,
  type SavedState,
} from '../../src/jobs/checkpoint/files.ts';
import { beginFiles, lockName, withFilesIn, withStates } from '../../src/jobs/checkpoint/place.ts';
import { checkFiles, readFiles, writeFiles } from '../../src/jobs/checkpoint/state-files.ts';
import { createMemory, openArena } from '../../src/engine/memory/arena.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import type { WeightsPlace } from '../../src/models/store/model-folder.ts';
import type { HeldBytes } from '../../src/engine/program/passes.ts';
import { withFolder } from '../helpers/command.ts';
import { serveFiles } from '../helpers/file-server.ts';
import { fakeWorlds, onAll } from '../helpers/worlds.ts';

const layout = planLayout(1, 16 * 2 ** 20);
const identity = { job: {}, kernels: 'release', data: [], program: [] };

/** Bytes of each part; a host has pieces, and some rows of `rows`. */
const sizes = { 'items #0': 7, 'items #1': 300_000, 'items #2': 20, rows: 600_000 } as const;
const names = Object.keys(sizes) as (keyof typeof sizes)[];
const valueOf = (name: string, i: number, clock: number) =>
  (Math.imul(i + clock, 0x9e3779b1) >>> 24) ^ name.length;

/** The parts of a host at a clock. */
function heldBy({ rank, size }: World, clock: number) {
  const arena = openArena(createMemory(layout.bytes), layout, true);
  const held = names.flatMap((name, piece): HeldBytes[] => {
    const whole = sizes[name];
    const own = name === 'rows' ? rangeOf(whole, size, rank) : { first: 0, last: whole };
    if (name !== 'rows' && piece % size !== rank) return [];
    const bytes = own.last - own.first;
    const at = arena.allocate(bytes);
    for (let i = 0; i < bytes; i++) arena.u8[at + i] = valueOf(name, own.first + i, clock);
    return [{ name, from: own.first, bytes, whole, at }];
  });
  return { arena, held };
}

type Look = () => void;

/** Looks at the disk before and after each step of a host. */
const watched = (place: WeightsPlace, look: Look): WeightsPlace => ({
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
  look: Look = () => undefined,
) {
  const all = await onAll(fakeWorlds(size), (world) =>
    together(world, 'state', async (talk) => {
      const { rank } = world;
      const { arena, held } = heldBy(world, clock);
      const crew = { arena, rank, talk };
      const [folder = ''] = await talk.exchange(rank === 0 ? await beginFiles(directory, 0) : '');
      return withFilesIn(directory, { folder, crew }, (place) =>
        writeFiles(crew, held, place && watched(place, look)),
      );
    }),
  );
  const [first] = all;
  assert.ok(first?.status === 'fulfilled', JSON.stringify(all));
  const card = { run: 0, program: 'mf-sgd', partitions: 4, identity, written: 'then' };
  const kept = { clock, partitions: 4, hosts: size, state: null, parts: {}, filed: sizes };
  await withStates(directory, { reads: false }, (folder) =>
    writeState(folder, { ...card, files: first.value }, kept),
  );
}

const statesIn = (directory: string, said: string[] = []) =>
  readStates(directory, {
    passOver: (text) => void said.push(text),
    check: async ({ files = [], folder }) => checkFiles({ folder, files }),
    replace: () => Promise.resolve(false),
  });

/** Reads all parts as hosts that have other rows of them. */
async function checkValues({ folder, files = [], kept }: SavedState, worlds: readonly World[]) {
  const all = await onAll(worlds, async (world) => {
    const wanted = names.map((name) => {
      const { first: from, last } = rangeOf(sizes[name], world.size, world.rank);
      return { name, from, bytes: last - from, into: new Uint8Array(last - from) };
    });
    await readFiles({ world, folder, files }, wanted);
    for (const { name, from, into } of wanted) {
      const isRight = (value: number, i: number) => value === valueOf(name, from + i, kept.clock);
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
    await openFolder(directory);
    const lock = await takeLock(join(directory, lockName));
    try {
      await body(directory, folder);
    } finally {
      if ('release' in lock) lock.release();
    }
  });

test('state files: whenever hosts are killed while they save, the state before is whole', () =>
  withDirectory(async (directory, folder) => {
    await saveFrom(2, directory, 1);
    let count = 0;
    const look = () => {
      const to = join(folder, `seen-${count}`);
      try {
        cpSync(directory, to, { recursive: true });
        count += 1;
      } catch {
        // Another host has renamed a file meanwhile: the next moment is as good.
        rmSync(to, { recursive: true, force: true });
      }
    };
    await saveFrom(3, directory, 2, look);
    assert.ok(count > 10, `${count} moments`);
    look();
    for (let moment = 0; moment < count; moment++) {
      const seen = join(folder, `seen-${moment}`);
      await openFolder(seen);
      const [state] = await statesIn(seen);
      const isLast = moment === count - 1;
      assert.is(state?.kept.clock, isLast ? 2 : 1, `at moment ${moment}`);
      const left = readdirSync(seen).filter((name) => name !== lockName);
      const own = isLast ? ['run-0-2.parts', 'run-0-2.state'] : [];
      assert.equal(left.sort(), ['run-0-1.parts', 'run-0-1.state', ...own]);
      if (moment % 10 === 0 || isLast) await checkValues(state!, fakeWorlds(2));
    }
  }));

test('state files: any number of hosts read them, of others or through rank 0', () =>
  withDirectory(async (directory) => {
    await saveFrom(3, directory, 5);
    const [state] = await statesIn(directory);
    for (const size of [1, 2, 4]) await checkValues(state!, fakeWorlds(size));
    const remote = (path: string) => path.replace('/nowhere', directory);
    const folder = state!.folder.replace(directory, '/nowhere');
    const [, ...others] = fakeWorlds(3, { remote });
    await checkValues({ ...state!, folder }, others);
  }));

test('state files: rank 0 writes for hosts that do not see the folder', () =>
  withFolder(async (directory) => {
    // Without a lock it is not the same one.
    await saveFrom(3, directory, 4);
    const [state] = await statesIn(directory);
    await checkValues(state!, fakeWorlds(2));
  }));

test('state files: a missing or damaged one is named, and the state before it is used', () =>
  withDirectory(async (directory) => {
    for (const clock of [1, 2, 3]) await saveFrom(2, directory, clock);
    assert.is(readdirSync(directory).filter((name) => name.endsWith('.parts')).length, 2);
    const [newest] = await statesIn(directory);
    const path = join(newest!.folder, newest!.files!.at(-1)!.file);
    const bytes = readFileSync(path);
    bytes[bytes.length - 9]! ^= 1;
    writeFileSync(path, bytes);
    const said: string[] = [];
    const [before] = await statesIn(directory, said);
    assert.is(before?.kept.clock, 2);
    assert.match(said.join(), `run-0-3.state is not used: ${path} is damaged`);

    const other = join(before!.folder, before!.files![0]!.file);
    rmSync(other);
    const refused = await statesIn(directory).then(() => 'read', String);
    assert.match(refused, `${other} is missing`);
    assert.match(refused, '--fresh begins anew');
    // It went while the hosts read their data.
    const { folder, files = [] } = before!;
    const [world] = fakeWorlds(1);
    const wanted = names.map((name) => ({ name, from: 0, bytes: 7, into: new Uint8Array(7) }));
    const gone = await readFiles({ world: world!, folder, files }, wanted).then(
      () => 'read',
      String,
    );
    assert.match(gone, `${other} is missing: it has a part of the state`);
  }));

test('state files: in a bucket, with the files of older states removed', async () => {
  const server = await serveFiles();
  const before = { ...process.env };
  Object.assign(process.env, {
    AWS_ENDPOINT_URL_S3: server.url,
    AWS_ACCESS_KEY_ID: 'AKIDEXAMPLE',
    AWS_SECRET_ACCESS_KEY: 'secret',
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
    const [state] = await withStates(directory, { reads: true }, (folder) =>
      readStates(folder, {
        passOver: () => undefined,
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
