// Picks the features of a block if vectors are sharded over the partitions (shared/sharded-vectors.ts). The scheduler
// solves the block:
//
//   partitions ── pick ──▶ sections of the buffer `picks`: number, w, g and diagonal of each feature
//   scheduler: features in the order of their numbers, so that each has a slot
//   partitions ◀── number ── slots, which are shown to the rows for the second moments
//   partitions ◀── move ──── steps of the features, into v.direction
import type { PushContext } from '../../../../engine/program/program.ts';
import { createShardStore, type ColumnShard } from '../../shared/sharded-vectors.ts';
import { sumHessianBlock } from './gram.ts';
import {
  maxBlockSize,
  runOnPartitions,
  listVectorNames,
  picksBytes,
  type NewtonOptions,
  type PickLimits,
  type Phases,
} from './layout.ts';
import { getPenalties, type Solver } from './state.ts';
import { viewIntercepts, computeMaxAbs, applyOps, runAndReduce } from './vectors.ts';

/**
 * Access to the features of a block, in ascending order, whether the vectors are on the scheduler or sharded over the
 * partitions. The intercept is the variable after the last feature.
 */
export type BlockFeatures = {
  readonly count: number;
  valueOf(vector: 'w' | 'g' | 'diagonal', slot: number): number;
  /** Estimates the second moments of `size` variables from about `rows` rows, into the buffer `square`. */
  moments(size: number, rows: number): Phases<void>;
  /** v.direction ← steps of the variables, and 0 for all other features. */
  move(steps: Float64Array): Phases<void>;
};

type Push = PushContext<NewtonOptions, { readonly columns: ReadonlyMap<number, ColumnShard> }>;

/** Offsets in a feature's record, in f64 cells. A partition's section holds the number of features, then their records. */
const record = { number: 0, w: 1, g: 2, diagonal: 3, cells: 4 } as const;

const sectionIndex = ({ buffer }: { buffer(name: string): number }, partition: number): number =>
  (buffer('picks') + partition * picksBytes) / 8;
const recordIndex = (section: number, index: number): number => section + 1 + index * record.cells;

const shareSection = (ctx: Pick<Push, 'share'>, partition: number, count: number): void =>
  ctx.share('picks', partition * picksBytes, 8 + count * record.cells * 8);

/** Rounds of the threshold search. Each tries 16 thresholds; in the first round they are a factor of 2 apart. */
const searchRounds = 3;

/** v.diagonal ← Σ h x² of all features. Conjugate gradients then have to compute their own diagonal again. */
export function* computeDiagonal({ ctx, state }: Solver): Phases<void> {
  yield* runAndReduce(ctx, { kind: 'diagonal' }, { vector: 'diagonal' });
  state.moments = 'none';
}

/**
 * Finds a threshold such that about `capacity` violations are at or above it. Returns the threshold and the exact count.
 * v.free holds the violations of the features with zero weight.
 */
function* findThreshold(
  { ctx }: Solver,
  capacity: number,
): Phases<{ least: number; reached: number }> {
  const top = yield* computeMaxAbs(ctx, 'free');
  let [from, to, reached] = [0, top, capacity];
  for (let round = 0; round < searchRounds; round++) {
    const limits = Array.from({ length: 16 }, (_, i) =>
      round === 0 ? top * 2 ** (i - 15) : from + ((to - from) * (i + 1)) / 16,
    );
    const steps = limits.map((limit) => ['f64_reaching', 'columns', limit, 'free'] as const);
    const counts = yield* applyOps(ctx, ...steps);
    const firstFit = counts.findIndex((count) => count <= capacity);
    const at = firstFit === -1 ? limits.length - 1 : firstFit;
    reached = counts[at]!;
    // If many features tie for the largest violation, no threshold selects few enough.
    if (reached > capacity) break;
    [from, to] = [limits[at - 1] ?? from, limits[at]!];
  }
  return { least: to, reached };
}

/** Block sizes, and the violation threshold `near` as in assembly/logistic/violations.ts. */
type PickOptions = {
  readonly near: number;
  /** `minNew`: minimum number of slots for new features. `maxNonzeros`: maximum number of nonzero weights. */
  readonly minNew: number;
  readonly maxNonzeros: number;
  /** True if Σ h x² of each feature is needed. */
  readonly diagonal: boolean;
};

/**
 * Picks the features with nonzero weight, and about as many others with the largest violations of optimality. Returns
 * undefined if too many weights are nonzero.
 */
