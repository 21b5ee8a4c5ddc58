// Limits the update of a model whose training converges to the optimum of its batch, wherever it starts. Such a fit alone
// would forget the earlier rows.
//
//   the batch may include the earlier rows, or the call changes the model     the fit replaces the saved model
//   the batch lacks classes (evidence.ts)                                     the batch's share of the step towards the fit
//   validation rows show a clear gain (evidence.ts)                           the step towards the fit that validates best
//   otherwise                                                                 the batch's share of that step
import { collective } from '../../../base/collective.ts';
import { SystemError } from '../../../base/errors.ts';
import { minBy, sumBy } from '../../../base/lists.ts';
import { msg } from '../../../base/message.ts';
import { singleHostWorld } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { iterateParts } from '../../../engine/dataset/rows/parts.ts';
import type { Split } from '../../splits/attributes.ts';
import { createFeasibleSplits } from '../../splits/splitter.ts';
import { createRowLoss } from '../evaluate/row-losses.ts';
import { openDivision } from '../holdout/division.ts';
import { muteSession, withFoldModel } from '../holdout/fold-model.ts';
import { createSplitUnits } from '../holdout/subset.ts';
import { countTrialFolds, trialShare } from '../holdout/trial-folds.ts';
import type { Model, Session, TrainedModel } from '../model.ts';
import { resolveOptions } from '../options/options.ts';
import type { ClassPredictions, NumberPredictions } from '../predict/predictions.ts';
import { classWeightOptions, resolveClassWeights } from '../prepare/class-weights.ts';
import { readLabels } from '../prepare/read-labels.ts';
import { balancedWeights } from '../prepare/row-columns.ts';
import { countWeights, readClassTotals, weightOf } from '../prepare/sample-weights.ts';
import { hasEndedEarly } from '../train/run.ts';
import type { Axes, PartialUpdate, UpdateStart } from './axes.ts';
import { findRateShifts } from './class-rates.ts';
import {
  addSeenWeight,
  computeBatchShare,
  hasOneClass,
  lacksClasses,
  sayShare,
  showsChange,
} from './evidence.ts';
import { keepAbsentClasses, measureColumnUnits } from './keep-absent.ts';
import { poolStats } from './pool-stats.ts';
import { findChangedOption } from './saved-options.ts';

type Batch = Omit<UpdateStart, 'classWeights'> & {
  readonly model: Model<Samples>;
  readonly axes: Axes;
};
type Update = Batch & UpdateStart;

/** The shares of the update that are tried, besides the batch's own. */
const steps = [1, 0.5, 0.25];

/** Column means that differ by less, in standard deviations, are those of the same rows. */
const meanTolerance = 1e-4;

/** Undefined if a model has no statistics of its columns. */
function haveSameMeans({ seen: saved }: TrainedModel['facts'], { seen }: TrainedModel['facts']) {
  if (saved === undefined || seen === undefined) return undefined;
  return seen.means.every(
    (mean, j) => Math.abs(mean - saved.means[j]!) <= meanTolerance * seen.deviations[j]!,
  );
}

/** The weight of the earlier rows. Of the models of earlier releases, only a few have counted them. */
const readEarlierWeight = ({ facts }: TrainedModel) =>
  facts.seenWeight ?? (facts['rows'] as number | undefined);

/** True if the batch may be all rows so far, as when a training continues. */
function mayIncludeEarlierRows(request: Update['request'], fitted: TrainedModel): boolean {
  if (lacksClasses(request)) return false;
  const { from, data } = request;
  const { facts, settings } = from!;
  const [earlier, weight] = [readEarlierWeight(from!), Math.fround(weightOf(data))];
  const areSame = haveSameMeans(facts, fitted.facts);
  if (earlier === undefined) return areSame === true;
  // The statistics of a limited update are not always those of all its rows.
  const isComparable = weight === earlier && (settings?.options['updateShare']?.value ?? 1) === 1;
  return isComparable ? areSame !== false : weight >= earlier;
}

/** A small batch has chance shares of the classes, so those of the earlier rows count too. */
function listClassFactors({ request, rows, from: { facts } }: Batch): ArrayLike<number> {
  const { options, data } = request;
  const given = resolveClassWeights(resolveOptions(classWeightOptions, options), data);
  if (given !== 'balanced') return given;
  const { seen, seenWeight = 0 } = facts;
  const classTotals = readClassTotals(facts);
  return balancedWeights(
    rows.map(
      (count, k) => count + (classTotals?.[k] ?? seenWeight * (seen?.classes?.[k]?.share ?? 0)),
    ),
  );
}

