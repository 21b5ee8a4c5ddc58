// The state of one load: its control block, its tasks in the thread pool, and their results. The main thread only
// dispatches tasks and combines their small results.
import { assert } from '../../base/assert.ts';
import { fromFault, toFault } from '../../base/errors.ts';
import { formatMessage } from '../../base/message.ts';
import {
  allReduceList,
  collective,
  type BroadcastOptions,
  type Communicator,
} from '../../base/collective.ts';
import {
  defaultPartitionCount,
  singleHostWorld,
  type DataSize,
  type World,
} from '../../base/world.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { ColumnTable } from '../columns/store.ts';
import type { LoaderPool } from '../loader-pool.ts';
import { closeSpill, openSpill } from '#node/engine/dataset/spill/file';
import { reserveFileLocation, type SpillFile } from '../../engine/dataset/spill/locations.ts';
import {
  flagLikelyAnomaly,
  textFlag,
  createTextStates,
  resetTextFlags,
  type TextStates,
} from '../convert/text-flags.ts';
import type { FileLists, RemoteFiles } from '../../base/files/address.ts';
import { createFileResolver, type FileResolver } from './file-resolver.ts';
import {
  CONTROL_BYTES,
  controlCell,
  PROGRESS_CELL,
  type LoadNote,
  type OpenOptions,
  type TaskFailure,
  type LoaderTask,
  type TaskResult,
  type KernelStep,
  type ParseResult,
  type ParseTask,
} from '../tasks.ts';
import type { Probe, TableStart } from '../probe/shapes.ts';
import { abortedError } from '../parse/stream.ts';
import { planReadAhead } from './fetch-ranges.ts';
import { batchSmallTasks, isSmallTask } from './task-batches.ts';
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';

const PROGRESS_MS = 100;
/** Maximum attempts of a load. Each attempt may find one more anomaly (convert/text-flags.ts) in one more file. */
const ATTEMPTS_MAX = 1000;
/** Steps are batched into tasks of about this many elements: a few milliseconds of work. */
const STEP_ELEMENTS = 1 << 20;

export type LoadHost = {
  readonly arena: Arena;
  readonly pool: LoaderPool;
  /** The hosts that load these files together. Default: only this host. */
  readonly world?: World | undefined;
};

/** Watches a load, in order to read its files again afterwards. */
export type LoadObserver = {
  /** Called after each pass over the files, with the tasks of each file and their numbers of rows. */
  onParsed(
    session: Session,
    files: readonly {
      readonly probe: Probe;
      readonly tasks: readonly {
        readonly task: ParseTask;
        readonly rows: number;
        readonly lines: number;
      }[];
    }[],
  ): void;
  /** Takes over the removal of the load's temporary files. */
  deferCleanup(cleanup: () => Promise<void>): void;
};

export type LoadOptions = OpenOptions & {
  /**
   * Partitions of the data, the same on all hosts: a host holds the rows of its workers' partitions (partitionsOf).
   * Default defaultPartitionCount(world).
   */
  readonly partitions?: number | undefined;
  /** Replaces `partitions` once the first text of samples is parsed. Later loads share its `count`. */
  readonly partitionRule?:
    | { count?: number | undefined; choose(size: DataSize): number | undefined }
    | undefined;
  /** Every host holds all rows, not only the rows of its partitions. */
  readonly whole?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
  /**
   * In-memory texts, keyed by the path that messages use. They must be ready for the parsers: UTF-8, NFC, and no line
   * breaks inside quotes.
   */
  readonly given?: ReadonlyMap<string, SharedArrayBuffer> | undefined;
  /** A program's tables of typed columns, keyed by the path that messages use. */
  readonly tables?: ReadonlyMap<string, ColumnTable> | undefined;
  /** Options name a column after a wrapper of Extended JSON, as in `size.$numberInt`: the wrappers are not decoded. */
  readonly namesWrappers?: boolean | undefined;
  /** Lists of integers are never tags: for example, an option names an item such as `scores.0`. */
  readonly keepsPositions?: boolean | undefined;
  /** See `TypedSource`. */
  readonly legacyTypes?: boolean | undefined;
  /** Keeps the profiles of tables for further loads of the same files with the same options, but other labels. */
  readonly profiles?: Map<string, unknown> | undefined;
  /** Directory for temporary files, such as unpacked text and spilled documents (see `Session.spillTo`). */
  readonly spill?: { readonly directory: string } | undefined;
  readonly observer?: LoadObserver | undefined;
  /** See convert/saved-values.ts. */
  readonly savesValues?: boolean;
  /** Set if the files are only some parts of a table. */
  readonly tableStart?: TableStart | undefined;
  /** Files given by URL. */
  readonly remote?: RemoteFiles | undefined;
  readonly fileLists?: FileLists | undefined;
  /** Called at most ten times a second. */
  readonly onProgress?: ((bytesDone: number, bytesTotal: number) => void) | undefined;
  /** Called on rank 0, once for each assumption made about the files. */
  readonly onNote?: ((note: LoadNote) => void) | undefined;
};

