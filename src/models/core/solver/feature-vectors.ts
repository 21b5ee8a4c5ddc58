// Vectors with `width` f64 values for each feature, followed by `width` intercepts. Either the driver holds them whole,
// or it holds only the intercepts, and each feature belongs to a partition whose rows have it. The same operations
// serve both layouts:
//
//   update    runs on every shard. It is queued until the next clock, and so costs none
//   reduce    the same, and returns sums over the shards
//   rowTask   sends a vector to the partitions' rows, and sums their terms into other vectors
//
// Shards are exchanged by the sparse collectives, so a feature travels only between the hosts that use it.
import { assert } from '../../../base/assert.ts';
import type { Range } from '../../../base/ranges.ts';
import { viewArray } from '../../../engine/memory/arrays.ts';
import { sumPartitions } from '../../../engine/program/partition-sums.ts';
import { rangeItems } from '../parallel/phases.ts';
import type { Layout } from './buffers.ts';
import { sumNode } from './column-nodes.ts';
import {
  createShard,
  openShards,
  requestPattern,
  type Shard,
  type VectorBuffers,
  type VectorShape,
  type WorkerShards,
} from './shards.ts';
import { addSums, type Solver, type TaskSteps, type Sums } from './solver.ts';
import type { VectorContext } from './vectors.ts';
import { restoreColumns } from './local-columns.ts';

type Operation<Name extends string, Argument, Result> = (
  ctx: VectorContext,
  shard: Shard<Name>,
  argument: Argument,
) => Result;
type Queue = (readonly [operation: string, argument: unknown])[];

/** A partition's vectors over `d` columns: the input, and its terms of the sums, which start at 0. */
export type RowVectors = {
  readonly d: number;
  readonly input: Float64Array;
  /** Undefined for a sum that another visit of the partition takes. */
  readonly terms: readonly (Float64Array | undefined)[];
};

/** `sums`: at most two vectors, adjacent in `names`; with two there is neither input nor result. */
type RowAccess<Name, Argument> = {
  readonly reads?: Name;
  readonly sums?: readonly Name[];
  /** The precision in which shards travel. Default: f64. */
  readonly precision?: (argument: Argument) => 'f32' | 'f64';
};

const nameIntercepts = (sum: number) => `(intercepts ${sum})`;

type Base = Solver<unknown, VectorShape, VectorBuffers, Layout, Record<never, never>>;
type Contexts = Readonly<Record<'Driver' | 'Worker', { readonly shape: VectorShape }>> & {
  readonly Partition: unknown;
};

export class FeatureVectors<S extends Contexts, Name extends string> {
  readonly #solver: Base;
  readonly #names: readonly Name[];
  readonly #operations = new Map<string, Operation<Name, never, unknown>>();
  readonly #drivers = new WeakMap<object, { shard: Shard<Name>; queue: Queue }>();
  readonly #workers = new WeakMap<object, WorkerShards<Name>>();
  readonly #runQueue;
  /** Assigns the features to shards. Returns the number of each partition's; none if the vectors are whole. */
  readonly open: (ctx: S['Driver']) => TaskSteps<readonly number[]>;
  /** Gives the rows their columns back. No row task may follow. */
  readonly close: (ctx: S['Driver']) => TaskSteps<void>;

  /** `solver` must declare `listVectorBuffers` and `shardPieces`. */
  constructor(solver: S, names: readonly Name[]) {
    const base = (this.#solver = solver as unknown as Base);
    this.#names = names;
    this.#runQueue = base.workerTask('(operations)', {}, (ctx, _, queue: Queue) =>
      this.#apply(ctx, queue),
    );
    const request = base.workerTask('(pattern)', {}, (ctx, partitions) => {
      this.#workers.set(ctx, { ...requestPattern(ctx, partitions), locals: [], shards: [] });
    });
    const allocate = base.workerTask('(shards)', {}, (ctx) => {
      this.#workers.set(ctx, openShards(ctx, this.#workers.get(ctx)!, names));
      return this.listShards(ctx).map(({ columns }) => columns);
    });
    const restore = base.task('(restore)', {}, (ctx, { index }) => restoreColumns(ctx, index));
    this.close = function* (ctx) {
      if (ctx.shape.isSharded) yield* restore(ctx as Base['Driver']);
    };
    this.open = function* (ctx) {
      if (!ctx.shape.isSharded) return [];
      yield* request(ctx as Base['Driver']);
      return (yield* allocate(ctx as Base['Driver'])).flat();
    };
  }

