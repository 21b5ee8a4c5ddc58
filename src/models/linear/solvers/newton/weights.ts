// Converts between a model's f32 weights and the solver's w. Spread vectors are never gathered: each partition reads
// its own columns from the first (warm-start) model, and some partitions at a time write theirs to the result.
//
//   first model, on every host ── take ──▶ own w ── bring ──▶ `out`, on the scheduler's host
import { partOf } from '../../../../base/ranges.ts';
import type { PushContext } from '../../../../engine/program/program.ts';
import { countOf } from '../../shared/share-columns.ts';
import { placeOf, type Columns } from '../../shared/spread.ts';
import {
  everyPartition,
  isSpread,
  namesOf,
  shapeOf,
  widthOf,
  type LogisticOptions,
  type OfMachine,
  type Phases,
  type Scheduler,
} from './layout.ts';
import { machineOf, type Solver } from './state.ts';

type Push = PushContext<LogisticOptions, unknown>;
type Either = Push | Scheduler;

/** Addresses of a vector of `count` columns and of a scratch buffer of the same size. */
type Vector = { readonly count: number; readonly w: number; readonly scratch: number };

function ownVector(ctx: Push, columns: Columns): Vector {
  const { at } = placeOf(ctx, columns, namesOf(ctx.options).names);
  return { count: columns.own, w: at('w'), scratch: at('curved') };
}

/** w ← rows of f32 at `from`, `stride` bytes apart; the padding after the classes becomes 0. */
function widen(
  { arena, kernels, options }: Either,
  { count, w, scratch }: Vector,
  from: number,
  stride: number,
): void {
  const { classes = 1 } = options;
  const width = widthOf(options);
  arena.wipe(scratch, count * width * 4);
  kernels.rows_repack(count, classes * 4, stride, width * 4, from, scratch);
  kernels.f32_widen(count * width, scratch, w);
}

/** Bytes per column in the warm-start model. */
const strideOf = ({ classes = 1, machines = 1 }: LogisticOptions) => classes * machines * 4;

/** w ← the weights of the warm-start model. */
export function* takeWeights(solver: Solver): Phases<void> {
  const { ctx, v } = solver;
  const { options } = ctx;
  const { weights, intercept } = options.from!;
  const { last } = shapeOf(ctx);
  const machine = machineOf(solver);
  const whole = { count: last, w: v.w, scratch: v.curved };
  widen(ctx, whole, weights + machine * 4, strideOf(options));
  if (options.intercept && intercept > 0) {
    ctx.kernels.f32_widen(options.classes ?? 1, intercept + machine * 4, v.w + last * 8);
  }
  if (isSpread(ctx)) yield* everyPartition(ctx, { kind: 'take', machine });
}

/** A partition's part of `takeWeights`. */
export function takeOwn(ctx: Push, columns: Columns, { machine }: OfMachine): void {
  const { options } = ctx;
  const { classes = 1, from } = options;
  const own = ownVector(ctx, columns);
  const weights = from!.weights + machine * 4;
  ctx.kernels.rows_pack(0, own.count, classes, strideOf(options), columns.ids, weights, own.w);
  widen(ctx, own, own.w, classes * 4);
}

type Listed = OfMachine & Readonly<Record<'count' | 'ids' | 'values', number>>;

/** Writes the f32 weights of the listed columns into `out`. */
function setOut(
  { kernels, options, buffer }: Either,
  { count, ids, values, machine }: Listed,
): void {
  const width = widthOf(options);
  const stride = width * (options.machines ?? 1) * 4;
  kernels.rows_set(count, width, stride, ids, values, buffer('out') + machine * 4);
}

const isFar = ({ partitions, workers, hosts }: Either, partition: number): boolean =>
  hosts.length > 1 && partOf(partitions, workers, partition) >= hosts[0]!.last;

/** About this many bytes of weights are on their way to the scheduler's host in one clock. */
const broughtBytes = 16 << 20;

/** Writes the current machine's weights to the buffer `out`, where the model reads them. */
export function* writeWeights(solver: Solver): Phases<void> {
  const { ctx, v } = solver;
  const { d, width, last, length } = shapeOf(ctx);
  const { machines = 1 } = ctx.options;
  const machine = machineOf(solver);
  const first = ctx.buffer('out') + ((d - last) * width * machines + machine) * 4;
  ctx.kernels.weights_narrow(length, 1, 8, v.w, machines * 4, first);
  if (!isSpread(ctx)) return;
  const counts = Array.from({ length: ctx.partitions }, (_, p) => countOf(ctx, p, p));
  const bytesOf = (count: number) => count * (1 + width) * 4;
  const room = bytesOf(Math.max(1, ...counts));
  const atOnce = Math.ceil(broughtBytes / room);
  const brought = ctx.pieces('brought');
  for (const left = [...counts.keys()]; left.length > 0;) {
    const partitions = left.splice(0, atOnce);
    const far = partitions.filter((p) => isFar(ctx, p));
    for (const p of far) brought.make(p, bytesOf(counts[p]!), room);
    yield* everyPartition(ctx, { kind: 'bring', partitions, machine });
    for (const p of far) {
      const [count, ids] = [counts[p]!, brought.at(p)];
      setOut(ctx, { count, ids, values: ids + count * 4, machine });
      brought.drop(p);
    }
  }
}

/** A partition's part of `writeWeights`. */
export function bringOwn(ctx: Push, columns: Columns, { machine }: OfMachine): void {
  const { partition, width, ids } = columns;
  const { count, w, scratch: values } = ownVector(ctx, columns);
  ctx.kernels.weights_narrow(1, count * width, 0, w, 0, values);
  if (!isFar(ctx, partition)) return setOut(ctx, { count, ids, values, machine });
  const into = { name: 'brought', piece: partition };
  ctx.send(0, { at: ids, bytes: count * 4 }, into);
  ctx.send(0, { at: values, bytes: count * width * 4 }, { ...into, first: count * 4 });
}
