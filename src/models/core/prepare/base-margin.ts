// Base margins: a number for each raw score of a row, which is added to it in training and in every prediction.
// `defineModel` wraps the models that have the option in this. The rows bring their margins as `Samples.offsets`, or in
// the column that the saved model names, and a prediction without them is an error. With two classes, a margin is the log odds
// of the second, as `decisionFunction` gives them.
//
//   identity link   the model learns label − margin, and sees no margins; they are added to its predictions here
//   other links     the model gets them as `Samples.offsets`, as it gets the logarithms of exposures
import { SystemError, throwConfigError } from '../../../base/errors.ts';
import { formatTruncatedList } from '../../../base/lists.ts';
import { msg } from '../../../base/message.ts';
import { allocateExactLabels, readExactLabels } from '../../../data/exact-labels.ts';
import { type Samples, listedExposure } from '../../../engine/dataset/dataset.ts';
import { loadColumn } from '../../../engine/dataset/rows/columns.ts';
import { allocateRowValues, interleaveColumns } from '../../../engine/dataset/rows/row-values.ts';
import { withLabelsAt } from '../../../engine/dataset/targets.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Explainer } from '../../explain/explanation.ts';
import type { Model, Session, TrainedModel, TrainRequest } from '../model.ts';
import type { BaseMargin, SharedFacts } from '../model/facts.ts';
import { isUserCode } from '../options/forms.ts';
import { text, withForm } from '../options/options.ts';
import { hasLogLink } from '../options/regression-loss.ts';
import { shiftNumbers } from '../predict/predictions.ts';
import { checkPositiveExposures, storeFloats, viewOffsets } from './row-columns.ts';
import { readPositiveClass } from '../../metrics/positive-class.ts';
import { readLabels } from './read-labels.ts';
import { countWeights } from './sample-weights.ts';
import { scanHosts } from '../parallel/host-scan.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps } from '../../../base/steps.ts';

export const baseMarginOption = {
  baseMargin: text(
    'column with an offset that is added to the raw score; predictions need it too',
    { placeholder: 'COLUMN' },
  ),
};

/** The same option, for a model that also takes more than two classes. */
export const classMarginsOption = {
  baseMargin: withForm(
    text(
      'column with an offset that is added to the raw score, or one for each of more than two classes, in their order; predictions need them too',
      { placeholder: 'COLUMNS' },
    ),
    'names',
  ),
};

/** The exponential of a larger margin is beyond the range of 32-bit floats. */
const maxLogMargin = 80;

const absentClassRemedy = 'train on rows of every class, also in each fold';

const identityLosses: readonly unknown[] = [undefined, 'squared_error', 'huber', 'quantile'];

async function loadColumns(arena: Arena, data: Samples, columns: readonly number[]) {
  const values: Float32Array[] = [];
  for (const column of columns) values.push(await loadColumn(arena, data, column));
  return interleaveColumns(values);
}