  #viewWhole(ctx: S['Driver'] | S['Worker']) {
    if (!this.#drivers.has(ctx)) {
      const { arena, shape, buffers } = ctx as Base['Driver'];
      const columns = shape.isSharded ? 0 : shape.columns;
      const place = { at: buffers.vectors.byteOffset, columns, ids: null };
      this.#drivers.set(ctx, {
        shard: createShard({ arena, shape }, this.#names, place),
        queue: [],
      });
    }
    return this.#drivers.get(ctx)!;
  }

  /** The driver's part of the vectors. A worker sees each as a row task has last read it. */
  view(ctx: S['Driver'] | S['Worker']): Shard<Name> {
    return this.#viewWhole(ctx).shard;
  }

  intercepts(ctx: S['Driver'], name: Name): Float64Array {
    const shard = this.view(ctx);
    return shard[name].subarray(shard.cells);
  }

  /** A worker's shards, which are up to date after `flush`. */
  listShards(ctx: S['Worker']): readonly Shard<Name>[] {
    return this.#workers.get(ctx)?.shards ?? [];
  }

  /** Returns the last operation's result for each shard. */
  #apply(ctx: Base['Worker'], queue: Queue): readonly unknown[] {
    return this.listShards(ctx).map((shard) => {
      ctx.poll();
      const run = ([name, argument]: Queue[number]) =>
        this.#operations.get(name)!(ctx, shard, argument as never);
      return queue.map(run).at(-1) ?? null;
    });
  }

  /** Runs the queued operations. */
  *flush(ctx: S['Driver']): TaskSteps<readonly unknown[]> {
    const queue = this.#viewWhole(ctx).queue.splice(0);
    return queue.length === 0 ? [] : (yield* this.#runQueue(ctx as Base['Driver'], queue)).flat();
  }

  #define<Argument, Result>(name: string, run: Operation<Name, Argument, Result>) {
    assert(!this.#operations.has(name), 'operation names are unique');
    this.#operations.set(name, run);
    return (ctx: S['Driver'], argument: Argument): Result => {
      const { shard, queue } = this.#viewWhole(ctx);
      if (ctx.shape.isSharded) queue.push([name, argument]);
      return run(ctx as Base['Driver'], shard, argument);
    };
  }

  update<Argument = void>(name: string, run: Operation<Name, Argument, void>) {
    return this.#define(name, run);
  }

  reduce<Result extends Sums, Argument = void>(
    name: string,
    run: Operation<Name, Argument, Result>,
    combine: (results: readonly Result[]) => Result = addSums,
  ) {
    const [start, flush] = [this.#define(name, run), this.flush.bind(this)];
    return function* (ctx: S['Driver'], argument: Argument): TaskSteps<Result> {
      const own = start(ctx, argument);
      return ctx.shape.isSharded ? combine([own, ...((yield* flush(ctx)) as Result[])]) : own;
    };
  }

  #sumWhole(
    ctx: Base['Worker'],
    range: Range,
    { reads, sums = [] }: RowAccess<Name, never>,
    visit: (rows: S['Partition'], vectors: RowVectors) => Sums,
  ): readonly Sums[] {
    const { shard } = this.#viewWhole(ctx);
    const [d, input] = [shard.columns, shard[reads ?? this.#names[0]!]];
    if (sums.length === 0)
      return rangeItems(range).map((p) => visit(ctx.partition(p), { d, input, terms: [] }));
    const { length, byteLength } = input;
    const results: Sums[] = [];
    const vector = { type: 'f64', length: sums.length * length, range } as const;
    const partials = sumPartitions(ctx, vector, (p, at) => {
      const terms = sums.map((_, i) =>
        viewArray(ctx.arena, 'f64', { at: at + i * byteLength, length }),
      );
      results.push(visit(ctx.partition(p), { d, input, terms }));
    });
    ctx.allReduce({ ...vector, terms: partials, into: shard[sums[0]!].byteOffset });
    return results;
  }

  #sumShards(
    ctx: Base['Worker'],
    precision: 'f32' | 'f64',
    { reads, sums = [] }: RowAccess<Name, never>,
    visit: (rows: S['Partition'], vectors: RowVectors) => Sums,
  ): readonly Sums[] {
    const { pattern, shards, locals } = this.#workers.get(ctx)!;
    const { width } = ctx.shape;
    const locate = (name: Name) => shards.map((shard) => shard[name].byteOffset);
    const sumRows = () => {
      const results: Sums[] = [];
      for (const { node, rows, d, input, term, stack: levels } of locals) {
        if (reads !== undefined) input.set(this.#viewWhole(ctx).shard[reads], d * width);
        const together = levels[0]?.length ?? 2;
        for (let first = 0; first < Math.max(1, sums.length); first += together) {
          const roots = [term, input].slice(first, Math.min(sums.length, first + together));
          const stack = [roots, ...levels.map((level) => level.slice(0, roots.length))];
          sumNode(ctx, { node, stack, precision }, (partition, some) => {
            const terms = sums.map((_, i) => some[i - first]);
            const result = visit(rows[partition - node.first]!, { d, input, terms });
            const intercepts = some.map(
              (x, i) => [nameIntercepts(first + i), [...x.subarray(d * width)]] as const,
            );
            results.push({ ...result, ...Object.fromEntries(intercepts) });
          });
        }
      }
      sums.forEach((name, i) => {
        ctx.sparseReduceScatter({
          pattern,
          precision,
          into: locate(name),
          vector: i === 0 ? 0 : 'values',
        });
      });
      return results;
    };
    if (reads === undefined) return sumRows();
    ctx.sparseAllGather({ pattern, precision, from: locate(reads) });
    ctx.afterCollectives(sumRows);
    return [];
  }

  rowTask<Argument = void, Result extends Sums | void = void>(
    name: string,
    access: RowAccess<Name, Argument>,
    run: (
      ctx: S['Worker'],
      rows: S['Partition'],
      vectors: RowVectors,
      argument: Argument,
    ) => Result,
  ): (ctx: S['Driver'], argument: Argument) => TaskSteps<Result> {
    const { reads, sums = [], precision } = access;
    const call = this.#solver.workerTask(
      name,
      {},
      (ctx, range, [queue, argument]: [Queue, Argument]) => {
        const visit = (rows: S['Partition'], vectors: RowVectors): Sums =>
          run(ctx, rows, vectors, argument) ?? {};
        if (!ctx.shape.isSharded) return this.#sumWhole(ctx, range, access, visit);
        this.#apply(ctx, queue);
        return this.#sumShards(ctx, precision?.(argument) ?? 'f64', access, visit);
      },
    );
    const viewWhole = this.#viewWhole.bind(this);
    return function* (driver, argument) {
      const [ctx, { shard, queue }] = [driver as Base['Driver'], viewWhole(driver)];
      if (reads !== undefined) ctx.shareArray(shard[reads]);
      const totals = addSums((yield* call(ctx, [queue.splice(0), argument])).flat());
      sums.forEach((sum, i) => {
        const intercepts = totals[nameIntercepts(i)];
        if (typeof intercepts === 'object') shard[sum].set(intercepts);
      });
      return totals as Result;
    };
  }
}
