// Regression problems whose columns are correlated in a known way, and runs of `linear-phases` on
// them.
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import type { Arena } from '../../src/engine/memory/arena.ts';
import {
  results,
  trace,
  type PhaseSchedule,
  type PhasesOptions,
} from '../../src/models/linear/solvers/scheduled-cd/layout.ts';
import { scheduledCdProgram } from '../../src/models/linear/solvers/scheduled-cd/program.ts';
import type { RunRequest } from '../../src/engine/runtime/plan.ts';
import type { Host, RunHooks } from '../../src/engine/supervisor/host.ts';
import type { Prng } from '../../src/base/prng.ts';
import type { Design } from '../oracle/coordinate.ts';
import { createTestPrng } from './lab.ts';
import { placeSamples } from './models.ts';
import { viewBuffers } from '../../src/models/core/solver/typed-program.ts';

/** Standard normal (Box and Muller 1958). */
function drawNormal(prng: Prng): number {
  const radius = Math.sqrt(-2 * Math.log(1 - prng.uniform()));
  return radius * Math.cos(2 * Math.PI * prng.uniform());
}

type Size = { readonly rows: number; readonly columns: number; readonly seed: number };
/** By row. */
type Rows = readonly (readonly number[])[];

function generateRows({ rows, seed }: Size, row: (prng: Prng) => number[]): Rows {
  const prng = createTestPrng(seed);
  return Array.from({ length: rows }, () => row(prng).map(Math.fround));
}

/** Columns j and k have correlation rho^|j − k|. */
export function autoregressive(size: Size, rho: number): Rows {
  return generateRows(size, (prng) => {
    const out = [drawNormal(prng)];
    while (out.length < size.columns) {
      out.push(rho * out.at(-1) + Math.sqrt(1 - rho * rho) * drawNormal(prng));
    }
    return out;
  });
}

/** Columns of one block have correlation rho, those of two have none. */
export function blocks(size: Size, block: number, rho: number): Rows {
  return generateRows(size, (prng) => {
    let common = 0;
    return Array.from({ length: size.columns }, (_, j) => {
      if (j % block === 0) common = drawNormal(prng);
      return Math.sqrt(rho) * common + Math.sqrt(1 - rho) * drawNormal(prng);
    });
  });
}

/** Each of columns / copies columns comes `copies` times, all but the first a little disturbed. */
export function duplicates(size: Size, copies: number): Rows {
  return generateRows(size, (prng) => {
    let own = 0;
    return Array.from({ length: size.columns }, (_, j) => {
      if (j % copies === 0) own = drawNormal(prng);
      return j % copies === 0 ? own : own + 0.4 * drawNormal(prng);
    });
  });
}

/** Counts of words: column j occurs in a share 1/(j + 2) of the rows, but all rows have some. */
export function textLike(size: Size): Rows {
  return generateRows(size, (prng) => {
    const out = Array.from({ length: size.columns }, (_, j) =>
      prng.uniform() < 2 / (j + 4) ? 1 + prng.below(3) : 0,
    );
    out[prng.below(size.columns)] = 1;
    return out;
  });
}

type DesignOptions = Partial<Omit<Design, 'columns' | 'y'>> & {
  /** λ as a share of the one that makes all coefficients 0; default 0.1. */
  readonly share?: number;
  readonly noise?: number;
  /** Coefficients that are not 0; default a tenth. */
  readonly truth?: number;
};

/** Targets from some of the columns, and a penalty for them. */
export function createDesign(rows: Rows, seed: number, options: DesignOptions = {}): Design {
  const { loss = 'square', intercept = false, standardize = false, share = 0.1 } = options;
  const prng = createTestPrng(seed);
  const width = rows[0]!.length;
  const { truth = Math.max(1, Math.round(width / 10)), noise = 0.5 } = options;
  const weights = new Map<number, number>();
  while (weights.size < truth) weights.set(prng.below(width), 2 * drawNormal(prng));
  const scores = rows.map((row) =>
    [...weights].reduce((sum, [j, w]) => sum + w * row[j]!, noise * drawNormal(prng)),
  );
  const y = Float64Array.from(scores, (z) =>
    loss === 'square'
      ? Math.fround(z + (intercept ? 3 : 0))
      : z + noise * drawNormal(prng) > 0
        ? 1
        : -1,
  );
  const columns = Array.from({ length: width }, (_, j) =>
    Float64Array.from(rows, (row) => row[j]!),
  );
  const n = rows.length;
  const centre = (x: Float64Array) => x.reduce((sum, own) => sum + own, 0) / n;
  const mean = intercept ? centre(y) : 0;
  const most = Math.max(
    ...columns.map((x) => Math.abs(x.reduce((sum, own, i) => sum + own * (y[i]! - mean), 0)) / n),
  );
  const lambda = share * most * (loss === 'square' ? 1 : 0.5);
  const { l1 = lambda, l2 = 0 } = options;
  return { columns, y, loss, l1, l2, intercept, standardize };
}

