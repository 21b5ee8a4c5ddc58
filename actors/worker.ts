// Thread code of the worker actor. The loop is in src/engine/runtime. Between runs a worker also runs loader tasks.
import { createLoaderThread, type LoaderThread } from '../src/data/parse/thread.ts';
import { runLoaderTask } from '../src/data/parse/run.ts';
import type { LoaderTask } from '../src/data/tasks.ts';
import { findProgram } from '../src/models/programs.ts';
import { createWorkerActor } from '../src/engine/runtime/actor.ts';
import { serveActor, type ServeThread } from '../src/engine/supervisor/actor-entry.ts';

export const serve: ServeThread = (keep) =>
  serveActor((boot) => {
    const { meter } = boot;
    // Created lazily, on the first task: with many workers, only some of them read files.
    let loader: LoaderThread | undefined;
    const runTask = (task: unknown) =>
      runLoaderTask((loader ??= createLoaderThread(boot, boot.thread)), task as LoaderTask);
    const meteredTask = meter ? (task: unknown) => meter.loading(() => runTask(task)) : runTask;
    return createWorkerActor(boot, findProgram, meteredTask);
  }, keep);
