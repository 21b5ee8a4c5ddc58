// assembly/tables/replicas.ts: the order of rows by use, and packing, merging and applying differences.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import type { Prng } from '../../src/base/prng.ts';
import {
  countHistoryBytes,
  SOURCE_BYTES,
} from '../../src/engine/memory/bindings/tables/replicas.ts';
import {
  allClose,
  close,
  createTestPrng,
  floats,
  integers,
  onEveryBuild,
  permutation,
  same,
  type Lab,
} from '../helpers/lab.ts';

/** `stride`: floats from row to row. */
type Shape = Readonly<Record<'values' | 'accumulators' | 'stride', number>>;
/** A record of a segment; undefined for a row that has none. */
type Row = { unit: number; increments: number[]; units: number[]; norms?: number[] } | undefined;

const toShape = (values: number, accumulators: number): Shape => ({
  values,
  accumulators,
  stride: 4 * Math.ceil((values + accumulators) / 4),
});
const shapes = [1, 2, 3, 4, 5, 7, 8, 9, 15, 16, 17, 33, 66].flatMap((values) =>
  [0, 1, 2, 5].map((accumulators) => toShape(values, accumulators)),
);
const toArguments = ({ values, accumulators, stride }: Shape) =>
  [values, accumulators, 4 * stride] as const;
const countRecordBytes = ({ values, accumulators }: Shape) => 2 + 2 * accumulators + values;
const countBytes = (shape: Shape, count: number, norms = 0) =>
  Math.ceil(count / 8) + count * (countRecordBytes(shape) + 2 * norms);

/** Kernels may touch this many bytes past a segment. */
const slack = 16;
const epsilon = 2 ** -23;
const fromHalf = (bits: number) => new Float32Array(Uint32Array.of(bits << 16).buffer)[0]!;
const toHalf = (value: number) => new Uint32Array(Float32Array.of(value).buffer)[0]! >>> 16;
const listValues = (row: Row, { values }: Shape) =>
  upTo(values).map((j) => (row ? row.unit * row.units[j]! : 0));
const listCells = (row: Row, shape: Shape) => [
  ...listValues(row, shape),
  ...upTo(shape.stride - shape.values).map((k) => row?.increments[k] ?? 0),
];

function decode(segment: Uint8Array, count: number, shape: Shape, norms = 0): readonly Row[] {
  const view = new DataView(segment.buffer);
  let at = Math.ceil(count / 8);
  const readHalf = () => fromHalf(view.getUint16((at += 2) - 2, true));
  const rows = upTo(count).map((i) => {
    if (((segment[i >> 3]! >> (i & 7)) & 1) === 0) return undefined;
    const [unit, increments] = [readHalf(), upTo(shape.accumulators).map(readHalf)];
    const units = upTo(shape.values).map(() => view.getInt8(at++));
    return { unit, increments, units, norms: upTo(norms).map(readHalf) };
  });
  assert.is(at, segment.length, 'a segment ends with its last record');
  return rows;
}

/** Places a segment at an odd address, with other bytes behind it. */
function place(lab: Lab, rows: readonly Row[]): number {
  const bits = new Uint8Array(Math.ceil(rows.length / 8));
  rows.forEach((row, i) => (bits[i >> 3]! |= Number(row !== undefined) << (i & 7)));
  const encode = (values: number[] = []) =>
    values.map(toHalf).flatMap((half) => [half & 255, half >> 8]);
  const records = rows.flatMap((row) =>
    row ? [...encode([row.unit, ...row.increments]), ...row.units, ...encode(row.norms)] : [],
  );
  return lab.input(Uint8Array.from([...bits, ...records, ...upTo(slack).map(() => 0x7f)]), 3);
}

const drawRow = ({ values, accumulators }: Shape, prng: Prng): Row => ({
  unit: (128 + prng.below(128)) * 2 ** (-12 - prng.below(3)),
  increments: upTo(accumulators).map(() => prng.below(256) / 64),
  units: upTo(values).map(() => prng.below(255) - 127),
});

function drawTable({ values, accumulators, stride }: Shape, rows: number, prng: Prng) {
  return floats(rows * stride, prng).map((value, i) => {
    const column = i % stride;
    return column < values ? value : column < values + accumulators ? Math.abs(value) : 0;
  });
}

