// Runs a solver of mf on ratings, and turns its result into facts and tensors.
import { msg } from '../../../base/message.ts';
import { minPartitions } from '../../../base/world.ts';
import { fitRatingOffset } from '../../../data/preprocessing.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { auditMetrics, type Session, type TrainedModel } from '../../core/model.ts';
import { getLabelOffset } from '../../core/prepare/label-offset.ts';
import { idTensors } from '../../core/save/metadata.ts';
import { run, type TypedRun } from '../../core/train/run.ts';
import { listDeclaredTensors } from '../../store/stored.ts';
import type { MfBuffers } from './buffers.ts';
import { choiceRank } from './choice-sizes.ts';
import { packCounts, packRatedUsers } from './counts.ts';
import { createFactorTensors } from './factor-tensors.ts';
import { loadWarmStartRows } from './initial-rows.ts';
import { chooseBlocks, readResult } from './layout.ts';
import { resolveSolverConfig, type MfRequest } from './options.ts';
import { getMfFacts, mfState, shiftMfFacts, type ChoiceFacts, type MfFacts } from './packed.ts';
import { viewCounts } from './prepare.ts';
import { mfRows, mfUpdate } from './rows/program.ts';
import { findSavedGrid, mfSgd } from './sgd.ts';

/** Warns if all ratings are equal: there is no negative feedback, and all predictions would be this number. */
function warnIfRatingsEqual(
  session: Session,
  { minimum, maximum, count, labelOffset = 0 }: Ratings,
  implicit: boolean,
): void {
  if (implicit || minimum !== maximum || count < 2) return;
  const problem = `all ratings are ${Number((minimum + labelOffset).toPrecision(6))}: this is implicit feedback`;
  session.warn(msg`${problem}, which needs --implicit; without it all predictions are equal`);
}

/** Warns if the ratings have lost their differences, because they could not get an offset. */
function warnIfRatingsRounded(session: Session, data: Ratings): void {
  if (fitRatingOffset(data) === undefined) return;
  const mean = Number((data.mean + getLabelOffset(data)).toPrecision(6));
  const problem = `ratings near ${mean} lose precision as 32-bit floats`;
  session.warn(`${problem}, also in scores: subtract a constant from them`);
}

/** Counts the ratings of each item, and marks users with ratings: recommendations need both besides the factors. */
async function packCountFacts({ buffers }: TypedRun<MfBuffers>, data: Ratings) {
  const itemRatings = await packCounts(viewCounts({ data, buffers }, 'item'));
  const users = viewCounts({ data, buffers }, 'user');
  if (data.userIds !== undefined && !users.includes(0)) return { itemRatings };
  return { itemRatings, userRated: await packRatedUsers(users) };
}

/** The lowest and the highest rating, including those of a warm start's model. */
function findRange({ minimum, maximum }: Ratings, from: TrainedModel<MfFacts> | undefined) {
  const saved = from ? getMfFacts(from) : { minimum, maximum };
  return [Math.min(minimum, saved.minimum), Math.max(maximum, saved.maximum)] as const;
}

/** Facts that models of both explicit and implicit ratings have. */
function createBaseFacts(
  { data, from }: MfRequest,
  { nComponents, bias }: Pick<MfFacts, 'nComponents' | 'bias'>,
  { implicit, mean }: { readonly implicit: boolean; readonly mean: number },
): MfFacts {
  const { users, items, userBase, itemBase, labelOffset, legacyTypes } = data;
  const [minimum, maximum] = implicit ? [0, 1] : findRange(data, from);
  const ids = { users, items, userBase, itemBase, ...(legacyTypes && { legacyTypes }) };
  const facts = { mean, ...ids, minimum, maximum, nComponents, bias };
  if (labelOffset === undefined) return facts;
  const scaling = { labelOffset, labelScale: maximum - minimum || 1 };
  return { ...shiftMfFacts(facts, labelOffset), ...scaling };
}

export async function trainBatch(session: Session, request: MfRequest) {
  const { data, randomState, audit, from } = request;
  const blocks =
    request.options.blocks ||
    (await findSavedGrid(session, data.count)) ||
    chooseBlocks(data.count, session.world.size);
  const config = resolveSolverConfig({ ...request, options: { ...request.options, blocks } });
  const { solver, options: baseOptions } = config;
  if (from === undefined) warnIfRatingsEqual(session, data, baseOptions.implicit);
  warnIfRatingsRounded(session, data);
  const options = {
    ...baseOptions,
    ...(from !== undefined && { from: loadWarmStartRows(session, from, data) }),
  };
  const partitions = session.host.threads;
  const program = solver === 'sgd' ? mfSgd : request.isUpdate ? mfUpdate : mfRows;
  const work = { data, partitions, tasks: Math.max(blocks, minPartitions) };
  const runResult = await run<MfBuffers>(session, program, {
    ...work,
    randomState,
    audit,
    options,
  });
  const readCell = (name: Parameters<typeof readResult>[1]) => readResult(runResult, name);
  const implicit = 'confidence' in options && options.confidence > 0;
  const { columns } = data;
  const baseFacts = createBaseFacts(request, options, { implicit, mean: readCell('mean') });
  const deviation = readCell('scale') || 1;
  const choices: ChoiceFacts = { nComponents: choiceRank({ data, options }), deviation };
  const facts: MfFacts = implicit ? baseFacts : { ...baseFacts, choices };
  const fit = {
    lambda: readCell('lambda'),
    confidence: implicit ? options.confidence : 0,
    shrinkage: solver === 'sgd' ? options.shrinkage : 0,
    mean: data.mean,
  };
  const factors = createFactorTensors(
    { session, run: runResult, data, chosen: config },
    listDeclaredTensors(mfState, facts, {}),
  );
  // By default als and ccd stop before convergence on purpose, to avoid overfitting. That is not a failure.
  const convergedFallback = request.maxIter === undefined ? null : false;
  const convergence =
    'tol' in options
      ? {
          converged: readCell('converged') === 1 || convergedFallback,
          tol: options.tol,
          nIter: readCell('passes'),
        }
      : // SGD has no stopping criterion: its step size decays to 0, and its distance from the optimum is unknown.
        { converged: null, tol: null, nIter: options.maxIter };
  return {
    run: runResult,
    facts: {
      ...facts,
      ...(columns !== undefined && { columns }),
      ...(await packCountFacts(runResult, data)),
      fit,
    },
    tensors: [...factors, ...idTensors(data)],
    objective: readCell('objective'),
    metrics: {
      ...(!implicit && { trainRmse: readCell('rmse') }),
      ...auditMetrics(runResult),
      ...(options.test !== undefined && { rmse: readCell('testRmse') }),
    },
    ...convergence,
  };
}