export type PhasesTestOptions = Partial<PhaseSchedule> & {
  readonly storage?: 'f32' | 'csr';
  readonly partitions?: number;
  readonly pipeline?: number;
  readonly tol?: number;
  readonly maxIter?: number;
  readonly certifyEvery?: number;
  readonly damping?: boolean;
  readonly randomState?: number;
  readonly audit?: boolean;
};

/** The design as a loader would place it. */
export function placeDesign(arena: Arena, design: Design, storage: 'f32' | 'csr' = 'f32'): Samples {
  const values = Array.from(design.y, (_, i) => design.columns.map((x) => x[i]!));
  const numbers = design.loss === 'square';
  const targets = Array.from(design.y, (own) => (numbers ? 0 : Number(own > 0)));
  const shape = { columns: design.columns.length, classes: 2, scale: 1 };
  const data = placeSamples(arena, { storage, values, targets, ...shape });
  if (!numbers) return data;
  let row = 0;
  for (const { target, rows } of data.blocks) {
    for (let i = 0; i < rows; i++) arena.f32[target / 4 + i] = design.y[row + i]!;
    row += rows;
  }
  return { ...data, labels: 'number', classes: [] };
}

function createOptions(design: Design, ask: PhasesTestOptions): PhasesOptions {
  const { kind = 'dynamic', phaseSize = 8, threshold = 0.5, squared = false } = ask;
  const { floor = 0.01, refresh = false, schedulers = 1 } = ask;
  const { pipeline = 0, tol = 1e-6, maxIter = 2000, certifyEvery = 1, damping = false } = ask;
  const { loss, l1, l2, intercept, standardize } = design;
  return {
    loss,
    lambda: l1 + l2,
    l1Ratio: l1 / (l1 + l2),
    lambdaRatio: 0,
    path: 0,
    pathRatio: 1,
    classWeights: [1, 1],
    fitIntercept: intercept,
    standardize,
    pipeline,
    tol,
    maxIter,
    certifyEvery,
    damping,
    audit: ask.audit ?? false,
    relativeTo: 'start',
    schedule: { kind, phaseSize, threshold, squared, floor, refresh, schedulers },
  };
}

export function phasesRequest(data: Samples, design: Design, ask: PhasesTestOptions): RunRequest {
  const { partitions = 3, randomState = 1, audit = false } = ask;
  return {
    program: { builtIn: 'linear-phases' },
    userKernels: undefined,
    canary: undefined,
    data,
    options: createOptions(design, ask),
    partitions,
    seed: randomState,
    audit,
    policy: { consistency: 'bsp', staleness: 0 },
  };
}

export type Solution = ReturnType<typeof results.read> & {
  readonly v: Float64Array;
  readonly b: number;
  readonly trace: readonly ReturnType<typeof trace.read>[];
};

/** The results of a run, from the buffers of `host`. */
export function readSolution(
  host: Pick<Host, 'arena'>,
  run: {
    readonly plan: { readonly buffers: Readonly<Record<string, number>> } & RunRequest;
  },
): Solution {
  const { plan } = run;
  const layout = scheduledCdProgram.bufferLayout(plan as never);
  const buffers = viewBuffers({ arena: host.arena, buffer: (name) => plan.buffers[name]! }, layout);
  const found = results.read({ buffers });
  const certified = Array.from({ length: found.rows }, (_, row) => trace.read({ buffers }, row));
  return {
    ...found,
    v: buffers.out.slice(0, -1),
    b: buffers.out[buffers.out.length - 1]!,
    trace: certified,
  };
}

/** Places a design and solves it, on one host. */
export async function solveDesign(
  host: Host,
  design: Design,
  ask: PhasesTestOptions = {},
  hooks: RunHooks = {},
): Promise<Solution> {
  const mark = host.arena.mark();
  const data = placeDesign(host.arena, design, ask.storage);
  const run = await host.run(scheduledCdProgram, phasesRequest(data, design, ask), hooks);
  const solved = readSolution(host, run);
  host.arena.release(mark);
  return solved;
}
