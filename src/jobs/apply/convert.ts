// The convert job: exports a saved model for other programs, or imports one of theirs.
import { stat } from 'node:fs/promises';
import { SystemError } from '../../base/errors.ts';
import { isAddress } from '../../base/files/address.ts';
import { exportModel } from '../../models/interop/export.ts';
import { importModel } from '../../models/interop/import.ts';
import { withHost } from '../host/job-host.ts';
import type { ConvertJob, JobDone, JobHooks } from '../job.ts';
import { openModel } from './saved-model.ts';

/** @throws ERR_CONFIG for a model that cannot be converted */
export function convertJob(job: ConvertJob, { makeHost, onEvent }: JobHooks): Promise<JobDone> {
  return withHost({ threads: 1, makeHost }, async ({ arena }) => {
    const isRemote = isAddress(job.from);
    const stats = await stat(job.from).catch(() => undefined);
    if (stats === undefined && !isRemote) {
      const rule = `${job.from} must be a saved model folder, or an ONNX, XGBoost or LightGBM model`;
      throw new SystemError('ERR_CONFIG', `${rule}; it does not exist`);
    }
    const warn = (text: string) => onEvent({ kind: 'warning', text, code: 'CONVERSION' });
    const conversion = { ...job, warn };
    const model = await (isRemote || stats?.isDirectory() === true
      ? exportModel(arena, (await openModel(job.from, { arena, onEvent })).trained, conversion)
      : importModel(arena, conversion));
    return { command: 'convert', model, to: job.to };
  });
}
