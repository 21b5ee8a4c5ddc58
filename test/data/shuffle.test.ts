// The shuffle across hosts: every row arrives whole at the position that the permutation gives it.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { collective } from '../../src/base/collective.ts';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { moveRows, type RowArray } from '../../src/data/shuffle/exchange.ts';
import { limits } from '../../src/base/limits.ts';
import type { Range } from '../../src/base/ranges.ts';
import { denseBlock, sampleDefaults, type Samples } from '../../src/engine/dataset/dataset.ts';
import { readExactLabels } from '../../src/data/exact-labels.ts';
import { sampleRows } from '../../src/engine/dataset/rows/samples.ts';
import { createRowPermutation } from '../../src/data/shuffle/permutation.ts';
import { withShuffledRows } from '../../src/data/shuffle/samples.ts';
import { sliceSamples } from '../../src/engine/dataset/rows/slice.ts';
import { borrowOnes, createOnesPool, pointToOnes } from '../../src/engine/dataset/shared-ones.ts';
import { allocateCleared, openArena, type Arena } from '../../src/engine/memory/arena.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import { getHostMemory } from '../helpers/fuzz-hosts.ts';
import { fakeWorlds } from '../helpers/worlds.ts';

const seed = 5;

function createArena(rank: number): Arena {
  const memory = getHostMemory(rank);
  return openArena(memory, planLayout(1, memory.buffer.byteLength), true);
}

/** Row i has i % 3 cells, each of the value i + 1. Its label is i + 0.1, its weight 2i, and its target 3i. */
const createCells = (row: number) => [0, 1].map((column) => (column < row % 3 ? row + 1 : 0));

function placeSamples(arena: Arena, shape: Pick<Samples, 'rows' | 'storage'>, range: Range) {
  const place = (values: Int32Array | Float32Array | Float64Array) => {
    const at = arena.allocate(values.byteLength + 16);
    arena.u8.set(new Uint8Array(values.buffer), at);
    return at;
  };
  const all = Array.from({ length: range.last - range.first }, (_, i) => range.first + i);
  const parts = [all.slice(0, 7), all.slice(7)].filter((rows) => rows.length > 0);
  const blocks = parts.map((rows) => {
    const labels = rows.map((row) => row + 0.1);
    const block = {
      ...denseBlock({ rows: rows.length, target: place(Float32Array.from(labels)), x: 0 }),
      exact: place(Float64Array.from(labels)),
    };
    if (shape.storage === 'f32') {
      return {
        ...block,
        x: place(Float32Array.from(rows.flatMap((row) => [...createCells(row), 0, 0]))),
      };
    }
    const cells = rows.map((row) => createCells(row).filter((cell) => cell !== 0));
    let nonzeros = 0;
    const rowStart = place(
      Int32Array.from([0, ...cells.map(({ length }) => (nonzeros += length))]),
    );
    const index = place(Int32Array.from(cells.flatMap((row) => [...row.keys()])));
    return { ...block, nonzeros, rowStart, index, value: place(Float32Array.from(cells.flat())) };
  });
  const target = { name: 't', at: 0, labels: 'class', classes: [] } as const;
  return {
    ...sampleDefaults,
    ...shape,
    labels: 'number',
    first: range.first,
    columns: 2,
    stride: shape.storage === 'f32' ? 4 : 0,
    nonzeros: shape.rows,
    blocks,
    weights: {
      at: place(Float64Array.from(all, (row) => 2 * row)),
      total: 1,
      sum: 1,
    },
    targets: [{ ...target, place: place(Int32Array.from(all, (row) => 3 * row)) }],
    groups: Int32Array.from(all, (row) => -row - 1),
    times: Float32Array.from(all, (row) => row / 2),
  } satisfies Samples;
}

function assertRows(
  arena: Arena,
  data: Samples,
  range: Range,
  findSource: (row: number) => number,
) {
  const labels = readExactLabels(arena, data);
  let i = 0;
  for (const { x, y } of sampleRows(arena, data, range)) {
    const row = findSource(range.first + i);
    const [weight, target] = [
      arena.f64[data.weights!.at / 8 + i],
      arena.i32[data.targets![0]!.place / 4 + i],
    ];
    const expected = [...createCells(row), Math.fround(row + 0.1), row + 0.1, 2 * row, 3 * row];
    expected.push(-row - 1, row / 2);
    const actual = [...x, y, labels[i], weight, target, data.groups![i], data.times![i++]];
    if (actual.some((value, at) => value !== expected[at])) assert.equal(actual, expected);
  }
  assert.is(i, range.last - range.first);
}

// With 70,001 rows a run has two rows: odd ends cut runs, and the last row has no run.
const divisions = [[101], [40, 40, 101], [23_333, 46_667, 70_001]];