type SpillOptions = Pick<SpillFile, 'kept' | 'budgetBytes' | 'arrayBytes'>;

export type Session = LoadHost & {
  readonly world: World;
  readonly partitions: number;
  readonly partitionRule: LoadOptions['partitionRule'];
  readonly whole: boolean;
  readonly comm: Communicator;
  readonly files: FileResolver;
  readonly texts: TextStates;
  readonly given: ReadonlyMap<string, SharedArrayBuffer>;
  readonly tables: ReadonlyMap<string, ColumnTable>;
  readonly profiles: LoadOptions['profiles'];
  readonly observer: LoadOptions['observer'];
  readonly tableStart: LoadOptions['tableStart'];
  readonly savesValues: boolean;
  readonly namesWrappers: boolean;
  readonly keepsPositions: boolean;
  readonly legacyTypes: boolean;
  readonly opening: OpenOptions;
  readonly control: SharedArrayBuffer;
  /** The spill file, if there is one: see `spillTo`. */
  readonly spill: SpillFile | undefined;
  /**
   * Returns a session that stores parsed values in a spill file under `directory` instead of the arena. The caller must
   * close the file, unless the load fails.
   */
  spillTo(directory: string, spillOptions?: SpillOptions): Promise<Session>;
  /** Closes the file of `spillTo`, if the rows in it are given up. */
  discardSpill(): Promise<void>;
  /** Allocates space for parsed values, in the arena or the spill file: see spill/locations.ts. */
  allocateNumbers(bytes: number): number;
  /** Sets the total number of bytes to read, for `onProgress`. */
  setTotalBytes(bytes: number): void;
  /** Reports an assumption to the user. */
  notify(note: LoadNote): void;
  /** Switches dense blocks from u8 to f32. */
  setWide(): void;
  isWide(): boolean;
  /** Runs `compute` on rank 0 only, and returns its result on all hosts. */
  broadcast<T>(compute: () => Promise<T>, options?: BroadcastOptions): Promise<T>;
  /** Like `gatherShards`, but waits for no host: the values travel with the load's last round, and `use` gets them then. */
  gatherAtEnd<T>(local: T, use: (all: readonly T[]) => void): void;
  /** Runs one task. @throws the error of the task */
  ask<T extends LoaderTask>(task: T): Promise<TaskResult<T>>;
  /** Runs tasks, and returns their results in order. @throws the error of the first task that failed */
  askEach<T extends LoaderTask>(tasks: readonly T[]): Promise<readonly TaskResult<T>[]>;
  /**
   * Runs tasks, slightly more than `threads` tasks or batches at a time. Once a task has `failed`, no later task starts, but all earlier
   * ones finish. The results up to the first failure are therefore deterministic.
   */
  askAll<T extends LoaderTask>(
    tasks: readonly T[],
    failed: (result: TaskResult<T>) => boolean,
  ): Promise<readonly (TaskResult<T> | TaskFailure)[]>;
  /** Runs the steps in any order, and returns their results in the order of `steps`. */
  steps(steps: readonly KernelStep[]): Promise<readonly number[]>;
};

/** True if each host holds only its share of the data. */
export const isSharded = ({ world, whole }: Pick<Session, 'world' | 'whole'>): boolean =>
  world.size > 1 && !whole;

/** Gathers a value from each host, for summing. If every host holds all rows, returns only this host's value. */
export async function gatherShards<T>(session: Session, local: T): Promise<readonly T[]> {
  return isSharded(session) ? session.comm.allGather(local) : [local];
}

/** Merges each item with those of the other hosts, which `merge` gets by rank. Unlike a gather, its traffic does not grow with the hosts. */
export async function reduceShards<T>(
  session: Session,
  items: readonly T[],
  merge: (byHost: readonly T[]) => T,
): Promise<readonly T[]> {
  if (!isSharded(session)) return items.map((item) => merge([item]));
  return allReduceList(session.world, session.comm, { items, merge });
}

function countElements(step: KernelStep): number {
  return 'n' in step ? step.n : 'columns' in step ? step.rows * step.columns : STEP_ELEMENTS;
}

