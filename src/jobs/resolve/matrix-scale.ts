// The default penalty of a linear model on a matrix or a sparse file. It is scikit-learn's, which presumes values of an
// ordinary scale: it leaves a constant model of tiny values, and does not restrain one of huge values.
//
// Beyond the ordinary range the columns are standardized, by their nonzero values. At its edge the penalty is converted to
// their new unit, so that the model stays the same. Within one octave it then moves to the default of a table.
//
// An L1 penalty drops the columns of small units first. So a lasso's own default always has a dense matrix standardized, and
// scikit-learn's defaults, a path and C = 1, have it standardized if the scales are uneven.
import { maxBy } from '../../base/lists.ts';
import { collective } from '../../base/collective.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import { computeMeanAndStdDev } from '../../models/core/parallel/moments.ts';
import { measureLabelScale } from '../../models/core/prepare/label-scaling.ts';
import { sampleRowDistance } from '../../models/core/prepare/range-factor.ts';
import type { DefaultsContext } from './data-defaults-types.ts';

type Context = Omit<DefaultsContext<unknown>, 'reload' | 'readAlone'>;

/**
 * `minLength`: of the vector of the columns' standard deviations; it is 1 for normalized rows. Data is huge if all
 * deviations exceed `maxSmallest`, or one exceeds `maxLargest`. A target with a deviation of up to `maxTarget` is always ordinary.
 */
const ordinary = {
  minLength: 2 ** -3,
  maxSmallest: 2 ** 10,
  maxLargest: 2 ** 28,
  maxTarget: 2 ** 7,
} as const;

/** The largest ratio of two deviations at which scales are even. The words of a sparse matrix differ more, and share a unit. */
const maxScaleRatio = { dense: 10, sparse: 100 } as const;

/** The smallest and the largest deviation of the columns that vary, by their nonzero values. All hosts must call this. */
async function measureDeviations({ session }: Context, data: Samples) {
  const { arena } = session.host;
  const mark = arena.mark();
  const { deviations, totalVariance } = await computeMeanAndStdDev(session, data, true);
  arena.release(mark);
  let [smallest, largest] = [Infinity, 0];
  for (const deviation of deviations) {
    if (deviation > 0 && deviation < smallest) smallest = deviation;
    if (deviation > largest) largest = deviation;
  }
  return { smallest, largest, totalVariance };
}

/** `octaves`: how far the scale is beyond the ordinary range. `unit`: the deviation nearest to 1. All hosts must call this. */
async function measureScale(context: Context, data: Samples, isNeeded: boolean) {
  const { session } = context;
  // A sample spares most data the pass over all rows, and keeps an outlier from making the other rows huge.
  const own = await sampleRowDistance(session, data);
  const samples = await collective(session.world, 'matrix scale', (comm) => comm.allGather(own));
  const mayBeHuge = samples.some(({ gap }) => gap > ordinary.maxSmallest / 2);
  const mayBeTiny = samples.some(({ distance }) => distance < 3 * ordinary.minLength);
  if (!isNeeded && !mayBeHuge && !mayBeTiny) return { octaves: 0, unit: 1 };
  const { smallest, largest, totalVariance } = await measureDeviations(context, data);
  if (largest === 0) return { octaves: 0, unit: 1 };
  const excess = Math.max(
    ordinary.minLength / Math.sqrt(totalVariance),
    maxBy(mayBeHuge ? [smallest / ordinary.maxSmallest, largest / ordinary.maxLargest] : []),
  );
  return {
    octaves: Math.max(0, Math.log2(excess)),
    unit: Math.min(largest, Math.max(1, smallest)),
  };
}

type Training = { readonly data: Samples; readonly options: ModelOptions };

