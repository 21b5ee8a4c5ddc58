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
import { together, type Talk } from '../../base/together.ts';
import { partitionsFor, type World } from '../../base/world.ts';
import { isS3 } from '../../base/files/address.ts';
import { takeLock, type Lock } from '../../base/files/lock.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Keeping, StateFiles } from '../../models/core/model.ts';
import type { Kept } from '../../engine/program/passes.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { decodeKept, encodeKept } from './bytes.ts';
import {
  copied,
  keepEnded,
  openFolder,
  readStates,
  removeStates,
  writeState,
  type SavedState,
  type StateCard,
} from './files.ts';
import { beginFiles, lockName, withFilesIn, withStates } from './place.ts';
import { checkFiles, readFiles, writeFiles, type StateFile } from './state-files.ts';
import { defaultsIn, differencesOf, identityOf, type Identity } from './identity.ts';

export type Checkpoint = {
  readonly keeping: Keeping;
  /** Requests a message to the user when the next state has been saved. */
  announce(): void;
  /** `isWhole`: the training has finished, so its states can be removed. */
  end(isWhole: boolean): Promise<void>;
};

type SavedJob = TrainJob & { readonly checkpoint: NonNullable<TrainJob['checkpoint']> };

/** The description of a saved state that is sent to every host. `parts`: the names of its parts. */
type Told = Omit<SavedState, 'identity'> & { readonly parts: readonly string[] };

/** The states found in the folder at the start of the job, as every host knows them. */
export type Begun = {
  /** The hosts of the job, with the partitions that they had when the states were written. */
  readonly world: World;
  readonly states: readonly Told[];
  /** Only on rank 0: the identity of the training that wrote the states. */
  readonly identity: Identity | undefined;
  /** The default values that this training used for options that were not given. */
  readonly defaults: Readonly<Record<string, unknown>>;
  /** See `TrainJob`. */
  readonly legacyWeights: boolean;
  /** False if the training began in a version that subtracted no column offsets. */
  readonly hasOffsets: boolean;
  /** The model to warm-start from, if the states were written by another version. */
  readonly from: string | undefined;
  /** Releases the lock on the folder. */
  leave(): void;
};

/** The state as sent to other ranks. For a scheduled run only the head: the scheduler distributes the rest. */
const shownTo = (kept: Kept): Kept =>
  kept.state === null ? kept : { ...kept, state: null, parts: {} };

/** Tells the other hosts of the states that rank 0 has read. */
async function tellAll(talk: Talk, own: readonly SavedState[]): Promise<readonly Told[]> {
  const cards = own.map(({ identity: _, kept, ...card }) => {
    return { ...card, parts: Object.keys({ ...kept.parts, ...kept.filed }) };
  });
  const [told = []] = await talk.exchange(cards);
  const states: Told[] = [];
  for (const [at, card] of told.entries()) {
    const kept = own[at]?.kept;
    const [bytes] = await talk.gather(kept ? encodeKept(shownTo(kept)) : new Uint8Array(0));
    states.push({ ...card, kept: kept ?? decodeKept(bytes!) });
  }
  return states;
}

/**
 * The number of partitions to resume with. A single-host run may have used fewer partitions than its job had. That
 * smaller number is kept if every worker still gets a partition.
 */
function partitionsAfter({ partitions, kept }: Told, { threads }: World): number {
  const workers = threads.reduce((sum, own) => sum + own, 0);
  return kept.hosts === 1 && kept.partitions >= workers ? kept.partitions : partitions;
}

/** Locks the checkpoint folder. @throws ERR_CONFIG if another training holds the lock */
async function reserveStates(directory: string): Promise<Lock> {
  const lock = await takeLock(join(directory, lockName));
  if ('release' in lock) return lock;
  const { pid, machine } = lock;
  const who = pid === undefined ? 'another training' : `process ${pid} on ${machine}`;
  const rule = `--checkpoint ${directory}: ${who} keeps its states there`;
  throw new SystemError('ERR_CONFIG', `${rule}\nwait until it has ended, or name another folder`);
}