type Tables = Readonly<Record<'order' | 'replica' | 'base', number>>;

function pack(lab: Lab, shape: Shape, [first, count]: readonly [number, number], tables: Tables) {
  const { order, replica, base } = tables;
  const [work, out] = [
    lab.output(4 * shape.stride),
    lab.output(countBytes(shape, count) + slack, 1),
  ];
  const head = [first, count, ...toArguments(shape)] as const;
  const bytes = lab.kernels.replica_pack(...head, order, replica, base, work, out);
  return { bytes, out, rows: bytes < 0 ? [] : decode(lab.u8(out, bytes), count, shape) };
}

/** The rows of each host. */
type Round = readonly (readonly Row[])[];

/** Sources whose records have a norm are sums. */
function openSources(lab: Lab, sources: Round): number {
  const list = lab.output(SOURCE_BYTES * sources.length);
  sources.forEach((rows, i) => {
    const normBytes = 2 * (rows.find(Boolean)?.norms?.length ?? 0);
    lab.kernels.replica_open_source(normBytes, place(lab, rows), list + SOURCE_BYTES * i);
  });
  return list;
}

function sumGroup(lab: Lab, shape: Shape, sources: Round) {
  const count = sources[0]!.length;
  const [work, out] = [
    lab.output(4 * shape.stride),
    lab.output(countBytes(shape, count, 1) + slack, 1),
  ];
  const head = [count, ...toArguments(shape), sources.length] as const;
  const bytes = lab.kernels.replica_sum(...head, openSources(lab, sources), work, out);
  return decode(lab.u8(out, bytes), count, shape, 1);
}

/** With a history, the result is also applied, which stores it there. */
function merge(
  lab: Lab,
  shape: Shape,
  first: number,
  sources: Round,
  { history = 0, hosts = sources.length } = {},
) {
  const [count, norms] = [sources[0]!.length, history ? 2 : 0];
  const work = lab.output(64 * 4 * shape.stride);
  const out = lab.output(countBytes(shape, count, norms) + slack, 1);
  const head = [first, count, ...toArguments(shape)] as const;
  const bytes = lab.kernels.replica_merge(
    ...head,
    hosts,
    sources.length,
    openSources(lab, sources),
    history,
    work,
    out,
  );
  if (history) {
    const order = lab.input(new Int32Array(first + count));
    lab.kernels.replica_apply(...head, order, work, work, history, place(lab, sources[0]!), out);
  }
  return decode(lab.u8(out, bytes), count, shape, norms);
}

/** A record is the nearest to `cells`, in units of about 1/126 of the largest value. Accumulators keep 8 bits. */
function checkRecord(row: Row, cells: readonly number[], shape: Shape, error = 0): void {
  const label = JSON.stringify(shape);
  const values = cells.slice(0, shape.values);
  const top = Math.max(1e-30, ...values.map(Math.abs));
  assert.ok(row, label);
  close(126 * row.unit, top, top / 127 + error, `${label} unit`);
  allClose(listValues(row, shape), values, row.unit / 2 + 4 * epsilon * top + error, label);
  row.increments.forEach((increment, k) => {
    const want = Math.max(0, cells[shape.values + k]!);
    close(increment, want, want / 128, `${label} accumulator ${k}`);
  });
}

onEveryBuild('replica_pack: writes the differences of the rows that have changed', (lab) => {
  for (const [i, shape] of shapes.entries()) {
    lab.reset();
    const [prng, { values, accumulators, stride }] = [createTestPrng(i), shape];
    const [first, count] = [i % 3, [0, 1, 7, 8, 9, 140][i % 6]!];
    const [base, steps] = [drawTable(shape, 150, prng), drawTable(shape, 150, prng)];
    // Rows are unchanged, changed in their last bits, in their last column, a little, a lot, or with accumulators that fell.
    const replica = base.map((value, at) => {
      const [kind, isLast] = [
        Math.floor(at / stride) % 6,
        at % stride === values + accumulators - 1,
      ];
      if (kind < 3) return [value, value * (1 + 2 * epsilon), value + Number(isLast)][kind]!;
      return value + [0.01, 1e6, -1][kind - 3]! * steps[at]!;
    });
    const order = i % 5 === 0 ? undefined : permutation(150, prng);
    const tables = { replica: lab.input(replica), base: lab.input(base) };
    const packed = pack(lab, shape, [first, count], {
      ...tables,
      order: order ? lab.input(order) : 0,
    });
    packed.rows.forEach((record, position) => {
      const row = order?.[first + position] ?? first + position;
      const cells = upTo(stride).map((j) => replica[row * stride + j]! - base[row * stride + j]!);
      if (row % 6 < 2) assert.is(record, undefined);
      else checkRecord(record, cells, shape);
    });
    assert.is(packed.rows.length, count);
    assert.is(
      lab.kernels.replica_measure(count, countRecordBytes(shape), packed.out),
      packed.bytes,
    );
    lab.check(JSON.stringify(shape));
  }
});

