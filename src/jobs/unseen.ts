// Evaluates a training on unseen rows: test files, or a held-out part of the training rows.
import { SystemError } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import { together } from '../base/together.ts';
import type { World } from '../base/world.ts';
import { cellsOf, countOf, type Dataset, type Samples } from '../engine/dataset/dataset.ts';
import { partsOf } from '../engine/dataset/rows/parts.ts';
import { pointAt, type Wish } from '../models/metrics/operating-point.ts';
import { evaluateModel, hasReport } from '../models/core/evaluate.ts';
import type {
  Model,
  Session,
  TrainedModel,
  TrainOutcome,
  TrainRequest,
} from '../models/core/model.ts';
import { measureTraining, tryTraining } from './held-back.ts';
import type { TrainJob } from './job.ts';
import { learntRows, tryOtherRows } from './other-rows.ts';
import type { OperatingPoint } from '../models/metrics/wanted.ts';
import type { HeldBack, Unseen } from './unseen-types.ts';

/** Any trainable model. Whether it can read the data is checked elsewhere. */
type AnyTrainable = Pick<
  Model<Samples>,
  'name' | 'labels' | 'labelsBy' | 'noProbabilities' | 'predict' | 'evaluate'
>;

type Asked = {
  readonly model: AnyTrainable;
  readonly request: TrainRequest<never>;
  readonly heldBack: HeldBack | undefined;
};

/** Like `Asked`, but before `auto` has chosen the model. */
type Checked = Omit<Asked, 'model'> & { readonly model: Pick<AnyTrainable, 'noProbabilities'> };

/** The reason why no rows can be held out, whatever the data is; undefined if there is no such reason. */
function whyNever(world: Pick<World, 'size'>, from: TrainedModel | undefined): string | undefined {
  if (world.size > 1) return 'several hosts each hold a part of them';
  return from && 'the model that training goes on from may have seen them';
}

/** The reason why no rows of this data can be held out; undefined if some can. */
function whyNot({ world }: Session, { request }: Pick<Asked, 'request'>): string | undefined {
  const data = request.data as Dataset;
  const why = whyNever(world, request.from);
  if (why !== undefined) return why;
  if (data.spill !== undefined) {
    if (data.kind !== 'samples') return 'they are in files';
    if (data.groups ?? data.times) return 'with --group and --time they have to be in memory';
  }
  const count = countOf(data);
  return count < limits.triedRowsMin ? `there are only ${count}` : undefined;
}

/** The reason why an operating point cannot be computed. */
function whyNoPoint({ model, request }: Checked): string | undefined {
  const { classes = [] } = request.data as Partial<Samples>;
  if (classes.length !== 2) return 'they decide between two classes';
  const why = model.noProbabilities;
  return typeof why === 'function' ? why(request.options) : why;
}

/** @throws ERR_CONFIG if `why`, a reason why no rows can be held out, is set */
function refuseToHold(why: string | undefined): void {
  if (why === undefined) return;
  const cannot = 'no rows can be held back to try the model on';
  throw new SystemError('ERR_CONFIG', `${cannot}: ${why}\nname a file with --test`);
}

/** If the user asked to hold out rows, checks that this is possible before the data is read. @throws ERR_CONFIG */
export function checkHolding(
  heldBack: HeldBack | undefined,
  world: World,
  from: TrainedModel | undefined,
): void {
  if (heldBack?.asked === true) refuseToHold(whyNever(world, from));
}

/** A warning if --time has no effect because no rows can be held out. */
export function idleTimeText(
  { apart }: Pick<TrainJob, 'apart'>,
  world: Pick<World, 'size'>,
  from?: TrainedModel,
): string | undefined {
  const why = apart?.time && whyNever(world, from);
  return (
    why && `--time has no effect, for no rows are held back: ${why}; name later rows with --test`
  );
}

/** Checks before a long training that its evaluation will be possible. @throws ERR_CONFIG */
export function checkHeldBack(session: Session, asked: Checked, wish: Wish | undefined): void {
  const rule = wish && whyNoPoint(asked);
  if (rule !== undefined) {
    throw new SystemError('ERR_CONFIG', `--threshold and --cost need probabilities: ${rule}`);
  }
  if (asked.heldBack?.asked === true) refuseToHold(whyNot(session, asked));
}

/** The model facts for the requested threshold. With --cost, the held-out evaluation may find a better one. */
export function thresholdFacts(
  asked: Checked,
  wish: Wish | undefined,
): { readonly operatingPoint?: OperatingPoint } {
  if (wish === undefined || whyNoPoint(asked) !== undefined) return {};
  return { operatingPoint: pointAt((asked.request.data as Samples).classes, wish) };
}