for (const storage of ['f32', 'csr'] as const) {
  for (const ends of divisions) {
    test(`shuffle: rows arrive whole, and the data is unchanged afterwards (${storage}, ends ${ends.join()})`, async () => {
      const rows = Math.max(...ends);
      const { findSource } = createRowPermutation(rows, seed);
      const hosts = fakeWorlds(ends.length).map(async (world) => {
        const arena = createArena(world.rank);
        const range = { first: ends[world.rank - 1] ?? 0, last: ends[world.rank]! };
        const data = placeSamples(arena, { rows, storage }, range);
        await withShuffledRows({ arena, world, data, randomState: seed }, (shuffled) =>
          Promise.resolve(assertRows(arena, shuffled, range, findSource)),
        );
        assertRows(arena, data, range, (row) => row);
      });
      await Promise.all(hosts);
    });
  }
}

for (const storage of ['f32', 'csr'] as const) {
  test(`shuffle: a single host restores the row order after training fails (${storage})`, async () => {
    const [arena, range] = [createArena(0), { first: 0, last: 50 }];
    const data = placeSamples(arena, { rows: 50, storage }, range);
    const shuffle = { arena, world: fakeWorlds(1)[0]!, data, randomState: seed };
    const failed = withShuffledRows(shuffle, () => Promise.reject(new Error('diverged')));
    assert.match(await failed.catch(String), 'diverged');
    assertRows(arena, data, range, (row) => row);
  });
}

type SparseRows = {
  readonly rows: number;
  countEntries(row: number): number;
  /** Whether the block that begins with this row has shared ones. */
  hasOnes(first: number): boolean;
};

const sparseBlockRows = 4999;

/** Entry j of a row has the column 64 · row + j, and the value 1 or j + 2. Hosts slice the blocks that they share. */
function placeSparseRows(arena: Arena, { rows, countEntries, hasOnes }: SparseRows, range: Range) {
  const ones = pointToOnes(borrowOnes(arena, createOnesPool(arena), 64 * sparseBlockRows));
  const blocks = upTo(Math.ceil(rows / sparseBlockRows)).map((b) => {
    const first = b * sparseBlockRows;
    const lengths = upTo(Math.min(sparseBlockRows, rows - first)).map((i) =>
      countEntries(first + i),
    );
    const nonzeros = sumBy(lengths);
    const [rowStart, target] = [1, 0].map((more) =>
      allocateCleared(arena, 4 * (lengths.length + more)),
    );
    const [index, value] = [arena.allocate(4 * nonzeros), arena.allocate(4 * nonzeros)];
    let entry = 0;
    lengths.forEach((length, i) => {
      for (let j = 0; j < length; j++, entry++) {
        arena.i32[index / 4 + entry] = 64 * (first + i) + j;
        arena.f32[value / 4 + entry] = j + 2;
      }
      arena.i32[rowStart! / 4 + i + 1] = entry;
    });
    const block = { rows: lengths.length, nonzeros, target: target!, rowStart: rowStart!, x: 0 };
    return { ...block, index, value, ...(hasOnes(first) && ones) };
  });
  const nonzeros = sumBy(blocks, (block) => block.nonzeros);
  const all = {
    ...sampleDefaults,
    storage: 'csr',
    rows,
    columns: 64 * rows,
    nonzeros,
    blocks,
  } as const;
  return { ...all, first: range.first, blocks: sliceSamples(arena, all, range) };
}

function assertSparseRows(
  { i32, f32 }: Arena,
  data: Samples,
  { countEntries, hasOnes }: SparseRows,
  findSource: (row: number) => number,
) {
  let next = data.first;
  for (const { rows, nonzeros, rowStart, index, value } of data.blocks) {
    const starts = i32.subarray(rowStart / 4, rowStart / 4 + rows + 1);
    assert.is(starts[rows]! - starts[0]!, nonzeros);
    for (let i = 0; i < rows; i++) {
      const [row, start] = [findSource(next++), starts[i]!];
      const isOne = hasOnes(row - (row % sparseBlockRows));
      let isRight = starts[i + 1]! - start === countEntries(row);
      for (let j = 0; j < countEntries(row); j++) {
        isRight &&= i32[index / 4 + start + j] === 64 * row + j;
        isRight &&= f32[value / 4 + start + j] === (isOne ? 1 : j + 2);
      }
      if (!isRight) assert.unreachable(`row ${row} at ${next - 1}`);
    }
  }
  return next;
}

/** Checks the rows during and after a shuffle. Returns what it allocates for entries, as a fraction of a copy. */
async function shuffleSparseRows(shape: SparseRows, ends: readonly number[], keepsBlocks = false) {
  const { findSource } = createRowPermutation(shape.rows, seed);
  const hosts = fakeWorlds(ends.length).map(async (world) => {
    const arena = createArena(world.rank);
    const range = { first: ends[world.rank - 1] ?? 0, last: ends[world.rank]! };
    const data = placeSparseRows(arena, shape, range);
    const mark = arena.mark();
    await withShuffledRows({ arena, world, data, randomState: seed, keepsBlocks }, (shuffled) => {
      assert.is(assertSparseRows(arena, shuffled, shape, findSource), range.last);
      const listRows = ({ blocks }: Samples) => blocks.map(({ rows }) => rows);
      if (keepsBlocks) assert.equal(listRows(shuffled), listRows(data));
      return Promise.resolve();
    });
    assertSparseRows(arena, data, shape, (row) => row);
    // Labels and starts take 8 bytes.
    return (arena.mark() - mark - 8 * (range.last - range.first)) / (8 * data.nonzeros);
  });
  return sumBy(await Promise.all(hosts));
}

