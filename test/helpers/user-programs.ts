// Trains a user's program, given as text, on simulated hosts.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AnyProgram } from '../../src/engine/program/program.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import type { TrainJob } from '../../src/jobs/job.ts';
import { withFolder } from './command.ts';
import { a9aJob, trainSimulated } from './simulate.ts';
import { linkPackage } from './platform.ts';

type Training = {
  /** Contents of the data files, by name. */
  readonly files: Readonly<Record<string, string>>;
  /** Threads of each host. */
  readonly threads: readonly number[];
  readonly job?: (folder: string) => Partial<TrainJob>;
  readonly change?: (program: AnyProgram, rank: number) => AnyProgram;
};

export const trainProgramText = (code: string, { files, threads, job, change }: Training) =>
  withFolder(async (folder) => {
    mkdirSync(join(folder, 'node_modules'));
    linkPackage(join(folder, 'node_modules/perpetuum'));
    for (const [name, text] of Object.entries({ ...files, 'program.mjs': code }))
      writeFileSync(join(folder, name), text);
    const [model, data] = [
      join(folder, 'program.mjs'),
      Object.keys(files).map((name) => join(folder, name)),
    ];
    const train = a9aJob({ model, data, options: {}, maxIter: undefined, ...job?.(folder) });
    return (await trainSimulated(train, threads, noFaults, change)).done;
  });
