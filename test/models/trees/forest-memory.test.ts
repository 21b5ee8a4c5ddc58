// Memory of a forest: threads and trees take as much as they need, not the largest possible amount.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import type { Samples } from '../../../src/engine/dataset/dataset.ts';
import { createMemory, openArena } from '../../../src/engine/memory/arena.ts';
import { planLayout } from '../../../src/engine/memory/layout.ts';
import { forestGrow } from '../../../src/models/trees/forest/program.ts';
import { createTreeBuffer, divideMemory } from '../../../src/models/trees/forest/memory.ts';
import { trainOn } from '../../helpers/models.ts';

const columns = 20;
const limit = { trees: 100, nodes: 40_000_000, words: 80_000_000 };
const createTable = (rows: number) => {
  const classes = Array.from({ length: 10 }, (_, k) => `${k}`);
  return { kind: 'samples', rows, columns, classes } as Partial<Samples> as Samples;
};

test('forest: tables of 28 MB and 1 GB fit in memory with any number of threads', () => {
  for (const [rows, threads, growers] of [
    [200_000, 2, 2],
    [200_000, 64, 64],
    [1_500_000, 64, 36],
    [10_000_000, 2, 2],
    [10_000_000, 64, 2],
  ] as const) {
    const data = createTable(rows);
    const layout = planLayout(threads + 2);
    // Values, bins, and the stored facts of each row.
    const left = layout.bytes - layout.arenaAt - rows * (5 * columns + 24);
    const room = divideMemory(left, data, limit, threads);
    const label = `${rows} rows, ${threads} threads`;
    assert.is(room.growers, growers, label);
    assert.is(room.forest, divideMemory(left, data, limit, 1).forest, label);
    const options = {
      trees: 100,
      maxFeatures: 4,
      maxDepth: 0,
      minWeight: 1,
      columns: [],
      first: undefined,
      room: { forest: room.forest, growers: [room.growers] },
    };
    const hosts = [{ first: 0, last: threads }];
    const setup = { data, hosts, workers: threads, partitions: 64, seed: 1, options };
    const buffers = forestGrow.buffers?.(setup as never) ?? [];
    const bytes = buffers.reduce((sum, buffer) => sum + buffer.bytes, 0);
    assert.ok(
      bytes + room.growers * (32 * rows + bytes / 100) < left,
      `${label}: ${bytes} of ${left}`,
    );
    const nodes = buffers.find(({ name }) => name === 'nodes')?.bytes ?? 0;
    assert.ok(nodes / 16 > Math.min(rows * 2, 10_000_000), `${label}: ${nodes / 16} nodes`);
  }
});

test('forest: a tree buffer holds the expected trees, and moves larger ones to a new buffer', () => {
  const layout = planLayout(3);
  const arena = openArena(createMemory(layout.bytes), layout, true);
  const expected = { nodes: 100_000, words: 0 };
  const buffer = createTreeBuffer(arena, { tree: limit, expected }, 0);
  buffer.cells({ nodes: 0, words: 0 });
  const [start = 0] = buffer.addresses();
  buffer.cells(expected);
  assert.is(buffer.addresses()[0], start);
  buffer.commit(expected);
  const lastWord = 4 * 116_000 - 1;
  arena.i32[start / 4 + lastWord] = 7;
  buffer.cells({ nodes: 16_000, words: 0 });
  const { at } = buffer.take()[0]!;
  assert.is.not(at, start);
  assert.is(arena.i32[at / 4 + lastWord], 7);
});

test('forest: trees are bit-identical however many share a buffer', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-room-'));
  try {
    const prng = createPrng(4);
    const path = join(folder, 'noise.csv');
    const row = () =>
      `${prng.below(50)},${prng.below(50)},${prng.below(50)},${'abc'[prng.below(3)]}`;
    writeFileSync(path, `${Array.from({ length: 4000 }, row).join('\n')}\n`);
    const hashes = [];
    for (const threads of [1, 4]) {
      // One thread has 8 trees at a time, some 20,000 nodes; each of four has two.
      const done = await trainOn('random-forest', {
        data: path,
        threads,
        options: { 'n-estimators': 60 },
      });
      hashes.push(done.modelHash);
    }
    assert.is(hashes[0], hashes[1]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.run();
