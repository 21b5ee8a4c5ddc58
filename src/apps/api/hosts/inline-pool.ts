// The host for predictions that take less time than the messages to a thread would. It runs the same readers, programs
// and kernels on the caller's thread, so results and errors are the same.
import { SystemError } from '../../../base/errors.ts';
import { findPackageFiles } from '../../../base/package-files.ts';
import type { KernelVariant } from '../../../engine/memory/kernels.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import { createCoreQueue } from './core-queue.ts';
import { nextTurn } from '../../../base/next-turn.ts';

/** Jobs take turns. `idleMs`: how long an idle host is kept. */
export function createInlinePool(idleMs: number) {
  const queue = createCoreQueue(1);
  const idle = new Map<KernelVariant, JobHost>();
  let timer: NodeJS.Timeout | undefined;
  const createHost = async (variant: KernelVariant) => {
    await findPackageFiles();
    const { createInlineHost } = await import('../../../jobs/host/inline-host.ts');
    return createInlineHost({ threads: 1, loaders: 1, variant });
  };
  return {
    async use<T>(
      variant: KernelVariant,
      signal: AbortSignal,
      body: (host: JobHost) => Promise<T>,
    ): Promise<T> {
      await queue.take(1, signal);
      try {
        // Otherwise a loop of predictions would starve timers and I/O.
        await nextTurn();
        const host = idle.get(variant) ?? (await createHost(variant));
        idle.set(variant, host);
        return await body(host)
          .catch((error: unknown) => {
            // Only invalid input is known to leave the host intact.
            if (!(error instanceof SystemError && ['ERR_CONFIG', 'ERR_DATA'].includes(error.code)))
              idle.delete(variant);
            throw error;
          })
          .finally(() => host.arena.release(host.arena.layout.arenaAt));
      } finally {
        clearTimeout(timer);
        timer = setTimeout(() => idle.clear(), idleMs).unref();
        queue.end(1);
      }
    },
    async close(): Promise<void> {
      await queue.drained();
      idle.clear();
    },
  };
}