/** The default penalty of a table. Undefined if an option sets the penalty, or if it follows the scale by itself. */
async function findTablePenalty(
  { session, model, request, classRules }: Context,
  { data, options }: Training,
) {
  const labels =
    data.labels === 'number' && (await measureLabelScale(session, { ...request, data, options }));
  const training = { data: { ...data, ...labels }, options, isWarmStart: false, isRescaled: true };
  const defaults = (classRules?.scalePenalty ?? model.scalePenalty)?.(training, 1) ?? {};
  const name = ['C', 'alpha'].find((each) => each in defaults);
  return name === undefined ? undefined : { name, value: Number(defaults[name]) };
}

/** With `LinearSVR`'s C = 1, each row pulls a weight by about 1 at most, which cannot reach targets of a larger spread. */
async function reachTargets(context: Context, training: Training) {
  const { data, options } = training;
  const hasFixedPull =
    options['loss'] === 'epsilon_insensitive' && context.classRules?.deriveOptions;
  const table = hasFixedPull && (await findTablePenalty(context, training));
  const excess = table ? table.value / Math.max(ordinary.maxTarget, data.rows / 4) : 0;
  if (!table || excess <= 1) return undefined;
  return { C: Number((table.value ** Math.min(1, Math.log2(excess))).toPrecision(3)) };
}

/** The penalty for standardized columns. Empty if it stays as it is. */
async function convertPenalty(
  context: Context,
  training: Training,
  { octaves, unit }: Readonly<Record<'octaves' | 'unit', number>>,
): Promise<ModelOptions> {
  const table = await findTablePenalty(context, training);
  if (table === undefined) return {};
  const [{ name, value: ofTable }, { classRules }, { options }] = [table, context, training];
  const usual = classRules?.deriveOptions ? 1 : ofTable;
  const power = (2 - Number(options['l1-ratio'] ?? 0)) * (name === 'C' ? 1 : -1);
  const share = Math.min(1, octaves);
  const value = (usual * unit ** power) ** (1 - share) * ofTable ** share;
  // The last digits of a deviation depend on the number of hosts.
  return value === usual ? {} : { [name]: Number(value.toPrecision(3)) };
}

/** True if the units of the columns would decide which of them a default L1 penalty keeps. */
async function selectsByUnits(context: Context, { data, options }: Training): Promise<boolean> {
  const { hasRelativePenalty = false } = context.model;
  if (Number(options['l1-ratio'] ?? hasRelativePenalty) === 0) return false;
  const isSparse = data.storage === 'csr';
  if (hasRelativePenalty && !isSparse && !(Number(options['path']) > 0)) return true;
  const { smallest, largest } = await measureDeviations(context, data);
  return largest > maxScaleRatio[isSparse ? 'sparse' : 'dense'] * smallest;
}

/** The options that suit the scale of the data; undefined if it is used as it is. `isOpen`: no option sets the penalty. */
export async function chooseMatrixScaling(
  context: Context,
  training: Training,
  isOpen: boolean,
): Promise<ModelOptions | undefined> {
  const { from } = context.request;
  // A warm start keeps the scaling of its model.
  if (from && from.options?.['standardize'] !== true) return reachTargets(context, training);
  if (!from && !isOpen && context.classRules?.isUnregularized !== true) return undefined;
  if (isOpen && (await selectsByUnits(context, training))) {
    const penalty = await convertPenalty(context, training, { octaves: 1, unit: 1 });
    // A relative penalty is solved on plain deviations.
    const scalesNonzeros = from
      ? from.options?.['scales-nonzeros'] === true
      : context.model.hasRelativePenalty !== true;
    return { standardize: true, 'scales-nonzeros': scalesNonzeros, ...penalty };
  }
  if (!from && !context.model.scalePenalty) return undefined;
  const scale = await measureScale(context, training.data, from !== undefined);
  if (!from && scale.octaves === 0) return reachTargets(context, training);
  const penalty = await convertPenalty(context, training, scale);
  const scalesNonzeros = !from || from.options?.['scales-nonzeros'] === true;
  return { standardize: true, 'scales-nonzeros': scalesNonzeros, ...penalty };
}
