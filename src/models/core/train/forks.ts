// Runs independent trainings on the same data: the targets of a table, or the candidates of a trial. They start one after the
// other. Once one has shown that it takes long and leaves threads idle, the others run side by side, each on a fork of the host.
import { limits } from '../../../base/limits.ts';
import { upTo } from '../../../base/lists.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../model.ts';
import { trainOnForks } from '#node/models/core/train/fork-lanes';
import type { Train } from './fork-lanes.ts';

/** Of one training: its time, its mean number of workers, and the most bytes that it had allocated, with the data. */
type Cost = Readonly<Record<'ms' | 'workers' | 'bytes', number>>;

/** The time that a new thread needs to start, and to compile a model's code. */
const coldStartMs = 200;

async function measureCost<T>(session: Session, train: (own: Session) => Promise<T>) {
  const [{ arena }, startMs] = [session.host, performance.now()];
  let [runMs, workerMs, end] = [0, 0, arena.mark()];
  const result = await train({
    ...session,
    onRun(workers, ms) {
      [runMs, workerMs, end] = [runMs + ms, workerMs + workers * ms, Math.max(end, arena.mark())];
      session.onRun?.(workers, ms);
    },
  });
  const [ms, workers] = [performance.now() - startMs, Math.round(workerMs / runMs) || 1];
  return { result, cost: { ms, workers, bytes: end - arena.layout.arenaAt } };
}

function countLanes(session: Session, cost: Cost, remaining: number) {
  const freeBytes = Math.min(limits.searchCopyBytes, session.countFreeBytes?.() ?? Infinity);
  const byMemory = freeBytes / (cost.bytes + cost.workers * limits.threadBytes);
  const byThreads = session.host.threads / cost.workers;
  return Math.floor(Math.min(remaining, (remaining * cost.ms) / coldStartMs, byThreads, byMemory));
}

/** A fork has neither the checkpoints of its host, nor its files, nor its peers. */
export const canFork = ({ host, checkpointer }: Session, data: Dataset): boolean =>
  host.fork !== undefined &&
  checkpointer === undefined &&
  data.spill === undefined &&
  host.world.size === 1;

type Trainings = {
  readonly data: Dataset;
  /** No further training starts once this is false. */
  readonly goesOn?: () => boolean;
};

/**
 * Returns a function that calls `train` for 0 … count − 1, and throws the first error, as a loop would. Each call must
 * leave the memory as it was. The trainings of one list show what those of the next will cost.
 */
export function createForkMapper(session: Session, { data, goesOn = () => true }: Trainings) {
  let known: Cost | undefined;
  let mayFork = canFork(session, data);
  return async <T>(count: number, train: Train<T>): Promise<T[]> => {
    const results: T[] = [];
    for (const index of upTo(count)) {
      const indices = upTo(count).slice(index);
      const lanes = known && mayFork ? countLanes(session, known, indices.length) : 1;
      if (lanes > 1) {
        const rest = await trainOnForks(session, { indices, lanes, goesOn }, train);
        if (rest !== undefined) return [...results, ...rest];
        mayFork = false;
      }
      const { result, cost } = await measureCost(session, (own) => train(own, index));
      results.push(result);
      known = { ...cost, ms: cost.ms - (known ? 0 : coldStartMs) };
      if (!goesOn()) break;
    }
    return results;
  };
}