/** Reads the job's saved states, before its data is read. @throws ERR_CONFIG, ERR_LIMIT, ERR_CHECKPOINT */
export function findStates(
  job: SavedJob,
  { world, hooks }: { readonly world: World; readonly hooks: JobHooks },
): Promise<Begun> {
  const { checkpoint, partitions } = job;
  const { directory } = checkpoint;
  return together(world, 'checkpoint', async (talk) => {
    let own: readonly SavedState[] = [];
    let lock: Lock | undefined;
    if (world.rank === 0) {
      own = await withStates(directory, { reads: !checkpoint.fresh }, async (folder) => {
        await openFolder(folder);
        if (!isS3(directory)) lock = await reserveStates(folder);
        if (checkpoint.fresh) await removeStates(folder);
        return readStates(folder, {
          passOver: (text) => hooks.onEvent({ kind: 'warning', text }),
          // Files in a bucket need no check, because uploads are atomic.
          check: async ({ files, folder: own }) =>
            isS3(directory) || !files ? undefined : checkFiles({ folder: own, files }),
          // Not for a bucket: its local folder is temporary, so a copy of the model would be lost.
          replace: async (state) =>
            !isS3(directory) && (await keepEnded(job, { directory: folder, state })),
        });
      });
    }
    const model = join(resolve(directory), copied);
    const [from = null] = await talk.exchange(existsSync(model) ? model : null);
    if (from !== null && own.length === 0) {
      const text = `goes on from the parameters of the model in ${job.out}, as --warm-start does`;
      hooks.onEvent({ kind: 'facts', text });
    }
    const at = (folder: string) =>
      isS3(directory) ? `${directory.replace(/\/+$/, '')}/${basename(folder)}` : folder;
    const states = await tellAll(
      talk,
      own.map((state) => ({ ...state, folder: at(state.folder) })),
    );
    const [defaults = {}] = await talk.exchange(own[0] ? defaultsIn(own[0].identity) : {});
    const isOld = own[0] !== undefined && own[0].identity.weightsAtLoad === undefined;
    const [legacyWeights = false] = await talk.exchange(
      isOld && job.options['weights'] !== undefined,
    );
    const [hasOffsets = true] = await talk.exchange(
      own[0] === undefined || own[0].identity.offsets === true,
    );
    const [first] = states;
    const isCut = first !== undefined && partitions === undefined;
    return {
      world: isCut ? { ...world, partitions: partitionsAfter(first, world) } : world,
      states,
      identity: own[0]?.identity,
      defaults,
      legacyWeights,
      hasOffsets,
      from: from ?? undefined,
      leave: () => lock?.release(),
    };
  });
}

/** @throws ERR_CONFIG if the states belong to a different training */
function checkIdentity(directory: string, before: Identity, now: Identity): void {
  const differences = differencesOf(before, now);
  if (differences.length === 0) return;
  const rule = `--checkpoint ${directory} has the state of another training`;
  const next = 'train as before to go on with it, or begin anew with --fresh';
  throw new SystemError('ERR_CONFIG', `${rule}: ${differences.join(', ')}\n${next}`);
}

function goingOn({ kept: { pass }, written }: Told, directory: string): string {
  const where = pass === undefined ? 'where it was' : `after pass ${pass}`;
  return `goes on ${where}: the state of ${written} in ${directory}`;
}

function savedText({ pass }: Kept, directory: string): string {
  return `the state${pass === undefined ? '' : ` after pass ${pass}`} is saved in ${directory}`;
}

type About = Omit<StateCard, 'identity'>;

/** Facts about the state that the job resumes from. */
const begunWith = ([state]: Begun['states']) => ({
  hosts: state?.kept.hosts,
  hasAllColumns: state !== undefined && state.occurring !== true,
  hasRawColumns: state !== undefined && state.centred !== true,
  hasRawLabels: state !== undefined && state.labelScaling !== true,
});

/**
 * Part files of large states. All hosts write them together while the run waits. Rank 0 then records their names in the
 * state.
 */
function openStateFiles(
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
    of: (run: number, saved: Told | undefined): StateFiles => ({
      async save(held) {
        // Waits for earlier states to be written, because the next state's number depends on them.
        await idle();
        written = await together(world, 'state files', async (talk) => {
          const crew = { arena, rank, talk };
          const [folder = ''] = await talk.exchange(
            rank === 0 ? await beginFiles(directory, run) : '',
          );
          return withFilesIn(directory, { folder, crew }, (place) => writeFiles(crew, held, place));
        }).catch((thrown: unknown) => void fail(thrown));
      },
      read: (wanted) =>
        readFiles({ world, files: saved?.files ?? [], folder: saved?.folder ?? '' }, wanted),
    }),
  };
}

