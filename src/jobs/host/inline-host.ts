// Hosts without threads that read files on the calling thread: for small jobs, simulations and replays.
import { runLoaderTask } from '../../data/parse/run.ts';
import { createLoaderThread } from '../../data/parse/thread.ts';
import type { LoaderTask } from '../../data/tasks.ts';
import type { CreateTaskRunner, HostOptions, JobHost } from '../../engine/supervisor/host.ts';
import { createThreadlessHost } from '../../engine/supervisor/threadless-host.ts';
import type { KernelModule } from '../../engine/memory/kernels.ts';

export const createInlineLoader: CreateTaskRunner = ({ memory, layout }, module) => {
  const loader = createLoaderThread({ memory, module, layout }, 0);
  return {
    threads: 1,
    pending: () => 0,
    run: async (task) => ({ ok: true, value: await runLoaderTask(loader, task as LoaderTask) }),
  };
};

export const createInlineHost = (
  options: HostOptions,
  memory?: WebAssembly.Memory,
  module?: KernelModule,
): JobHost => createThreadlessHost(options, createInlineLoader, memory, module);
