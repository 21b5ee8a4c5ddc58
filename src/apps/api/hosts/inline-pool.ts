// The host for predictions that take less time than the messages to a thread would. It runs the same readers, programs
// and kernels on the caller's thread, so results and errors are the same.
import { SystemError } from '../../../base/errors.ts';
import { findPackageFiles } from '../../../base/package-files.ts';
import type { KernelVariant } from '../../../engine/memory/kernels.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import { createCoreQueue } from './core-queue.ts';
import { nextTurn } from '../../../base/next-turn.ts';
import type { ExitStack } from '../../../base/exit-stack.ts';

/** Only these errors are known to leave a host intact. */
const isInvalidInput = (error: unknown) =>
  error instanceof SystemError && ['ERR_CONFIG', 'ERR_DATA'].includes(error.code);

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
    async take(exits: ExitStack, variant: KernelVariant, signal: AbortSignal): Promise<JobHost> {
      await queue.take(1, signal);
      exits.defer(() => {
        clearTimeout(timer);
        timer = setTimeout(() => idle.clear(), idleMs).unref();
        queue.end(1);
      });
      // Otherwise a loop of predictions would starve timers and I/O.
      await nextTurn();
      const host = idle.get(variant) ?? (await createHost(variant));
      idle.set(variant, host);
      exits.defer((failure) => {
        if (failure && !isInvalidInput(failure.thrown)) idle.delete(variant);
        host.arena.release(host.arena.layout.arenaAt);
      });
      return host;
    },
    async close(): Promise<void> {
      await queue.drained();
      idle.clear();
    },
  };
}
