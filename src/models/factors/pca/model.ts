// Principal components: the few directions in which rows vary most (Pearson 1901).
//
//   objective   `formula` below
//
// A row becomes z = Vᵀ y; with --whiten each component is divided by its standard deviation. A warm start begins with
// the model's components.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { findTensor, viewFloats } from '../../core/warm-start/axes.ts';
import { checkShape, tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { defineModel } from '../../core/define.ts';
import { chooseFactorPartitions, estimatePartitions, resolvePartitions } from '../partitions.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import type {
  Session,
  TrainedModel,
  TrainRequest,
  ColumnFacts,
  FittedFacts,
} from '../../core/model.ts';
import {
  standardizeFlag,
  flag,
  integer,
  number,
  orShare,
  type OptionValues,
} from '../../core/options/options.ts';
import { sumOverParts } from '../../../engine/dataset/rows/parts.ts';
import { convergenceFields, resolveLimits } from '../../core/train/run.ts';
import {
  columnScales,
  momentBytes,
  computeMoments,
  computeMeanAndStdDev,
  warnIfScalesDiffer,
} from '../../core/parallel/moments.ts';
import { project } from '../project.ts';
import {
  allocateDoubles,
  allocateFloats,
  assumedComponents,
  defaultComponents,
  directionBytes,
  findDirections,
  maxComponents,
  resolveDirectionCount,
} from './directions.ts';
import { createWhitenFacts, computeWhiteningFactors, type WhitenFacts } from './whiten.ts';
import { lockStepUnusedOptions } from '../../core/options/unused.ts';
import { weightsInMemory, weightsOption } from '../../core/prepare/sample-weights.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';
import { msg } from '../../../base/message.ts';

const defaultLimits = { passes: 100, tolerance: 1e-3 };

const options = {
  nComponents: orShare(
    integer('number of components, or the fraction of variance to explain', {
      min: 1,
      max: maxComponents,
      defaultText: '10, or the number of features',
    }),
  ),
  whiten: flag('scale each component to unit variance', false),
  standardize: standardizeFlag('standardize numeric features to unit variance'),
  ...weightsOption,
};

type Request = TrainRequest<Samples, OptionValues<typeof options>, PcaFacts>;

/** Writes the column scales and means to the arena, and computes the total variance. */
async function prepareColumns(session: Session, { data, from, options: { standardize } }: Request) {
  const { arena } = session.host;
  const mark = arena.mark();
  const { means, deviations } = await computeMeanAndStdDev(session, data);
  arena.release(mark);
  const remedy = msg`--standardize puts all features on the same scale`;
  if (!standardize && from === undefined) warnIfScalesDiffer(session, data, { deviations, remedy });
  const scales = from
    ? Float64Array.from(viewFloats(arena, findTensor(from, 'scales')!))
    : columnScales(data, { deviations, standardize });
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
    scales: allocateFloats(arena, scales),
    means: allocateFloats(arena, means),
    origin: hasOffsets ? allocateFloats(arena, means) : 0,
  };
  return { total, columnVariances, addresses, stats: { means, deviations, scales } };
}

export type PcaFacts = ColumnFacts &
  WhitenFacts & {
    readonly components: number;
    readonly shares: readonly number[];
    /** Number of training rows. Absent in models saved before version 1.0. */
    readonly rows?: number;
  };

const locateTensors = (trained: TrainedModel<PcaFacts>) => ({
  count: trained.facts.components,
  vectors: tensorAddress(trained, 'components'),
  scales: tensorAddress(trained, 'scales'),
  means: tensorAddress(trained, 'means'),
});

