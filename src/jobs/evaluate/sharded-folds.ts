// The predictions of a fold on several hosts. Each host keeps those of its own rows, and the scorer reduces them.
import { deserialize, serialize } from 'node:v8';
import { collective } from '../../base/collective.ts';
import { limits } from '../../base/limits.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { dropRows } from '../../models/core/evaluate/evaluate-hosts.ts';
import { muteSession, runMutedTrial } from '../../models/core/holdout/fold-model.ts';
import type { Session } from '../../models/core/model.ts';
import { joinFolds, type FoldPredictions } from './fold-predictions.ts';

/** By target; undefined for predictions that are neither classes nor numbers. */
type FoldResult = readonly FoldPredictions[] | undefined;

/** Generous bytes of the labels, weights and predictions of all rows. */
function estimatePredictionBytes({ rows, classes, targets = [] }: Samples): number {
  const lists = [classes, ...targets.map((target) => target.classes)];
  return rows * lists.reduce((sum, { length }) => sum + 24 + 8 * length, 0);
}

/** The result for the rows of all hosts on rank 0; undefined on the others. */
const gatherResult = ({ world }: Session, own: FoldResult): Promise<FoldResult> =>
  collective(world, 'fold', async (comm) => {
    const all = await comm.gather(serialize(own), 0);
    if (world.rank > 0) return undefined;
    const hosts = all.map((bytes) => deserialize(bytes) as FoldResult);
    return own?.map((_, t) => joinFolds(hosts.map((host) => host![t]!)));
  });

/**
 * Runs a fold, and returns this host's part of its result. A checkpoint stores the whole result of a finished fold, so
 * that any number of hosts can resume. If that is too large, the folds run without checkpoints. All hosts must call this.
 */
export async function runShardedFold(
  session: Session,
  { name, data }: { readonly name: string; readonly data: Samples },
  run: (session: Session) => Promise<FoldResult>,
): Promise<FoldResult> {
  const isStored = session.checkpointer !== undefined;
  if (isStored && estimatePredictionBytes(data) > limits.shardedCheckpointBytes)
    return run(muteSession(session));
  let own: FoldResult;
  const stored = await runMutedTrial(session, name, async (muted) => {
    own = await run(muted);
    return isStored ? gatherResult(session, own) : undefined;
  });
  return own ?? (session.world.rank === 0 ? stored : (dropRows(stored) as FoldResult));
}
