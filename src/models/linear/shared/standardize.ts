// The columns that the solvers of classifiers, svr and generalized linear models see: (x − shift) · factor. The final
// weights are converted back, so later data needs no conversion.
//
//   factor   With --standardize 1 / the standard deviation, so that the penalty treats columns of any scale alike.
//            Constant columns get the weight 0. Categories and words are not scaled: the penalty would then hardly
//            restrain the weights of rare ones. A warm start keeps the factors of its model, and so its penalty.
//   shift    The centre of a column that is far from 0, if the intercept is unregularized. It does not move the optimum.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { FitResult, Train } from '../../core/train/fit-result.ts';
import type { Session, TrainedModel, TrainRequest, AnyFacts } from '../../core/model.ts';
import { standardizeFlag } from '../../core/options/options.ts';
import {
  columnScales,
  listMeasuredColumns,
  computeMeanAndStdDev,
} from '../../core/parallel/moments.ts';
import { findFarColumns } from './far-columns.ts';
import { isSmallEnoughToCopy, withScaledRows } from './scaled-rows.ts';
import { getReplayed } from '../../core/settings/settings.ts';

export const standardizeOption = {
  standardize: standardizeFlag('standardize features to unit variance'),
};

type Options = {
  readonly standardize: boolean;
  readonly fitIntercept: boolean;
  readonly interceptScaling?: number | undefined;
  /** As the lasso does: categories and words are scaled too, and without an intercept by their root mean square. */
  readonly scalesAll?: boolean;
};

/**
 * Distance from 0, in standard deviations, from which a column is centred. Coordinate descent with L1 takes twice the
 * passes at 10, and stalls at 30. The other solvers account for the means themselves, until rounding interferes.
 */
const centringThresholds = { sensitive: 6, others: 250 } as const;
/** Factors of more columns are not saved: they would be the largest part of model.json. */
const maxSavedFactors = 5_000;

type Scaling = {
  readonly factors: Float64Array;
  readonly means: Float64Array;
  /** The shifts of the columns that are far from 0. */
  readonly centres: ReadonlyMap<number, number>;
};

/** Factors and means of the columns for --standardize. */
async function fitFactors(
  session: Session,
  { data, from, options, scalesNonzeros }: TrainRequest<Samples, Options>,
  centres: Scaling['centres'],
) {
  const { means, deviations } = await computeMeanAndStdDev(session, data, scalesNonzeros);
  if (options.scalesAll && !options.fitIntercept)
    deviations.set(deviations.map((x, j) => Math.hypot(x, means[j]!)));
  const scales = options.scalesAll
    ? deviations.map((x) => 1 / x)
    : columnScales(data, { deviations, standardize: true });
  // A column that is constant in the rows of a warm start may have a weight, which a factor of 0 would lose.
  const constant = from === undefined ? 0 : 1;
  const factors = scales.map((scale, j) => (deviations[j]! > 0 ? scale : constant));
  // The variance of a far column is a difference of large sums, whose last bits depend on the number of hosts.
  for (const j of centres.keys()) factors[j] = Number(factors[j]!.toPrecision(5));
  const saved = from?.facts['columnScales'];
  const measured = listMeasuredColumns(data);
  if (Array.isArray(saved) && saved.length === measured.length && data.allColumns === undefined) {
    saved.forEach((scale: number, i) => {
      if (scale > 0) factors[measured[i]!] = scale;
    });
  }
  return { factors, means };
}

/** The metadata field `columnScales`: the factors of the measured columns, whose order new categories and words do not change. */
function saveFactors(data: Samples, factors: Float64Array) {
  const measured = listMeasuredColumns(data);
  const isSaved = measured.length <= maxSavedFactors && data.allColumns === undefined;
  return isSaved && { columnScales: measured.map((j) => factors[j]!) };
}

/** Undefined if the solver can take the rows as they are. */
async function fitScaling(
  session: Session,
  request: TrainRequest<Samples, Options>,
  distance: number,
): Promise<Scaling | undefined> {
  const { data, options, from } = request;
  // Bytes become floats, which take four times the memory.
  const isAffordable = options.standardize || data.storage !== 'u8' || isSmallEnoughToCopy(data);
  const centres =
    options.fitIntercept &&
    options.interceptScaling === undefined &&
    isAffordable &&
    getReplayed(request, 'centersColumns') !== false
      ? await findFarColumns(session, data, { distance, constants: from !== undefined })
      : new Map<number, number>();
  if (options.standardize) return { ...(await fitFactors(session, request, centres)), centres };
  if (centres.size === 0) return undefined;
  const means = new Float64Array(data.columns);
  return { factors: new Float64Array(data.columns).fill(1), means, centres };
}