function batchSteps(steps: readonly KernelStep[]): KernelStep[][] {
  const all: KernelStep[][] = [];
  let remaining = 0;
  for (const step of steps) {
    if (remaining <= 0) {
      all.push([]);
      remaining = STEP_ELEMENTS;
    }
    all.at(-1)?.push(step);
    remaining -= countElements(step);
  }
  return all;
}

type TaskMethod = 'ask' | 'askEach' | 'askAll' | 'steps';

/** Builds the session's methods that run tasks on the threads. */
function createTaskRunner(
  load: Pick<Session, 'pool' | 'files' | 'control' | 'spill'>,
  signal: AbortSignal | undefined,
): Pick<Session, TaskMethod> {
  const { pool, files, control, spill } = load;
  const runOnThread = batchSmallTasks(pool);
  /** Fetches the bytes that a task reads, then runs it on a thread. */
  const run = async <T extends LoaderTask>(
    task: T,
    until: number,
  ): Promise<TaskResult<T> | TaskFailure> => {
    const result = await files
      .runFetched(task, (fetched) => runOnThread(fetched), until)
      .catch((error: unknown): TaskFailure => ({ kind: 'failure', ...toFault(error, 'ERR_DATA') }));
    const violation = (result as Partial<ParseResult> | null)?.violation;
    if ('source' in task && violation !== undefined) flagLikelyAnomaly(task.source, violation);
    return result;
  };
  const askAll: Session['askAll'] = async (tasks, failed) => {
    const results: (TaskResult<(typeof tasks)[number]> | TaskFailure)[] = [];
    const readAhead = planReadAhead(tasks);
    let next = 0;
    let end = tasks.length;
    const runner = async () => {
      while (next < end && !signal?.aborted) {
        const at = next++;
        const result = await run(tasks[at]!, readAhead[at]!);
        results[at] = result;
        if (isFailure(result) || failed(result)) end = Math.min(end, at + 1);
      }
    };
    // A few tasks wait in the queue, so that no thread waits for the main thread.
    const batchSize =
      2 * sumBy(tasks.map(isSmallTask)) > tasks.length ? limits.loaderBatchTasks : 1;
    await Promise.all(
      Array.from({ length: Math.min(tasks.length, (pool.threads + 2) * batchSize) }, runner),
    );
    if (signal?.aborted) throw abortedError();
    return results.slice(0, end);
  };
  const askEach: Session['askEach'] = async (tasks) =>
    (await askAll(tasks, () => false)).map((result) => {
      if (isFailure(result)) throw fromFault(result);
      return result;
    });
  const stepsTask = (steps: KernelStep[]) => ({ kind: 'steps', control, steps, spill }) as const;
  return {
    askAll,
    askEach,
    ask: async (task) => (await askEach([task]))[0]!,
    steps: async (steps) => (await askEach(batchSteps(steps).map(stepsTask))).flat(),
  };
}

/** Creates the control block of one attempt. Until `close`, `signal` cancels its tasks and a timer reports progress. */
function createControl({ signal, onProgress }: LoadOptions) {
  if (signal?.aborted) throw abortedError();
  const control = new SharedArrayBuffer(CONTROL_BYTES);
  const [cells, progress] = [new Int32Array(control), new BigInt64Array(control)];
  let [total, reported] = [0, -1];
  const report = () => {
    const done = Math.min(Number(Atomics.load(progress, PROGRESS_CELL)), total);
    if (done !== reported && total > 0) onProgress?.((reported = done), total);
  };
  const timer = onProgress && setInterval(report, PROGRESS_MS);
  const cancel = () => void Atomics.store(cells, controlCell.cancel, 1);
  signal?.addEventListener('abort', cancel);
  return {
    control,
    report,
    setWide: () => void Atomics.store(cells, controlCell.wide, 1),
    isWide: () => Atomics.load(cells, controlCell.wide) !== 0,
    setTotalBytes(bytes: number) {
      total = bytes;
      // Reset the progress: bytes read earlier to unpack or probe a file do not count.
      Atomics.store(progress, PROGRESS_CELL, 0n);
    },
    close() {
      clearInterval(timer);
      signal?.removeEventListener('abort', cancel);
    },
  };
}

type LateGather = { readonly local: unknown; use(all: readonly unknown[]): void };

/** The last round of an attempt. Returns true, on all hosts, if any host has found text that must be rewritten. */
async function endAttempt(comm: Communicator, texts: TextStates, late: readonly LateGather[] = []) {
  const hosts = await comm.allGather([
    texts.takeAnomalies(),
    late.map(({ local }) => local),
  ] as const);
  const anomalies = hosts.flatMap(([found]) => found);
  for (const [path, bits] of anomalies) texts.of(path).anomalies |= bits;
  if (anomalies.length > 0) return true;
  late.forEach((gather, i) => gather.use(hosts.map(([, values]) => values[i])));
  return false;
}

