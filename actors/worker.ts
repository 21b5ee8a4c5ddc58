// Thread code of the worker actor. The loop is in src/engine/runtime. Between runs a worker also runs loader tasks, conversions, hashes and the linking of a vector index.
import { createLoaderThread, type LoaderThread } from '../src/data/parse/thread.ts';
import { runLoaderTask } from '../src/data/parse/run.ts';
import type { LoaderTask } from '../src/data/tasks.ts';
import type { ConversionTask } from '../src/models/interop/tasks.ts';
import type { HashTask } from '../src/models/store/hashing.ts';
import { runLinkTask, type LinkTask } from '../src/models/vector-index/link.ts';
import { findProgram } from '../src/models/programs.ts';
import { createWorkerActor } from '../src/engine/runtime/actor.ts';
import { serveActor, type ServeThread } from '../src/engine/supervisor/actor-entry.ts';

type OtherTasks = Readonly<{ conversion: ConversionTask; linking: LinkTask; hashing: HashTask }>;

export const serve: ServeThread = (keep) =>
  serveActor((boot) => {
    const { meter } = boot;
    // Created lazily, on the first task: with many workers, only some of them read files.
    let loader: LoaderThread | undefined;
    let hash: ((task: HashTask) => unknown) | undefined;
    const runTask = (task: unknown): Promise<unknown> => {
      const { conversion, linking, hashing } = task as Partial<OtherTasks>;
      if (hashing)
        return import('../src/models/store/hashing.ts').then(({ createHashRunner }) =>
          (hash ??= createHashRunner(boot.memory.buffer))(hashing),
        );
      if (linking) return Promise.resolve().then(() => runLinkTask(linking, boot.module));
      if (conversion === undefined)
        return runLoaderTask(
          (loader ??= createLoaderThread(boot, boot.thread)),
          task as LoaderTask,
        );
      return import('../src/models/interop/tasks.ts').then(({ runConversionTask }) =>
        runConversionTask(conversion, boot.memory.buffer),
      );
    };
    const meteredTask = meter ? (task: unknown) => meter.loading(() => runTask(task)) : runTask;
    return createWorkerActor(boot, findProgram, meteredTask);
  }, keep);