onEveryBuild('replica_pack: names the row that is not finite, in any column', (lab) => {
  for (const shape of [toShape(1, 0), toShape(4, 1), toShape(9, 2)])
    for (const column of upTo(shape.values + shape.accumulators))
      for (const value of [NaN, Infinity, -Infinity]) {
        lab.reset();
        const table = drawTable(shape, 4, createTestPrng(column));
        const [order, base] = [lab.input(Int32Array.of(3, 0, 1, 2)), lab.input(table)];
        const row = column % 2;
        const replica = lab.input(table.with(row * shape.stride + column, value));
        assert.is(pack(lab, shape, [1, 3], { order, replica, base }).bytes, -1 - row);
        assert.is(pack(lab, shape, [3, 1], { order, replica, base }).bytes, 1);
      }
});

/** What is remembered of a position: its norms, and its last step. */
type Past = { readonly apart: number; readonly together: number; readonly step: readonly number[] };

/** The merge rule in float64, which updates `history`. Pools grow with their position in the order, up to 64 rows. */
function mergeExactly(shape: Shape, first: number, hosts: Round, history?: Map<number, Past>) {
  const squares = (cells: readonly number[]) => sumBy(cells.slice(0, shape.values), (x) => x * x);
  const merged = new Map<number, readonly number[]>();
  for (let start = 0, size = 0; start < hosts[0]!.length; start += size) {
    size = Math.min(64, 1 + Math.floor((first + start) / 16));
    const changed = upTo(size)
      .map((i) => start + i)
      .filter((i) => hosts.some((rows) => rows[i] !== undefined));
    const pool = changed.map((i) => {
      const [deltas, past] = [
        hosts.map((rows) => listCells(rows[i], shape)),
        history?.get(first + i),
      ];
      const sum = upTo(shape.stride).map((j) => sumBy(deltas, (cells) => cells[j]!));
      const apart = sumBy(deltas, squares) + 0.5 * (past?.apart ?? 0);
      return { i, sum, past, apart, together: squares(sum) + 0.5 * (past?.together ?? 0) };
    });
    const ratio = sumBy(pool, ({ apart }) => apart) / sumBy(pool, ({ together }) => together);
    const factor = Math.min(1, 1.2 * ratio || 1);
    for (const { i, sum, past, apart, together } of pool) {
      const product = sumBy(sum.slice(0, shape.values).map((x, j) => x * (past?.step[j] ?? 0)));
      const cosine = past ? product / Math.sqrt(squares(sum) * squares(past.step)) || 0 : 0;
      const step = sum.map((x, j) =>
        j < shape.values
          ? factor * x + (0.7 + 0.3 * cosine) * (1 - factor) * (past?.step[j] ?? 0)
          : x,
      );
      history?.set(first + i, { apart, together, step });
      merged.set(i, step);
    }
  }
  return merged;
}

/** Hosts often agree on a row. No host changes every seventh row, from `unchanged` on. */
function drawRound(
  shape: Shape,
  hosts: number,
  count: number,
  unchanged: number,
  prng: Prng,
): Round {
  const common = upTo(count).map(() => drawRow(shape, prng));
  return upTo(hosts).map(() =>
    common.map((row, j) =>
      j % 7 === unchanged ? undefined : [row, row, undefined, drawRow(shape, prng)][prng.below(4)],
    ),
  );
}

const findLargest = (cells: readonly number[] = []) => Math.max(0, ...cells.map(Math.abs));

