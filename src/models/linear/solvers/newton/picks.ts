// Picks the features of a block if vectors are spread over the partitions (../../shared/spread.ts). The scheduler
// solves the block:
//
//   partitions ── pick ──▶ lines of the buffer `picks`: number, w, g and diagonal of each feature
//   scheduler: features in the order of their numbers, so that each has a slot
//   partitions ◀── number ── slots, which are shown to the rows for the second moments
//   partitions ◀── move ──── steps of the features, into v.direction
import type { PushContext } from '../../../../engine/program/program.ts';
import { placeOf, type Columns } from '../../shared/spread.ts';
import { momentsOf } from './gram.ts';
import {
  blockMax,
  everyPartition,
  namesOf,
  picksLine,
  type LogisticOptions,
  type Reach,
  type Phases,
} from './layout.ts';
import { penalties, type Solver } from './state.ts';
import { interceptsOf, largest, over, summed } from './vectors.ts';

/**
 * Access to the features of a block, in ascending order, whether the vectors are on the scheduler or spread over the
 * partitions. The intercept is the variable after the last feature.
 */
export type Features = {
  readonly count: number;
  valueOf(vector: 'w' | 'g' | 'diagonal', slot: number): number;
  /** Estimates the second moments of `size` variables from about `rows` rows, into the buffer `square`. */
  moments(size: number, rows: number): Phases<void>;
  /** v.direction ← steps of the variables, and 0 for all other features. */
  move(steps: Float64Array): Phases<void>;
};

type Push = PushContext<LogisticOptions, { readonly columns: ReadonlyMap<number, Columns> }>;

/** Offsets in a feature's record, in f64 cells. A line holds the number of features, then their records. */
const record = { number: 0, w: 1, g: 2, diagonal: 3, cells: 4 } as const;

const lineAt = ({ buffer }: { buffer(name: string): number }, partition: number): number =>
  (buffer('picks') + partition * picksLine) / 8;
const recordAt = (line: number, index: number): number => line + 1 + index * record.cells;

const shareLine = (ctx: Pick<Push, 'share'>, partition: number, count: number): void =>
  ctx.share('picks', partition * picksLine, 8 + count * record.cells * 8);

/** Rounds of the threshold search. Each tries 16 thresholds; in the first round they are a factor of 2 apart. */
const rounds = 3;

/** v.diagonal ← Σ h x² of all features. Conjugate gradients then have to compute their own diagonal again. */
export function* takeDiagonal({ ctx, state }: Solver): Phases<void> {
  yield* summed(ctx, { kind: 'diagonal' }, { vector: 'diagonal' });
  state.moments = 'none';
}

/**
 * Finds a threshold such that about `room` violations are at or above it. Returns the threshold and the exact count.
 * v.free holds the violations of the features with zero weight.
 */
function* limitFor({ ctx }: Solver, room: number): Phases<{ least: number; reached: number }> {
  const top = yield* largest(ctx, 'free');
  let [from, to, reached] = [0, top, room];
  for (let round = 0; round < rounds; round++) {
    const limits = Array.from({ length: 16 }, (_, i) =>
      round === 0 ? top * 2 ** (i - 15) : from + ((to - from) * (i + 1)) / 16,
    );
    const steps = limits.map((limit) => ['f64_reaching', 'columns', limit, 'free'] as const);
    const counts = yield* over(ctx, ...steps);
    const found = counts.findIndex((count) => count <= room);
    const at = found === -1 ? limits.length - 1 : found;
    reached = counts[at]!;
    // If many features tie for the largest violation, no threshold selects few enough.
    if (reached > room) break;
    [from, to] = [limits[at - 1] ?? from, limits[at]!];
  }
  return { least: to, reached };
}

/** Block sizes, and the violation threshold `near` as in assembly/logistic/violations.ts. */
type Wanted = {
  readonly near: number;
  /** `fresh`: minimum number of slots for new features. `usedMax`: maximum number of nonzero weights. */
  readonly fresh: number;
  readonly usedMax: number;
  /** True if Σ h x² of each feature is needed. */
  readonly diagonal: boolean;
};

/**
 * Picks the features with nonzero weight, and about as many others with the largest violations of optimality. Returns
 * undefined if too many weights are nonzero.
 */
