// Errors in the data are reported by all hosts with the same text as by a single host; a failure on one host ends
// the load on all. No host waits for another for ever.
import { limits } from '../../src/base/limits.ts';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadSamples } from '../../src/data/load-samples.ts';
import { collective } from '../../src/base/collective.ts';
import { samples } from '../helpers/data-violations.ts';
import {
  captureLoadError,
  gzipMembers,
  put,
  loadPlainSamples,
  withChunks,
} from '../helpers/loading.ts';
import { closeShares, getTestHost, loadShares, reasons } from '../helpers/shares.ts';
import { fakeWorlds, onAll } from '../helpers/worlds.ts';
import { some } from '../helpers/long.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

test.after(closeShares);

async function sameEverywhere(
  paths: readonly string[],
  options: SamplesOptions,
  chunkBytes: number,
): Promise<void> {
  const alone = await captureLoadError(getTestHost(), () =>
    loadPlainSamples(withChunks(getTestHost(), chunkBytes), paths, options),
  );
  const wanted = `${alone.code} ${alone.message}`;
  assert.is.not(alone.code, 'none');
  const casts = [
    [1, 1],
    [1, 1, 1],
  ];
  for (const cast of some(casts, 1)) {
    const found = await reasons(await loadShares(cast, () => paths, options, { chunkBytes }));
    assert.equal(
      found,
      cast.map(() => wanted),
      `chunks of ${chunkBytes}`,
    );
  }
}

for (const [name, text, , , , given = {}] of samples) {
  test(`${name}: all hosts report the same error`, async () => {
    const { y, ...options } = given;
    for (const content of some([text, gzipMembers(text, 1)], 1)) {
      for (const chunkBytes of some([7, 1000], 1)) {
        const paths = [put(getTestHost(), text.length > 0 ? content : text, 'bad.data')];
        if (y !== undefined) paths.push(put(getTestHost(), y, 'y.data'));
        await sameEverywhere(paths, options, chunkBytes);
      }
    }
  });
}

test('the first error in file order is reported, whichever host finds it', async () => {
  const good = '1 1:1 2:1\n'.repeat(20);
  for (const before of [0, 1, 2, 3]) {
    const after = '1 2:1 1:1\n'.repeat(40);
    const text = `${good.repeat(before)}1 5:oops\n${after}${good}`;
    await sameEverywhere([put(getTestHost(), text, 'bad.data')], {}, 30);
  }
});

test('the class limit applies across all hosts', async () => {
  const text = Array.from({ length: 5000 }, (_, i) => `${i} 1:1\n`).join('');
  await sameEverywhere([put(getTestHost(), text, 'bad.data')], {}, 4000);
});

test('all hosts report an error in the second file', async () => {
  const paths = [
    put(getTestHost(), '1 1:1\n'.repeat(50)),
    put(getTestHost(), '1 1:1\n1 x\n', 'bad.data'),
  ];
  await sameEverywhere(paths, {}, 40);
});

test('all hosts report a missing file, a folder or an empty file list', async () => {
  await sameEverywhere([join(getTestHost().folder, 'absent')], {}, 1000);
  await sameEverywhere([getTestHost().folder], {}, 1000);
  await sameEverywhere([], {}, 1000);
});

test('a file whose size differs between hosts is rejected', async () => {
  const paths = ['1 1:1\n', '1 1:1\n2 1:1\n'].map((text) => put(getTestHost(), text));
  const found = await reasons(await loadShares([1, 1], (rank) => [paths[rank] ?? '']));
  assert.match(found[0] ?? '', /^ERR_DATA .*only on rank 0; it has 6 bytes on rank 0 and 12 on/);
  assert.is(found[1], found[0]);
});

test('a file that changes during loading fails on all hosts', async () => {
  const path = put(getTestHost(), '1 1:1\n'.repeat(100), 'changing.data');
  const worlds = fakeWorlds(2).map((world) => ({
    ...world,
    async allGather(...[name, ...rest]: Parameters<typeof world.allGather>) {
      const all = await world.allGather(name, ...rest);
      // Round 1: the totals of the chunks. Host 1 parses some of host 0's again.
      if (name.endsWith('.1')) writeFileSync(path, '1 1:1 2:2\n'.repeat(60));
      return all;
    },
  }));
  const text = `${'1 1:1\n'.repeat(100)}${'1 1:1 2:2 3:3 4:4 5:5\n'.repeat(100)}`;
  writeFileSync(path, text);
  const settled = await onAll(worlds, (world) => {
    const host = { ...withChunks(getTestHost(world.rank), 30), world };
    return loadSamples([path], {}, host);
  });
  const found = await reasons(settled);
  assert.is(found[0], 'ERR_DATA changing.data: the file changed while it was being read');
  assert.is(found[1], found[0]);
  rmSync(path);
});

test('an abort on one host stops the load on all hosts', async () => {
  const path = put(getTestHost(), '1 1:1\n'.repeat(100));
  for (const rank of [0, 1]) {
    const worlds = fakeWorlds(2);
    const settled = await onAll(worlds, (world) => {
      const host = { ...getTestHost(world.rank), world };
      const signal = AbortSignal.abort();
      return loadSamples([path], world.rank === rank ? { signal } : {}, host);
    });
    const found = await reasons(settled);
    assert.equal(found, Array(2).fill('ERR_ABORTED loading was aborted by its signal'));
  }
});

test('running out of memory on one host fails the load on all hosts', async () => {
  const text = '1 1:1 2:2 3:3\n'.repeat(1000);
  const { arena } = getTestHost(1);
  for (const content of [text, gzipMembers(text, 1)]) {
    const path = put(getTestHost(), content);
    const mark = arena.mark();
    // Loaders have their scratch at the end.
    arena.allocate(arena.layout.bytes - mark - limits.scratchBytes - 1024);
    const found = await reasons(await loadShares([1, 1], () => [path], {}, { chunkBytes: 500 }));
    arena.release(mark);
    assert.match(found[0] ?? '', /^ERR_LIMIT the host's memory is full/);
    assert.is(found[1], found[0]);
  }
});

test('all hosts throw the error of the lowest failing rank, in any round', async () => {
  const settled = await onAll(fakeWorlds(3), (world) =>
    collective(world, 'rounds', async (talk) => {
      await talk.allGather(world.rank);
      if (world.rank > 0) throw new Error(`host ${world.rank} fell over`);
      await talk.allGather('more');
      return talk.allGather('never');
    }),
  );
  assert.equal(await reasons(settled), Array(3).fill('ERR_INTERNAL host 1 fell over'));
});

test('an error after the last collective round reaches all hosts', async () => {
  const settled = await onAll(fakeWorlds(2), (world) =>
    collective(world, 'end', async (talk) => {
      const all = await talk.allGather(world.rank);
      if (world.rank === 1) throw new Error('too late');
      return all;
    }),
  );
  assert.equal(await reasons(settled), Array(2).fill('ERR_INTERNAL too late'));
});

test.run();
