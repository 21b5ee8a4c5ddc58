// Runs the boosting program once, and collects its trees.
import { collective } from '../../../base/collective.ts';
import { defaultPartitionCount } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { run, type RunOptions } from '../../core/train/run.ts';
import { treeTensors, type TreeCounts } from '../stored.ts';
import type { BoostTable } from './prepare.ts';
import { addBlockOptions } from './block-rounds.ts';
import { boostGrow } from './program.ts';
import { type BoostOptions, boostStepNs } from './worker-group.ts';
import { planHoldout } from '../../core/holdout/inner-splits.ts';

/** Event handler for an auxiliary run: its progress events have only `objective`, as `name`. */
const renameObjective =
  (session: Session, name: string): Session['onEvent'] =>
  (event, thread) => {
    if (event.kind !== 'progress') return session.onEvent(event, thread);
    const {
      objective = NaN,
      trainLoss: _,
      validationLoss: __,
      validationScore: ___,
      ...others
    } = event.values;
    session.onEvent({ ...event, values: { ...others, [name]: objective } }, thread);
  };

/** The size of the trees that the next run resumes from. Only rank 0 has the state. */
async function countResumedTrees({ checkpointer, world }: Session) {
  if (checkpointer?.next?.program !== boostGrow.name) return undefined;
  const state = checkpointer.next.kept.state as { readonly forest: TreeCounts } | null;
  return (await collective(world, 'resumed trees', (comm) => comm.allGather(state?.forest)))[0];
}

/** An error of an inline function is thrown as it is, with its cause. */
async function runWithCode(
  session: Session,
  request: RunOptions & { readonly data: Samples; readonly options: BoostOptions },
  code: BoostTable['code'],
) {
  if (code === undefined) return run(session, boostGrow, request);
  let failure: unknown;
  function* onCall(call: unknown) {
    try {
      yield* code!.answer(request, call as never);
    } catch (thrown) {
      throw (failure ??= thrown);
    }
  }
  const { userModules, userKernels } = code;
  return run(session, boostGrow, { ...request, userModules, userKernels, onCall }).catch(
    (thrown: unknown) => {
      throw failure ?? thrown;
    },
  );
}

const trimCurve = (curve: Float64Array) =>
  Array.from(curve.subarray(0, curve.findLastIndex(Number.isFinite) + 1));

/** Returns a function that runs boosting with given options. `loss` renames the objective in progress reports. */
export const createTrainer =
  (
    session: Session,
    {
      data,
      randomState,
      partitions = defaultPartitionCount(session.world),
    }: Pick<TrainRequest<Samples>, 'data' | 'randomState' | 'partitions'>,
    { encoder, code }: Pick<BoostTable, 'encoder' | 'code'>,
  ) =>
  async (unscaled: BoostOptions, loss?: string) => {
    // `minHessian` and `lambda` are given in rows; the kernels expect them in units of the hessian.
    const { curvature = 1 } = unscaled.loss;
    const { minHessian, lambda } = unscaled;
    const holdout = await planHoldout(session, data, { ...unscaled, randomState });
    const options = {
      ...unscaled,
      ...holdout,
      resumed: await countResumedTrees(session),
      minHessian: curvature * minHessian,
      lambda: curvature * lambda,
    };
    const stepNs = boostStepNs({ data, options });
    const onEvent =
      loss === undefined ? session.onEvent.bind(session) : renameObjective(session, loss);
    // Runs differ in their held-out rows, whose labels must stay out of the statistics.
    const encoded = await encoder?.encode(options);
    const extended = encoded?.blocks
      ? addBlockOptions(session.host.arena, options, encoded.blocks)
      : options;
    const steps =
      options.turns * (options.outputs > 1 ? 1 : Math.min(options.maxDepth, options.leaves));
    const work = { partitions, stepNs, steps, tasks: Math.max(partitions, options.outputs) };
    const runOptions = { data, randomState, options: extended, ...work, onEvent };
    const result = await runWithCode(session, runOptions, code);
    const { results, curve, errors } = result.buffers;
    const [trees = 0, nodes = 0, words = 0, nIter = 0, offset = 0, objective = 0] = results;
    const tensors = treeTensors({ trees, nodes, words }, (name) => result.buffers[name].byteOffset);
    const encodings = encoded?.redirectSplits(tensors) ?? [];
    const facts = { trees, offset, ...encoded?.facts };
    const [before = 0, held = 0] = results.subarray(6);
    const validation = { before, after: objective, rows: held * data.rows };
    return {
      run: result,
      facts,
      objective,
      validation,
      curve: {
        losses: trimCurve(curve),
        ...(errors.some(Number.isFinite) && { errors: trimCurve(errors) }),
        rows: validation.rows,
      },
      nIter,
      tensors: [...tensors, ...encodings],
    };
  };