/** Writes the vectors of the columns to memory. `means` are those of the shifted columns. */
function writeScaling(arena: Arena, data: Samples, { factors, means, centres }: Scaling) {
  const length = align(Math.max(data.columns, data.stride), 4);
  const writeVector = (value: (j: number) => number) => {
    const at = arena.allocate(length * 8);
    for (let j = 0; j < length; j++) arena.f64[at / 8 + j] = j < data.columns ? value(j) : 0;
    return at;
  };
  // The shift of a constant column does not change what the solver sees, but lets its values be restored.
  const shifts = writeVector((j) => (factors[j] === 0 ? Math.fround(means[j]!) : 0));
  for (const [j, centre] of centres) if (factors[j] !== 0) arena.f64[shifts / 8 + j] = centre;
  return {
    shifts,
    factors: writeVector((j) => factors[j]!),
    inverses: writeVector((j) => (factors[j]! > 0 ? 1 / factors[j]! : 0)),
    means: writeVector((j) => means[j]! - arena.f64[shifts / 8 + j]!),
  };
}

/** The centres' contribution to the score of output k. `weights`: `width` f32 for each original column. */
function scoreCentres(
  { f32 }: Arena,
  centres: Scaling['centres'],
  { weights, width, k }: Readonly<Record<'weights' | 'width' | 'k', number>>,
): number {
  let score = 0;
  for (const [j, centre] of centres) score += centre * f32[weights / 4 + j * width + k]!;
  return score;
}

type ScalingLayout = ReturnType<typeof writeScaling> &
  Pick<Scaling, 'centres'> & { readonly width: number };

/** Converts a warm-start model from the original columns to those that the solver sees. */
function convertModel({ host }: Session, from: TrainedModel, layout: ScalingLayout): TrainedModel {
  const { arena, kernels } = host;
  const { inverses, means, centres, width } = layout;
  const weights = from.tensors.find(({ name }) => name === 'weights')?.at ?? 0;
  const shift = (k: number) => scoreCentres(arena, centres, { weights, width, k });
  const tensors = from.tensors.map((tensor) => {
    const [length = 0] = tensor.shape;
    if (tensor.name === 'intercept' && length > 0) {
      const at = arena.allocate(length * 4);
      for (let k = 0; k < length; k++)
        arena.f32[at / 4 + k] = arena.f32[tensor.at / 4 + k]! + shift(k);
      return { ...tensor, at };
    }
    if (tensor.name !== 'weights') return tensor;
    const at = arena.allocate(length * width * 4);
    arena.copy(at, tensor.at, length * width * 4);
    kernels.weights_restore(length, width, inverses, means, at, 0, arena.allocate(width * 8));
    return { ...tensor, at };
  });
  // Regression models store their intercept as metadata.
  const { intercept } = from.facts;
  const facts =
    typeof intercept === 'number' ? { ...from.facts, intercept: intercept + shift(0) } : from.facts;
  return { ...from, facts, tensors };
}

/** Converts the solver's weights and intercepts to the original columns, in place. */
function restoreWeights(
  { host }: Session,
  data: Samples,
  result: FitResult,
  layout: ScalingLayout,
): void {
  const { arena, kernels } = host;
  const { factors, means, centres, width } = layout;
  const { weights = 0, intercept = 0 } = result.tensors as Readonly<Record<string, number>>;
  const intercepts = result.facts.intercept === true ? intercept : 0;
  const work = arena.allocate(width * 8);
  kernels.weights_restore(data.columns, width, factors, means, weights, intercepts, work);
  for (let k = 0; k < width && centres.size > 0; k++) {
    arena.f32[intercepts / 4 + k]! -= scoreCentres(arena, centres, { weights, width, k });
  }
}

/**
 * Wraps `train` to support `--standardize`, and columns far from 0. `width` returns the number of weights per column;
 * `isSensitive` is true if the solver slows down as soon as a column is not centred.
 */
export function addStandardization<Values extends Options, Facts extends AnyFacts>(
  train: Train<Values, Facts>,
  width: (data: Samples, options: Values) => number,
  isSensitive: (options: Values) => boolean = () => false,
): Train<Values, Facts> {
  return async (session, request) => {
    const { data, options, from } = request;
    const distance = centringThresholds[isSensitive(options) ? 'sensitive' : 'others'];
    const scaling = await fitScaling(session, request, distance);
    if (scaling === undefined) return train(session, request);
    const transform = writeScaling(session.host.arena, data, scaling);
    const layout = { ...transform, centres: scaling.centres, width: width(data, options) };
    const shifts = [...scaling.centres].map(([j, x]) => [j, x * scaling.factors[j]!] as const);
    const result = await withScaledRows(session, data, transform, (scaled) =>
      train(session, {
        ...request,
        data: { ...scaled, shifts },
        options: { ...options, standardize: false },
        ...(from && { from: convertModel(session, from, layout) }),
      }),
    );
    restoreWeights(session, data, result, layout);
    const saved = options.standardize && saveFactors(data, scaling.factors);
    return { ...result, facts: { ...result.facts, ...saved } };
  };
}