/** Repeats `attempt` until no host finds a new anomaly in the text of a file. */
async function retryOnAnomalies<R>(
  { arena, world, texts }: Pick<Session, 'arena' | 'world' | 'texts'>,
  attempt: (comm: Communicator) => Promise<{ result: R; odd: boolean }>,
): Promise<R> {
  for (let attempts = 1; ; attempts++) {
    assert(attempts <= ATTEMPTS_MAX, 'text that was written again has no oddities');
    const mark = arena.mark();
    try {
      const { result, odd } = await collective(world, 'load', attempt, { endsWithRound: true });
      if (!odd) return result;
    } catch (error) {
      // These failures do not depend on the text of a file, and are the same on all hosts.
      const isFinal = ['ERR_ABORTED', 'ERR_PEER_LOST'].includes(toFault(error).code);
      // Other errors may be caused by an anomaly that some host found. If so, retry.
      if (isFinal || !(await collective(world, 'text', (comm) => endAttempt(comm, texts))))
        throw error;
    }
    arena.release(mark);
  }
}

/** Drops repeated notes: every attempt probes the files again. */
function createNotifier({ onNote }: LoadOptions): Session['notify'] {
  const reported = new Set<string>();
  return (note) => {
    if (reported.size < reported.add(formatMessage(note.text)).size) onNote?.(note);
  };
}

/**
 * Runs `load` in a new session. If one host fails, all fail. If the parsers meet text that they cannot read, the load
 * restarts, and files.ts has that file rewritten first.
 */
export async function withSession<R>(
  host: LoadHost,
  options: LoadOptions,
  load: (session: Session) => Promise<R>,
): Promise<R> {
  const { arena, pool, world = singleHostWorld(1) } = host;
  const { signal, encoding, sheet, tidy, hasDecimalCommas, keys } = options;
  const { partitions = defaultPartitionCount(world), whole = false } = options;
  const { given = new Map<string, SharedArrayBuffer>(), tables = new Map<string, ColumnTable>() } =
    options;
  const notify = createNotifier(options);
  const files = createFileResolver(world, { ...options, folder: options.spill?.directory });
  const texts = createTextStates();
  for (const path of given.keys())
    resetTextFlags(texts.of(path), textFlag.plain | textFlag.unbroken);
  const common = { arena, pool, world, files, texts, partitions, whole, given, tables, notify };
  let file: SpillFile | undefined;
  const closeFile = async () => {
    const current = file;
    file = undefined;
    if (current !== undefined) await closeSpill(current);
  };
  const attempt = async (comm: Communicator) => {
    await closeFile(); // left over from the previous attempt, like the linker
    files.setLinker(undefined);
    const { report, close, ...controls } = createControl(options);
    const late: LateGather[] = [];
    const createSession = (spill?: SpillFile): Session => ({
      ...common,
      ...controls,
      ...createTaskRunner({ pool, files, control: controls.control, spill }, signal),
      comm,
      spill,
      opening: { encoding, sheet, tidy, hasDecimalCommas, keys },
      profiles: options.profiles,
      observer: options.observer,
      tableStart: options.tableStart,
      savesValues: options.savesValues === true,
      partitionRule: options.partitionRule,
      keepsPositions: options.keepsPositions === true,
      legacyTypes: options.legacyTypes === true,
      namesWrappers: options.namesWrappers === true,
      allocateNumbers: (bytes) =>
        spill ? reserveFileLocation(spill, bytes) : arena.allocate(bytes),
      broadcast: async (compute, how) =>
        comm.broadcast(world.rank === 0 ? { value: await compute() } : undefined, how),
      gatherAtEnd: (local, use) =>
        isSharded({ world, whole }) ? void late.push({ local, use }) : use([local]),
      discardSpill: closeFile,
      async spillTo(directory, spillOptions) {
        await closeFile();
        file = await openSpill(directory, world.rank);
        return createSession({ ...file, ...spillOptions });
      },
    });
    const result = await load(createSession()).finally(close);
    report();
    return { result, odd: await endAttempt(comm, texts, late) };
  };
  try {
    return await retryOnAnomalies({ arena, world, texts }, attempt);
  } catch (error) {
    await closeFile();
    throw error;
  } finally {
    if (options.observer) options.observer.deferCleanup(files.close);
    else await files.close();
  }
}

function isFailure(result: unknown): result is TaskFailure {
  return (result as Partial<TaskFailure> | null)?.kind === 'failure';
}
