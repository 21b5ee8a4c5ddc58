// Finds the principal directions: from the covariance matrix if the data is tall and dense (covariance.ts), otherwise by
// Lanczos iterations (lanczos/), which also refine a result of the covariance matrix that misses the tolerance.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import type { Resolver } from '../../core/settings/resolver.ts';
import { run } from '../../core/train/run.ts';
import { estimateBufferBytes, type SizeEstimate } from '../../core/train/size-estimate.ts';
import {
  computeCovarianceVectors,
  covarianceProgram,
  suitsCovariance,
  suitsFloats,
  type ColumnStats,
} from './covariance.ts';
import { migratePcaCheckpoint } from '#node/models/factors/pca/lanczos/migrate';
import { lanczosBytes, lanczosProgram } from './lanczos/program.ts';
import type { LanczosOptions } from './lanczos/solver.ts';

export const [defaultComponents, maxComponents] = [10, 10_000];
/** Number of components that estimates of time and memory assume for a share of the variance, such as 95%. */
export const assumedComponents = 100;

type SearchOptions = Omit<LanczosOptions, 'nComponents'> & {
  readonly randomState: number;
  readonly partitions: number;
};

/** Finds the first `components` directions; returns their variances and the results of the run. */
async function runLanczos(
  session: Session,
  data: Samples,
  {
    nComponents,
    randomState,
    partitions,
    ...options
  }: SearchOptions & { readonly nComponents: number },
) {
  const migrated = await migratePcaCheckpoint(session, { columns: data.columns, nComponents });
  const programOptions = { ...options, ...migrated, nComponents };
  const runResult = await run(session, lanczosProgram, {
    data,
    randomState,
    partitions,
    options: programOptions,
  });
  const [gap = NaN, count = 0, ...variances] = runResult.buffers.values;
  return { done: runResult, gap, count, variances };
}

/** Finds the directions that explain `share` of the variance, doubling their number until they suffice. */
async function runLanczosForShare(
  session: Session,
  data: Samples,
  { share, total, ...search }: SearchOptions & Readonly<Record<'share' | 'total', number>>,
) {
  const limit = Math.min(data.columns, maxComponents);
  for (
    let nComponents = Math.min(defaultComponents, limit);
    ;
    nComponents = Math.min(limit, 2 * nComponents)
  ) {
    const result = await runLanczos(session, data, { ...search, nComponents });
    let [explained, count] = [0, 0];
    while (count < nComponents && explained < share * total)
      explained += result.variances[count++]!;
    if (explained < share * total && nComponents < limit) continue;
    return { ...result, variances: result.variances.slice(0, Math.max(1, count)) };
  }
}

/** Copies values to the arena as f32, with the padding that kernels may read. */
export function allocateFloats(arena: Arena, values: Float64Array): number {
  const at = arena.allocate((values.length + 4) * 4);
  arena.f32.set(values, at / 4);
  return at;
}

export function allocateDoubles(arena: Arena, values: Float64Array): number {
  const at = arena.allocate(values.length * 8);
  arena.f64.set(values, at / 8);
  return at;
}

type DirectionRequest = SearchOptions & {
  /** A number of directions, or the share of the variance that they explain. */
  readonly nComponents: number;
  /** Total variance of the scaled columns. */
  readonly total: number;
  readonly stats: ColumnStats;
  /** False: Lanczos iterations for any data. */
  readonly usesCovariance?: boolean | undefined;
};

async function runCovariance(
  session: Session,
  data: Samples,
  request: DirectionRequest & { readonly usesFloats: boolean },
) {
  const { nComponents, stats, randomState, partitions, usesFloats } = request;
  const { arena } = session.host;
  const { origin, factors, scales, means } = computeCovarianceVectors(data, stats);
  const options = {
    ...(nComponents < 1 ? { nComponents: data.columns, share: nComponents } : { nComponents }),
    usesFloats,
    origin: allocateFloats(arena, origin),
    factors: allocateFloats(arena, factors),
    scales: allocateDoubles(arena, scales),
    means: allocateDoubles(arena, means),
  };
  const stepNs = (data.rows * data.columns * (data.columns + 64)) / 64;
  const done = await run(session, covarianceProgram, {
    data,
    randomState,
    partitions,
    options,
    stepNs,
    steps: 1,
  });
  const cells = done.buffers.values;
  const [gap = NaN, found = 0] = cells;
  return { done, gap, count: 1, variances: Array.from(cells.subarray(2, 2 + found)) };
}

/** Returns the run that has the directions, their variances, the gap, and the number of passes, `count`. */
export async function findDirections(session: Session, data: Samples, request: DirectionRequest) {
  const { nComponents, total, stats: _, usesCovariance = true, ...search } = request;
  const { tol, maxIter } = search;
  const isShare = nComponents < 1;
  const task = { nComponents: isShare ? assumedComponents : nComponents, tol };
  if (usesCovariance && suitsCovariance(data, task)) {
    const usesFloats = suitsFloats(data, task);
    const direct = await runCovariance(session, data, { ...request, usesFloats });
    const found = direct.variances.length;
    if (found > 0) {
      if (direct.gap <= tol || maxIter === 1) return direct;
      const start = { initialVectors: direct.done.buffers.vectors.byteOffset, initialPasses: 1 };
      return runLanczos(session, data, { ...search, ...start, nComponents: found });
    }
  }
  return isShare
    ? runLanczosForShare(session, data, { ...search, share: nComponents, total })
    : runLanczos(session, data, { ...search, nComponents });
}

/** Bytes that `findDirections` allocates beside the data. */
export function directionBytes(
  estimate: SizeEstimate,
  { nComponents, partitions }: Readonly<Record<'nComponents' | 'partitions', number>>,
): number {
  const isRefinement = suitsCovariance(estimate.data, { nComponents, tol: 1 });
  // Any addresses give the same buffers.
  const addresses = { variances: 0, initialVectors: Number(isRefinement) };
  const lanczos = lanczosBytes(estimate, { nComponents, partitions, ...addresses });
  if (!isRefinement) return lanczos;
  const options = { nComponents };
  return lanczos + estimateBufferBytes(covarianceProgram, estimate, { options, partitions });
}

/** The rule for --n-components: that of a warm start's model, else `usual`. @throws ERR_CONFIG if it exceeds the columns */
export function resolveDirectionCount(
  resolver: Resolver<{ readonly nComponents: number }>,
  { rows, columns }: Samples,
  { saved, usual }: { readonly saved: number | undefined; readonly usual: number },
): number {
  const { nComponents: count } = resolver.applyRule('component-count', {
    nComponents: saved ?? Math.min(usual, columns),
  });
  if (count < 1 || count <= columns) return count;
  const rule = msg`--n-components must be at most the number of columns, ${columns}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got ${count} (${rows} rows)`);
}
