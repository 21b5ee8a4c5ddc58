// Checkpoints: saves the state of a training while it runs, and resumes from it when the same training restarts.
//
//   start    reads the states in the folder; rejects states of a different training
//   during   writes one state at a time, in the background; a newer state replaces a queued one
//   end      removes all states, unless the training was stopped early
//
// With several hosts, rank 0 reads and writes the states, and sends the others the parts that they need. For large
// states, each host writes and reads its own part files: see state-files.ts.
import { existsSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { SystemError, toFault } from '../../base/errors.ts';
import { joinMessages, msg } from '../../base/message.ts';
import { collective, type Communicator } from '../../base/collective.ts';
import { defaultPartitionCount, type World } from '../../base/world.ts';
import { isS3 } from '../../base/files/address.ts';
import type { TableOptions } from '../../data/load/sample-options.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { Checkpointer, StateFiles } from '../../models/core/model.ts';
import type { Snapshot } from '../../engine/program/passes.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { createCheckpointer, hasAutoTrials, type SharedState } from './checkpointer.ts';
import { writeLaunchRecord } from './launch-record.ts';
import { describeLostCheckpoint } from './lost-checkpoint.ts';
import { decodeSnapshot, encodeSnapshot } from './snapshot-codec.ts';
import {
  modelCopyName,
  copyStoppedModel,
  hasStatesOfLaunch,
  readStates,
  removeStates,
  writeState,
  type SavedState,
  type StateHeader,
} from './files.ts';
import { claimStates, createPartsFolder, withPartsDestination, withStates } from './storage.ts';
import {
  withSharedVerification,
  type verifyStateFiles,
  readStateFiles,
  writeStateFiles,
  type StateFile,
} from './state-files.ts';
import { extractDefaults, diffIdentities, prepareIdentity, type Identity } from './identity.ts';
import {
  listMissedChanges,
  omitNewEncoding,
  upgradeCheckpoint,
  type CheckpointUpgrade,
} from './upgrade.ts';

export type Checkpoint = {
  readonly checkpointer: Checkpointer;
  readonly upgrade: CheckpointUpgrade;
  /** Requests a message to the user when the next state has been saved. */
  announce(): void;
  /** Finishes the writes of a training that has failed. It keeps the folder's lock: the job may open its checkpoint again. */
  suspend(): Promise<void>;
  /** `isComplete`: the training has finished, so its states can be removed. */
  end(isComplete: boolean): Promise<void>;
};

type CheckpointedJob = Pick<TrainJob, 'model' | 'options'> &
  Partial<Pick<TrainJob, 'partitions' | 'out' | 'warmStart' | 'launch'>> & {
    readonly checkpoint: NonNullable<TrainJob['checkpoint']>;
  };

/** The states found in the folder at the start of the job, as every host knows them. */
export type ResumeInfo = {
  /** The hosts of the job, with the partitions that they had when the states were written. */
  readonly world: World;
  readonly states: readonly SharedState[];
  /** Only on rank 0: the identity of the training that wrote the states. */
  readonly identity: Identity | undefined;
  /** The default values that this training used for options that were not given. */
  readonly defaults: Readonly<Record<string, unknown>>;
  /** Its table options, with those that its trials chose. */
  readonly table: TableOptions;
  readonly upgrade: CheckpointUpgrade;
  /** The model to warm-start from, if the states were written by another version. */
  readonly warmStartPath: string | undefined;
  /** Releases the lock on the folder. */
  release(): void;
};

/** The state as sent to other ranks. For a scheduled run only the header: the scheduler distributes the rest. */
const stripForPeers = (snapshot: Snapshot): Snapshot =>
  snapshot.state === null ? snapshot : { ...snapshot, state: null, parts: {} };

/** Broadcasts the states that rank 0 has read. */
async function broadcastStates(
  comm: Communicator,
  localStates: readonly SavedState[],
): Promise<readonly SharedState[]> {
  const headers = localStates.map(({ identity: _, kept: snapshot, ...header }) => {
    return { ...header, parts: Object.keys({ ...snapshot.parts, ...snapshot.filed }) };
  });
  const [received = []] = await comm.allGather(headers);
  const states: SharedState[] = [];
  for (const [index, header] of received.entries()) {
    const snapshot = localStates[index]?.kept;
    const [bytes] = await comm.gather(
      snapshot ? encodeSnapshot(stripForPeers(snapshot)) : new Uint8Array(0),
    );
    states.push({ ...header, kept: snapshot ?? decodeSnapshot(bytes!) });
  }
  return states;
}

/**
 * The number of partitions to resume with. A single-host run may have used fewer partitions than its job had. That
 * smaller number is kept if every worker still gets a partition.
 */
function chooseResumePartitions(
  { program, partitions, kept: snapshot }: SharedState,
  { threads }: World,
): number {
  // These take their own number from the state. Their job's other runs must keep the default.
  if (threads.length === 1 && ['dual-ascent', 'newton-cg'].includes(program)) return partitions;
  // On one host it often has fewer partitions than a cluster has workers, and its state fits no other number.
  if (threads.length > 1 && program === 'lasso-solve') return snapshot.partitions;
  const workers = threads.reduce((sum, count) => sum + count, 0);
  return snapshot.hosts === 1 && snapshot.partitions >= workers ? snapshot.partitions : partitions;
}

/** The location of a state's part files, given their folder in `withStates`. */
const locateParts = (directory: string, folder: string) =>
  isS3(directory) ? `${directory.replace(/(?<!\/)\/+$/, '')}/${basename(folder)}` : folder;

/** On rank 0: locks the folder, and reads its usable states. @throws ERR_CONFIG, ERR_LIMIT, ERR_CHECKPOINT */
async function openStates(job: CheckpointedJob, hooks: JobHooks, verify: typeof verifyStateFiles) {
  const { directory, fresh } = job.checkpoint;
  const launchId = job.launch?.attempt === 0 ? undefined : job.launch?.id;
  const read = async (folder: string) => {
    const isRestart = fresh && launchId && (await hasStatesOfLaunch(folder, launchId));
    if (fresh && !isRestart) await removeStates(folder);
    const states = await readStates(folder, {
      onSkip: (text) => hooks.onEvent({ kind: 'warning', text }),
      check: async ({ files, folder: parts }) =>
        files && verify({ folder: locateParts(directory, parts), files }),
      // Not for a bucket: its local folder is temporary, so a copy of the model would be lost.
      replace: async (state) =>
        !isS3(directory) && (await copyStoppedModel(job, { directory: folder, state })),
    });
    return states.map((state) => ({ ...state, folder: locateParts(directory, state.folder) }));
  };
  const lock = await claimStates(directory);
  try {
    const needsContent = !fresh || launchId !== undefined;
    return { lock, states: await withStates(directory, { needsContent }, read) };
  } catch (thrown) {
    lock.release();
    throw thrown;
  }
}

/** Reads the job's saved states, before its data is read. @throws ERR_CONFIG, ERR_LIMIT, ERR_CHECKPOINT */
export function loadResumeInfo(
  job: CheckpointedJob,
  { world, hooks }: { readonly world: World; readonly hooks: JobHooks },
): Promise<ResumeInfo> {
  const { checkpoint, partitions } = job;
  const { directory } = checkpoint;
  return collective(world, 'checkpoint', async (comm) => {
    const opened = await withSharedVerification(world, comm, (verify) =>
      openStates(job, hooks, verify),
    );
    const localStates = opened?.states ?? [];
    const model = join(resolve(directory), modelCopyName);
    const [from = null] = await comm.allGather(existsSync(model) ? model : null);
    if (from !== null && localStates.length === 0) {
      const text = msg`resuming from the model in ${from}, as with --warm-start`;
      hooks.onEvent({ kind: 'facts', text });
    }
    const written = localStates
      .map((state) => state.written)
      .sort()
      .at(-1);
    const lost =
      opened && from === null && describeLostCheckpoint(job.launch, { directory, written });
    if (lost) {
      hooks.onEvent({ kind: 'warning', text: lost });
      await hooks.launcher?.sync();
    }
    if (written !== undefined) hooks.launcher?.onCheckpoint(written);
    const states = await broadcastStates(comm, localStates);
    const [saved] = localStates;
    const { input } = (saved?.identity.job ?? {}) as Partial<TrainJob>;
    const [defaults, table, missed] = (
      await comm.allGather([
        saved ? extractDefaults(saved.identity) : {},
        input?.table ?? {},
        saved ? listMissedChanges(saved) : [],
      ] as const)
    )[0]!;
    const [first] = states;
    // On one host, each candidate of auto has the partitions that suit it.
    const hasOwnCounts = hasAutoTrials(states) && world.size === 1 && first!.kept.hosts === 1;
    const inheritsPartitions = first !== undefined && partitions === undefined && !hasOwnCounts;
    return {
      world: inheritsPartitions
        ? { ...world, partitions: chooseResumePartitions(first, world) }
        : world,
      states,
      identity: localStates[0]?.identity,
      defaults,
      table,
      upgrade: upgradeCheckpoint(job, { missed, states }),
      warmStartPath: from ?? undefined,
      release: () => opened?.lock.release(),
    };
  });
}

/** @throws ERR_CONFIG if the states belong to a different training */
function checkIdentity(directory: string, before: Identity, now: Identity): void {
  const differences = diffIdentities(before, omitNewEncoding(before, now));
  if (differences.length === 0) return;
  const rule = msg`--checkpoint ${directory} is from a different training run`;
  const next = msg`use the original options to resume it, or start over with --fresh`;
  throw new SystemError('ERR_CONFIG', msg`${rule}: ${joinMessages(differences, ', ')}\n${next}`);
}

function formatResumeNote({ kept: { pass }, written }: SharedState, directory: string): string {
  const where = pass === undefined ? 'from where it stopped' : `after pass ${pass}`;
  return `resuming ${where}: checkpoint of ${written} in ${directory}`;
}

function formatSavedNote({ pass }: Snapshot, directory: string): string {
  return `checkpoint${pass === undefined ? '' : ` after pass ${pass}`} saved to ${directory}`;
}

type StateInfo = Omit<StateHeader, 'identity'>;

/**
 * Part files of large states. All hosts write them together while the run waits. Rank 0 then records their names in the
 * state.
 */
function createStateFiles(
  directory: string,
  { world, arena }: { readonly world: World; readonly arena: Arena },
  { idle, fail }: { idle(): Promise<void>; fail(thrown: unknown): void },
) {
  const { rank } = world;
  let written: readonly StateFile[] | undefined;
  return {
    /** The files that were written last. */
    take(): readonly StateFile[] | undefined {
      const files = written;
      written = undefined;
      return files;
    },
    of: (run: number, saved: SharedState | undefined): StateFiles => ({
      async save(parts) {
        // Waits for earlier states to be written, because the next state's number depends on them.
        await idle();
        written = await collective(world, 'state files', async (comm) => {
          const group = { arena, rank, comm };
          const [folder = ''] = await comm.allGather(
            rank === 0 ? await createPartsFolder(directory, run) : '',
          );
          return withPartsDestination(directory, { folder, group }, (destination) =>
            writeStateFiles(group, parts, destination),
          );
        }).catch((thrown: unknown) => void fail(thrown));
      },
      read: (ranges) =>
        readStateFiles({ world, files: saved?.files ?? [], folder: saved?.folder ?? '' }, ranges),
    }),
  };
}

/** Writes states one at a time. If several arrive during a write, only the latest is queued. */
function createWriter(write: (snapshot: Snapshot, header: StateInfo) => Promise<void>) {
  let waiting: readonly [Snapshot, StateInfo] | undefined;
  let busy: Promise<void> | undefined;
  const work = async () => {
    for (let next = waiting; next !== undefined; next = waiting) {
      waiting = undefined;
      await write(...next);
    }
    busy = undefined;
  };
  return {
    put(snapshot: Snapshot, header: StateInfo): void {
      waiting = [snapshot, header];
      busy ??= work();
    },
    idle: async () => busy,
    /** Waits for the writes to finish. `drop`: discards the queued state. */
    async end(drop: boolean): Promise<void> {
      if (drop) waiting = undefined;
      await busy;
    },
  };
}

/** Warns if no state is saved for a long time, as with very long passes or none. Returns a cancel function. */
function warnIfNeverSaved(
  { model }: CheckpointedJob,
  everyMs: number,
  hooks: JobHooks,
): () => void {
  const text = msg`--checkpoint: nothing is saved yet; ${model} only checkpoints at the end of a pass, if at all`;
  const warn = () => hooks.onEvent({ kind: 'warning', text });
  const timer = setTimeout(warn, Math.min(Math.max(3 * everyMs, 60_000), 2 ** 31 - 1)).unref();
  return () => clearTimeout(timer);
}

/** The checkpoint of a rank other than 0: it resumes with the others, and writes only part files of large states. */
const createFollowerCheckpoint = (
  { states, upgrade }: ResumeInfo,
  ports: Pick<Parameters<typeof createCheckpointer>[1], 'nowMs' | 'hasEndedEarly' | 'openFiles'>,
): Checkpoint => ({
  upgrade,
  checkpointer: createCheckpointer(states, {
    ...ports,
    everyMs: Infinity,
    onResume: () => undefined,
    saveSnapshot: () => undefined,
  }),
  announce: () => undefined,
  suspend: () => Promise.resolve(),
  end: () => Promise.resolve(),
});

type CheckpointContext = {
  /** The host's kernel variant. */
  readonly kernels: string;
  readonly hooks: JobHooks;
  readonly host: Pick<JobHost, 'arena' | 'endedBy' | 'holdAtState'>;
  /** On rank 0: the identity of this training, in a form that can be compared with a saved one. */
  identify(saved?: Identity): Promise<Identity>;
};

/** Checks the states' identity, and warns if other kernels computed them. @throws ERR_CONFIG on all hosts */
function verifySameTraining(
  resumed: ResumeInfo,
  identity: (saved: Identity) => Promise<Identity>,
  {
    directory,
    kernels,
    hooks,
  }: Pick<CheckpointContext, 'kernels' | 'hooks'> & { readonly directory: string },
): Promise<void> {
  return collective(resumed.world, 'identity', async () => {
    if (resumed.identity === undefined) return;
    checkIdentity(directory, resumed.identity, await identity(resumed.identity));
    if (resumed.identity.kernels === kernels) return;
    const text = `the checkpoint was computed with ${resumed.identity.kernels} kernels, but this machine has ${kernels} ones`;
    hooks.onEvent({ kind: 'warning', text: `${text}: the model may differ slightly` });
  });
}

/** Writes states in the background. A failure is a warning, once: the training goes on. */
function openWriter(
  directory: string,
  { world, upgrade }: ResumeInfo,
  { hooks, identify, host }: Omit<CheckpointContext, 'kernels'>,
) {
  let [failed, shouldAnnounce] = [false, false];
  const fail = (thrown: unknown) => {
    const { code, message } = toFault(thrown);
    // A lost host is reported by the run itself.
    const isKnown = failed || hooks.signal.aborted || world.rank > 0 || code === 'ERR_PEER_LOST';
    if (!isKnown) hooks.onEvent({ kind: 'warning', text: message });
    failed = true;
  };
  const writer = createWriter(async ({ isHeld, ...snapshot }, header) => {
    try {
      const fullHeader = upgrade.addMarks({ ...header, identity: await identify() });
      await withStates(directory, { needsContent: false }, (folder) =>
        writeState(folder, fullHeader, snapshot),
      );
      hooks.launcher?.onCheckpoint(header.written);
      if (shouldAnnounce || isHeld)
        hooks.onEvent({ kind: 'facts', text: formatSavedNote(snapshot, directory) });
      shouldAnnounce = false;
      if (isHeld) hooks.onPaused?.();
    } catch (thrown) {
      fail(thrown);
      if (isHeld) host.holdAtState?.();
    }
  });
  return { writer, fail, announce: () => void (shouldAnnounce = true) };
}

/** @throws ERR_CONFIG if the states belong to a different training */
export async function openCheckpoint(
  job: CheckpointedJob,
  resumed: ResumeInfo,
  { kernels, hooks, host, identify }: CheckpointContext,
): Promise<Checkpoint> {
  const { directory, everyMs } = job.checkpoint;
  const { world, states, upgrade } = resumed;
  await verifySameTraining(resumed, identify, { directory, kernels, hooks });
  const { writer, fail, announce } = openWriter(directory, resumed, { hooks, identify, host });
  const files = createStateFiles(
    directory,
    { world, arena: host.arena },
    { idle: writer.idle, fail },
  );
  const ports = {
    nowMs: () => performance.now(),
    hasEndedEarly: () => host.endedBy !== undefined,
    openFiles: files.of,
  };
  if (world.rank > 0) return createFollowerCheckpoint(resumed, ports);
  const partitions = defaultPartitionCount(world);
  const cancelWarning = warnIfNeverSaved(job, everyMs, hooks);
  return {
    upgrade,
    checkpointer: createCheckpointer(states, {
      ...ports,
      everyMs,
      onResume: (saved) =>
        hooks.onEvent({ kind: 'facts', text: formatResumeNote(saved, directory) }),
      saveSnapshot(snapshot, of) {
        const partFiles = snapshot.filed && files.take();
        // Skips the state if its part files could not be written.
        if (snapshot.filed && partFiles === undefined)
          return snapshot.isHeld ? host.holdAtState?.() : undefined;
        cancelWarning();
        const written = new Date().toISOString();
        const launch = job.checkpoint.fresh ? job.launch?.id : undefined;
        writer.put(snapshot, { ...of, partitions, launch, written, files: partFiles });
      },
    }),
    announce,
    suspend() {
      cancelWarning();
      return writer.end(false);
    },
    async end(isComplete) {
      cancelWarning();
      await writer.end(isComplete);
      resumed.release();
      if (!isComplete) return;
      await withStates(directory, { needsContent: false }, removeStates).catch((thrown) => {
        const text = msg`could not remove the checkpoints in ${directory}: ${toFault(thrown).message}`;
        hooks.onEvent({ kind: 'warning', text });
      });
    },
  };
}

/** Opens the checkpoint of a job on files. All hosts must call this. @throws ERR_CONFIG */
export async function openJobCheckpoint(
  job: TrainJob & CheckpointedJob,
  resumed: ResumeInfo,
  context: Omit<CheckpointContext, 'identify'>,
): Promise<Checkpoint> {
  const identify = await prepareIdentity(
    job,
    { world: resumed.world, kernels: context.kernels },
    context.hooks,
  );
  const checkpoint = await openCheckpoint(job, resumed, { ...context, identify });
  if (resumed.world.rank === 0 && job.launch !== undefined && job.launch.by !== 'launch') {
    await writeLaunchRecord(job, job.checkpoint.directory, context.hooks).catch((thrown) =>
      context.hooks.onEvent({ kind: 'warning', text: toFault(thrown).message }),
    );
  }
  return checkpoint;
}
