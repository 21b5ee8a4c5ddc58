// The E-step on a chunk of rows, and the program that predicts with it.
import {
  MIXTURE_ROWS,
  mixtureResultBytes,
  mixtureScratchBytes,
} from '../../engine/memory/bindings/models/mixture.ts';
import type { Context } from '../../engine/program/program.ts';
import { allocateArray, callKernel, f32, f64, i32, u8 } from '../core/solver/buffers.ts';
import { defineState, Solver, type SolverSetup } from '../core/solver/solver.ts';

export type MixtureShape = Readonly<Record<'K' | 'd' | 'isFull', number>>;

/** A worker's operands of mixture_expect. */
export const getScratch = defineState(
  (ctx: Pick<Context<unknown>, 'arena'> & { readonly shape: MixtureShape }) => {
    const { K, d, isFull } = ctx.shape;
    const lines = allocateArray(ctx, u8(mixtureResultBytes(K)));
    return { K, isFull, lines, scratch: allocateArray(ctx, u8(mixtureScratchBytes(d))) };
  },
);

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
  const { K, hasProbabilities, means, factors, constants } = ctx.options;
  const { best, probabilities, densities } = ctx.buffers;
  const operands = { ...getScratch(ctx), means, factors, constants, usesFloats: 0 };
  scan((chunk) => {
    const { row, count } = chunk;
    callKernel(ctx, 'mixture_expect', operands, chunk);
    const outputs = {
      best: best.byteOffset + 4 * row,
      probabilities: hasProbabilities ? probabilities.byteOffset + 4 * K * row : 0,
      densities: densities.byteOffset + 8 * row,
    };
    callKernel(ctx, 'mixture_read_lines', { count, ...outputs }, operands);
  });
});
