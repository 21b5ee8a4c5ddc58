// Trains the components of PCA and of the truncated SVD, which differ only in whether the columns are centred.
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { ColumnFacts, FittedFacts, Session, TrainRequest } from '../../core/model.ts';
import {
  columnScales,
  poolVectorDeviations,
  findSavedScales,
  computeMeanAndStdDev,
  warnIfScalesDiffer,
} from '../../core/parallel/moments.ts';
import {
  chooseRangeFactor,
  findMomentExtent,
  MAX_CUBED_SIZE,
  withProgressUnit,
} from '../../core/prepare/range-factor.ts';
import type { Resolver } from '../../core/settings/resolver.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import { convergenceFields, resolveLimits } from '../../core/train/run.ts';
import { checkShape, tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { resolvePartitions } from '../partitions.ts';
import {
  allocateDoubles,
  allocateFloats,
  findDirections,
  resolveDirectionCount,
} from './directions.ts';
import { describeUncentred } from './uncentred.ts';
import { createWhitenFacts, type WhitenFacts } from './whiten.ts';

export const defaultLimits = { maxIter: 100, tol: 1e-3 };

export type PcaFacts = ColumnFacts &
  WhitenFacts & {
    readonly nComponents: number;
    readonly shares: readonly number[];
    /** Number of training rows. Absent in models saved before version 1.0. */
    readonly rows?: number;
    /** Set in a truncated SVD, where they do not follow from the variances. */
    readonly singularValues?: readonly number[];
  };

type Settings = {
  /** A number, or a share of the variance. */
  readonly nComponents: number;
  readonly whiten: boolean;
  readonly standardize: boolean;
  readonly isCentred: boolean;
  readonly usesCovariance?: boolean;
};
type Request = TrainRequest<Samples, Settings, PcaFacts>;

type Moments = Readonly<Record<'means' | 'deviations', Float64Array>>;

const takeAboutZero = ({ means, deviations }: Moments): Moments => ({
  means: new Float64Array(means.length),
  deviations: deviations.map((deviation, j) => Math.hypot(deviation, means[j]!)),
});

/** Writes the column scales and means to the arena. The variances include the range factor, which `unit` undoes. */
async function prepareColumns(session: Session, { data, from, options }: Request) {
  const { standardize, isCentred } = options;
  const { arena } = session.host;
  const mark = arena.mark();
  const moments = await computeMeanAndStdDev(session, data);
  arena.release(mark);
  const { means, deviations } = isCentred ? moments : takeAboutZero(moments);
  const remedy = msg`--standardize puts all features on the same scale`;
  if (isCentred && !standardize && from === undefined)
    warnIfScalesDiffer(session, data, { deviations, remedy });
  const saved = findSavedScales(arena, standardize, from);
  const stored = saved
    ? Float64Array.from(saved)
    : columnScales(data, {
        deviations: poolVectorDeviations(data, deviations.slice()),
        standardize,
      });
  const extent = findMomentExtent({ means, deviations }, data.rows);
  const factor = standardize ? 1 : chooseRangeFactor(extent, MAX_CUBED_SIZE);
  const scales = factor === 1 ? stored : stored.map((scale) => factor * scale);
  const columnVariances = deviations.map((x, j) => (x * scales[j]!) ** 2);
  const total = columnVariances.reduce((sum, x) => sum + x, 0);
  const magnitudes = allocateDoubles(
    arena,
    means.map((mean, j) => scales[j]! * Math.sqrt(mean ** 2 + deviations[j]! ** 2)),
  );
  // Floats with large offsets are centred before they are multiplied. Other rows are read in place, and zeros stay 0.
  const hasOffsets =
    data.storage === 'f32' && means.some((mean, j) => Math.abs(mean) > 4 * deviations[j]!);
  const addresses = {
    magnitudes,
    variances: allocateDoubles(arena, columnVariances),
    scales: allocateFloats(arena, scales),
    means: allocateFloats(arena, means),
    origin: hasOffsets ? allocateFloats(arena, means) : 0,
  };
  const storedScales = factor === 1 ? addresses.scales : allocateFloats(arena, stored);
  const stats = { means, deviations, scales };
  return { total, columnVariances, addresses, moments, stats, storedScales, unit: factor ** -2 };
}

/** Eigenvalues are exact up to about this share: they come from f32 sums over blocks of hundreds of rows. */
const varianceError = 2e-5;

/**
 * The variance that the components leave. A small difference of the totals would be lost in the rounding of the largest
 * variance, so it is added up by column.
 */
function residualVariance(
  columnVariances: Float64Array,
  vectors: Float32Array,
  variances: readonly number[],
): number {
  const d = columnVariances.length;
  return columnVariances.reduce((sum, columnVariance, j) => {
    const residual = variances.reduce(
      (rest, variance, t) => rest - variance * vectors[t * d + j]! ** 2,
      columnVariance,
    );
    return residual > varianceError * columnVariance ? sum + residual : sum;
  }, 0);
}

/** `usual`: the default number of components. */
export const resolveComponents =
  <Options>(usual: number) =>
  (
    _: Session,
    { data, from }: TrainRequest<Samples, Options, PcaFacts>,
    resolver: Resolver<Pick<Settings, 'nComponents'>>,
  ) =>
    resolveDirectionCount(resolver, data, { saved: from?.facts.nComponents, usual });

export async function trainComponents(
  session: Session,
  request: Request,
): Promise<FitResult<FittedFacts<PcaFacts>>> {
  const { data, options: modelOptions, randomState, from } = request;
  const { partitions: _, ...limits } = resolveLimits(session, request, defaultLimits);
  const partitions = resolvePartitions(session, request);
  const { nComponents } = modelOptions;
  if (from !== undefined) checkShape(from, 'nComponents', nComponents);
  const prepared = await prepareColumns(session, request);
  const { total, columnVariances, addresses, stats, moments, unit } = prepared;
  const initialVectors = from === undefined ? 0 : tensorAddress(from, 'components');
  const search = { initialVectors, ...limits, randomState, partitions, ...addresses };
  const biasFactor = (data.rows - 1) / data.rows;
  // The variances of the search are divided by rows − 1, but whole weights count rows too.
  const effectiveRows = data.weights?.areWhole === true ? data.weights.sum : data.rows;
  const correction =
    effectiveRows === data.rows ? 1 : (biasFactor * effectiveRows) / (effectiveRows - 1);
  const found = await findDirections(withProgressUnit(session, 'explained', unit), data, {
    ...search,
    nComponents,
    total: total / biasFactor,
    usesCovariance: modelOptions.usesCovariance,
    stats,
  });
  const { done: runResult, gap, count, variances } = found;
  const explained = biasFactor * variances.reduce((sum, x) => sum + x, 0);
  // Rounding removes the bits that depend on the number of hosts.
  const whole = Math.fround(total);
  const shares = variances.map((variance) => (whole > 0 ? (biasFactor * variance) / whole : 0));
  const { vectors } = runResult.buffers;
  const corrected = variances.map((variance) => unit * correction * variance);
  const squares = variances.map((variance) => biasFactor * variance);
  const isPrecise = total - explained > 50 * varianceError * total;
  const { means } = addresses;
  const tensors = { components: vectors.byteOffset, means, scales: prepared.storedScales };
  const uncentred = {
    ...moments,
    tensors,
    squares: squares.map((x) => unit * x),
    rows: effectiveRows,
    partitions,
  };
  const rest = isPrecise ? total - explained : residualVariance(columnVariances, vectors, squares);
  return {
    run: runResult,
    facts: {
      nComponents: variances.length,
      variances: corrected,
      shares,
      rows: effectiveRows,
      ...(modelOptions.whiten && createWhitenFacts(corrected)),
      ...(!modelOptions.isCentred && (await describeUncentred(session, data, uncentred))),
    },
    tensors,
    metrics: { explained: total > 0 ? Math.min(1, explained / total) : 1 },
    objective: unit * rest,
    nIter: count,
    ...convergenceFields(gap, limits),
  };
}
