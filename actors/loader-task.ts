// Code of a loader thread in the piscina pool: claims its scratch memory, then runs tasks until the pool closes.
//   main   task (src/data/tasks.ts)  ------>  runLoaderTask  ------>  result
import { workerData } from 'node:worker_threads';
import { claimLoaderThread, type LoaderData, type LoaderThread } from '../src/data/parse/thread.ts';
import { runLoaderTask } from '../src/data/parse/run.ts';
import type { LoaderResult, LoaderTask } from '../src/data/tasks.ts';
import type { MeterConfig, ThreadMeter } from '../src/engine/runtime/meter/thread-meter.ts';

const { metering, ...data } = workerData as LoaderData & { readonly metering?: MeterConfig };

let thread: LoaderThread | undefined;
let meter: ThreadMeter | undefined;

export async function runTask(task: LoaderTask): Promise<LoaderResult> {
  if (metering !== undefined && thread === undefined) {
    const { serveThreadMeter } = await import('../src/engine/runtime/meter/thread-meter.ts');
    meter = serveThreadMeter(metering);
  }
  thread ??= claimLoaderThread(data, meter);
  return runLoaderTask(thread, task);
}