/** The mean loss of the predictions for the rows of all hosts, with the weights of the training. */
async function measureLabelLoss(
  session: Session,
  { model, request: { options }, classWeights }: Update,
  { trained, rows }: { readonly trained: TrainedModel; readonly rows: Samples },
): Promise<number> {
  const { host, world } = session;
  const alone = { ...session, world: singleHostWorld(host.threads) };
  const isMedian = model.predictsMedian?.(options) === true;
  const local = { loss: 0, weight: 0 };
  for (const [, part] of rows.spill ? iterateParts(host, rows) : [[0, rows] as const]) {
    const [labels, weights] = [readLabels(host.arena, part), countWeights(host.arena, part)];
    if (labels.length === 0) continue;
    const predictions = await model.predict(alone, trained, part, { probabilities: true });
    const { of } = createRowLoss(
      predictions as ClassPredictions | NumberPredictions,
      labels,
      isMedian,
    );
    for (let i = 0; i < labels.length; i++) {
      const weight =
        (weights?.[i] ?? 1) * (rows.classes.length > 0 ? classWeights[labels[i]!]! : 1);
      local.loss += weight * of(i);
      local.weight += weight;
    }
  }
  const all = await collective(world, 'update loss', (comm) => comm.allGather(local));
  // Rounding removes the bits that depend on the number of hosts.
  return Math.fround(sumBy(all, ({ loss }) => loss) / sumBy(all, ({ weight }) => weight));
}

async function measureLoss(
  session: Session,
  update: Update,
  { trained, rows }: { readonly trained: TrainedModel; readonly rows: Samples },
): Promise<number> {
  const { measureLoss: measure, readLoss } = update.axes.refit!;
  if (readLoss) return Math.fround(readLoss(await update.model.evaluate(session, trained, rows)));
  return measure?.(session, trained, rows) ?? measureLabelLoss(session, update, { trained, rows });
}

/** The saved model, for a model that cannot keep a part of an update. */
const keepSaved = (
  _: Session,
  { from: { model, facts, tensors } }: PartialUpdate,
): TrainedModel => ({ model, facts, tensors });

async function keepShare(
  session: Session,
  update: Update,
  part: Pick<PartialUpdate, 'data' | 'fitted' | 'share'>,
): Promise<TrainedModel> {
  const { axes, from, request, rows, newClasses } = update;
  const { blend = keepSaved } = axes.refit!;
  const trained = await blend(session, { ...update, ...part });
  const omitsClass = lacksClasses(request) && !hasOneClass(request);
  if (!omitsClass && !(newClasses.length > 0 && rows.includes(0))) return trained;
  // The batch says that an absent class is rarer, but nothing of its boundary. A new class would even take its rows.
  const { tensors } = trained;
  const units = await measureColumnUnits(session, part.data, axes);
  keepAbsentClasses(session.host.arena, { from, tensors }, { ...update, units });
  if (!omitsClass || request.options['fit-intercept'] === false) return trained;
  if (axes.shiftScores) return matchClassRates(session, update, { ...part, fitted: trained });
  return blend(session, { ...update, ...part, from: { ...from, tensors }, lowersAbsent: true });
}

/** The validation loss at each share of the update. */
type FoldLosses = { readonly rows: number; readonly losses: ReadonlyMap<number, number> };

async function validate(
  outer: Session,
  update: Update,
  shares: readonly number[],
): Promise<readonly FoldLosses[]> {
  const session = muteSession(outer);
  const { model, request } = update;
  const { interval: _, ...options } = request.options;
  const trial = { model, request: { ...request, options, isTrial: true as const } };
  const count = await countTrialFolds(session, request);
  const size = count > 1 ? { folds: 1 / trialShare } : { share: trialShare };
  const { split, take } = await openDivision(session, trial, (data) =>
    createSplitUnits(session.host.arena, data),
  );
  const splits = await split((rows) =>
    createFeasibleSplits(rows, { ...size, randomState: request.randomState }),
  );
  const score = (fold: Split) => async (fitted: TrainedModel, heldOut: Samples) => {
    const data = await take(fold.train);
    const models: TrainedModel[] = [];
    for (const share of shares)
      models.push(share === 1 ? fitted : await keepShare(session, update, { data, fitted, share }));
    // On disk, the training rows have replaced the held-out ones.
    const rows = heldOut.spill ? await take(fold.holdout) : heldOut;
    const losses = new Map<number, number>();
    for (const [i, trained] of models.entries())
      losses.set(shares[i]!, await measureLoss(session, update, { trained, rows }));
    return { rows: rows.rows, losses };
  };
  const folds: FoldLosses[] = [];
  for (const fold of splits.slice(0, count))
    folds.push(await withFoldModel(session, trial, { ...fold, take }, score(fold)));
  return folds;
}

