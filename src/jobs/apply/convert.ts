// The convert job: exports a saved model for other programs, or imports one of theirs.
import { stat } from 'node:fs/promises';
import { fromFault, rethrowRefusal, SystemError } from '../../base/errors.ts';
import { isAddress } from '../../base/files/address.ts';
import { exportModel } from '../../models/interop/export.ts';
import { importModel } from '../../models/interop/import.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { runConversionTask, type ConversionTask } from '../../models/interop/tasks.ts';
import { tensorBytes } from '../../models/store/tensors.ts';
import { withHost } from '../host/job-host.ts';
import type { ConvertJob, JobDone, JobHooks } from '../job.ts';
import { readModel } from './saved-model.ts';
import { createAbortError, onAbort } from '../../base/abort.ts';
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';

type Outcome = Awaited<ReturnType<NonNullable<ReturnType<JobHost['getTaskPool']>>['run']>>;

/** Runs a task on a thread of the host. If the signal fires, the task stays pending, and the host is then closed. */
async function runOnThread(
  host: JobHost,
  task: ConversionTask,
  signal: AbortSignal,
): Promise<unknown> {
  let stopListening = () => {};
  const outcome = await new Promise<Outcome>((resolve, reject) => {
    stopListening = onAbort(signal, () => reject(createAbortError(signal)));
    void host.getTaskPool()!.run({ conversion: task }).then(resolve);
  }).finally(() => stopListening());
  if (outcome.ok) return outcome.value;
  throw fromFault(outcome.fault);
}

/**
 * `sharesThread`: the calling thread has other work, so a worker of the host encodes or parses all but small models.
 * @throws ERR_CONFIG for a model that cannot be converted
 */
export function convertJob(
  job: ConvertJob,
  { makeHost, onEvent, signal }: JobHooks,
  sharesThread = false,
): Promise<JobDone> {
  return withHost({ threads: 1, makeHost }, async (host) => {
    const { arena } = host;
    const isRemote = isAddress(job.from);
    const stats = isRemote ? undefined : await stat(job.from).catch(rethrowRefusal);
    if (stats === undefined && !isRemote) {
      const rule = `${job.from} must be a saved model folder, or an ONNX, XGBoost or LightGBM model`;
      throw new SystemError('ERR_CONFIG', `${rule}; it does not exist`);
    }
    const runTask = (task: ConversionTask) => {
      const bytes = 'from' in task ? stats!.size : sumBy(task.trained.tensors, tensorBytes);
      return sharesThread && bytes > limits.capturedCells
        ? runOnThread(host, task, signal)
        : runConversionTask(task, arena.u8.buffer);
    };
    const conversion = { ...job, signal, runTask };
    const model = await (isRemote || stats?.isDirectory() === true
      ? exportModel(arena, (await readModel(job.from, { arena, onEvent })).trained, conversion)
      : importModel(arena, conversion));
    return { command: 'convert', model, to: job.to };
  });
}
