// Checkpointing: builds the request fields and hooks that save and resume the state of a run.
import { limits } from '../../../base/limits.ts';
import type { Snapshot } from '../../../engine/program/passes.ts';
import type { AnyProgram } from '../../../engine/program/program.ts';
import type { RunHooks } from '../../../engine/supervisor/host.ts';
import { selectRankParts, mergeFileParts } from '#node/engine/supervisor/checkpoint-barrier';
import type { Session, StateFiles } from '../model.ts';
import type { Trial } from '../model/checkpointer.ts';

/** Loads all parts of the state into memory, for a host that cannot read files during a run. */
export async function loadSnapshotFiles(snapshot: Snapshot, files: StateFiles): Promise<Snapshot> {
  const parts = Object.entries(snapshot.filed ?? {}).map(([name, bytes]) => {
    return { name, from: 0, bytes, into: new Uint8Array(new SharedArrayBuffer(bytes)) };
  });
  await files.read(parts);
  return mergeFileParts(snapshot, Object.fromEntries(parts.map(({ name, into }) => [name, into])));
}

/**
 * A session whose runs count as a single run of the job, so that the numbers of later runs do not depend on how many
 * programs a solve has used.
 */
export function shareCheckpoint(session: Session): Session {
  const { checkpointer } = session;
  if (checkpointer === undefined) return session;
  let runs = 0;
  const begin = (program: string) => checkpointer.begin(program, runs++ > 0);
  return { ...session, checkpointer: { ...checkpointer, begin } };
}

/** Runs a trial, so that a resumed job continues it, or skips it if it had finished. */
export const runCheckpointedTrial = <Result>(
  session: Session,
  trial: Trial,
  run: (session: Session) => Promise<Result>,
): Promise<Result> =>
  session.checkpointer?.runTrial?.(trial, (checkpointer) => run({ ...session, checkpointer })) ??
  run({ ...session, checkpointer: undefined });

/** The request fields and hooks for a checkpointed run. Both are empty if the session keeps no state. */
export async function createCheckpointHooks(
  { checkpointer, world, host }: Session,
  program: AnyProgram,
) {
  if (checkpointer === undefined) return { request: {}, hooks: {} };
  const { resume, keep, files, keptAgoMs } = checkpointer.begin(program.name);
  const canUseFiles = host.files === true && files !== undefined;
  const mustLoadFiles = resume?.filed !== undefined && !canUseFiles && files !== undefined;
  const resumed = mustLoadFiles ? await loadSnapshotFiles(resume, files) : resume;
  const onFiling: RunHooks['onFiling'] = async ({ way, parts }) => {
    if (way === 'save') return files?.save(parts);
    const { u8 } = host.arena;
    const targets = parts.map((part) => {
      return { ...part, into: u8.subarray(part.at, part.at + part.bytes) };
    });
    return files?.read(targets);
  };
  return {
    request: {
      resume: resumed && selectRankParts(resumed, world.rank),
      hasSavedStates: checkpointer.hosts !== undefined,
      keepEveryMs: checkpointer.everyMs,
      keptAgoMs,
      ...(canUseFiles && { filedFrom: limits.shardedCheckpointBytes }),
    },
    hooks: { onKept: keep, ...(canUseFiles && { onFiling }) },
  };
}