// A run has three rows, and the last two rows have none.
const sparseRows = 131_075;

for (const [name, countEntries, maxCopied] of [
  ['equal lengths', () => 4, 0.001],
  ['varying lengths', (row) => 6 + ((Math.imul(row, row) >>> 7) % 3), 0.05],
  ['sorted by length', (row) => (row < sparseRows / 2 ? 3 : 6), 0.4],
  ['one long block', (row) => (row < 4000 ? 60 : 0), 1],
] as const satisfies readonly (readonly [string, SparseRows['countEntries'], number])[]) {
  test(`shuffle: sparse rows reuse their memory, and are restored (${name})`, async () => {
    const shape = { rows: sparseRows, countEntries, hasOnes: () => false };
    const copied = await shuffleSparseRows(shape, [43_000, 43_001, sparseRows]);
    assert.ok(copied <= maxCopied, `${copied}`);
  });
}

test('shuffle: shared ones stay 1, with other values on some hosts or on none', async () => {
  for (const hasOnes of [() => true, (first: number) => first < 7000]) {
    const shape = { rows: 20_000, countEntries: (row: number) => row % 5, hasOnes };
    await shuffleSparseRows(shape, [6000, 20_000]);
  }
});

test('shuffle: blocks keep their rows for a model that depends on them', async () => {
  const shape = { rows: 12_000, countEntries: (row: number) => row >> 11, hasOnes: () => false };
  await shuffleSparseRows(shape, [6000, 12_000], true);
});

test('shuffle: messages stay within the limit of a round', async () => {
  const { shuffleRoundBytes } = limits;
  Object.assign(limits, { shuffleRoundBytes: 1024 });
  let longest = 0;
  const hosts = fakeWorlds(2).map((plain) => {
    const allGather: typeof plain.allGather = (name, bytes, options) => {
      longest = Math.max(longest, bytes.length);
      return plain.allGather(name, bytes, options);
    };
    const [arena, first] = [createArena(plain.rank), 500 * plain.rank];
    const data = placeSamples(arena, { rows: 1000, storage: 'f32' }, { first, last: first + 500 });
    const world = { ...plain, allGather };
    return withShuffledRows({ arena, world, data, randomState: seed }, () => Promise.resolve());
  });
  await Promise.all(hosts).finally(() => Object.assign(limits, { shuffleRoundBytes }));
  assert.ok(longest > 0 && longest <= 1024, `${longest} bytes`);
});

test('shuffle: a round has one message for each pair of hosts, and a budget for each host', async () => {
  const [hosts, hostRows, rowBytes, budget] = [32, 1000, 8, 1600];
  const { shuffleRoundBytes } = limits;
  Object.assign(limits, { shuffleRoundBytes: budget });
  let messages = 0;
  const worlds = fakeWorlds(hosts, { onMessage: () => messages++ });
  const permutation = createRowPermutation(hosts * hostRows, seed);
  const rowEnds = worlds.map(({ rank }) => (rank + 1) * hostRows);
  const moved = worlds.map(async (world) => {
    const { rank } = world;
    const rows = Float64Array.from({ length: hostRows }, (_, row) => rank * hostRows + row);
    const expected = rows.map(permutation.findSource);
    const arena = { i32: new Int32Array(rows.buffer) } as Arena;
    const view: RowArray = ({ first, last }, spans) =>
      void spans.push({ place: (first % hostRows) * rowBytes, bytes: (last - first) * rowBytes });
    await collective(world, 'shuffle', (plain) => {
      const allToAll: typeof plain.allToAll = (sent) => {
        assert.ok(sumBy(sent, ({ length }) => length) <= budget + rowBytes);
        return plain.allToAll(sent);
      };
      const host = { arena, comm: { ...plain, allToAll }, rank, spill: undefined };
      return moveRows({ ...host, rowEnds, permutation, rowBytes }, [
        { source: view, destination: view },
      ]);
    });
    assert.equal(rows, expected);
  });
  await Promise.all(moved).finally(() => Object.assign(limits, { shuffleRoundBytes }));
  // Rounds are at least half full.
  const rounds = messages / (hosts * (hosts - 1));
  assert.ok(rounds <= (2 * hostRows * rowBytes) / budget, `${rounds} rounds`);
});

test('shuffle: each part has rows from all over the file, each row once', () => {
  const rows = 10_000;
  const { findSource } = createRowPermutation(rows, seed);
  const sources = Array.from({ length: rows }, (_, row) => findSource(row));
  assert.is(new Set(sources).size, rows);
  for (let part = 0; part < 10; part++) {
    const lower = sources.slice(1000 * part, 1000 * (part + 1)).filter((row) => row < rows / 2);
    // Four standard deviations of 1,000 fair draws.
    assert.ok(Math.abs(lower.length - 500) < 4 * Math.sqrt(250), `${lower.length}`);
  }
});

test.run();
