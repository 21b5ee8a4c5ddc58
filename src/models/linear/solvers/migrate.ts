// Turns the checkpoint of a solver that earlier releases had into a warm start. Rank 0 has the state: it reads the
// weights (migration/layouts.ts), and broadcasts them.
import { collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { loadSnapshotFiles } from '../../core/train/checkpoint-hooks.ts';
import type { SavedRun, Session } from '../../core/model.ts';
import { computeMeanAndStdDev } from '../../core/parallel/moments.ts';
import type { InitialWeights } from '../../core/warm-start/warm-start-checks.ts';
import { legacyReaders, type LegacyProgress, type LegacyState } from './migration/layouts.ts';
import { listOwnedColumns } from './migration/owners.ts';
import { countOutputs, type Problem, type SolverRequest } from './problem.ts';

type Target = Pick<Problem, 'loss' | 'fitIntercept'>;
type Migration = LegacyProgress & { readonly from: InitialWeights };

/** The weights in the layout of `Solution`. Undefined if the state is of another shape, or has diverged. */
function convertState(program: string, saved: LegacyState, { loss }: Target) {
  const read = legacyReaders[program]!;
  // Two-class mlr may have been a softmax. The logistic weights are then w₂ − w₁.
  const pair = loss.kind === 'logistic' ? read({ ...saved, classes: 2 }) : undefined;
  const found = pair ?? read(saved);
  if (found === undefined) return undefined;
  const { weight, ...progress } = found;
  const [{ columns }, outputs] = [saved.data, saved.classes * saved.problems];
  const weights = new Float32Array((columns + 1) * outputs);
  for (let j = 0; j < columns + Number(saved.fitIntercept); j++) {
    for (let k = 0; k < outputs; k++) {
      weights[j * outputs + k] = pair ? weight(j, 1) - weight(j, 0) : weight(j, k);
    }
  }
  return weights.every(Number.isFinite) ? { weights, progress } : undefined;
}

async function migrateRun(
  session: Session,
  { program, parts, kept, files }: SavedRun,
  { data, ...target }: Target & { readonly data: Samples },
): Promise<Migration | undefined> {
  const { world, host } = session;
  const { fitIntercept } = target;
  const isSharded = parts.some((name) => name.startsWith('owned'));
  if (isSharded && data.storage !== 'csr') return undefined;
  const isCentred = fitIntercept && parts.includes('negEntropy');
  const moments = isCentred ? await computeMeanAndStdDev(session, data) : undefined;
  const mean = (column: number) => moments?.means[column] ?? 0;
  const shape = { data, fitIntercept, mean, ...countOutputs(data, target.loss) };
  return collective(world, 'migration', async (comm) => {
    const { partitions } = kept;
    const owners = isSharded
      ? await listOwnedColumns(session, comm, { data, partitions })
      : undefined;
    const snapshot = world.rank === 0 ? await loadSnapshotFiles(kept, files) : undefined;
    const converted = snapshot && convertState(program, { ...snapshot, ...shape, owners }, target);
    const [progress] = await comm.allGather(converted?.progress ?? null);
    if (!progress) return undefined;
    const [bytes] = await comm.gather(
      new Uint8Array(converted?.weights.buffer ?? new ArrayBuffer(0)),
    );
    const weights = host.arena.allocate(bytes!.length);
    host.arena.u8.set(bytes!, weights);
    const intercepts = weights + data.columns * shape.outputs * 4;
    return { ...progress, from: { weights, intercept: fitIntercept ? intercepts : 0 } };
  });
}

/**
 * The states that may belong to the next solve, latest first. When the consensus solver stalled, another solver took over
 * as a run of its own. It may have stalled before its first checkpoint, but it ran only on large sparse data.
 */
function listCandidates({ checkpointer }: Session, { storage, columns, nonzeros }: Samples) {
  const [own, following] = [checkpointer?.peek?.(0), checkpointer?.peek?.(1)];
  const isLarge = nonzeros >= 1 << 24 || (columns >= 1 << 14 && checkpointer?.hosts !== 1);
  const wasConsensus = own ? own.program === 'consensus' : storage === 'csr' && isLarge;
  return wasConsensus && following?.program !== 'consensus' ? [following, own] : [own];
}

/** All hosts must call it, before the first run of a solve. Undefined if there is nothing to migrate. */
export async function migrateCheckpoint(
  session: Session,
  { data }: SolverRequest,
  { loss, fitIntercept }: Target,
): Promise<Migration | undefined> {
  for (const saved of listCandidates(session, data)) {
    if (saved === undefined || !(saved.program in legacyReaders)) continue;
    const migration = await migrateRun(session, saved, { data, loss, fitIntercept });
    if (migration === undefined) continue;
    saved.announce();
    return migration;
  }
  return undefined;
}