/** True if rows have labels, and predictions are classes or numbers. */
async function predictsLabels(session: Session, learnt: TrainOutcome, { model, request }: Asked) {
  if ((request.data as Dataset).kind !== 'samples') return false;
  if (!hasReport(model, request.options, request.data)) return false;
  if ('targets' in learnt.trained.facts) return true;
  for (const [, row] of partsOf(session.host, request.data as Samples, 1)) {
    const found = await model.predict(session, learnt.trained, row, { probabilities: false });
    return found.kind === 'classes' || found.kind === 'numbers';
  }
  return false;
}

type Trying = Asked & {
  readonly wish: Wish | undefined;
  /** Duration of the training. */
  readonly ms: number;
};

/** Evaluates a classifier or regressor on held-out rows, if the user asked for it or it is quick. */
async function tryLabelled(
  session: Session,
  { ms, wish, ...asked }: Trying,
  how: HeldBack,
): Promise<Unseen | undefined> {
  const request = asked.request as unknown as TrainRequest<Samples>;
  const isLong = ms > limits.triedMs || cellsOf(request.data) > limits.triedCellsMax;
  if (!how.asked && isLong) return undefined;
  const trial = { model: asked.model as unknown as Model<Samples>, request };
  const tried = await tryTraining(session, { ...trial, how, wish });
  if (tried === undefined) return undefined;
  const { report } = tried;
  // Up to three more trials may follow, each about as long as the training.
  const isWorth = !isLong && 3 * ms <= limits.triedMs && request.data.spill === undefined;
  const others =
    isWorth && report ? await tryOtherRows(session, { ...trial, drawn: report }) : undefined;
  return { from: 'held back', ...tried, ...(others && { others }) };
}

/** True for ratings and labelled documents that train quickly. Other data is held out only on request. */
function isSoonTried({ model, request, ms }: Trying): boolean {
  const data = request.data as Dataset;
  if (data.kind === 'samples' || ms > limits.triedMs) return false;
  if (data.kind === 'ratings') return data.count <= limits.triedCellsMax;
  return model.labels === 'class' && data.nonzeros <= limits.triedCellsMax;
}

/** Evaluates a training on held-out data. The model already exists, so errors do not end the run. */
async function judgeHeldBack(
  session: Session,
  learnt: TrainOutcome,
  asked: Trying,
): Promise<Unseen | undefined> {
  const { heldBack: how, request } = asked;
  if (how === undefined || whyNot(session, asked) !== undefined) return undefined;
  // A user's program is evaluated only on request: a rerun would repeat its output, and it may be unable to predict.
  if (!how.asked && 'program' in learnt.trained.facts) return undefined;
  try {
    if (await predictsLabels(session, learnt, asked)) {
      return await tryLabelled(session, asked, how);
    }
    if (!how.asked && !isSoonTried(asked)) return undefined;
    const model = asked.model as unknown as Model<Samples>;
    const trial = { model, request: request as unknown as TrainRequest<Samples>, how };
    return { from: 'held back', ...(await measureTraining(session, trial)) };
  } catch (error) {
    session.signal.throwIfAborted();
    if (!(error instanceof SystemError)) throw error;
    if (how.asked) session.warn(`the model was not tried on rows held back: ${error.message}`);
    return undefined;
  }
}

/** Counts the test rows that are also training rows, if that is quick. Call it before training scales the rows. */
export async function countLearnt(
  session: Session,
  data: Dataset,
  tested: Dataset | undefined,
): Promise<number | undefined> {
  if (data.kind !== 'samples' || tested?.kind !== 'samples') return undefined;
  if (cellsOf(data) + cellsOf(tested) > limits.triedCellsMax) return undefined;
  const isInMemory = data.spill === undefined && tested.spill === undefined;
  const hosts = await together(session.world, 'in memory', (talk) => talk.exchange(isInMemory));
  return hosts.every(Boolean) ? learntRows(session, data, tested) : undefined;
}

/** Evaluates the model on held-out rows and on test files. */
export async function judgeUnseen(
  session: Session,
  learnt: TrainOutcome,
  {
    files,
    names,
    learntFrom,
    ...asked
  }: Trying & {
    /** See `countLearnt`. */
    readonly learntFrom: number | undefined;
    /** Data of --test, unless it has been evaluated already. */
    readonly files: Dataset | undefined;
    readonly names?: readonly string[];
  },
): Promise<Unseen | undefined> {
  const tried = await judgeHeldBack(session, learnt, asked);
  if (files === undefined) return tried;
  const { operatingPoint: given } = learnt.trained.facts as Pick<Unseen, 'operatingPoint'>;
  const point = tried?.operatingPoint ?? given;
  const facts = { ...learnt.trained.facts, ...(point && { operatingPoint: point }) };
  const trained = { ...learnt.trained, facts };
  const evaluation = await evaluateModel(session, asked.model, trained, files as Samples);
  return {
    from: 'files',
    ...(learntFrom !== undefined && { learntFrom }),
    ...(names !== undefined && { files: names }),
    ...evaluation,
    ...(point && { operatingPoint: point }),
  };
}