/** A batch may be too small to be split, or to train on a part of it. */
function ignoreRefusal(thrown: unknown): readonly FoldLosses[] {
  const refusals = ['ERR_CONFIG', 'ERR_DATA'];
  if (thrown instanceof SystemError && refusals.includes(thrown.code)) return [];
  throw thrown;
}

async function chooseShare(session: Session, update: Update): Promise<number> {
  const { request, axes } = update;
  const { blend, weighsEarlierRows, isLogLoss = request.data.classes.length > 0 } = axes.refit!;
  const own = blend ? computeBatchShare(request) : 0;
  const larger = blend ? steps.filter((step) => step > own) : [1];
  const least = weighsEarlierRows ? own : 0;
  const shares = [...new Set([...larger, own, least])];
  if (lacksClasses(request) || (await hasEndedEarly(session))) return own;
  const folds = await validate(session, update, shares).catch(ignoreRefusal);
  const sumLosses = (share: number) =>
    sumBy(folds, ({ rows, losses }) => rows * losses.get(share)!);
  const best = shares.find((share) => sumLosses(share) === minBy(shares.map(sumLosses), Number));
  const validations = folds.map(({ rows, losses }) => {
    return { rows, before: losses.get(least)!, after: losses.get(best ?? least)! };
  });
  if (showsChange(request, validations, isLogLoss)) return best!;
  const share = sumLosses(own) <= sumLosses(least) ? own : least;
  sayShare(session, share);
  return share;
}

/** Gives the classes their rates after an update that is limited to `share`. All hosts must call this. */
export async function matchClassRates(
  session: Session,
  batch: Batch,
  { fitted, share }: { readonly fitted: TrainedModel; readonly share: number },
): Promise<TrainedModel> {
  const { model, request, from, axes, rows } = batch;
  if (axes.shiftScores === undefined || rows.length === 0 || share === 0 || share === 1)
    return fitted;
  const shiftScores = (shifts: readonly number[]) =>
    axes.shiftScores!(session.host.arena, fitted, shifts);
  const shifts = await findRateShifts(session, {
    data: request.data,
    share,
    learningRate: request.options['learning-rate'] as number | undefined,
    classWeights: listClassFactors(batch),
    from,
    predict: (own, trained, part) => model.predict(own, trained, part, { probabilities: true }),
    shiftScores,
  });
  return shiftScores(shifts);
}

/** Returns the model to save, and the share of the update that it has, unless `fitted` needs no limit. All hosts must call this. */
export async function limitUpdate(
  session: Session,
  batch: Batch,
  fitted: TrainedModel,
): Promise<{ readonly trained: TrainedModel; readonly updateShare?: number }> {
  const { model, request, axes } = batch;
  const { data, from, options } = request;
  const [earlier, weight] = [readEarlierWeight(from!) ?? Infinity, weightOf(data)];
  const { seen } = fitted.facts;
  const poolSeen = (share: number) => seen && { seen: poolStats(batch, seen, share) };
  if (axes.refit === undefined) {
    const isNew = earlier < Infinity && !mayIncludeEarlierRows(request, fitted);
    const pooled = isNew && poolSeen(weight / (earlier + weight));
    return {
      trained: { ...fitted, facts: { ...addSeenWeight(request), ...fitted.facts, ...pooled } },
    };
  }
  const whole = { ...fitted, facts: { ...fitted.facts, ...addSeenWeight({ data }) } };
  if (request.isTrial || mayIncludeEarlierRows(request, fitted)) return { trained: whole };
  const changed = hasOneClass(request) ? undefined : findChangedOption(model, from!, options);
  if (changed !== undefined) {
    const rule = msg`warm start: --${changed} differs from that of the saved model`;
    if (weight < earlier)
      session.warn(msg`${rule}, so the model is fitted to this batch alone; train on all rows`);
    return { trained: whole };
  }
  const update = { ...batch, classWeights: data.classes.length > 0 ? listClassFactors(batch) : [] };
  const updateShare = await chooseShare(session, update);
  if (updateShare === 1) return { trained: whole, updateShare };
  const blended = await keepShare(session, update, { data, fitted, share: updateShare });
  const { seenWeight: _, ...facts } = blended.facts;
  // A larger step than the batch's share has forgotten some of the earlier rows.
  const all = Math.min(earlier + weight, weight / updateShare);
  const pooled = {
    ...(all < Infinity && { seenWeight: Math.fround(all) }),
    ...poolSeen(updateShare),
  };
  return { trained: { ...blended, facts: { ...facts, ...pooled } }, updateShare };
}
