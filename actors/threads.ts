// The code of all threads. Workers start most often, so only their code is imported statically.
import type { ServeThread } from '../src/engine/supervisor/actor-entry.ts';
import type { Role } from '../src/engine/supervisor/thread.ts';
import { serve as serveWorker } from './worker.ts';

export const serve: Readonly<Record<Role, (...args: Parameters<ServeThread>) => unknown>> = {
  worker: serveWorker,
  scheduler: async (keep) => (await import('./scheduler.ts')).serve(keep),
  mailbox: async (keep) => (await import('./mailbox.ts')).serve(keep),
};

export const loader = () => import('./loader-task.ts');
