// Base margins: a number for each row that is added to the model's raw score, in training and in every prediction.
// `defineModel` wraps the models that have the option in this. The rows bring their margins as `Samples.offsets`, or in
// the column that the saved model names, and a prediction without them is an error.
//
//   identity link   the model learns label − margin, and sees no margins; they are added to its predictions here
//   other links     the model gets them as `Samples.offsets`, as it gets the logarithms of exposures
import { SystemError, throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { allocateExactLabels, readExactLabels } from '../../../data/exact-labels.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { loadColumn } from '../../../engine/dataset/rows/columns.ts';
import { allocateRowValues } from '../../../engine/dataset/rows/row-values.ts';
import { withLabelsAt } from '../../../engine/dataset/targets.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Model, Session, TrainedModel, TrainRequest } from '../model.ts';
import type { BaseMargin, SharedFacts } from '../model/facts.ts';
import { isUserCode } from '../options/forms.ts';
import { text } from '../options/options.ts';
import { hasLogLink } from '../options/regression-loss.ts';
import { shiftNumbers } from '../predict/predictions.ts';
import { storeFloats, viewOffsets } from './row-columns.ts';

export const baseMarginOption = {
  baseMargin: text(
    'column with an offset that is added to the raw score; predictions need it too',
    {
      placeholder: 'COLUMN',
    },
  ),
};

/** The exponential of a larger margin is beyond the range of 32-bit floats. */
const maxLogMargin = 80;

const identityLosses: readonly unknown[] = [undefined, 'squared_error', 'huber', 'quantile'];

/** The margins of this host's rows. `subject`: how a message names the rows. @throws ERR_CONFIG, ERR_DATA if they have none */
export async function loadBaseMargins(
  arena: Arena,
  data: Samples,
  { name, column, isLogarithm }: BaseMargin,
  subject = 'each row',
): Promise<Float64Array> {
  const margins =
    viewOffsets(arena, data) ??
    (column === undefined ? undefined : new Float64Array(await loadColumn(arena, data, column)));
  const rule = `the model was trained with base margins, so ${subject} needs one`;
  if (margins === undefined) {
    const remedy =
      name === undefined ? 'pass a list as the option baseMargin' : `add the column "${name}"`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, got none: ${remedy}`);
  }
  if (margins.includes(NaN)) {
    const count = margins.filter(Number.isNaN).length;
    throw new SystemError(
      'ERR_DATA',
      msg`${rule} in the column "${name}"; ${count} of ${margins.length} rows have no number there`,
    );
  }
  const far = isLogarithm && margins.find((margin) => Math.abs(margin) > maxLogMargin);
  if (far === undefined) return margins;
  const limit = msg`with a log link, --base-margin is a logarithm, from -${maxLogMargin} to ${maxLogMargin}`;
  throw new SystemError(
    'ERR_DATA',
    msg`${limit}; got ${far}: take the logarithm, or use --exposure`,
  );
}

const attachMargins = (arena: Arena, data: Samples, margins: Float64Array): Samples => ({
  ...data,
  offsets: data.offsets ?? allocateRowValues(arena, margins),
});

/** The rows as the model inside gets them. */
function applyMargins(
  arena: Arena,
  data: Samples,
  margins: Float64Array,
  { shiftsLabels }: BaseMargin,
): Samples {
  if (!shiftsLabels) return attachMargins(arena, data, margins);
  const { offsets: _, ...rows } = data;
  const labels = readExactLabels(arena, data);
  for (let row = 0; row < labels.length; row++) labels[row]! -= margins[row]!;
  const blocks = withLabelsAt(
    data.blocks,
    storeFloats(arena, new Float32Array(labels)),
    allocateExactLabels(arena, labels),
  );
  return { ...rows, blocks, hasResidualLabels: true };
}

/** @throws ERR_CONFIG for a training that cannot take margins */
function checkTraining({ data, options }: TrainRequest<Samples>): void {
  const { targets, classes } = data;
  if (targets !== undefined)
    throwConfigError(
      msg`--base-margin needs one target, got ${targets.length}: train a model for each`,
    );
  if (classes.length > 2) {
    const rule = msg`--base-margin is one number for each row, so it needs two classes`;
    throwConfigError(msg`${rule}, got ${classes.length}: train each class against the rest`);
  }
  const loss = isUserCode(options['loss'])
    ? 'a custom objective'
    : hasLogLink(options['loss']) && 'a log link';
  if (options['interval'] !== undefined && loss)
    throwConfigError(
      msg`with ${loss}, --interval and --base-margin are mutually exclusive: remove one of them`,
    );
  if (options['updates'] === 'independent' && classes.length > 0)
    throwConfigError(msg`--base-margin needs --updates joint`);
}

/** Undefined if the rows have no margins. */
function describeMargins({ data, options }: TrainRequest<Samples>): BaseMargin | undefined {
  const { offsets, exposureColumn, marginColumn: column, labels } = data;
  if (offsets === undefined || exposureColumn !== undefined) return undefined;
  const { 'base-margin': name, loss, task } = options;
  const isIdentity = labels === 'number' && task !== 'ranking' && identityLosses.includes(loss);
  return {
    ...(typeof name === 'string' && { name }),
    ...(column !== undefined && { column }),
    ...(isIdentity && { shiftsLabels: true }),
    ...(hasLogLink(loss) && { isLogarithm: true }),
  };
}

/** The parameters of a model mean nothing without its margins, and it must have learned nothing from their column. @throws ERR_CONFIG */
function checkWarmStart({ baseMargin: saved }: SharedFacts, given: BaseMargin | undefined): void {
  const [before, now] = [saved, given].map((margin) => {
    if (margin === undefined) return 'none';
    return margin.column === undefined ? 'a list' : `the column "${margin.name}"`;
  });
  if (before !== now)
    throwConfigError(
      msg`a warm start needs a --base-margin like that of its model, ${before}; got ${now}`,
    );
}

function wrapTraining(model: Model<Samples>): Model<Samples>['train'] {
  return async (session, request) => {
    const baseMargin = describeMargins(request);
    if (request.from !== undefined) checkWarmStart(request.from.facts, baseMargin);
    if (baseMargin === undefined) return model.train(session, request);
    checkTraining(request);
    const [{ arena }, { arrived }] = [session.host, session];
    const prepare = async (rows: Samples, subject?: string) => {
      const margins = await loadBaseMargins(arena, rows, baseMargin, subject);
      const applied = applyMargins(arena, rows, margins, baseMargin);
      // A custom metric gets the whole labels and predictions, so it needs the margins beside residual labels.
      return isUserCode(request.options['eval-metric'])
        ? attachMargins(arena, applied, margins)
        : applied;
    };
    const mark = (trained: TrainedModel) => ({
      ...trained,
      facts: { ...trained.facts, baseMargin },
    });
    const outcome = await model.train(
      { ...session, arrived: arrived && ((trained) => arrived(mark(trained))) },
      {
        ...request,
        data: await prepare(request.data),
        test: request.test && (await prepare(request.test, 'each test row')),
        validation:
          request.validation && (await prepare(request.validation, 'each validation row')),
      },
    );
    return { ...outcome, trained: mark(outcome.trained) };
  };
}

export function withBaseMargins<M extends Model<Samples>>(model: M): M {
  const prepare = async (
    { host: { arena } }: Session,
    { facts: { baseMargin } }: TrainedModel,
    data: Samples,
  ) => {
    if (baseMargin === undefined) return { rows: data };
    const margins = await loadBaseMargins(arena, data, baseMargin);
    return {
      rows: applyMargins(arena, data, margins, baseMargin),
      shifts: baseMargin.shiftsLabels && margins,
    };
  };
  const wrapped: Pick<Model<Samples>, 'train' | 'predict' | 'evaluate' | 'explain'> = {
    train: wrapTraining(model),
    async predict(session, trained, data, options) {
      const { rows, shifts } = await prepare(session, trained, data);
      const predictions = await model.predict(session, trained, rows, options);
      return shifts ? shiftNumbers(predictions, (row) => shifts[row]!) : predictions;
    },
    evaluate: async (session, trained, data) =>
      model.evaluate(session, trained, (await prepare(session, trained, data)).rows),
    async explain(session, trained, request) {
      const explainer = await model.explain!(session, trained, request);
      const { baseMargin, classes = [], schema } = trained.facts;
      if (explainer === undefined || baseMargin === undefined) return explainer;
      // A margin is added to the log odds of the second class.
      const sign = classes.length > 0 && request.one === 0 ? -1 : 1;
      const load = async (rows: Samples) =>
        (await loadBaseMargins(session.host.arena, rows, baseMargin)).map(
          (margin) => sign * margin,
        );
      return {
        ...explainer,
        margin: { name: (schema?.named && baseMargin.name) || 'baseMargin', load },
      };
    },
  };
  return { ...model, ...wrapped };
}
