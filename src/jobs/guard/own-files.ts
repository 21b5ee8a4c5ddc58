// The files that a job writes. A command may put one of its outputs into the folder of another, as in
// `--log run --checkpoint run/state`, and must accept them there when it is run again.
import { statSync } from 'node:fs';
import { relative, resolve, sep } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { isFolderPath } from '../../base/files/folder-path.ts';
import { isProgramPath } from '../../base/program-path.ts';
import { msg, type Message } from '../../base/message.ts';
import type { Job, TrainJob } from '../job.ts';

/** The subfolder for a model that was stopped early: see ../save/unfinished-model.ts. */
export const unfinishedModelName = 'unfinished-model';

/** Stands for standard output. Windows has no path for it, and allows no file of this name. */
export const stdoutPath = process.platform === 'win32' ? '<stdout>' : '/dev/stdout';

/** The entries that each kind of folder gets, including the temporary files of unfinished writes. */
export const namesByFolder = {
  model: /^(model\.json|weights(-[\da-f]{16})?\.safetensors)$/,
  parts:
    /^(?:_committed_perpetuum|\.?(?:_started|(?:part|staged)-\d+-\d+)-perpetuum-[\da-f]{12}(?:\.(?:txt|csv|jsonl|parquet|arrow))?(?:\.gz)?)(?:\.new-[\da-f]{16})?$/,
  checkpoint:
    /^run-\d+-\d+\.(state|parts)|^\.(training\.lock|launch\.json)|^(run-0\.model|unfinished-model|states\.json)$/,
  record: /^host-\d+$/,
  spill: /^perpetuum-[0-9a-f]{12}$/,
  log: /^events(-\d+)?(\.attempt-\d+)?\.jsonl$|^run\.(json|lock)|^events\.out\.tfevents/,
  profile: /^(index\.html|threads\.(cpuprofile|speedscope\.json)|kernel-calls\.bin|host-\d+)$/,
} as const;

/** A file, or with `folder` the entries of that kind in a folder. Undefined if its option is not given. */
export type FileUse = {
  readonly path: string | undefined;
  readonly folder?: keyof typeof namesByFolder | undefined;
};

export type Output = FileUse & {
  /** Names it in messages. */
  readonly option: Message;
  /** A page, or a model for another program. It replaces only a file of its own kind. */
  readonly kind?: 'page' | 'export';
  /** The user has not given its name, so it may replace only an earlier result. */
  readonly isDefault?: boolean | undefined;
};

function listTrainingOutputs(job: TrainJob): readonly Output[] {
  const { page } = job.options;
  const hasPage = typeof page === 'string' && !isProgramPath(job.model);
  return [
    { option: msg`--out`, path: job.out, folder: 'model' },
    { option: msg`--fallback-out`, path: job.fallbackOut, folder: 'model' },
    { option: msg`--checkpoint`, path: job.checkpoint?.directory, folder: 'checkpoint' },
    { option: msg`--record`, path: job.record, folder: 'record' },
    { option: msg`--spill`, path: job.spill, folder: 'spill' },
    { option: msg`--page`, path: hasPage ? page : undefined, kind: 'page' },
  ];
}

export function listJobOutputs(job: Job): readonly Output[] {
  switch (job.command) {
    case 'train':
      return listTrainingOutputs(job);
    case 'simulate':
      return listTrainingOutputs(job.train);
    case 'predict':
    case 'recommend':
      if (job.out === undefined) return [{ option: 'the output', path: stdoutPath }];
      return [
        { option: msg`--out`, path: job.out, folder: isFolderPath(job.out) ? 'parts' : undefined },
      ];
    case 'evaluate':
    case 'topics':
      return [{ option: msg`--page`, path: job.page?.file, kind: 'page' }];
    case 'map':
      return [
        { option: msg`--out`, path: job.rows?.file },
        { option: msg`--page`, path: job.page.file, kind: 'page', isDefault: job.page.isDefault },
      ];
    case 'explain':
      return [
        { option: msg`--rows`, path: job.ask.rows },
        { option: msg`--page`, path: job.ask.page?.file, kind: 'page' },
      ];
    case 'convert': {
      const isImport = attempt(() => !statSync(job.from).isDirectory());
      return [
        {
          option: 'the output',
          path: job.to,
          ...(isImport ? { folder: 'model' } : { kind: 'export' }),
        },
      ];
    }
    case 'inspect':
    case 'replay':
      return [];
  }
}

/** Returns a test of whether an entry of `directory` belongs to an output of the job, besides the files of its model. */
export function createOwnFileTest(job: TrainJob, directory: string): (name: string) => boolean {
  return (name) =>
    listTrainingOutputs(job).some(({ path, folder }) => {
      if (path === undefined || folder === undefined) return false;
      const [first] = relative(resolve(directory), resolve(path)).split(sep);
      return first === '' ? folder !== 'model' && namesByFolder[folder].test(name) : first === name;
    });
}
