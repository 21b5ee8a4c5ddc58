// The state of one load: its control block, its tasks in the thread pool, and their results. The main thread only
// dispatches tasks and combines their small results.
import { assert } from '../../base/assert.ts';
import { fromFault, toFault } from '../../base/errors.ts';
import { together, type Talk } from '../../base/together.ts';
import { partitionsFor, soloWorld, type World } from '../../base/world.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { LoaderPool } from '../loader-pool.ts';
import { closeSpill, openSpill } from '../../engine/dataset/spill/file.ts';
import { takePlace, type SpillFile } from '../../engine/dataset/spill/places.ts';
import { noteViolation, oddity, createTexts, renew, type Texts } from '../open/oddities.ts';
import type { RemoteFiles } from '../../base/files/address.ts';
import { openFiles, type Files } from './borrowed.ts';
import {
  CONTROL_BYTES,
  controlCell,
  PROGRESS_CELL,
  type Note,
  type Opening,
  type Failure,
  type LoaderTask,
  type ResultOf,
  type Step,
  type ParseResult,
} from '../tasks.ts';
import { aborted } from '../parse/stream.ts';

const PROGRESS_MS = 100;
/** Maximum attempts of a load. Each attempt may find one more oddity (open/oddities.ts) in one more file. */
const ATTEMPTS_MAX = 1000;
/** Steps are batched into tasks of about this many elements: a few milliseconds of work. */
const STEP_ELEMENTS = 1 << 20;

export type Host = {
  readonly arena: Arena;
  readonly pool: LoaderPool;
  /** The hosts that load these files together. Default: only this host. */
  readonly world?: World | undefined;
};

export type Watch = Opening & {
  /**
   * Partitions of the data, the same on all hosts: a host holds the rows of its workers' partitions (partitionsOf).
   * Default partitionsFor(world).
   */
  readonly partitions?: number | undefined;
  /** Every host holds all rows, not only the rows of its partitions. */
  readonly whole?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
  /**
   * In-memory texts, keyed by the path that messages use. They must be ready for the parsers: UTF-8, NFC, and no line
   * breaks inside quotes.
   */
  readonly given?: ReadonlyMap<string, SharedArrayBuffer> | undefined;
  /** Directory for temporary files, such as unpacked text and spilled documents (see `Session.spilling`). */
  readonly spill?: { readonly directory: string } | undefined;
  /** Files given by URL. */
  readonly remote?: RemoteFiles | undefined;
  /** Called at most ten times a second. */
  readonly onProgress?: ((bytesDone: number, bytesTotal: number) => void) | undefined;
  /** Called on rank 0, once for each assumption made about the files. */
  readonly onNote?: ((note: Note) => void) | undefined;
};

type Spilling = Pick<SpillFile, 'kept' | 'room' | 'arrayBytes'>;

export type Session = Host & {
  readonly world: World;
  readonly partitions: number;
  readonly whole: boolean;
  readonly talk: Talk;
  readonly files: Files;
  readonly texts: Texts;
  readonly given: ReadonlyMap<string, SharedArrayBuffer>;
  readonly opening: Opening;
  readonly control: SharedArrayBuffer;
  /** The spill file, if there is one: see `spilling`. */
  readonly spill: SpillFile | undefined;
  /**
   * Returns a session that stores parsed values in a spill file under `directory` instead of the arena. The caller must
   * close the file, unless the load fails.
   */
  spilling(directory: string, how?: Spilling): Promise<Session>;
  /** Allocates space for parsed values, in the arena or the spill file: see spill/places.ts. */
  allocateNumbers(bytes: number): number;
  /** Sets the total number of bytes to read, for `onProgress`. */
  expect(bytes: number): void;
  /** Reports an assumption to the user. */
  tell(note: Note): void;
  /** Switches dense blocks from u8 to f32. */
  setWide(): void;
  isWide(): boolean;
  /** Runs `find` on rank 0 only, and returns its result on all hosts. */
  byFirst<T>(find: () => Promise<T>): Promise<T>;
  /** Runs one task. @throws the error of the task */
  ask<T extends LoaderTask>(task: T): Promise<ResultOf<T>>;
  /** Runs tasks, and returns their results in order. @throws the error of the first task that failed */
  askEach<T extends LoaderTask>(tasks: readonly T[]): Promise<readonly ResultOf<T>[]>;
  /**
   * Runs tasks, slightly more than `threads` at a time. Once a task has `failed`, no later task starts, but all earlier
   * ones finish. The results up to the first failure are therefore deterministic.
   */
  askAll<T extends LoaderTask>(
    tasks: readonly T[],
    failed: (result: ResultOf<T>) => boolean,
  ): Promise<readonly (ResultOf<T> | Failure)[]>;
  /** Runs the steps in any order, and returns their results in the order of `steps`. */
  steps(steps: readonly Step[]): Promise<readonly number[]>;
};

function elementsOf(step: Step): number {
  return 'n' in step ? step.n : 'columns' in step ? step.rows * step.columns : STEP_ELEMENTS;
}

/** Batches steps into groups of about equal work. */
function groups(steps: readonly Step[]): Step[][] {
  const all: Step[][] = [];
  let room = 0;
  for (const step of steps) {
    if (room <= 0) {
      all.push([]);
      room = STEP_ELEMENTS;
    }
    all.at(-1)?.push(step);
    room -= elementsOf(step);
  }
  return all;
}

