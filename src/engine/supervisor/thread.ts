// Starts the threads of actors. A worker's thread takes 30 ms to start, so the host process starts one while it
// loads its own code; the first spawned worker gets it.
import { cachedDataVersionTag } from 'node:v8';
import { Worker as Thread, type WorkerOptions } from 'node:worker_threads';
import { threadEntry } from '#node/base/package-files';

export type Role = 'worker' | 'scheduler' | 'mailbox';

let spare: Thread | undefined;

export function startThread(role: Role, options: WorkerOptions = {}): Thread {
  const { entry, ...entryOptions } = threadEntry(role);
  // The name of the thread's code cache. Passing it saves each thread from loading node:v8.
  const workerData = cachedDataVersionTag();
  return new Thread(entry, {
    ...entryOptions,
    ...options,
    workerData,
    stdout: false,
    stderr: false,
  });
}

/** Keeps a pre-started thread for the next worker that is spawned. It does not keep the process alive. */
export function storeSpareThread(worker: Thread): void {
  spare = worker;
  const onExit = () => {
    if (spare === worker) spare = undefined;
  };
  // If it fails, the next spawned worker starts another thread, and reports the reason.
  worker.on('error', onExit).on('exit', onExit).unref();
}

/** A thread that runs the entry of `role` and waits for its boot message. */
export function takeThread(role: Role, options?: WorkerOptions): Thread {
  if (role !== 'worker' || spare === undefined) return startThread(role, options);
  const thread = spare;
  spare = undefined;
  thread.ref();
  return thread;
}