onEveryBuild(
  'replica_merge: scales the sum by the norms of its pool, and sums accumulators',
  (lab) => {
    for (const [i, shape] of shapes.entries()) {
      lab.reset();
      const prng = createTestPrng(i);
      const [first, count] = [[0, 37, 5000][i % 3]!, [0, 1, 9, 70, 135][i % 5]!];
      const hosts = drawRound(shape, 2 + prng.below(5), count, 3, prng);
      const want = mergeExactly(shape, first, hosts);
      merge(lab, shape, first, hosts).forEach((record, j) => {
        if (!want.has(j)) return assert.is(record, undefined);
        // The factor is a ratio of two f32 sums over the pool.
        const error = 64 * shape.values * hosts.length * epsilon * findLargest(want.get(j));
        checkRecord(record, want.get(j)!, shape, error);
      });
      lab.check(JSON.stringify(shape));
    }
  },
);

onEveryBuild(
  'replica_merge: with a history, norms decay over rounds, and steps have momentum',
  (lab) => {
    for (const [i, shape] of shapes.entries()) {
      lab.reset();
      const prng = createTestPrng(i);
      const [start, count, size] = [
        [0, 37, 1000][i % 3]!,
        [0, 1, 9, 20, 70][i % 5]!,
        2 + prng.below(5),
      ];
      const history = lab.output(
        new Uint8Array((start + 2 + count) * countHistoryBytes(countRecordBytes(shape))),
      );
      const [past, largest] = [new Map<number, Past>(), new Map<number, number>()];
      for (const round of upTo(5)) {
        // Segments shift, and rows sit out rounds: the history belongs to a position, and waits for it.
        const [first, hosts] = [
          start + (round % 3),
          drawRound(shape, size, count, round + 1, prng),
        ];
        const want = mergeExactly(shape, first, hosts, past);
        merge(lab, shape, first, hosts, { history }).forEach((record, j) => {
          if (!want.has(j)) return assert.is(record, undefined);
          // A step also inherits the errors of earlier ones.
          largest.set(first + j, Math.max(largest.get(first + j) ?? 0, findLargest(want.get(j))));
          const error = 64 * shape.values * size * epsilon * largest.get(first + j)!;
          checkRecord(record, want.get(j)!, shape, error);
          const [exact, [apart = NaN, together = NaN]] = [past.get(first + j)!, record!.norms!];
          close(apart, exact.apart, exact.apart / 255, 'Σ‖d‖²');
          close(together, exact.together, exact.together / 255, '‖Σd‖²');
          // Hosts remember the record that they all have received.
          past.set(first + j, { apart, together, step: listValues(record, shape) });
        });
      }
      lab.check(JSON.stringify(shape));
    }
  },
);

onEveryBuild(
  'replica_merge: independent differences add up, and equal ones count 1.2 times',
  (lab) => {
    const shape = toShape(8, 1);
    const toRow = (units: number[]) => [{ unit: 1, increments: [3], units }];
    for (const hosts of [2, 3, 8]) {
      const independent = upTo(hosts).map((rank) => upTo(8).map((j) => (j === rank ? 100 : 0)));
      const sum = upTo(8).map((j) => (j < hosts ? 100 : 0));
      checkRecord(merge(lab, shape, 0, independent.map(toRow))[0], [...sum, 3 * hosts], shape);
      const step = [100, -50, 0, 7, 1, -127, 30, 2];
      const [equal] = merge(
        lab,
        shape,
        0,
        upTo(hosts).map(() => toRow(step)),
      );
      checkRecord(equal, [...step.map((x) => 1.2 * x), 3 * hosts], shape, 1e-3);
      const [opposite] = merge(lab, shape, 0, [toRow(step), toRow(step.map((x) => -x))]);
      same(listCells(opposite, shape).slice(0, 9), [0, 0, 0, 0, 0, 0, 0, 0, 6], 'opposite steps');
    }
  },
);

onEveryBuild('replica_sum: gives Σd and Σ‖d‖² of hosts and of other sums', (lab) => {
  for (const [i, shape] of shapes.entries()) {
    lab.reset();
    const hosts = drawRound(shape, 5, [0, 1, 9, 20, 70][i % 5]!, 3, createTestPrng(i));
    const sources = [hosts[0]!, sumGroup(lab, shape, hosts.slice(2)), hosts[1]!];
    sumGroup(lab, shape, sources).forEach((record, j) => {
      if (hosts.every((rows) => !rows[j])) return assert.is(record, undefined);
      const terms = sources.map((rows) => listCells(rows[j], shape));
      checkRecord(
        record,
        upTo(shape.stride).map((k) => sumBy(terms, (cells) => cells[k]!)),
        shape,
      );
      const squares = sumBy(
        hosts.flatMap((rows) => listValues(rows[j], shape)),
        (x) => x * x,
      );
      // Two roundings to 8 bits.
      close(record!.norms![0]!, squares, squares / 127, 'Σ‖d‖²');
    });
    lab.check(JSON.stringify(shape));
  }
});

