// Tells the files that a training writes from other files. A command may put one of its outputs into the folder of
// another, as in `--log run --checkpoint run/state`, and must accept them there when it is run again.
import { relative, resolve, sep } from 'node:path';
import type { TrainJob } from './job.ts';

/** The names that each option creates in its own folder. */
const namesByOption = {
  checkpoint: /^run-\d+-\d+\.(state|parts)|^\.training\.lock|^model$/,
  record: /^host-\d+$/,
  spill: /^perpetuum-[0-9a-f]{12}$/,
} as const;

/** Returns a test of whether an entry of `folder` belongs to an output of the job. */
export function createOwnFileTest(job: TrainJob, folder: string): (name: string) => boolean {
  const { out, fallbackOut, record, spill } = job;
  const outputs: readonly (readonly [path: string | undefined, names?: RegExp])[] = [
    [out],
    [fallbackOut],
    [job.checkpoint?.directory, namesByOption.checkpoint],
    [record, namesByOption.record],
    [spill, namesByOption.spill],
  ];
  return (name) =>
    outputs.some(([path, names]) => {
      if (path === undefined) return false;
      const [first] = relative(resolve(folder), resolve(path)).split(sep);
      return first === '' ? names?.test(name) === true : first === name;
    });
}
