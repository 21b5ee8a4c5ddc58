// Some directions change no row's loss: adding a number to all classes, or to all weights of a one-hot field while the
// intercept compensates. Only the L2 penalty curves along them, which stalls conjugate gradients. But the optimum is
// known there: those weights sum to 0. So the weights start like that, and every direction is projected to keep it.
import { callKernel } from '../../../core/solver/buffers.ts';
import { locateColumns, type Shard } from '../../../core/solver/shards.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import type { VectorContext } from '../../../core/solver/vectors.ts';
import { vectors } from './layout.ts';
import type { Field, Run } from './state.ts';

type Name = 'weights' | 'product';

function locateField(shard: Shard<never>, vector: Float64Array, field: Field) {
  const [{ first, last }, { width }] = [locateColumns(shard, field), shard];
  return { columns: last - first, width, x: vector.byteOffset + first * width * 8 };
}

/** For each field: the number of its features in the shard, then their sum for each output. */
export const sumFields = (
  ctx: VectorContext,
  shard: Shard<never>,
  vector: Float64Array,
  fields: readonly Field[],
) =>
  fields.flatMap((field) => {
    const [part, sums] = [locateField(shard, vector, field), shard.operands.fill(0)];
    callKernel(ctx, 'outputs_dot', { y: null, sums }, part);
    return [part.columns, ...sums];
  });

type Projection = {
  name: Name;
  classes: number;
  hasL1: boolean;
  fields: readonly Field[];
  sums: readonly number[];
};

const project = vectors.update(
  'deflate',
  (ctx, shard, { name, classes, hasL1, fields, sums }: Projection) => {
    const { width, cells, operands: shifts, [name]: x } = shard;
    fields.forEach((field, i) => {
      const first = i * (width + 1);
      for (let k = 0; k < width; k++) shifts[k] = sums[first + 1 + k]! / sums[first]!;
      callKernel(ctx, 'outputs_subtract', { shifts }, locateField(shard, x, field));
      for (let k = cells; k < x.length; k++) x[k]! += field.value * shifts[k - cells]!;
    });
    // With an L1 penalty, the optimal weights of the classes do not sum to 0: only the intercepts are free.
    const free = hasL1 ? x.subarray(cells) : x;
    if (classes > 1) ctx.kernels.classes_centre(free.length / width, classes, free.byteOffset);
  },
);

/** `sums`: those of `sumFields` over all shards. */
export const deflate = ({ ctx, fields }: Run, name: Name, sums: readonly number[]): void =>
  project(ctx, { name, classes: ctx.shape.classes, hasL1: ctx.shape.hasL1, fields, sums });

const sumWeights = vectors.reduce('fields', (ctx, shard, fields: readonly Field[]) => ({
  sums: sumFields(ctx, shard, shard.weights, fields),
}));

export function* deflateWeights(run: Run): TaskSteps<void> {
  deflate(run, 'weights', (yield* sumWeights(run.ctx, run.fields)).sums);
}
