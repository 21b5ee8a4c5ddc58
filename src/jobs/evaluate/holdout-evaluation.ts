// Evaluates a training on unseen rows: test files, or a held-out part of the training rows.
import { getMessage, SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { collective } from '../../base/collective.ts';
import {
  countCells,
  countRecords,
  type Dataset,
  type Samples,
} from '../../engine/dataset/dataset.ts';
import { toOperatingPoint, type ThresholdSpec } from '../../models/metrics/operating-point.ts';
import { evaluateModel, hasReport } from '../../models/core/evaluate/evaluate.ts';
import type {
  Model,
  Session,
  TrainedModel,
  TrainOutcome,
  TrainRequest,
} from '../../models/core/model.ts';
import { divideCounts } from '../../models/core/holdout/divide-counts.ts';
import type { ChosenFold } from '../../models/core/holdout/nested-choice.ts';
import type { Split } from '../../models/splits/attributes.ts';
import { isProgramPath } from '../../base/program-path.ts';
import {
  defaultShare,
  drawSplits,
  measureHoldout,
  evaluateHoldout,
  predictsLabels,
  tuneThreshold,
} from './holdout.ts';
import { findExtremeTarget } from './extreme-target.ts';
import type { TrainJob } from '../job.ts';
import { countLeakedRows, evaluateHarderSplits } from './harder-splits.ts';
import type { OperatingPoint } from '../../models/metrics/positive-class.ts';
import type { HoldoutSpec, HoldoutEvaluation } from './holdout-types.ts';

/** Any trainable model. Whether it can read the data is checked elsewhere. */
type AnyTrainable = Pick<
  Model<Samples>,
  'name' | 'labels' | 'labelsBy' | 'noProbabilities' | 'predict' | 'evaluate' | 'skipsTest'
>;

type HoldoutInput = {
  readonly model: AnyTrainable;
  readonly request: TrainRequest<never>;
  readonly holdout: HoldoutSpec | undefined;
};

/** Like `HoldoutInput`, but before `auto` has chosen the model. */
type HoldoutCheckInput = Omit<HoldoutInput, 'model'> & {
  readonly model: Pick<AnyTrainable, 'noProbabilities' | 'skipsTest'>;
};

const warmStartBlocker = 'the warm-start model may have been trained on them';

/** The reason why no rows of this host's data can be held out; undefined if some can. */
function findDataBlocker(
  { world }: Session,
  { model, request }: HoldoutCheckInput,
): Message | undefined {
  const data = request.data as Dataset;
  if (request.from !== undefined) return warmStartBlocker;
  if (model.skipsTest?.(data as Samples, request.options, world.size))
    return 'the program caches rows of a table that is sharded across the hosts, so it cannot score them';
  if (data.spill !== undefined && data.kind !== 'samples') return 'the data is on disk';
  const count = countRecords(data);
  return count < limits.holdoutRowsMin ? `there are only ${count}` : undefined;
}

/** The reason why an operating point cannot be computed. */
function findThresholdBlocker({ model, request }: HoldoutCheckInput): Message | undefined {
  const { classes = [] } = request.data as Partial<Samples>;
  if (classes.length !== 2) return 'they are for binary classification of one target';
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
  from: TrainedModel | undefined,
): void {
  if (holdout?.asked === true) throwIfBlocked(from && warmStartBlocker);
}

/** A warning if --time gives no test set. */
export const formatUnusedTimeWarning = (
  { apart }: Pick<TrainJob, 'apart'>,
  from?: TrainedModel,
): Message | undefined =>
  apart?.time &&
  from &&
  // A recommender uses the times themselves.
  !('recency' in from.facts)
    ? msg`--time gives no test set, because ${warmStartBlocker}; pass later rows with --test FILE`
    : undefined;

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
  if (input.holdout?.asked === true) throwIfBlocked(findDataBlocker(session, input));
}

/** True for data that is held out without a request, if it also trains quickly. */
function isEvaluatedByDefault({ labels }: Pick<AnyTrainable, 'labels'>, data: Dataset): boolean {
  if (data.kind === 'samples') return countCells(data) <= limits.holdoutCellsMax;
  if (data.kind === 'ratings') return data.count <= limits.holdoutCellsMax;
  return labels === 'class' && data.nonzeros <= limits.holdoutCellsMax;
}