onEveryBuild(
  'replica_merge: equal differences count 1.2 times, however their hosts are grouped',
  (lab) => {
    const shape = toShape(5, 1);
    const step = [100, -50, 0, 7, -126];
    const host = [{ unit: 1, increments: [3], units: step }];
    const groups = [8, 4, 2].map((size) =>
      sumGroup(
        lab,
        shape,
        upTo(size).map(() => host),
      ),
    );
    const [merged] = merge(lab, shape, 0, [host, ...groups], { hosts: 15 });
    // The groups' norms have 8 bits.
    checkRecord(merged, [...step.map((x) => 1.2 * x), 45], shape, (1.2 * 126) / 256);
  },
);

onEveryBuild(
  'replica_apply: adds the merged rows to the base, and the others’ part to the replica',
  (lab) => {
    for (const [i, shape] of shapes.entries()) {
      lab.reset();
      const [prng, first, count] = [createTestPrng(i), i % 3, [0, 1, 8, 9, 37][i % 5]!];
      const merged = upTo(count).map(() => (prng.below(4) > 0 ? drawRow(shape, prng) : undefined));
      const sent = merged.map((row) =>
        row && prng.below(3) > 0 ? drawRow(shape, prng) : undefined,
      );
      const order = i % 7 === 0 ? undefined : permutation(40, prng);
      const before = [drawTable(shape, 40, prng), drawTable(shape, 40, prng)] as const;
      const [replica, base] = [lab.output(before[0]), lab.output(before[1])];
      const tables = [order ? lab.input(order) : 0, replica, base] as const;
      const segments = [place(lab, sent), place(lab, merged)] as const;
      lab.kernels.replica_apply(first, count, ...toArguments(shape), ...tables, 0, ...segments);
      const [wantReplica, wantBase] = [Float64Array.from(before[0]), Float64Array.from(before[1])];
      merged.forEach((row, position) => {
        const at = (order?.[first + position] ?? first + position) * shape.stride;
        const own = listCells(sent[position], shape);
        listCells(row, shape).forEach((cell, j) => {
          wantBase[at + j]! += cell;
          wantReplica[at + j]! += cell - own[j]!;
        });
      });
      // Two roundings of numbers below 32.
      allClose(lab.f32(replica, wantReplica.length), wantReplica, 32 * epsilon, 'replica');
      allClose(lab.f32(base, wantBase.length), wantBase, 32 * epsilon, 'base');
      lab.check(JSON.stringify(shape));
    }
  },
);

onEveryBuild('replica_pack: what rounding leaves out is sent in later rounds', (lab) => {
  const shape = toShape(5, 1);
  // The small values are below half a unit, and the accumulator has more than 8 bits.
  const target = Float32Array.of(1000, 0.5, -0.25, 0.001, 0, 1001, 0, 0);
  const tables = { order: 0, replica: lab.output(target), base: lab.output(new Float32Array(8)) };
  const errors = upTo(4).map(() => {
    const { out } = pack(lab, shape, [0, 1], tables);
    lab.kernels.replica_apply(
      0,
      1,
      ...toArguments(shape),
      0,
      tables.replica,
      tables.base,
      0,
      out,
      out,
    );
    same(lab.f32(tables.replica, 8), target, 'the replica keeps its own steps');
    return Math.max(...lab.f32(tables.base, 8).map((x, j) => Math.abs(x - target[j]!)));
  });
  assert.ok(errors[0]! >= 0.5);
  // Until the rest is negligible, a round leaves at most 1/128 of it.
  errors.forEach((error, i) => close(error, 0, 1001 * Math.max(128 ** -(i + 1), 2 ** -20), `${i}`));
});

/** The largest number with four significant bits that is at most `count`. */
function roundDown(count: number): number {
  const step = 2 ** Math.max(0, 28 - Math.clz32(count));
  return Math.floor(count / step) * step;
}

