// Threads that run only Perpetuum's code. By default a thread inherits the Node options of its process. Under tsx or
// any other loader, each thread would then start the loader first, which takes longer than most jobs.
import type { WorkerOptions } from 'node:worker_threads';

/** Options for readable stacks and for profiles. */
const inheritedOptions = /^--(enable-source-maps|(cpu|heap)-prof(-[a-z]+=.*)?)$/;

/** Options of such a thread. It gets no environment, since NODE_OPTIONS may name a loader, too. */
export function bareThreadOptions(): WorkerOptions {
  const { execArgv, permission } = process as NodeJS.Process & { readonly permission?: unknown };
  // Under Node's permission model the options must be inherited: without them the thread would be unrestricted.
  if (permission !== undefined) return {};
  return { execArgv: execArgv.filter((option) => inheritedOptions.test(option)), env: {} };
}