/** Writes states one at a time. If several arrive during a write, only the latest is queued. */
function openWriter(write: (kept: Kept, card: About) => Promise<void>) {
  let waiting: readonly [Kept, About] | undefined;
  let busy: Promise<void> | undefined;
  const work = async () => {
    for (let next = waiting; next !== undefined; next = waiting) {
      waiting = undefined;
      await write(...next);
    }
    busy = undefined;
  };
  return {
    put(kept: Kept, card: About): void {
      waiting = [kept, card];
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
function warnLate({ model }: TrainJob, everyMs: number, hooks: JobHooks): () => void {
  const text = `--checkpoint: no state is saved yet; ${model} saves one only at the end of a pass, if at all`;
  const warn = () => hooks.onEvent({ kind: 'warning', text });
  const timer = setTimeout(warn, Math.min(Math.max(3 * everyMs, 60_000), 2 ** 31 - 1)).unref();
  return () => clearTimeout(timer);
}

/** Gives each run of the job its state to resume from, if any, and the functions to save new ones. */
function openRuns(
  { states }: Begun,
  files: ReturnType<typeof openStateFiles>,
  {
    everyMs,
    found,
    keep,
  }: {
    readonly everyMs: number;
    found(saved: Told): void;
    keep(kept: Kept, of: Pick<StateCard, 'run' | 'program'>): void;
  },
): Keeping {
  let runs = 0;
  return {
    everyMs,
    ...begunWith(states),
    get next() {
      return states.find(({ run }) => run === runs);
    },
    begin(program) {
      const run = runs++;
      const saved = states.find((one) => one.run === run && one.program === program);
      if (saved !== undefined) found(saved);
      return {
        resume: saved?.kept,
        files: files.of(run, saved),
        keep: (kept) => keep(kept, { run, program }),
      };
    },
  };
}

/** The checkpoint of a rank other than 0: it resumes with the others, and writes only part files of large states. */
const followStates = (begun: Begun, files: ReturnType<typeof openStateFiles>): Checkpoint => ({
  keeping: openRuns(begun, files, {
    everyMs: Infinity,
    found: () => undefined,
    keep: () => undefined,
  }),
  announce: () => undefined,
  end: () => Promise.resolve(),
});

type Means = {
  /** The host's kernel variant. */
  readonly kernels: string;
  readonly hooks: JobHooks;
  /** The model's minimum number of partitions. */
  readonly partitions: number | undefined;
  readonly arena: Arena;
};

/** @throws ERR_CONFIG if the states belong to a different training */
export async function openCheckpoint(
  job: SavedJob,
  begun: Begun,
  { kernels, hooks, partitions: least, arena }: Means,
): Promise<Checkpoint> {
  const { directory: named, everyMs } = job.checkpoint;
  const { world, states } = begun;
  let measured: Promise<Identity> | undefined;
  const identity = () => (measured ??= identityOf(job, kernels, hooks));
  await together(world, 'identity', async () => {
    if (begun.identity === undefined) return;
    checkIdentity(named, begun.identity, await identity());
    if (begun.identity.kernels === kernels) return;
    const text = `the state was computed with ${begun.identity.kernels} kernels, and this machine has ${kernels} ones`;
    hooks.onEvent({ kind: 'warning', text: `${text}: the model will be nearly the same` });
  });
  let [failed, isAwaited] = [false, false];
  const fail = (thrown: unknown) => {
    const { code, message } = toFault(thrown);
    // A lost host is reported by the run itself.
    const isKnown = failed || hooks.signal.aborted || world.rank > 0 || code === 'ERR_PEER_LOST';
    if (!isKnown) hooks.onEvent({ kind: 'warning', text: message });
    failed = true;
  };
  const writer = openWriter(async (kept, card) => {
    try {
      const whole = { ...card, identity: await identity() };
      await withStates(named, { reads: false }, (folder) => writeState(folder, whole, kept));
      if (isAwaited) hooks.onEvent({ kind: 'facts', text: savedText(kept, named) });
      isAwaited = false;
    } catch (thrown) {
      fail(thrown);
    }
  });
  const files = openStateFiles(named, { world, arena }, { idle: writer.idle, fail });
  if (world.rank > 0) return followStates(begun, files);
  const partitions = partitionsFor(world, least);
  const isSaved = warnLate(job, everyMs, hooks);
  const occurring = !begunWith(states).hasAllColumns;
  const centred = !begunWith(states).hasRawColumns;
  const labelScaling = !begunWith(states).hasRawLabels;
  return {
    keeping: openRuns(begun, files, {
      everyMs,
      found: (saved) => hooks.onEvent({ kind: 'facts', text: goingOn(saved, named) }),
      keep(kept, of) {
        const own = kept.filed && files.take();
        // Skips the state if its part files could not be written.
        if (kept.filed && own === undefined) return;
        isSaved();
        const written = new Date().toISOString();
        const flags = { occurring, centred, labelScaling };
        writer.put(kept, { ...of, partitions, ...flags, written, files: own });
      },
    }),
    announce() {
      isAwaited = true;
    },
    async end(isWhole) {
      isSaved();
      await writer.end(isWhole);
      begun.leave();
      if (!isWhole) return;
      await withStates(named, { reads: false }, removeStates).catch((thrown) => {
        const text = `the states in ${named} could not be removed: ${toFault(thrown).message}`;
        hooks.onEvent({ kind: 'warning', text });
      });
    },
  };
}