type Asking = 'ask' | 'askEach' | 'askAll' | 'steps';

/** Builds the session's methods that run tasks on the threads. */
function asking(
  load: Pick<Session, 'pool' | 'files' | 'control' | 'spill'>,
  signal: AbortSignal | undefined,
): Pick<Session, Asking> {
  const { pool, files, control, spill } = load;
  /** Fetches the bytes that a task reads, then runs it on a thread. */
  const run = async <T extends LoaderTask>(task: T): Promise<ResultOf<T> | Failure> => {
    try {
      await files.bring(task);
    } catch (error) {
      return { kind: 'failure', ...toFault(error, 'ERR_DATA') };
    }
    const result = await pool.run(task);
    const { violation } = result as Partial<ParseResult>;
    if ('source' in task && violation !== undefined) noteViolation(task.source, violation);
    return result;
  };
  const askAll: Session['askAll'] = async (tasks, failed) => {
    const results: (ResultOf<(typeof tasks)[number]> | Failure)[] = [];
    let next = 0;
    let end = tasks.length;
    const runner = async () => {
      while (next < end && !signal?.aborted) {
        const at = next++;
        const result = await run(tasks[at]!);
        results[at] = result;
        if (isFailure(result) || failed(result)) end = Math.min(end, at + 1);
      }
    };
    // A few tasks wait in the queue, so that no thread waits for the main thread.
    await Promise.all(Array.from({ length: pool.threads + 2 }, runner));
    if (signal?.aborted) throw aborted();
    return results.slice(0, end);
  };
  const askEach: Session['askEach'] = async (tasks) =>
    (await askAll(tasks, () => false)).map((result) => {
      if (isFailure(result)) throw fromFault(result);
      return result;
    });
  const stepsTask = (steps: Step[]) => ({ kind: 'steps', control, steps, spill }) as const;
  return {
    askAll,
    askEach,
    ask: async (task) => (await askEach([task]))[0]!,
    steps: async (steps) => (await askEach(groups(steps).map(stepsTask))).flat(),
  };
}

/** Creates the control block of one attempt. Until `close`, `signal` cancels its tasks and a timer reports progress. */
function openControl({ signal, onProgress }: Watch) {
  if (signal?.aborted) throw aborted();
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
    expect(bytes: number) {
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

/**
 * Runs `load` in a new session. If one host fails, all fail. If the parsers meet text that they cannot read, the load
 * restarts, and files.ts has that file rewritten first.
 */
export async function withSession<R>(
  host: Host,
  watch: Watch,
  load: (session: Session) => Promise<R>,
): Promise<R> {
  const { arena, pool, world = soloWorld(1) } = host;
  const { signal, encoding, sheet, partitions = partitionsFor(world), whole = false } = watch;
  const { given = new Map<string, SharedArrayBuffer>() } = watch;
  const told = new Set<string>();
  // Every attempt probes the files again, so drop repeated notes.
  const tell = (note: Note) => told.size < told.add(note.text).size && watch.onNote?.(note);
  const files = openFiles(world, { remote: watch.remote, folder: watch.spill?.directory });
  const texts = createTexts();
  for (const path of given.keys()) renew(texts.of(path), oddity.plain | oddity.unbroken);
  const common = { arena, pool, world, files, texts, partitions, whole, given, tell };
  let file: SpillFile | undefined;
  const closeFile = async () => {
    const open = file;
    file = undefined;
    if (open !== undefined) await closeSpill(open);
  };
  const attempt = async (talk: Talk) => {
    await closeFile(); // left over from the previous attempt
    const { report, close, ...words } = openControl(watch);
    const sessionWith = (spill?: SpillFile): Session => ({
      ...common,
      ...words,
      ...asking({ pool, files, control: words.control, spill }, signal),
      talk,
      spill,
      opening: { encoding, sheet },
      allocateNumbers: (bytes) => (spill ? takePlace(spill, bytes) : arena.allocate(bytes)),
      byFirst: async (find) => (await talk.exchange(world.rank === 0 ? await find() : null))[0]!,
      async spilling(directory, how) {
        await closeFile();
        file = await openSpill(directory, world.rank);
        return sessionWith({ ...file, ...how });
      },
    });
    const result = await load(sessionWith()).finally(close);
    report();
    return { result, odd: await texts.collect(talk) };
  };
  try {
    for (let attempts = 1; ; attempts++) {
      assert(attempts <= ATTEMPTS_MAX, 'text that was written again has no oddities');
      const mark = arena.mark();
      try {
        const { result, odd } = await together(world, 'load', attempt);
        if (!odd) return result;
      } catch (error) {
        // These failures do not depend on the text of a file, and are the same on all hosts.
        const isFinal = ['ERR_ABORTED', 'ERR_PEER_LOST'].includes(toFault(error).code);
        // Other errors may be caused by an oddity that some host found. If so, retry.
        if (isFinal || !(await together(world, 'text', texts.collect))) throw error;
      }
      arena.release(mark);
    }
  } catch (error) {
    await closeFile();
    throw error;
  } finally {
    await files.close();
  }
}

function isFailure(result: unknown): result is Failure {
  return (result as Partial<Failure>).kind === 'failure';
}
