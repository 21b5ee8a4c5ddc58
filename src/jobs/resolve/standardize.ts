// Decides whether to standardise columns. Table columns have different units: a salary is not more important than an
// age because its numbers are larger. Tables are standardised by default, unless
// --C, --alpha or --lambda gives a penalty in the columns' units, or --eps or --cluster-selection-epsilon a radius.
import { msg } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import {
  hasUniformScale,
  computeMeanAndStdDev,
  warnIfScalesDiffer,
} from '../../models/core/parallel/moments.ts';
import { arePixels } from '../../models/core/prepare/pixels.ts';
import { chooseRangeFactor, sampleExtent } from '../../models/core/prepare/range-factor.ts';
import { applyChoice } from './choice.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';

type Context = Omit<DefaultsContext<unknown>, 'reload' | 'readAlone'>;

const penaltyOptions = ['C', 'lambda', 'alpha'];
const radiusOptions = ['eps', 'cluster-selection-epsilon'];

/** The given option whose value is meant for unscaled columns. With an RBF kernel, the penalty is on weights of rows. */
function findUnscaledOption({ typed, model }: Context, options: ModelOptions) {
  if (model.comparesRows === true)
    return typed.find((name) => radiusOptions.includes(name) && options[name] !== 0);
  return typed.find((name) => penaltyOptions.includes(name) && options['kernel'] !== 'rbf');
}

/** True if no option decides the scaling. Centring would change the directions that the cosine and the inner product compare. */
export const isScalingOpen = (context: Context, options: ModelOptions): boolean =>
  !context.typed.includes('standardize') &&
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
  const isFixed = context.keepsScaling === true || context.typed.includes('standardize');
  const isInherited = setup.settings?.['standardize']?.by === 'warm-start';
  if (setup.options['standardize'] !== false || isFixed || isInherited) return setup;
  const { arena } = context.session.host;
  const mark = arena.mark();
  const standardize = await chooseStandardize(context, setup.options, setup.read.data);
  arena.release(mark);
  return applyChoice(setup, { source: 'rule', by: 'standardize', options: { standardize } });
}

/** These follow the scale of the data by themselves, and a search refits with the unscaled penalty that they find. */
const relativePenaltyOptions = ['lambda-ratio', 'alpha-ratio', 'path', 'cv'];
/** A column's squares then sum to less than a billionth of the default penalty, which leaves a constant model. */
const minPenalizedSize = 2 ** -15;

async function needsMatrixScaling(context: Context, options: ModelOptions, data: Samples) {
  const { session, request, typed } = context;
  if (typed.includes('standardize') || options['kernel'] === 'rbf') return false;
  // A warm start keeps the scaling of its model.
  if (request.from) return request.from.options?.['standardize'] === true;
  const isRelative = typed.some(
    (name) => relativePenaltyOptions.includes(name) && options[name] !== 0,
  );
  if (isRelative || !isScalingOpen(context, options)) return false;
  const { spread, size } = await sampleExtent(session, data);
  // The typical row decides what is huge: standardizing by an outlier would hide the other rows.
  return chooseRangeFactor({ spread, size: spread }) < 1 || (size > 0 && size < minPenalizedSize);
}

/** A matrix is used as it is, unless its values are so tiny or huge that a linear model's default penalty is useless. */
export async function withMatrixScaling<Read extends { readonly data: Dataset }>(
  context: Context,
  setup: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const { data } = setup.read;
  const isMatrix = data.kind === 'samples' && data.schema === undefined;
  if (!isMatrix || !(await needsMatrixScaling(context, setup.options, data))) return setup;
  return applyChoice(setup, { source: 'rule', by: 'standardize', options: { standardize: true } });
}
