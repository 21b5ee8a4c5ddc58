// The threads that a program's fits and predictions share. Jobs queue for cores, and each running job has a host
// to itself. An idle host is kept for a while, so that the next job can reuse it.
import { limits } from '../../base/limits.ts';
import { findPackageFiles } from '../../base/package-files.ts';
import { usableCores } from '../../base/cores.ts';
import { checkThreads } from '../../base/threads.ts';
import { chooseVariant } from '../../engine/memory/kernels.ts';
import { Host, type JobHost } from '../../engine/supervisor/host.ts';
import { createTurns } from './turns.ts';

type Wanted = {
  /** Selects the queue. Predictions have their own, so that they do not wait for fits, which may take hours. */
  readonly job: 'fit' | 'predict';
  readonly threads: number;
  /** Gives the same bits on every machine. */
  readonly reproducible: boolean;
  /** Runs a user's program, whose modules must not stay loaded for the next job. */
  readonly ownProgram?: boolean;
};

export type SharedHosts = {
  /** Maximum number of rows for a fit. Absent if there is no limit. */
  readonly rowsMax?: number;
  /**
   * Runs `body` when its turn comes, synchronously if no other job is ahead. Its host is emptied afterwards.
   * @throws ERR_ABORTED when `signal` fires before that; ERR_CONFIG for an invalid number of threads
   */
  use<T>(wanted: Wanted, signal: AbortSignal, body: (host: JobHost) => Promise<T>): Promise<T>;
  /** Ends all threads when all pending jobs have finished. Later jobs start new ones. */
  close(): Promise<void>;
};

/** Wraps a host for one job. `close` does nothing, so that later jobs can reuse the host. */
function lend(host: Host): JobHost {
  const { arena, kernels, module, threads, loaders, world } = host;
  return {
    arena,
    kernels,
    module,
    threads,
    loaders,
    world,
    wake: () => host.wake(),
    run: (program, request, hooks) => host.run(program, request, hooks),
    errands: () => host.errands(),
    linkStatistics: () => host.linkStatistics(),
    report: (beganMs, tell) => host.report(beganMs, tell),
    close: () => Promise.resolve(),
  };
}

/**
 * `cores`: thread budget of all fits together; predictions have a second one of equal size. `idleMs`: how long an
 * idle host is kept; it does not keep the process alive. `unusedBytes`: see planLayout.
 */
export function shareHosts({
  cores,
  idleMs,
  unusedBytes = 0,
}: {
  readonly cores: number;
  readonly idleMs: number;
  readonly unusedBytes?: number;
}): SharedHosts {
  const idle = new Map<Host, NodeJS.Timeout>();
  const turns = { fit: createTurns(cores), predict: createTurns(cores) };

  const end = (host: Host): Promise<void> => {
    clearTimeout(idle.get(host));
    idle.delete(host);
    return host.close();
  };

  const take = ({ threads, reproducible, ownProgram = false }: Wanted): Host => {
    const variant = chooseVariant({ reproducible });
    const fits = (host: Host) => host.threads === threads && host.variant === variant;
    const found = ownProgram ? undefined : [...idle.keys()].find(fits);
    if (found === undefined)
      return new Host({ threads, loaders: 1, variant, builtInOnly: !ownProgram, unusedBytes });
    clearTimeout(idle.get(found));
    idle.delete(found);
    found.resume();
    return found;
  };

  const giveBack = async (host: Host, { ownProgram = false }: Wanted): Promise<void> => {
    if (ownProgram || !host.rest()) return host.close();
    idle.set(host, setTimeout(() => void end(host), idleMs).unref());
    // Keep several idle hosts, since jobs with different settings may alternate. Close the oldest ones when all
    // together have more than 2 × cores threads.
    let all = 0;
    for (const one of [...idle.keys()].reverse()) {
      all += one.threads;
      if (one !== host && all > 2 * cores) void end(one);
    }
  };

  return {
    async use(wanted, signal, body) {
      const threads = checkThreads(wanted.threads);
      const { take: takeTurn, end: endTurn } = turns[wanted.job];
      const turn = takeTurn(threads, signal);
      // If no job is ahead, start synchronously, since the caller may change its arrays after the call.
      if (turn !== undefined) await turn;
      try {
        const files = findPackageFiles();
        if (files !== undefined) await files;
        const host = take(wanted);
        try {
          return await body(lend(host));
        } finally {
          await giveBack(host, wanted);
        }
      } finally {
        endTurn(threads);
      }
    },
    async close() {
      await Promise.all([turns.fit.over(), turns.predict.over()]);
      await Promise.all([...idle.keys()].map(end));
    },
  };
}

/** All fits and predictions of this process. */
export const threadsOfProgram = shareHosts({
  cores: usableCores(),
  idleMs: limits.idleThreadsMs,
});

/**
 * Ends the threads that fits and predictions of this process share, when all pending ones have finished. They also
 * end by themselves: after some time without work, and with the process.
 */
export function close(): Promise<void> {
  return threadsOfProgram.close();
}
