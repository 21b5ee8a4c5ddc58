// Warns if a trained model does worse on its own training rows than the best constant. A small sample of the rows clears
// nearly every model; a larger one decides about the others.
import { isInt32Array } from '../../../base/built-ins.ts';
import { collective } from '../../../base/collective.ts';
import { maxBy, sumBy } from '../../../base/lists.ts';
import { msg } from '../../../base/message.ts';
import { createPrng } from '../../../base/prng.ts';
import { singleHostWorld } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { withTarget } from '../../../engine/dataset/targets.ts';
import { readPositiveClass } from '../../metrics/positive-class.ts';
import { takeSamplesInSteps } from '../holdout/subset.ts';
import type { Model, Session, TrainedModel, TrainOutcome, TrainRequest } from '../model.ts';
import { resolveOptions, type ModelOptions } from '../options/options.ts';
import type { ClassPredictions, NumberPredictions } from '../predict/predictions.ts';
import { classWeightOption, listClassWeights } from '../prepare/class-weights.ts';
import { readLabels, readTrueLabels } from '../prepare/read-labels.ts';
import { countWeights } from '../prepare/sample-weights.ts';
import { hasEndedEarly } from '../train/run.ts';
import { fetchLocalModel, hasReport } from './evaluate.ts';
import { evaluateInSteps } from './evaluator.ts';
import type { EvaluableModel } from './evaluate.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachInSteps, type Steps } from '../../../base/steps.ts';
import { traits } from '../../traits/by-model.ts';

const sampleRows = [200, 20_000] as const;
/** A model without any signal is as good as the constant only up to its smoothing and its held-out rows. */
const margin = 1.02;

type Fitted = {
  readonly model: EvaluableModel<Samples> & Pick<Model<Samples>, 'averagesLabels'>;
  readonly trained: TrainedModel;
  readonly data: Samples;
  readonly options: ModelOptions;
};

/** `value`: the predicted number, or the loss of the predicted classes. */
type ScoredRow = readonly [label: number, weight: number, value: number, exposure: number];
type Sample = Pick<NumberPredictions, 'loss'> & {
  readonly rows: readonly ScoredRow[];
  readonly hasProbabilities?: boolean;
};
type Comparison = { readonly name: string; readonly own: number; readonly constant: number };

/** About `count` of this host's rows, equally many of each class, and the weight that each stands for. */
function* drawRows({ host: { arena } }: Session, data: Samples, count: number) {
  const [labels, weights] = [readLabels(arena, data), countWeights(arena, data)];
  const hasClasses = isInt32Array(labels);
  const sizes = new Float64Array(hasClasses ? data.classes.length : 1);
  if (hasClasses) for (let row = 0; row < labels.length; row++) sizes[labels[row]!]!++;
  else sizes[0] = labels.length;
  const steps = sizes.map((size) => Math.ceil((size * sizes.length) / count));
  const { below } = createPrng(data.first);
  const [rows, shares]: [number[], number[]] = [[], []];
  const skips = steps.map((step) => below(step || 1));
  yield* forEachInSteps(labels.length, 4, (row) => {
    const k = hasClasses ? labels[row]! : 0;
    if (skips[k]!-- !== 0) return;
    skips[k] = steps[k]! - 1;
    rows.push(row);
    shares.push(steps[k]! * (weights?.[row] ?? 1));
  });
  return { rows, shares };
}

/** The log loss of a row; without probabilities, 1 for an error. */
function scoreClass({ classes, best, probabilities }: ClassPredictions, row: number, k: number) {
  if (probabilities === undefined) return Number(best[row] !== k);
  return -Math.log(Math.max(probabilities[row * classes.length + k]!, Number.EPSILON));
}

async function scoreSample(session: Session, fitted: Fitted, count: number): Promise<Sample> {
  const [{ host, world }, { model, trained, data }] = [session, fitted];
  const { rows, shares } = await runCooperatively(
    drawRows(session, data, count / world.size),
    undefined,
  );
  const sample =
    world.size === 1 && rows.length === data.rows
      ? data
      : await runCooperatively(takeSamplesInSteps(host.arena, data, rows), undefined);
  const local = await fetchLocalModel(session, model, trained, sample);
  if (rows.length === 0) return { rows: [] };
  const alone = { ...session, world: singleHostWorld(host.threads) };
  const predictions = await model.predict(alone, local, sample, { probabilities: true });
  const labels = Array.from(readTrueLabels(host.arena, sample));
  if (predictions.kind === 'numbers') {
    const { values, exposures, loss } = predictions;
    const scored = labels.map((y, i) => [y, shares[i]!, values[i]!, exposures?.[i] ?? 1] as const);
    return { rows: scored, ...(loss && { loss }) };
  }
  if (predictions.kind !== 'classes') return { rows: [] };
  return {
    rows: labels.map((k, i) => [k, shares[i]!, scoreClass(predictions, i, k), 1]),
    hasProbabilities: predictions.probabilities !== undefined,
  };
}

const isCustom = ({ facts }: TrainedModel) => 'customObjective' in facts;