onEveryBuild(
  'replica_histogram, replica_sort: a stable sort by uses, exact to four bits',
  (lab) => {
    const prng = createTestPrng(1);
    // Counts above 2²⁴ are rounded to f32 first.
    const drawn = upTo(400).map(() => Math.floor(2 ** (24 * prng.uniform())));
    const list = Int32Array.from([2 ** 31 - 1, ...upTo(40), ...drawn, 0]);
    const [count, uses] = [list.length, lab.input(list)];
    const hash = (at: number) =>
      lab.kernels.replica_histogram(count, 0, at, lab.output(new Int32Array(256)));
    const histogram = lab.output(new Int32Array(256));
    const head = lab.kernels.replica_histogram(100, 0, uses, histogram);
    assert.is(lab.kernels.replica_histogram(count - 100, head, uses + 400, histogram), hash(uses));
    assert.is(hash(lab.input(list.map((n, i) => (i === 0 ? n : roundDown(n))))), hash(uses));
    assert.is.not(hash(lab.input(list.toReversed())), hash(uses));
    const sizes = [...lab.i32(histogram, 256)];
    const next = lab.output(
      Int32Array.from(sizes, (_, code) => sumBy(sizes.slice(code + 1), Number)),
    );
    const order = lab.output(4 * count);
    lab.kernels.replica_sort(0, 77, uses, next, order);
    lab.kernels.replica_sort(77, count, uses, next, order);
    const want = upTo(count).toSorted((a, b) => roundDown(list[b]!) - roundDown(list[a]!));
    same(lab.i32(order, count), want, 'order');
    lab.check('sort');
  },
);

onEveryBuild('rows_locate: writes the addresses of rows, also over their numbers', (lab) => {
  for (const rowBytes of [16, 48, 272])
    for (const count of [0, 1, 2, 3, 4, 5, 8, 9, 33]) {
      lab.reset();
      const rows = integers(count, 20, createTestPrng(count));
      const table = lab.input(new Uint8Array(20 * rowBytes));
      const copy = lab.input(new Uint8Array(3 * rowBytes));
      const [out, both] = [lab.output(4 * count), lab.output(rows)];
      lab.kernels.rows_locate(count, rowBytes, 3, lab.input(rows), table, copy, out);
      lab.kernels.rows_locate(count, rowBytes, 3, both, table, copy, both);
      const want = Array.from(rows, (row) => (row < 3 ? copy : table) + row * rowBytes);
      for (const at of [out, both]) same(lab.u32(at, count), want, `${count} × ${rowBytes}`);
      lab.check(`${count} × ${rowBytes}`);
    }
});

onEveryBuild("replica_reconcile: adds a thread's changes, and gives it those of others", (lab) => {
  const [shared, copy, base] = [
    [5, 2, 3, 4, 9, 1, 1, 1],
    [3, 2, 2, 4, 1, 1, 1, 1],
    [1, 2, 3, 4, 1, 1, 1, 1],
  ].map((values) => lab.output(Float32Array.from(values)));
  lab.kernels.replica_reconcile(32, shared, copy, base);
  for (const at of [shared, copy, base]) same(lab.f32(at, 8), [7, 2, 2, 4, 9, 1, 1, 1], 'merged');
  lab.check('replica_reconcile');
});

onEveryBuild('replica_stamp, replica_audit: the first row beyond its bound is found', (lab) => {
  const stamps = lab.output(new Int32Array(5));
  lab.kernels.replica_stamp(1, 3, 4, 0, stamps);
  lab.kernels.replica_stamp(2, 2, 7, lab.input(Int32Array.of(1, 2, 4, 3, 0)), stamps);
  same(lab.i32(stamps, 5), [0, 4, 4, 7, 7], 'stamps');
  const bounds = lab.input(Int32Array.of(8, 4, 5, 1, 2));
  const audit = (clock: number, ...rows: number[]) =>
    lab.kernels.replica_audit(rows.length, clock, lab.input(Int32Array.from(rows)), stamps, bounds);
  assert.is(audit(8, 0, 1, 2, 3, 4), -1);
  assert.equal([audit(9, 2, 4, 3, 1), audit(9, 4, 0), audit(9, 2, 4), audit(99)], [3, 0, -1, -1]);
  lab.check('audit');
});

test.run();
