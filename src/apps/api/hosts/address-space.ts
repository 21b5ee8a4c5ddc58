// Each WebAssembly memory reserves about 8 GiB of address space, of which `ulimit -v` or the system may grant only a few.
// A job that is refused one first ends the idle hosts, and then waits for those of other jobs.
import { awaitUnlessAborted } from '../../../base/abort.ts';
import { isPromise } from '../../../base/built-ins.ts';
import { isLimitError } from '../../../base/limit-error.ts';
import { nextTurn } from '../../../base/next-turn.ts';
import { createCoreQueue } from './core-queue.ts';
import { limits } from '../../../base/limits.ts';

type Hosts = {
  /** Resolves to false if there was none. */
  readonly endIdle: () => Promise<boolean>;
  /** Resolves when a job next gives back its host. Undefined if no job has one. */
  readonly watchLent: () => Promise<void> | undefined;
};

/** Calls `create`, which reserves a memory. The result is no promise if that succeeds at once. @throws ERR_ABORTED, ERR_LIMIT */
export type Reserve = <T>(
  create: () => T | Promise<T>,
  signal: AbortSignal | undefined,
) => T | Promise<T>;

export function createReserver({ endIdle, watchLent }: Hosts): Reserve {
  const turns = createCoreQueue(1);
  async function retry<T>(
    create: () => T | Promise<T>,
    signal = new AbortController().signal,
  ): Promise<T> {
    await turns.take(1, signal);
    try {
      // Every round but the last few follows the end of a host or of a job.
      for (let idleRounds = 0; ;) {
        try {
          return await create();
        } catch (thrown) {
          if (!isLimitError(thrown) || idleRounds === limits.reservationRetries) throw thrown;
        }
        const release = watchLent();
        if (await endIdle()) continue;
        if (release === undefined) idleRounds += 1;
        // V8 collects garbage before it refuses, but a job that has just ended may refer to its host for another turn.
        await awaitUnlessAborted(release ?? nextTurn(), signal);
      }
    } finally {
      turns.end(1);
    }
  }
  return (create, signal) => {
    if (turns.isBusy()) return retry(create, signal);
    const recover = (thrown: unknown) => {
      if (!isLimitError(thrown)) throw thrown;
      return retry(create, signal);
    };
    try {
      const created = create();
      return isPromise(created) ? created.catch(recover) : created;
    } catch (thrown) {
      return recover(thrown);
    }
  };
}
