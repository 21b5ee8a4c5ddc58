// Fits models to rows: the common part of all classes.
import { tellingTexts } from '../../jobs/telling-columns.ts';
import { withRows } from '../../jobs/input.ts';
import type { Labelling, Samples } from '../../engine/dataset/dataset.ts';
import type { Chooser } from '../../models/auto/model.ts';
import type { Defined } from '../../models/core/define.ts';
import { refuseNumbers } from '../../models/core/labels.ts';
import type { Session } from '../../models/core/model.ts';
import type { Metrics, ModelOptions, OptionTable } from '../../models/core/options.ts';
import { selectRowColumns } from '../../models/core/row-columns.ts';
import { savedWanted, withWanted } from '../../jobs/wanted.ts';
import { extractPreprocessing } from '../../data/preprocessing.ts';
import { optionsOf, withDefaults, type FitOptions } from './estimator.ts';
import { findWarmStart, requestFrom, takeOut, type Fitted } from './fitted.ts';
import { onGiven, type Given, type Placed } from './given.ts';
import { labelFacts, type AnyLabel } from './labels.ts';
import { warnOfUnits } from './units.ts';
import { explainOrigin } from '../../models/core/origin.ts';

export type Learner = Defined<Samples, OptionTable>;

/** @throws ERR_CONFIG if a classifier gets a numeric target, and its `…Regressor` class should be used instead */
function checkTask({ name, table }: Pick<Learner, 'name' | 'table'>, data: Samples): void {
  if (!('task' in table)) return;
  const words = name.split('-').map((word) => word.charAt(0).toUpperCase() + word.slice(1));
  refuseNumbers(data, `${words.join('')}Regressor`);
}

type Asked = {
  readonly fit: FitOptions;
  readonly labels: Labelling;
  readonly options: ModelOptions;
  readonly data: Samples;
};

/** Reads the validation rows for early stopping, if the option `validation` names their file. */
async function validationFor(
  session: Session,
  { coded, groupBy }: Learner,
  { fit: { table }, labels, options, data }: Asked,
): Promise<Samples | undefined> {
  if (options['validation'] === undefined) return undefined;
  const { readBeside } = await import('../../jobs/validation.ts');
  const group = groupBy?.(options);
  const how = {
    labels,
    ...(coded && { coded }),
    ...(table && { table }),
    ...(group !== undefined && { group }),
  };
  return readBeside(session, how, { options, data });
}

/** A model, its options, and the rows that it learns from. */
type Learning = {
  readonly model: Learner;
  readonly options: ModelOptions;
  readonly placed: Placed;
  /** Metrics that are known before the training. */
  readonly metrics?: Metrics;
};

/** Chooses the best model for the rows, and reads the rows as this model needs them. */
async function chosenFor(
  session: Session,
  { choose }: Chooser,
  { fit, options, placed }: Omit<Learning, 'model'> & { readonly fit: FitOptions },
): Promise<Learning> {
  const { again = placed } = placed;
  const termsOf = ({ coded }: Pick<Learner, 'coded'>) => (coded === true ? again : placed);
  const request = { ...requestFrom(session.host, fit), data: placed.data, options };
  const { model, metrics, ...chosen } = await choose(session, {
    ...request,
    rowsFor: (own) => Promise.resolve(termsOf(own).data),
  });
  return {
    model,
    options: withDefaults(model.options, chosen.options),
    placed: { ...termsOf(model), data: chosen.data },
    metrics,
  };
}

async function learn(
  session: Session,
  { model, options, placed, metrics }: Learning,
  { fit, labels }: { readonly fit: FitOptions; readonly labels: Labelling },
): Promise<Fitted> {
  const { host } = session;
  const late = tellingTexts(host.arena, placed.data);
  const read = { ...placed.read, warnings: [...placed.read.warnings, ...late] };
  const data = await withWanted(
    placed.data,
    { arena: host.arena },
    savedWanted(findWarmStart(fit, model.name)),
  );
  const reading = withRows(session, { input: { label: 'last' }, data });
  const validation = await validationFor(session, model, { fit, labels, options, data });
  const request = { ...requestFrom(host, fit), data, validation, options };
  const outcome = await model.train(reading, request);
  const scored = { ...outcome, metrics: { ...outcome.metrics, ...metrics } };
  return { ...takeOut(host, scored, { fit, options, read }), code: model };
}

/** A warm start standardizes if its model did. */
function inheritScaling(saved: Fitted | undefined) {
  return saved?.options['standardize'] === true ? { standardize: true } : {};
}

/** Classes of a warm start's model keep their types, also if the batch lacks them. */
function keepLabelTypes(saved: Fitted | undefined, classes: readonly AnyLabel[]) {
  const known = saved?.facts['labels'] as readonly AnyLabel[] | undefined;
  return classes.map((label, k) => known?.[k] ?? label);
}

/** @throws ERR_CONFIG for invalid shapes or values, ERR_ABORTED when the signal fires */
export async function fitRows(
  model: Learner | Chooser,
  fit: FitOptions,
  given: Given,
  labels: Labelling,
): Promise<Fitted> {
  const saved = given.targets === undefined ? findWarmStart(fit, model.name) : undefined;
  const options = optionsOf(model, { ...inheritScaling(saved), ...fit });
  const how = {
    ...(saved && { like: extractPreprocessing('samples', saved), extend: true, compared: true }),
    labels,
    table: fit.table,
    coded: model.coded,
    group: model.groupBy?.(options),
    ...selectRowColumns(model, options),
    needsOrigin: explainOrigin(model, options),
    ...(Array.isArray(given.targets) && { several: given.targets as readonly string[] }),
  };
  const terms = { ...how, ...('choose' in model && { again: { ...how, coded: true } }) };
  return onGiven({ job: 'fit', options: fit }, given, terms, async (session, placed) => {
    const { data, classes } = placed;
    if (saved === undefined) {
      if (labels === 'class') checkTask(model, data);
      warnOfUnits(model, fit, { arena: session.host.arena, data });
    }
    const learning =
      'choose' in model
        ? await chosenFor(session, model, { fit, options, placed })
        : { model, options, placed };
    const fitted = await learn(session, learning, { fit, labels });
    return { ...fitted, facts: { ...fitted.facts, ...labelFacts(keepLabelTypes(saved, classes)) } };
  });
}
