// Decides whether to standardise columns. Table columns have different units: a salary is not more important than an
// age because its numbers are larger. Tables are standardised by default, unless
// --C, --alpha or --lambda gives a penalty in the columns' units, or --eps or --cluster-selection-epsilon a radius.
import { msg } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import {
  hasUniformScale,
  computeMeanAndStdDev,
  listVectorColumns,
  warnIfScalesDiffer,
} from '../../models/core/parallel/moments.ts';
import { arePixels } from '../../models/core/prepare/pixels.ts';
import { applyChoice } from './choice.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import { chooseMatrixScaling } from './matrix-scale.ts';
import { isFixed } from '../../models/core/settings/sources.ts';

type Context = Omit<DefaultsContext<unknown>, 'reload' | 'readAlone'>;

const penaltyOptions = ['C', 'lambda', 'alpha'];
const radiusOptions = ['eps', 'cluster-selection-epsilon'];

/** A replayed choice is not meant for unscaled values. */
const isGiven = ({ sources, request }: Context, name: string) =>
  isFixed(sources, name) && request.replayed?.options[name]?.by === undefined;

/** The given option whose value is meant for unscaled columns. With an RBF kernel, the penalty is on weights of rows. */
function findUnscaledOption(context: Context, options: ModelOptions) {
  const isSet = (name: string) => isGiven(context, name) && options[name] !== undefined;
  if (context.model.comparesRows === true)
    return radiusOptions.find((name) => isSet(name) && options[name] !== 0);
  return options['kernel'] === 'rbf' ? undefined : penaltyOptions.find(isSet);
}

/** True if no option decides the scaling. Centring would change the directions that the cosine and the inner product compare. */
export const isScalingOpen = (context: Context, options: ModelOptions): boolean =>
  !isGiven(context, 'standardize') &&
  findUnscaledOption(context, options) === undefined &&
  options['metric'] !== 'cosine' &&
  options['metric'] !== 'inner-product';

const hasUnits = (data: Dataset): data is Samples =>
  data.kind === 'samples' && data.image === undefined && data.scale === 1 && !hasUniformScale(data);

async function chooseStandardize(context: Context, options: ModelOptions, data: Dataset) {
  const { session, model, request } = context;
  const isOpen = isScalingOpen(context, options);
  // A warm start keeps the scaling of its model.
  const saved = request.from?.options?.['standardize'];
  if (typeof saved === 'boolean') return saved;
  if (!hasUnits(data)) return false;
  // A vector alone has one unit, which its distances keep.
  if (model.purpose === 'patterns' && listVectorColumns(data)[0]?.length === data.columns)
    return false;
  // Scaling would amplify the nearly constant pixels at the edges, which a model of distances cannot weigh down.
  if (isOpen) return !(model.purpose === 'patterns' && (await arePixels(session, data)));
  const option = findUnscaledOption(context, options);
  if (option === undefined) return false;
  const remedy = msg`--${option} depends on feature scales, which --standardize equalizes`;
  warnIfScalesDiffer(session, data, { ...(await computeMeanAndStdDev(session, data)), remedy });
  return false;
}

/** Resolves the option `standardize`, if the model has it and it is off by default. */
export async function withScaling<Read extends { readonly data: Dataset }>(
  context: Context,
  setup: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const isKept = context.keepsScaling === true || isGiven(context, 'standardize');
  const isInherited = setup.settings?.['standardize']?.by === 'warm-start';
  if (setup.options['standardize'] !== false || isKept || isInherited) return setup;
  if (isFixed(context.sources, 'standardize')) return withMatrixScaling(context, setup);
  const { arena } = context.session.host;
  const mark = arena.mark();
  const standardize = await chooseStandardize(context, setup.options, setup.read.data);
  arena.release(mark);
  const scaled = applyChoice(setup, {
    source: 'rule',
    by: 'standardize',
    options: { standardize },
  });
  return hasUnits(setup.read.data) ? scaled : withMatrixScaling(context, scaled);
}

/** Resolves the scaling of a linear model's matrix, which is used as it is unless its scale does not suit the default penalty. */
export async function withMatrixScaling<Read extends { readonly data: Dataset }>(
  context: Context,
  setup: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const { options, read } = setup;
  const { data } = read;
  const isMatrix = data.kind === 'samples' && data.schema === undefined && data.storage !== 'u8';
  if (
    !isMatrix ||
    !(context.model.scalePenalty ?? context.model.hasRelativePenalty) ||
    context.keepsScaling === true ||
    isGiven(context, 'standardize') ||
    options['kernel'] === 'rbf'
  )
    return setup;
  const isOpen = isScalingOpen(context, options);
  const chosen = await chooseMatrixScaling(context, { data, options }, isOpen);
  return chosen
    ? applyChoice(setup, { source: 'rule', by: 'standardize', options: chosen })
    : setup;
}
