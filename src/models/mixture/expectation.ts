// The E-step on a chunk of rows, and the program that predicts with it.
import {
  MIXTURE_ROWS,
  mixtureResultBytes,
  mixtureScratchBytes,
} from '../../engine/memory/bindings/models/mixture.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Context } from '../../engine/program/program.ts';
import {
  allocateArray,
  callKernel,
  f32,
  f64,
  i32,
  u8,
  type TypedArray,
} from '../core/solver/buffers.ts';
import type { Chunk } from '../core/solver/partition.ts';
import { defineState, Solver, type SolverSetup } from '../core/solver/solver.ts';

export type MixtureShape = Readonly<Record<'K' | 'd' | 'isFull', number>>;

type StepContext = Pick<Context<unknown>, 'arena' | 'kernels'> & {
  readonly data: Samples;
  readonly shape: MixtureShape;
};

/** True if the kernels visit only the nonzero values of a row. */
export const skipsZeros = ({ storage }: Pick<Samples, 'storage'>, isFull: number | boolean) =>
  storage === 'csr' && !isFull;

/** A worker's operands of the E-step. */
const getScratch = defineState((ctx: StepContext) => {
  const { K, d, isFull } = ctx.shape;
  const scratchBytes = skipsZeros(ctx.data, isFull) ? 0 : mixtureScratchBytes(d);
  return {
    K,
    isFull,
    lines: allocateArray(ctx, u8(mixtureResultBytes(K))),
    origins: allocateArray(ctx, f64(K)),
    scratch: allocateArray(ctx, u8(scratchBytes)),
  };
});

type Components = Readonly<Record<'means' | 'factors' | 'constants', TypedArray | number>>;

/** `expect` writes the responsibilities of a chunk to the `lines` of `operands`. `isHard`: all factors are diagonal. */
export function openExpectation(
  ctx: StepContext,
  { means, factors, constants }: Components,
  { usesFloats = false, isHard = false } = {},
) {
  const { d, isFull } = ctx.shape;
  const operands = { ...getScratch(ctx), means, factors, constants };
  if (!skipsZeros(ctx.data, isFull)) {
    const dense = { ...operands, usesFloats, isFull: isFull && !isHard };
    return { operands, expect: (chunk: Chunk) => callKernel(ctx, 'mixture_expect', dense, chunk) };
  }
  callKernel(ctx, 'mixture_measure_origin', { d }, operands);
  return {
    operands,
    expect: (chunk: Chunk) => callKernel(ctx, 'mixture_expect_sparse', operands, chunk),
  };
}

type ScoreOptions = Omit<MixtureShape, 'd'> &
  Readonly<Record<'means' | 'factors' | 'constants', number>> & {
    readonly hasProbabilities: boolean;
  };

const solver = new Solver({
  name: 'mixture-scores',
  shape: ({ data, options }: SolverSetup<ScoreOptions>) => ({
    ...options,
    d: data.columns,
    rows: data.rows,
  }),
  buffers: ({ rows, K, hasProbabilities }) => ({
    best: i32(rows),
    probabilities: f32(hasProbabilities ? rows * K : 0),
    densities: f64(rows),
  }),
  chunkRows: () => MIXTURE_ROWS,
});

export const mixtureScores = solver.localProgram((ctx, { scan }) => {
  const { K, hasProbabilities } = ctx.options;
  const { best, probabilities, densities } = ctx.buffers;
  const { operands, expect } = openExpectation(ctx, ctx.options);
  scan((chunk) => {
    const { row, count } = chunk;
    expect(chunk);
    const outputs = {
      best: best.byteOffset + 4 * row,
      probabilities: hasProbabilities ? probabilities.byteOffset + 4 * K * row : 0,
      densities: densities.byteOffset + 8 * row,
    };
    callKernel(ctx, 'mixture_read_lines', { count, ...outputs }, operands);
  });
});
