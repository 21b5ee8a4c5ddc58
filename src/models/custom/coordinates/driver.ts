// The state of a coordinate method's scheduler, and its calls of the workers.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { sampleRows } from '../../../engine/dataset/rows/samples.ts';
import { requireSync } from '../../../engine/program/module.ts';
import { onParts, runPhase } from '../../core/parallel/phases.ts';
import type { PhaseRunner, PhaseSteps, Scheduler } from '../../core/parallel/phases.ts';
import { selectKernelContext } from '../scheduled.ts';
import { listRanges } from './parts.ts';
import type { AnyCoordinates, Options } from './types.ts';
import { listVariables, type Buffers } from './variables.ts';
import type { Changes, phases } from './worker.ts';

export type Steps<T> = PhaseSteps<T, unknown>;
export const run: PhaseRunner<typeof phases, unknown> = runPhase;

export function createDriver(ctx: Scheduler<Options, Buffers, unknown>, method: AnyCoordinates) {
  const data = ctx.data as Samples;
  const ranges = listRanges(method, ctx);
  const readLabels = () => sampleRows(ctx.arena, data, { first: 0, last: data.rows });
  return {
    ctx,
    method,
    setup: { options: ctx.options, data },
    variables: listVariables(method, ctx),
    /** The partitions that have data, by worker. */
    parts: onParts(ctx, ctx.partitions).map((partitions) =>
      partitions.filter((partition) => ranges[partition]!.first < ranges[partition]!.last),
    ),
    values: ctx.buffers['#values'],
    squaredNorms: ctx.buffers['#squaredNorms'],
    /** Set if the variables are rows. */
    labels: method.variables === 'rows' ? Array.from(readLabels(), ({ y }) => y) : undefined,
    user: requireSync(method.start?.(selectKernelContext(ctx)), 'start'),
    changes: { vectors: [], amounts: [] } as Changes,
    epoch: 0,
    /** The largest move of a variable in this epoch. */
    largestMove: 0,
  };
}
export type Driver = ReturnType<typeof createDriver>;