/** The margins of this host's rows, row by row. `subject`: how a message names the rows. @throws ERR_CONFIG, ERR_DATA unless they have all */
export async function loadBaseMargins(
  arena: Arena,
  data: Samples,
  { name, column, width = 1, isLogarithm, isNegated }: BaseMargin,
  subject = 'each row',
): Promise<Float64Array> {
  const margins =
    viewOffsets(arena, data) ??
    (column === undefined ? undefined : await loadColumns(arena, data, [column].flat()));
  const needed = width > 1 ? `one for each of its ${width} classes` : 'one';
  const rule = `the model was trained with base margins, so ${subject} needs ${needed}`;
  const place = `the column${width > 1 ? 's' : ''} "${name}"`;
  if (margins === undefined) {
    const remedy = name === undefined ? 'pass a list as the option baseMargin' : `add ${place}`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, got none: ${remedy}`);
  }
  if (data.offsets !== undefined && (data.offsetWidth ?? 1) !== width)
    throwConfigError(msg`${rule}, got ${data.offsetWidth ?? 1}`);
  if (margins.includes(NaN)) {
    const rows = new Set<number>();
    margins.forEach((margin, i) => Number.isNaN(margin) && rows.add(Math.floor(i / width)));
    throw new SystemError(
      'ERR_DATA',
      msg`${rule} in ${place}; ${rows.size} of ${margins.length / width} rows have no number there`,
    );
  }
  const far = isLogarithm && margins.find((margin) => Math.abs(margin) > maxLogMargin);
  if (far === undefined) return isNegated ? margins.map((margin) => -margin) : margins;
  const limit = msg`with a log link, --base-margin is a logarithm, from -${maxLogMargin} to ${maxLogMargin}`;
  throw new SystemError(
    'ERR_DATA',
    msg`${limit}; got ${far}: take the logarithm, or use --exposure`,
  );
}

const attachMargins = (arena: Arena, data: Samples, margins: Float64Array, width = 1): Samples => ({
  ...data,
  offsets:
    data.offsets && margins.byteOffset === data.offsets
      ? data.offsets
      : allocateRowValues(arena, margins),
  offsetWidth: width,
});

/** The rows as the model inside gets them. */
function applyMargins(
  arena: Arena,
  data: Samples,
  margins: Float64Array,
  { shiftsLabels, width }: BaseMargin,
): Samples {
  if (!shiftsLabels) return attachMargins(arena, data, margins, width);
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

/** @throws ERR_CONFIG unless the rows have a margin for each raw score of the model */
function checkWidth({ classes, offsetWidth: width = 1 }: Samples): void {
  if (classes.length <= 2) {
    if (width === 1) return;
    const task = classes.length === 0 ? 'a numeric target' : `the classes ${classes.join(' and ')}`;
    const rule = msg`with ${task}, --base-margin is one number for each row, got ${width}`;
    throwConfigError(
      classes.length === 0
        ? rule
        : msg`${rule}: give the log odds of ${classes.at(-1)}, or ${absentClassRemedy}`,
    );
  }
  if (width === classes.length) return;
  const rule = msg`--base-margin needs a number for each of the ${classes.length} classes of the training rows`;
  const remedy =
    width > classes.length ? `: remove those of other classes, or ${absentClassRemedy}` : '';
  throwConfigError(msg`${rule} (${formatTruncatedList(classes, 20)}), got ${width}${remedy}`);
}

/** @throws ERR_CONFIG for a training that cannot take margins */
function checkTraining({ data, options }: TrainRequest<Samples>): void {
  const { targets, classes } = data;
  if (targets !== undefined)
    throwConfigError(
      msg`--base-margin needs one target, got ${targets.length}: train a model for each`,
    );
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
  const { offsets, exposureColumn, marginColumns: columns, offsetWidth: width = 1, labels } = data;
  if (offsets === undefined || exposureColumn !== undefined) return undefined;
  const { 'base-margin': name, loss, task } = options;
  const isIdentity = labels === 'number' && task !== 'ranking' && identityLosses.includes(loss);
  return {
    ...(typeof name === 'string' && { name }),
    ...(columns && { column: width > 1 ? columns : columns[0]! }),
    ...(width > 1 && { width }),
    ...(isIdentity && { shiftsLabels: true }),
    ...(hasLogLink(loss) && { isLogarithm: true }),
  };
}

/** The parameters of a model mean nothing without its margins, and it must have learned nothing from their column. @throws ERR_CONFIG */
function checkWarmStart({ baseMargin: saved }: SharedFacts, given: BaseMargin | undefined): void {
  const [before, now] = [saved, given].map((margin) => {
    if (margin === undefined) return 'none';
    const { name, column, width } = margin;
    if (width === undefined) return column === undefined ? 'a list' : `the column "${name}"`;
    return column === undefined ? `a list for ${width} classes` : `the columns "${name}"`;
  });
  if (before !== now)
    throwConfigError(
      msg`a warm start needs a --base-margin like that of its model, ${before}; got ${now}`,
    );
}

/** So many standard errors show a correlation. */
export const clearCorrelation = 3;

/**
 * The correlation of the margins with the second of two classes, in standard errors. Undefined unless the first class is the
 * positive one. All hosts must call this.
 */
export async function correlateMargins(session: Session, data: Samples) {
  const hasMargins = data.offsets !== undefined && (data.offsetWidth ?? 1) === 1;
  if (!hasMargins || data.classes.length !== 2 || readPositiveClass(data) !== 0) return undefined;
  const { arena } = session.host;
  const margins = viewOffsets(arena, data)!;
  const [labels, weights] = [readLabels(arena, data), countWeights(arena, data)];
  const addRow = (sums: Float64Array) => (row: number) => {
    const [x, y] = [margins[row]!, labels[row]!];
    [1, x, y, x * x, x * y].forEach((term, i) => (sums[i]! += (weights?.[row] ?? 1) * term));
  };
  const { total } = await scanHosts(session.world, 5, (sums) =>
    runCooperatively(forEachInSteps(labels.length, cellCost, addRow(sums)), session.signal),
  );
  const [n = 0, x = 0, y = 0, xx = 0, xy = 0] = total;
  const correlation = (n * xy - x * y) / Math.sqrt((n * xx - x * x) * (n - y) * y);
  return correlation * Math.sqrt(n);
}

/** Another program's scores tend to be those of the positive class. */
async function warnOfReversedMargins(session: Session, data: Samples): Promise<void> {
  if (!(((await correlateMargins(session, data)) ?? 0) < -clearCorrelation)) return;
  const [first, second] = data.classes as [string, string];
  session.warn(
    msg`--base-margin is the log odds of "${second}", but rises with "${first}": if it is that class's log odds, negate it`,
  );
}