/**
 * The splits of the evaluation, for a job that chooses its model: it must draw them first. All hosts must call this.
 * @throws ERR_CONFIG if the splits that the user has asked for are impossible
 */
export async function reserveTestRows(
  session: Session,
  job: TrainJob,
  input: Omit<HoldoutCheckInput, 'holdout'> & {
    readonly model: Pick<AnyTrainable, 'labels' | 'labelsBy'>;
  },
): Promise<readonly Split[]> {
  const { holdout, options } = job;
  if (holdout === undefined || job.test.length > 0) return [];
  const request = input.request as unknown as TrainRequest<Samples>;
  const data = request.data as Dataset;
  const isLabelled = data.kind === 'samples' && hasReport(input.model, options, data);
  const isSkipped =
    !isEvaluatedByDefault(input.model, data) ||
    (data.kind === 'samples' && !isLabelled) ||
    isProgramPath(job.model) ||
    // An ensemble has validation scores, and a test would train all its members again.
    (options['ensemble'] === true && job.apart === undefined) ||
    findDataBlocker(session, { ...input, holdout }) !== undefined;
  if (isSkipped && !holdout.asked) return [];
  // Each fold would need a search of its own.
  const how = holdout.folds === undefined ? { share: defaultShare, ...holdout } : holdout;
  return drawSplits(session, { model: {}, request, how }, isLabelled).catch((error: unknown) => {
    if (how.asked || !(error instanceof SystemError && error.code === 'ERR_CONFIG')) throw error;
    return [];
  });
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
async function hasLabelReport(session: Session, { trained }: TrainOutcome, input: HoldoutInput) {
  const { model, request } = input;
  if ((request.data as Dataset).kind !== 'samples') return false;
  if (!hasReport(model, request.options, request.data)) return false;
  if ('targets' in trained.facts) return true;
  return predictsLabels(session, { model: model as Model<Samples>, request }, trained);
}

type TimedHoldoutInput = HoldoutInput & {
  readonly thresholdSpec: ThresholdSpec | undefined;
  readonly trainingMs: number;
  readonly wasStopped: boolean;
  /** The job has --group or --time. */
  readonly isSplitByColumn: boolean;
  readonly checkpointer: Session['checkpointer'];
  /** Set if a search or `auto` has chosen the model. */
  readonly chosenFolds: readonly ChosenFold<Samples>[] | undefined;
  /** Data of --test, unless it has been evaluated already. Held-out rows then only tune the threshold. */
  readonly testData: Dataset | undefined;
};

type HoldoutFindings = {
  readonly operatingPoint?: OperatingPoint | undefined;
  readonly evaluation?: HoldoutEvaluation;
};

/** Evaluates a classifier or regressor on held-out rows, if the user asked for it or it is quick. */
async function evaluateLabelled(
  session: Session,
  { settings, trained }: TrainOutcome,
  { trainingMs, thresholdSpec: spec, checkpointer, chosenFolds, ...input }: TimedHoldoutInput,
  how: HoldoutSpec,
): Promise<HoldoutFindings | undefined> {
  const request = input.request as unknown as TrainRequest<Samples>;
  const isLong = trainingMs > limits.holdoutMs || !isEvaluatedByDefault(input.model, request.data);
  if (!how.asked && isLong) return undefined;
  const model = input.model as unknown as Model<Samples>;
  const trial = { model, request: await divideCounts(session, model, request) };
  const saving = { ...session, checkpointer };
  const operatingPoint = spec?.costs
    ? await tuneThreshold(saving, { ...trial, how }, { spec, settings })
    : trained.facts.operatingPoint;
  if (input.testData) return { operatingPoint };
  const result = await evaluateHoldout(saving, {
    ...trial,
    how,
    chosenFolds,
    operatingPoint,
    thresholdSpec: spec,
  });
  if (result === undefined) return undefined;
  const { report } = result;
  // Up to three more trials may follow, each about as long as the training. They read all rows.
  const hasAllRows = request.data.spill === undefined && session.world.size === 1;
  const canAffordMore = !isLong && 3 * trainingMs <= limits.holdoutMs && hasAllRows;
  const harderSplit =
    canAffordMore && report
      ? await evaluateHarderSplits(session, { ...trial, randomSplit: report })
      : undefined;
  return { evaluation: { source: 'holdout', ...result, ...(harderSplit && { harderSplit }) } };
}

/** True for ratings and labelled documents that train quickly. Other data is held out only on request. */
function isQuickToEvaluate({ model, request, trainingMs }: TimedHoldoutInput): boolean {
  const data = request.data as Dataset;
  return (
    data.kind !== 'samples' && trainingMs <= limits.holdoutMs && isEvaluatedByDefault(model, data)
  );
}

/** True if rows are to be held out. Hosts may differ in what they spill, and in when they were asked to end. */
async function willHoldOut(
  session: Session,
  { trained }: TrainOutcome,
  input: TimedHoldoutInput,
  how: HoldoutSpec,
): Promise<boolean> {
  const { world } = session;
  // A user's program is evaluated only on request: a rerun would repeat its output, and it may be unable to predict.
  if (!how.asked && 'program' in trained.facts) return false;
  // A cluster repeats a training only if an option is about the split.
  if (!how.asked && world.size > 1 && !input.isSplitByColumn) return false;
  // After an early stop, the user should not have to wait for a held-out evaluation.
  const isReady = !input.wasStopped && findDataBlocker(session, input) === undefined;
  return (await collective(world, 'holdout', (comm) => comm.allGather(isReady))).every(Boolean);
}

/** Errors that follow from the data and the options, so that all hosts get them and can go on together. */
const sharedErrors = ['ERR_CONFIG', 'ERR_DATA', 'ERR_NOT_FINITE'];

/** Evaluates a training on held-out data. The model already exists, so errors do not end the run. */
async function evaluateOnHoldout(
  outer: Session,
  outcome: TrainOutcome,
  given: TimedHoldoutInput,
): Promise<HoldoutFindings | undefined> {
  const { holdout: how, request, checkpointer, chosenFolds } = given;
  if (
    how === undefined ||
    chosenFolds?.length === 0 ||
    !(await willHoldOut(outer, outcome, given, how))
  )
    return undefined;
  const isAlone = outer.world.size === 1;
  // Several hosts decide by the size of the data alone, since their times differ.
  const input = isAlone ? given : { ...given, trainingMs: 0 };
  // Moving partitions would start the job over, with its finished training.
  const session = { ...outer, runProgram: undefined };
  try {
    if (await hasLabelReport(session, outcome, input)) {
      return await evaluateLabelled(session, outcome, input, how);
    }
    if (!how.asked && !isQuickToEvaluate(input)) return undefined;
    const model = input.model as unknown as Model<Samples>;
    const trial = { model, request: request as unknown as TrainRequest<Samples>, how, chosenFolds };
    const measured = await measureHoldout({ ...session, checkpointer }, trial);
    return { evaluation: { source: 'holdout', ...measured } };
  } catch (error) {
    session.signal.throwIfAborted();
    if (!(error instanceof SystemError && (isAlone || sharedErrors.includes(error.code))))
      throw error;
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
    names,
    leakedRows,
    ...input
  }: TimedHoldoutInput & {
    /** See `countTestOverlap`. */
    readonly leakedRows: number | undefined;
    readonly names?: readonly string[];
  },
): Promise<HoldoutEvaluation | undefined> {
  const result = await evaluateOnHoldout(session, outcome, input);
  const addExtreme = async (test: HoldoutEvaluation): Promise<HoldoutEvaluation> => {
    const data = input.request.data as Dataset;
    const extremeTarget =
      data.kind === 'samples' ? await findExtremeTarget(session, data, test.report) : undefined;
    return extremeTarget === undefined ? test : { ...test, extremeTarget };
  };
  const { testData } = input;
  if (testData === undefined) return result?.evaluation && addExtreme(result.evaluation);
  const { operatingPoint: saved } = outcome.trained.facts;
  const point = result?.operatingPoint ?? saved;
  const facts = { ...outcome.trained.facts, ...(point && { operatingPoint: point }) };
  const trained = { ...outcome.trained, facts };
  const evaluation = await evaluateModel(session, input.model, trained, testData as Samples, {
    isShown: true,
  });
  return addExtreme({
    source: 'files',
    ...(leakedRows !== undefined && { overlapRows: leakedRows }),
    ...(names !== undefined && { files: names }),
    ...evaluation,
    ...(point && { operatingPoint: point }),
  });
}
