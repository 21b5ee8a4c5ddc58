// The host for predictions that take less time than the messages to a thread would. It runs the same readers, programs
// and kernels on the caller's thread, so results and errors are the same.
import { SystemError } from '../../../base/errors.ts';
import { isLimitError } from '../../../base/limit-error.ts';
import { findPackageFiles } from '../../../base/package-files.ts';
import type { KernelVariant } from '../../../engine/memory/kernels.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import { createCoreQueue } from './core-queue.ts';
import { nextTurn } from '../../../base/next-turn.ts';
import type { ExitStack } from '../../../base/exit-stack.ts';

/** Only these errors are known to leave a host intact. */
const isInvalidInput = (error: unknown) =>
  error instanceof SystemError && ['ERR_CONFIG', 'ERR_DATA'].includes(error.code);

async function createHost(variant: KernelVariant): Promise<JobHost> {
  await findPackageFiles();
  const { createInlineHost } = await import('../../../jobs/host/inline-host.ts');
  return createInlineHost({ threads: 1, loaders: 1, variant });
}

/** Jobs take turns. `idleMs`: how long an idle host is kept. */
export function createInlinePool(idleMs: number) {
  const queue = createCoreQueue(1);
  const idle = new Map<KernelVariant, JobHost>();
  let timer: NodeJS.Timeout | undefined;
  /** Hosts with threads can run every job, so they get the address space if there is little. */
  let hasGivenWay = false;
  // A closure in `take` would keep its host alive.
  const dropHosts = () => idle.clear();
  const findHost = async (variant: KernelVariant) => {
    try {
      return hasGivenWay ? undefined : (idle.get(variant) ?? (await createHost(variant)));
    } catch (thrown) {
      if (!isLimitError(thrown)) throw thrown;
      hasGivenWay = true;
      return undefined;
    }
  };
  const clear = async (): Promise<boolean> => {
    await queue.drained();
    const hadHosts = idle.size > 0;
    idle.clear();
    return hadHosts;
  };
  return {
    /** Undefined if the job must use a host with threads. */
    async take(exits: ExitStack, variant: KernelVariant, signal: AbortSignal) {
      await queue.take(1, signal);
      let host: JobHost | undefined;
      try {
        // Otherwise a loop of predictions would starve timers and I/O.
        await nextTurn();
        host = await findHost(variant);
      } finally {
        if (host === undefined) queue.end(1);
      }
      if (host === undefined) return undefined;
      const { arena } = host;
      idle.set(variant, host);
      exits.defer(() => {
        clearTimeout(timer);
        timer = setTimeout(dropHosts, idleMs).unref();
        queue.end(1);
      });
      exits.defer((failure) => {
        if (failure && !isInvalidInput(failure.thrown)) idle.delete(variant);
        arena.release(arena.layout.arenaAt);
      });
      return host;
    },
    /** Frees its address space until `close`. Resolves to false if it had none. */
    giveWay(): Promise<boolean> {
      hasGivenWay = true;
      return clear();
    },
    close(): void {
      hasGivenWay = false;
      idle.clear();
    },
  };
}