/** Address of the vectors whose products with a row are its codes; with --whiten they are scaled. */
function getCodingVectors(
  { host: { arena, kernels } }: Session,
  trained: TrainedModel<PcaFacts>,
): number {
  const { components, features, ...facts } = trained.facts;
  const vectors = tensorAddress(trained, 'components');
  const factors = computeWhiteningFactors(facts);
  if (factors === undefined) return vectors;
  const whitened = arena.allocate(components * features * 4 + 16);
  arena.copy(whitened, vectors, components * features * 4);
  factors.forEach((factor, t) => kernels.f32_scale(features, factor, whitened + t * features * 4));
  return whitened;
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

async function train(
  session: Session,
  request: Request,
): Promise<FitResult<FittedFacts<PcaFacts>>> {
  const { data, options: modelOptions, seed, from } = request;
  const { partitions: _, ...limits } = resolveLimits(session, request, defaultLimits);
  const partitions = resolvePartitions(session, request);
  const requested = modelOptions.nComponents ?? from?.facts.components;
  const isShare = requested !== undefined && requested < 1;
  const componentCount = isShare
    ? 0
    : resolveDirectionCount(data, { option: 'n-components', requested, usual: defaultComponents });
  if (from !== undefined) checkShape(from, 'components', componentCount, 'n-components');
  const { total, columnVariances, addresses, stats } = await prepareColumns(session, request);
  const initialVectors = from === undefined ? 0 : tensorAddress(from, 'components');
  const search = { initialVectors, ...limits, seed, partitions, ...addresses };
  const biasFactor = (data.rows - 1) / data.rows;
  // The variances of the search are divided by rows − 1, but whole weights count rows too.
  const effectiveRows = data.weights?.areWhole === true ? data.weights.sum : data.rows;
  const correction =
    effectiveRows === data.rows ? 1 : (biasFactor * effectiveRows) / (effectiveRows - 1);
  const {
    done: runResult,
    gap,
    count,
    variances,
  } = await findDirections(session, data, {
    ...search,
    components: isShare ? requested : componentCount,
    total: total / biasFactor,
    stats,
  });
  const components = variances.length;
  const explained = biasFactor * variances.reduce((sum, x) => sum + x, 0);
  const shares = variances.map((variance) => (total > 0 ? (biasFactor * variance) / total : 0));
  const { vectors } = runResult.buffers;
  const corrected = variances.map((variance) => correction * variance);
  const isPrecise = total - explained > 50 * varianceError * total;
  return {
    run: runResult,
    facts: {
      components,
      variances: corrected,
      shares,
      rows: effectiveRows,
      ...(modelOptions.whiten && createWhitenFacts(corrected)),
    },
    tensors: {
      components: vectors.byteOffset,
      means: addresses.means,
      scales: addresses.scales,
    },
    metrics: { explained: total > 0 ? Math.min(1, explained / total) : 1 },
    objective: isPrecise
      ? total - explained
      : residualVariance(
          columnVariances,
          vectors,
          variances.map((x) => biasFactor * x),
        ),
    passes: count,
    ...convergenceFields(gap, limits),
  };
}

const describeCodes = (facts: PcaFacts) => {
  return { name: 'component', columns: facts.components };
};

async function restore(session: Session, trained: TrainedModel<PcaFacts>, codes: Samples) {
  const { decodeRows } = await import('../restore.ts');
  const { features: columns, ...facts } = trained.facts;
  const lengths = computeWhiteningFactors(facts)?.map((factor) => (factor > 0 ? 1 / factor : 0));
  const decoder = { ...locateTensors(trained), columns, ...(lengths && { lengths }) };
  return decodeRows(session, codes, decoder);
}

/** Σ s² (x − mean)² over all rows and columns. */
async function sumSquaredDeviations(
  session: Session,
  data: Samples,
  { means, scales }: Pick<ReturnType<typeof locateTensors>, 'means' | 'scales'>,
): Promise<number> {
  const { f32 } = session.host.arena;
  const moments = await computeMoments(session, data);
  let total = 0;
  for (let j = 0; j < data.columns; j++) {
    const [mean, scale] = [f32[means / 4 + j]!, f32[scales / 4 + j]!];
    const squares = moments.squares(j) - 2 * mean * moments.sum(j) + data.rows * mean ** 2;
    total += scale ** 2 * Math.max(0, squares);
  }
  return total;
}

export const pca = defineModel<'samples', typeof options, PcaFacts>({
  name: 'pca',
  summary: 'principal component analysis',
  traits: { duration: 'short' },
  nextSteps: [
    ['explain', '', 'component loadings'],
    ['predict', 'FILE', 'predict new rows'],
  ],
  rebalancing: 'exact',
  formula: [
    '(1/n) Σ_i w_i ‖y_i − V Vᵀ y_i‖²',
    'y = s (x − mean), VᵀV = 1; s = 1, or 1/std of numeric features with --standardize',
    'w_i: sample weight, with mean 1',
  ].join('\n'),
  purpose: 'patterns',
  everyday: ['nComponents', 'standardize', 'sampleWeight'],
  ...({ input: 'samples', labels: 'none' } as const),
  options,
  defaultPasses: defaultLimits.passes,
  tolerance: number('stop when ‖C v − θ v‖ ≤ tolerance · θ for each direction v of variance θ', {
    default: defaultLimits.tolerance,
    min: 0,
  }),
  unused: () => lockStepUnusedOptions,
  mustNotSpill: ({ sampleWeight }) => (sampleWeight === undefined ? undefined : weightsInMemory),
  refuseWarmStart: ({ nComponents = 1 }) =>
    nComponents < 1 ? 'the number of components depends on the data' : undefined,
  countPartitions: countRowPartitions,
  choosePartitions: chooseFactorPartitions,
  needs(sizeEstimate, { nComponents: requested = defaultComponents }) {
    const components =
      requested < 1 ? Math.min(assumedComponents, sizeEstimate.data.columns) : requested;
    const partitions = estimatePartitions(sizeEstimate);
    return momentBytes(sizeEstimate) + directionBytes(sizeEstimate, { components, partitions });
  },
  state(stored) {
    const [count, features] = [stored.count('components', 1), stored.count('features', 1)];
    stored.numbers('variances');
    stored.floats('components', [count, features]);
    stored.floats('means', [features]);
    stored.floats('scales', [features]);
  },
  // Components must stay orthonormal, so absent columns cannot keep their values.
  axes: () => ({
    tensors: { components: { column: 1 }, means: { column: 0 }, scales: { column: 0, initial: 1 } },
  }),
  train,
  async predict(session, trained, data) {
    const addresses = locateTensors(trained);
    const vectors = getCodingVectors(session, trained);
    const { values } = await project(session, data, { ...addresses, vectors });
    return { kind: 'codes', ...describeCodes(trained.facts), values };
  },
  factors: 'components',
  codes: { of: describeCodes, restore },
  async evaluate(session, trained, data) {
    const addresses = locateTensors(trained);
    const total = await sumSquaredDeviations(session, data, addresses);
    const [squares = 0] = await sumOverParts(session, data, async (part) => {
      return [(await project(session, part, addresses)).squares];
    });
    return {
      explained: total > 0 ? Math.min(1, squares / total) : 1,
      distance: Math.max(0, total - squares) / data.rows,
    };
  },
});