/** The classes weigh as they did in the training. */
function compareClasses({ rows, hasProbabilities }: Sample, { data, options, trained }: Fitted) {
  const [sizes, losses] = [data.classes.map(() => 0), data.classes.map(() => 0)];
  for (const [k, weight, loss] of rows) {
    sizes[k]! += weight;
    losses[k]! += weight * loss;
  }
  // A custom objective may weigh the classes in any way. For some weights, the model then beats every constant.
  if (
    isCustom(trained) &&
    sumBy(losses.map((loss, k) => Math.exp(-loss / sizes[k]!) || 0)) * margin >= 1
  )
    return undefined;
  const given = resolveOptions(classWeightOption, options).classWeight;
  const [positive, positiveWeight] =
    options['scale-pos-weight'] === undefined
      ? [1, Number(options['positive-weight'] ?? 1)]
      : [readPositiveClass(data), Number(options['scale-pos-weight'])];
  const factors = (
    given === 'balanced' ? sizes.map((size) => 1 / size) : listClassWeights(given, data.classes)
  ).map((factor, k) => (sizes[k] === 0 ? 0 : factor * (k === positive ? positiveWeight : 1)));
  const weighted = sizes.map((size, k) => size * factors[k]!);
  const total = sumBy(weighted);
  const shares = weighted.map((size) => size / total);
  const own = sumBy(losses.map((loss, k) => factors[k]! * loss)) / total;
  return hasProbabilities
    ? { name: 'log loss', own, constant: sumBy(shares, (p) => p && -p * Math.log(p)) }
    : { name: 'error rate', own, constant: 1 - maxBy(shares) };
}

function* compareNumbers({ rows, loss }: Sample, fitted: Fitted): Steps<Comparison | undefined> {
  const { trained } = fitted;
  if (isCustom(trained) && loss === undefined) {
    // A custom objective may aim at any quantile: that which its predictions cover.
    const covered = sumBy(rows, ([y, weight, value]) => weight * Number(y <= value));
    const quantile = Math.min(0.99, Math.max(0.01, covered / sumBy(rows, (row) => row[1])));
    const first = yield* compareNumbers({ rows, loss: { kind: 'quantile', quantile } }, fitted);
    if (!first || first.own <= margin * first.constant) return undefined;
  }
  const read = (field: number) => new Float64Array(rows.map((row) => row[field]!));
  // The losses of these models grow linearly, so their constant is the median.
  const isRobust =
    traits[trained.model]?.isRobust ?? Reflect.get(trained.facts, 'loss') === 'huber';
  const ownLoss = isRobust ? ({ kind: 'quantile', quantile: 0.5 } as const) : loss;
  const numbers = { kind: 'numbers', values: read(2), ...(ownLoss && { loss: ownLoss }) } as const;
  const exposures = new Float32Array(read(3));
  const report = yield* evaluateInSteps({ ...numbers, exposures }, read(0), read(1));
  if (report?.kind !== 'numbers') return undefined;
  return report.loss
    ? { name: 'loss', own: report.loss.value, constant: report.loss.baseline }
    : { name: 'RMSE', own: report.rmse, constant: report.baseline.rmse };
}

async function compareOnSample(session: Session, fitted: Fitted, count: number) {
  const { arena } = session.host;
  const mark = arena.mark();
  const local = await scoreSample(session, fitted, count);
  arena.release(mark);
  const samples = await collective(session.world, 'constant', (comm) => comm.allGather(local));
  const rows = samples.flatMap((each) => each.rows);
  const sample = { ...samples.find((each) => each.rows.length > 0), rows };
  if (fitted.data.labels === 'class') return compareClasses(sample, fitted);
  return runCooperatively(compareNumbers(sample, fitted), undefined);
}

function chooseRemedy({ trained, options }: Fitted) {
  if (isCustom(trained))
    return msg`check the sign of the gradients and the link of the custom objective, or lower --learning-rate`;
  if (options['learning-rate'] !== undefined) return msg`lower --learning-rate`;
  return Reflect.get(trained.facts, 'distribution') === 'gaussian'
    ? 'it assumes normal, independent features: take the logarithm of those with heavy tails, drop redundant ones, or use trees'
    : 'try other options or another model';
}

/** `subject`: how the message names the model. */
async function checkTarget(session: Session, fitted: Fitted, subject: string): Promise<void> {
  const { model, trained, data } = fitted;
  if (!hasReport(model, trained.facts, data)) return;
  let comparison: Comparison | undefined;
  for (const count of sampleRows) {
    comparison = await compareOnSample(session, fitted, count);
    if (!comparison?.constant || !(comparison.own > margin * comparison.constant)) return;
  }
  const { name, own, constant } = comparison!;
  const [ownText, constantText] = [own, constant].map((value) => Number(value.toPrecision(3)));
  const finding = `${subject} is worse than a constant on its training rows: ${name} ${ownText} against ${constantText}`;
  session.warn(msg`${finding}; ${chooseRemedy(fitted)}`, 'WORSE_THAN_CONSTANT');
}

/** All hosts must call this. */
export async function warnIfWorseThanConstant(
  session: Session,
  { model, request }: Pick<Fitted, 'model'> & { readonly request: TrainRequest<Samples> },
  { trained, converged, beatsConstant }: TrainOutcome,
): Promise<void> {
  const { data, options, from } = request;
  if (model.purpose === 'patterns' || model.averagesLabels) return;
  // A custom algorithm need not predict.
  if ('program' in trained.facts) return;
  // The constant is among the models that a converged solver has beaten, unless it had to add margins.
  const isBeaten = converged === true && options['fit-intercept'] !== false;
  const hasWon = isBeaten || (beatsConstant === true && data.targets === undefined);
  if (hasWon && trained.facts.baseMargin === undefined) return;
  // An update is not meant to fit a small batch as well as that batch's own mean does.
  if (from !== undefined && data.rows < sampleRows[0]) return;
  if (data.labels === 'none' && data.targets === undefined) return;
  if (await hasEndedEarly(session)) return;
  if (data.targets === undefined)
    return checkTarget(session, { model, trained, data, options }, 'the model');
  const { splitTargets } = await import('../save/targets.ts');
  for (const { name, trained: own } of splitTargets(trained)) {
    const target = data.targets.find((each) => each.name === name);
    const fitted = target && { model, trained: own, data: withTarget(data, target), options };
    if (fitted) await checkTarget(session, fitted, `the model of "${name}"`);
  }
}