export function* pickSpread(
  solver: Solver,
  { near, fresh, usedMax, diagonal }: Wanted,
): Phases<Features | undefined> {
  const { ctx, v } = solver;
  const { arena, partitions } = ctx;
  const { l1, l2 } = penalties(solver);
  const picksMax = blockMax - 1;
  const [count = 0, used = 0] = yield* over(
    ctx,
    ['clear', 'free'],
    ['logistic_violations', 'columns', l1, l2, near, 'w', 'g', 'search', 'free'],
    ['logistic_priorities', 'columns', 0, 0, 'w', 'search'],
  );
  if (used > usedMax) return undefined;
  const room = Math.min(Math.max(fresh, used), picksMax - used);
  const { least, reached } =
    count > room ? yield* limitFor(solver, room) : { least: 0, reached: count };
  const most = reached <= room ? room : Math.max(1, Math.floor(room / partitions));
  if (diagonal) yield* takeDiagonal(solver);
  yield* everyPartition(ctx, { kind: 'pick', least, most });

  const lines = Array.from({ length: partitions }, (_, p) => lineAt(ctx, p));
  const records = lines.flatMap((line) =>
    Array.from({ length: arena.f64[line]! }, (_, index) => recordAt(line, index)),
  );
  const numberOf = (at: number) => arena.f64[at + record.number]!;
  records.sort((a, b) => numberOf(a) - numberOf(b));
  /** Sends the partitions one value per feature. The value overwrites the cell `w` of the feature's record. */
  const tell = function* (values: ArrayLike<number>, kind: 'number' | 'move'): Phases<void> {
    records.forEach((at, slot) => (arena.f64[at + record.w] = values[slot]!));
    lines.forEach((line, p) => shareLine(ctx, p, arena.f64[line]!));
    yield* everyPartition(ctx, { kind });
  };
  const known = records.map((at) => Array.from(arena.f64.subarray(at, at + record.cells)));
  return {
    count: records.length,
    valueOf: (vector, slot) => known[slot]![record[vector]]!,
    *moments(size, rows) {
      yield* tell(
        Array.from(records, (_, slot) => slot + 1),
        'number',
      );
      interceptsOf(ctx, v.search).fill(size > records.length ? size : 0);
      yield* over(ctx, ['show', 'search']);
      yield* momentsOf(ctx, size, rows);
    },
    *move(steps) {
      interceptsOf(ctx, v.direction).fill(steps[records.length] ?? 0);
      yield* tell(steps, 'move');
    },
  };
}

/** Addresses of a partition's vectors, its line, and its list of picked features. */
function open(ctx: Push, p: number) {
  const place = placeOf(ctx, ctx.state.columns.get(p)!, namesOf(ctx.options).names);
  return { place, line: lineAt(ctx, p), list: place.at('free') / 4 };
}

/** Picks features of a partition, and writes them to the partition's line. */
export function pick(ctx: Push, p: number, { least, most }: Reach): void {
  const { kernels, arena } = ctx;
  const { place, line, list } = open(ctx, p);
  const { ids } = ctx.state.columns.get(p)!;
  const [w, g, diagonal] = (['w', 'g', 'diagonal'] as const).map((name) => place.at(name) / 8);
  const { columns } = place;
  const off = place.at('search');
  const count = kernels.logistic_pick(columns, least, most, w! * 8, off, list * 4);
  arena.f64[line] = count;
  for (let index = 0; index < count; index++) {
    const own = arena.i32[list + index]!;
    const at = recordAt(line, index);
    arena.f64[at + record.number] = arena.i32[ids / 4 + own]!;
    arena.f64[at + record.w] = arena.f64[w! + own]!;
    arena.f64[at + record.g] = arena.f64[g! + own]!;
    arena.f64[at + record.diagonal] = arena.f64[diagonal! + own]!;
  }
  shareLine(ctx, p, count);
}

/** `vector` ← the scheduler's values for the picked features, and 0 for all other features. */
function take(ctx: Push, p: number, vector: 'search' | 'direction'): void {
  const { f64, i32 } = ctx.arena;
  const { place, line, list } = open(ctx, p);
  const to = place.at(vector) / 8;
  f64.fill(0, to, to + place.columns);
  for (let index = 0; index < f64[line]!; index++) {
    f64[to + i32[list + index]!] = f64[recordAt(line, index) + record.w]!;
  }
}

export const takeNumbers = (ctx: Push, p: number): void => take(ctx, p, 'search');
export const takeSteps = (ctx: Push, p: number): void => take(ctx, p, 'direction');