function wrapTraining(model: Model<Samples>): Model<Samples>['train'] {
  return async (session, request) => {
    const [given, saved] = [describeMargins(request), request.from?.facts];
    if (saved !== undefined) checkWarmStart(saved, given);
    if (saved?.exposure === listedExposure && request.data.exposureColumn === undefined)
      throwConfigError('a warm start needs exposures, like the training of its model');
    checkPositiveExposures(session.host.arena, request);
    if (given === undefined) return model.train(session, request);
    checkTraining(request);
    checkWidth(request.data);
    const isNegated = saved ? saved.baseMargin!.isNegated : request.negatesMargins;
    if (!isNegated && !request.isTrial) await warnOfReversedMargins(session, request.data);
    const baseMargin: BaseMargin = { ...given, ...(isNegated && { isNegated }) };
    const [{ arena }, { arrived }] = [session.host, session];
    const prepare = async (rows: Samples, subject?: string) => {
      const margins = await loadBaseMargins(arena, rows, baseMargin, subject);
      const applied = applyMargins(arena, rows, margins, baseMargin);
      // A custom metric gets the whole labels and predictions, so it needs the margins beside residual labels.
      return isUserCode(request.options['eval-metric'])
        ? attachMargins(arena, applied, margins, baseMargin.width)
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
        validation:
          request.validation && (await prepare(request.validation, 'each validation row')),
      },
    );
    return { ...outcome, trained: mark(outcome.trained) };
  };
}

/** The log odds of one class against the rest are not linear in the margins. Their effect is the change that they make last. */
async function explainClassMargins(
  rawScores: NonNullable<Explainer['rawScores']>,
  rows: Samples,
  { margins, width }: { readonly margins: Float64Array; readonly width: number },
): Promise<Float64Array> {
  const changes = new Float64Array(margins.length / width);
  await rawScores.forEach(rows, (row, scores) => {
    const shifted = scores.map((score, k) => score + margins[row * width + k]!);
    changes[row] = rawScores.toExplained(shifted) - rawScores.toExplained(scores);
  });
  return changes;
}

export function withBaseMargins(model: Model<Samples>): Model<Samples> {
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
  return {
    ...model,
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
      // A single margin is added to the log odds of the second class.
      const sign = classes.length > 0 && request.one === 0 ? -1 : 1;
      const load = async (rows: Samples) => {
        const margins = await loadBaseMargins(session.host.arena, rows, baseMargin);
        return baseMargin.width === undefined
          ? margins.map((margin) => sign * margin)
          : explainClassMargins(explainer.rawScores!, rows, { margins, width: baseMargin.width });
      };
      return {
        ...explainer,
        margin: { name: (schema?.named && baseMargin.name) || 'baseMargin', load },
      };
    },
  };
}
