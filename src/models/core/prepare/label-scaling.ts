// Makes a regression model independent of its labels' offset, and gives it their scale (data/label-scaling.ts).
// `defineModel` wraps every model in this, so a model only sees labels near 0, and takes its defaults from
// `labelScale` of its data. Predictions and explanations get the offset back, in float64.
import { toOptionText } from '../../../base/option-text.ts';
import { collective } from '../../../base/collective.ts';
import { msg } from '../../../base/message.ts';
import type { LabelScaling, Samples, Target } from '../../../engine/dataset/dataset.ts';
import { readBlockLabels } from '../../../data/exact-labels.ts';
import {
  findRoundedMedian,
  fitLabelScaling,
  fitLogLinkScaling,
  sampleLabels,
} from '../../../data/label-scaling.ts';
import { withLabelsAt, withTarget } from '../../../engine/dataset/targets.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Explainer } from '../../explain/explanation.ts';
import { countLocalRows } from '../parallel/rows.ts';
import { getLabelOffset } from './label-offset.ts';
import { shiftPredictions } from '../predict/predictions.ts';
import type { Model, Session, TrainedModel, TrainRequest } from '../model.ts';
import { hasLogLink } from '../options/regression-loss.ts';
import { getReplayed } from '../settings/settings.ts';
import { isUserCode } from '../options/forms.ts';

/** Rows that the scaling is fitted on. Huber's δ starts at the scale, so it is worth the time to sort more. */
const SAMPLE_ROWS = { usual: 10_000, huber: 100_000 };

/** Copies the labels minus `offset` as f32, and returns their address. */
function storeShiftedLabels(arena: Arena, data: Samples, offset: number): number {
  const at = arena.allocate(countLocalRows(data) * 4 + 16);
  let to = at / 4;
  for (const block of data.blocks) {
    const labels = readBlockLabels(arena, data, block);
    for (let row = 0; row < labels.length; row++) arena.f32[to++] = labels[row]! - offset;
  }
  return at;
}

/** The rows with the scaling, and with their labels minus its offset. The given rows do not change. */
function applyScaling(arena: Arena, data: Samples, scaling: LabelScaling): Samples {
  const offset = getLabelOffset(scaling);
  if (offset === 0 || data.labels !== 'number') return { ...data, ...scaling };
  const blocks = withLabelsAt(data.blocks, storeShiftedLabels(arena, data, offset));
  return { ...data, ...scaling, blocks };
}

/** The scaling of the label, or of each numeric target by its name. */
type Scalings = {
  readonly label?: LabelScaling;
  readonly targets?: ReadonlyMap<string, LabelScaling>;
};

function applyScalings(arena: Arena, data: Samples, { label, targets }: Scalings): Samples {
  if (label !== undefined) return applyScaling(arena, data, label);
  const scaleTarget = (target: Target): Target => {
    const scaling = targets?.get(target.name);
    if (scaling === undefined) return target;
    if (scaling.labelOffset === undefined) return { ...target, scaling };
    const { exact: _, ...rest } = target;
    const address = storeShiftedLabels(arena, withTarget(data, target), scaling.labelOffset);
    return { ...rest, scaling, place: address };
  };
  return { ...data, ...(data.targets && { targets: data.targets.map(scaleTarget) }) };
}

/** The offset of a training that cannot choose one, and the option that causes it. */
function findFixedOffset(request: TrainRequest<Samples>) {
  const { options, from } = request;
  const { loss, task } = options;
  // These models depend on where 0 is.
  if (hasLogLink(loss)) return { offset: 0, cause: msg`--loss ${toOptionText(loss)}` };
  if (isUserCode(loss)) return { offset: 0, cause: 'a custom objective' };
  if (options['fit-intercept'] === false) return { offset: 0, cause: msg`--no-fit-intercept` };
  if (options['intercept-scaling'] !== undefined)
    return { offset: 0, cause: msg`--intercept-scaling` };
  if (task === 'ranking') return { offset: 0, cause: msg`--task ranking` };
  if (from !== undefined) return { offset: getLabelOffset(from.facts), cause: msg`--warm-start` };
  if (options['criterion'] === 'poisson') return { offset: 0, cause: msg`--criterion poisson` };
  const offset = getReplayed(request, 'labelOffset');
  return typeof offset === 'number' ? { offset, cause: msg`the setting labelOffset` } : undefined;
}