export function* pickSharded(
  solver: Solver,
  { near, minNew, maxNonzeros, diagonal }: PickOptions,
): Phases<BlockFeatures | undefined> {
  const { ctx, v } = solver;
  const { arena, partitions } = ctx;
  const { l1, l2 } = getPenalties(solver);
  const maxPicks = maxBlockSize - 1;
  const [count = 0, nonzeros = 0] = yield* applyOps(
    ctx,
    ['clear', 'free'],
    ['logistic_violations', 'columns', l1, l2, near, 'w', 'g', 'search', 'free'],
    ['logistic_priorities', 'columns', 0, 0, 'w', 'search'],
  );
  if (nonzeros > maxNonzeros) return undefined;
  const capacity = Math.min(Math.max(minNew, nonzeros), maxPicks - nonzeros);
  const { least, reached } =
    count > capacity ? yield* findThreshold(solver, capacity) : { least: 0, reached: count };
  const most = reached <= capacity ? capacity : Math.max(1, Math.floor(capacity / partitions));
  if (diagonal) yield* computeDiagonal(solver);
  yield* runOnPartitions(ctx, { kind: 'pick', least, most });

  const sections = Array.from({ length: partitions }, (_, p) => sectionIndex(ctx, p));
  const records = sections.flatMap((section) =>
    Array.from({ length: arena.f64[section]! }, (_, index) => recordIndex(section, index)),
  );
  const featureId = (at: number) => arena.f64[at + record.number]!;
  records.sort((a, b) => featureId(a) - featureId(b));
  /** Sends the partitions one value per feature. The value overwrites the cell `w` of the feature's record. */
  const sendValues = function* (values: ArrayLike<number>, kind: 'number' | 'move'): Phases<void> {
    records.forEach((at, slot) => (arena.f64[at + record.w] = values[slot]!));
    sections.forEach((section, p) => shareSection(ctx, p, arena.f64[section]!));
    yield* runOnPartitions(ctx, { kind });
  };
  const values = records.map((at) => Array.from(arena.f64.subarray(at, at + record.cells)));
  return {
    count: records.length,
    valueOf: (vector, slot) => values[slot]![record[vector]]!,
    *moments(size, rows) {
      yield* sendValues(
        Array.from(records, (_, slot) => slot + 1),
        'number',
      );
      viewIntercepts(ctx, v.search).fill(size > records.length ? size : 0);
      yield* applyOps(ctx, ['show', 'search']);
      yield* sumHessianBlock(ctx, size, rows);
    },
    *move(steps) {
      viewIntercepts(ctx, v.direction).fill(steps[records.length] ?? 0);
      yield* sendValues(steps, 'move');
    },
  };
}

/** Addresses of a partition's vectors, its section, and its list of picked features. */
function locatePicks(ctx: Push, p: number) {
  const place = createShardStore(ctx.state.columns.get(p)!, listVectorNames(ctx.options).names);
  return { place, line: sectionIndex(ctx, p), list: place.at('free') / 4 };
}

/** Picks features of a partition, and writes them to the partition's section. */
export function pickFeatures(ctx: Push, p: number, { least, most }: PickLimits): void {
  const { kernels, arena } = ctx;
  const { place, line: section, list } = locatePicks(ctx, p);
  const { ids } = ctx.state.columns.get(p)!;
  const [w, g, diagonal] = (['w', 'g', 'diagonal'] as const).map((name) => place.at(name) / 8);
  const { columns } = place;
  const violations = place.at('search');
  const count = kernels.logistic_pick(columns, least, most, w! * 8, violations, list * 4);
  arena.f64[section] = count;
  for (let index = 0; index < count; index++) {
    const local = arena.i32[list + index]!;
    const at = recordIndex(section, index);
    arena.f64[at + record.number] = arena.i32[ids / 4 + local]!;
    arena.f64[at + record.w] = arena.f64[w! + local]!;
    arena.f64[at + record.g] = arena.f64[g! + local]!;
    arena.f64[at + record.diagonal] = arena.f64[diagonal! + local]!;
  }
  shareSection(ctx, p, count);
}

/** `vector` ← the scheduler's values for the picked features, and 0 for all other features. */
function scatterValues(ctx: Push, p: number, vector: 'search' | 'direction'): void {
  const { f64, i32 } = ctx.arena;
  const { place, line: section, list } = locatePicks(ctx, p);
  const to = place.at(vector) / 8;
  f64.fill(0, to, to + place.columns);
  for (let index = 0; index < f64[section]!; index++) {
    f64[to + i32[list + index]!] = f64[recordIndex(section, index) + record.w]!;
  }
}

export const receiveSlots = (ctx: Push, p: number): void => scatterValues(ctx, p, 'search');
export const receiveSteps = (ctx: Push, p: number): void => scatterValues(ctx, p, 'direction');
