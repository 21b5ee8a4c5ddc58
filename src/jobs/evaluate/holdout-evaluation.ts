// Evaluates a training on unseen rows: test files, or a held-out part of the training rows.
import { getMessage, SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { collective } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import {
  countCells,
  countRecords,
  type Dataset,
  type Samples,
} from '../../engine/dataset/dataset.ts';
import { iterateParts } from '../../engine/dataset/rows/parts.ts';
import { toOperatingPoint, type ThresholdSpec } from '../../models/metrics/operating-point.ts';
import { evaluateModel, hasReport } from '../../models/core/evaluate/evaluate.ts';
import type {
  Model,
  Session,
  TrainedModel,
  TrainOutcome,
  TrainRequest,
} from '../../models/core/model.ts';
import { measureHoldout, evaluateHoldout } from './holdout.ts';
import type { TrainJob } from '../job.ts';
import { countLeakedRows, evaluateHarderSplits } from './harder-splits.ts';
import type { OperatingPoint } from '../../models/metrics/positive-class.ts';
import type { HoldoutSpec, HoldoutEvaluation } from './holdout-types.ts';

/** Any trainable model. Whether it can read the data is checked elsewhere. */
type AnyTrainable = Pick<
  Model<Samples>,
  'name' | 'labels' | 'labelsBy' | 'noProbabilities' | 'predict' | 'evaluate'
>;

type HoldoutInput = {
  readonly model: AnyTrainable;
  readonly request: TrainRequest<never>;
  readonly heldBack: HoldoutSpec | undefined;
};

/** Like `HoldoutInput`, but before `auto` has chosen the model. */
type HoldoutCheckInput = Omit<HoldoutInput, 'model'> & {
  readonly model: Pick<AnyTrainable, 'noProbabilities'>;
};

/** The reason why no rows can be held out, whatever the data is; undefined if there is no such reason. */
function findHoldoutBlocker(
  world: Pick<World, 'size'>,
  from: TrainedModel | undefined,
): string | undefined {
  if (world.size > 1) return 'the rows are sharded across several hosts';
  return from && 'the warm-start model may have been trained on them';
}

/** The reason why no rows of this data can be held out; undefined if some can. */
function findDataBlocker(
  { world }: Session,
  { request }: Pick<HoldoutInput, 'request'>,
): Message | undefined {
  const data = request.data as Dataset;
  const reason = findHoldoutBlocker(world, request.from);
  if (reason !== undefined) return reason;
  if (data.spill !== undefined) {
    if (data.kind !== 'samples') return 'the data is on disk';
    if (data.groups ?? data.times) return msg`--group and --time need the rows in memory`;
  }
  const count = countRecords(data);
  return count < limits.holdoutRowsMin ? `there are only ${count}` : undefined;
}

/** The reason why an operating point cannot be computed. */
function findThresholdBlocker({ model, request }: HoldoutCheckInput): Message | undefined {
  const { classes = [] } = request.data as Partial<Samples>;
  if (classes.length !== 2) return 'they are for binary classification';
  const reason = model.noProbabilities;
  return typeof reason === 'function' ? reason(request.options) : reason;
}

/** @throws ERR_CONFIG if there is a reason why no rows can be held out */
function throwIfBlocked(reason: Message | undefined): void {
  if (reason === undefined) return;
  const cannot = 'cannot hold out rows for a test set';
  throw new SystemError('ERR_CONFIG', msg`${cannot}: ${reason}\npass a test set with --test FILE`);
}

/** If the user asked to hold out rows, checks that this is possible before the data is read. @throws ERR_CONFIG */
export function checkHoldoutAllowed(
  holdout: HoldoutSpec | undefined,
  world: World,
  from: TrainedModel | undefined,
): void {
  if (holdout?.asked === true) throwIfBlocked(findHoldoutBlocker(world, from));
}

/** A warning if --time gives no test set. */
export function formatUnusedTimeWarning(
  { apart }: Pick<TrainJob, 'apart'>,
  world: Pick<World, 'size'>,
  from?: TrainedModel,
): Message | undefined {
  const reason = apart?.time && findHoldoutBlocker(world, from);
  return (
    reason && msg`--time gives no test set, because ${reason}; pass later rows with --test FILE`
  );
}

/** Checks before a long training that its evaluation will be possible. @throws ERR_CONFIG */
export function checkEvaluationPossible(
  session: Session,
  input: HoldoutCheckInput,
  thresholdSpec: ThresholdSpec | undefined,
): void {
  const rule = thresholdSpec && findThresholdBlocker(input);
  if (rule !== undefined) {
    throw new SystemError('ERR_CONFIG', msg`--threshold and --cost need probabilities: ${rule}`);
  }
  if (input.heldBack?.asked === true) throwIfBlocked(findDataBlocker(session, input));
}

/** The model metadata for the requested threshold. With --cost, the held-out evaluation may find a better one. */
export function createThresholdMetadata(
  input: HoldoutCheckInput,
  thresholdSpec: ThresholdSpec | undefined,
): { readonly operatingPoint?: OperatingPoint } {
  if (thresholdSpec === undefined || findThresholdBlocker(input) !== undefined) return {};
  return {
    operatingPoint: toOperatingPoint((input.request.data as Samples).classes, thresholdSpec),
  };
}

/** True if rows have labels, and predictions are classes or numbers. */
async function predictsLabels(
  session: Session,
  outcome: TrainOutcome,
  { model, request }: HoldoutInput,
) {
  if ((request.data as Dataset).kind !== 'samples') return false;
  if (!hasReport(model, request.options, request.data)) return false;
  if ('targets' in outcome.trained.facts) return true;
  for (const [, row] of iterateParts(session.host, request.data as Samples, 1)) {
    const predictions = await model.predict(session, outcome.trained, row, {
      probabilities: false,
    });
    return predictions.kind === 'classes' || predictions.kind === 'numbers';
  }
  return false;
}

type TimedHoldoutInput = HoldoutInput & {
  readonly thresholdSpec: ThresholdSpec | undefined;
  readonly trainingMs: number;
  readonly checkpointer: Session['checkpointer'];
};

/** Evaluates a classifier or regressor on held-out rows, if the user asked for it or it is quick. */
async function evaluateLabelled(
  session: Session,
  { trainingMs, thresholdSpec, checkpointer, ...input }: TimedHoldoutInput,
  how: HoldoutSpec,
): Promise<HoldoutEvaluation | undefined> {
  const request = input.request as unknown as TrainRequest<Samples>;
  const isLong = trainingMs > limits.holdoutMs || countCells(request.data) > limits.holdoutCellsMax;
  if (!how.asked && isLong) return undefined;
  const trial = { model: input.model as unknown as Model<Samples>, request };
  const result = await evaluateHoldout(
    { ...session, checkpointer },
    { ...trial, how, wish: thresholdSpec },
  );
  if (result === undefined) return undefined;
  const { report } = result;
  // Up to three more trials may follow, each about as long as the training.
  const canAffordMore =
    !isLong && 3 * trainingMs <= limits.holdoutMs && request.data.spill === undefined;
  const harderSplit =
    canAffordMore && report
      ? await evaluateHarderSplits(session, { ...trial, randomSplit: report })
      : undefined;
  return { from: 'held back', ...result, ...(harderSplit && { harderSplit }) };
}

/** True for ratings and labelled documents that train quickly. Other data is held out only on request. */
function isQuickToEvaluate({ model, request, trainingMs }: TimedHoldoutInput): boolean {
  const data = request.data as Dataset;
  if (data.kind === 'samples' || trainingMs > limits.holdoutMs) return false;
  if (data.kind === 'ratings') return data.count <= limits.holdoutCellsMax;
  return model.labels === 'class' && data.nonzeros <= limits.holdoutCellsMax;
}

/** Evaluates a training on held-out data. The model already exists, so errors do not end the run. */
async function evaluateOnHoldout(
  session: Session,
  outcome: TrainOutcome,
  input: TimedHoldoutInput,
): Promise<HoldoutEvaluation | undefined> {
  const { heldBack: how, request, checkpointer } = input;
  if (how === undefined || findDataBlocker(session, input) !== undefined) return undefined;
  // A user's program is evaluated only on request: a rerun would repeat its output, and it may be unable to predict.
  if (!how.asked && 'program' in outcome.trained.facts) return undefined;
  try {
    if (await predictsLabels(session, outcome, input)) {
      return await evaluateLabelled(session, input, how);
    }
    if (!how.asked && !isQuickToEvaluate(input)) return undefined;
    const model = input.model as unknown as Model<Samples>;
    const trial = { model, request: request as unknown as TrainRequest<Samples>, how };
    return { from: 'held back', ...(await measureHoldout({ ...session, checkpointer }, trial)) };
  } catch (error) {
    session.signal.throwIfAborted();
    if (!(error instanceof SystemError)) throw error;
    if (how.asked)
      session.warn(msg`could not evaluate the model on held-out rows: ${getMessage(error)}`);
    return undefined;
  }
}

/** Counts the test rows that are also training rows, if that is quick. Call it before training scales the rows. */
export async function countTestOverlap(
  session: Session,
  data: Dataset,
  test: Dataset | undefined,
): Promise<number | undefined> {
  if (data.kind !== 'samples' || test?.kind !== 'samples') return undefined;
  if (countCells(data) + countCells(test) > limits.holdoutCellsMax) return undefined;
  const isInMemory = data.spill === undefined && test.spill === undefined;
  const hosts = await collective(session.world, 'in memory', (comm) => comm.allGather(isInMemory));
  return hosts.every(Boolean) ? countLeakedRows(session, data, test) : undefined;
}

/** Evaluates the model on held-out rows and on test files. */
export async function evaluateTraining(
  session: Session,
  outcome: TrainOutcome,
  {
    testData,
    names,
    leakedRows,
    ...input
  }: TimedHoldoutInput & {
    /** See `countTestOverlap`. */
    readonly leakedRows: number | undefined;
    /** Data of --test, unless it has been evaluated already. */
    readonly testData: Dataset | undefined;
    readonly names?: readonly string[];
  },
): Promise<HoldoutEvaluation | undefined> {
  const result = await evaluateOnHoldout(session, outcome, input);
  if (testData === undefined) return result;
  const { operatingPoint: saved } = outcome.trained.facts;
  const point = result?.operatingPoint ?? saved;
  const facts = { ...outcome.trained.facts, ...(point && { operatingPoint: point }) };
  const trained = { ...outcome.trained, facts };
  const evaluation = await evaluateModel(session, input.model, trained, testData as Samples);
  return {
    from: 'files',
    ...(leakedRows !== undefined && { overlapRows: leakedRows }),
    ...(names !== undefined && { files: names }),
    ...evaluation,
    ...(point && { operatingPoint: point }),
  };
}