/** Fits the scaling of one numeric label. `whole`: every host has all rows. */
async function fitScaling(
  session: Session,
  request: TrainRequest<Samples>,
  whole: boolean,
): Promise<LabelScaling> {
  const { data, options } = request;
  const size = options['loss'] === 'huber' ? SAMPLE_ROWS.huber : SAMPLE_ROWS.usual;
  const { arena } = session.host;
  const sample = await (whole
    ? sampleLabels(arena, data, { size, gather: (local) => Promise.resolve([local]) })
    : collective(session.world, 'labels', ({ gather }) =>
        sampleLabels(arena, data, { size, gather }),
      ));
  const fixed = findFixedOffset(request);
  if (fixed === undefined) return fitLabelScaling(sample);
  const median = findRoundedMedian(sample, fixed.offset);
  if (median !== undefined) {
    const what = `labels near ${Number(median.toPrecision(6))} lose precision as 32-bit floats`;
    session.warn(msg`${what}, because ${fixed.cause} rules out a fitted offset: train without it`);
  }
  return hasLogLink(options['loss'])
    ? fitLogLinkScaling(sample)
    : fitLabelScaling(sample, fixed.offset);
}

async function fitScalings(
  session: Session,
  request: TrainRequest<Samples>,
  whole: boolean,
): Promise<Scalings> {
  const { data, from } = request;
  if (data.targets === undefined) {
    // A warm start keeps the scale of its model, and so its defaults.
    const labelScale = from?.facts.labelScale;
    const fitted = await fitScaling(session, request, whole);
    return { label: { ...fitted, ...(labelScale !== undefined && { labelScale }) } };
  }
  const targets = new Map<string, LabelScaling>();
  for (const target of data.targets.filter(({ labels }) => labels === 'number')) {
    const single = { ...request, data: withTarget(data, target) };
    targets.set(target.name, await fitScaling(session, single, whole));
  }
  return { targets };
}

/** The scale that a training will find, for defaults that are derived before it. All hosts must call this. */
export async function measureLabelScale(
  session: Session,
  request: TrainRequest<Samples>,
): Promise<Pick<LabelScaling, 'labelScale'>> {
  const { label } = await fitScalings({ ...session, warn() {} }, request, false);
  return label?.labelScale === undefined ? {} : { labelScale: label.labelScale };
}

/** The fields of a scaling that are saved. */
const toMetadata = ({ labelMedian: _, ...facts }: LabelScaling = {}) => facts;

function addMetadata(trained: TrainedModel, { label, targets }: Scalings): TrainedModel {
  const { facts } = trained;
  if (targets === undefined) return { ...trained, facts: { ...facts, ...toMetadata(label) } };
  const each = facts.targets!.map((target) => ({
    ...target,
    facts: { ...target.facts, ...toMetadata(targets.get(target.name)) },
  }));
  return { ...trained, facts: { ...facts, targets: each } };
}

function shiftExplainer(explainer: Explainer, offset: number): Explainer {
  const { mean, intercept } = explainer;
  return {
    ...explainer,
    mean: mean + offset,
    ...(intercept !== undefined && { intercept: intercept + offset }),
    ...(explainer.curveOf && {
      curveOf: (field) =>
        explainer.curveOf!(field).map((point) => ({ ...point, score: point.score + offset })),
    }),
    async sharesOf(row) {
      const shares = await explainer.sharesOf(row);
      return { ...shares, mean: shares.mean + offset };
    },
  };
}

const hasNumericLabels = ({ labels, targets = [] }: Samples): boolean =>
  labels === 'number' || targets.some((target) => target.labels === 'number');

export function withLabelScaling(model: Model<Samples>): Model<Samples> {
  const train: Model<Samples>['train'] = async (session, request) => {
    if (!hasNumericLabels(request.data)) return model.train(session, request);
    const scalings = await fitScalings(session, request, model.whole === true);
    const scale = (rows: Samples) => applyScalings(session.host.arena, rows, scalings);
    const { data, validation } = request;
    const { arrived } = session;
    const outcome = await model.train(
      { ...session, arrived: arrived && ((trained) => arrived(addMetadata(trained, scalings))) },
      { ...request, data: scale(data), validation: validation && scale(validation) },
    );
    return { ...outcome, trained: addMetadata(outcome.trained, scalings) };
  };
  const explain: Model<Samples>['explain'] = async (session, trained, request) => {
    const explainer = await model.explain!(session, trained, request);
    const offset = getLabelOffset(trained.facts);
    return explainer && offset !== 0 ? shiftExplainer(explainer, offset) : explainer;
  };
  return {
    ...model,
    ...(model.explain && { explain }),
    train,
    predict: async (session, trained, data, options) =>
      shiftPredictions(await model.predict(session, trained, data, options), trained.facts),
    evaluate(session, trained, data) {
      const scaling = { labelOffset: getLabelOffset(trained.facts) };
      return model.evaluate(session, trained, applyScaling(session.host.arena, data, scaling));
    },
  };
}
