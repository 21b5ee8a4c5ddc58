// The options of a training by topic: those of its job, and those that only the command line has. Other commands share
// some of them.
import { limits } from '../../../base/limits.ts';
import { repeatable, switchFlag, type Options } from '../../../jobs/options/option.ts';
import * as job from '../../../jobs/options/train-options.ts';
import { integer, number, text } from '../../../models/core/options/options.ts';
import { toOptionList, type OptionGroup } from './option.ts';

export const { threads, memory, out, log } = job.trainOptions;

export const deadline = number('stop after this time, with exit code 124', job.seconds);

export const json = switchFlag('print results as JSON Lines');

export const port = integer('dashboard port', { defaultText: 'any free port', min: 1, max: 65535 });

export const program = text('the module of the custom algorithm that trained the model', {
  placeholder: 'FILE',
});
export const programs = repeatable(
  text('a module that the run used: its custom algorithm, objective or metric', {
    placeholder: 'FILE',
  }),
);

const profile = {
  ...text('profile the run: print a summary, and write flame graphs to DIR', {
    placeholder: '[=DIR]',
    defaultText: 'off; without DIR: ./profile',
  }),
  alone: 'profile',
};

/** Options for watching a run outside the terminal: dashboard and profile. */
export const watchOptions = {
  dashboard: {
    ...integer('show live progress in a browser on this machine', {
      min: 1,
      max: 65535,
      placeholder: '[PORT]',
    }),
    alone: 0,
  },
  tokenFile: text('with --dashboard: token file that keeps the URL stable across runs', {
    placeholder: 'FILE',
    defaultText: 'a new URL for each run',
  }),
  profile,
};

export const spaceOptions = {
  search: repeatable(
    text(
      'tune this option of the model over a list (max-depth=4,6,8) or a range (n-estimators=50..400, alpha=1e-4..1:log); may be repeated',
      { placeholder: 'NAME=VALUES' },
    ),
  ),
};

export const setOptions = {
  set: repeatable(text('option of a custom algorithm; repeatable', { placeholder: 'NAME=VALUE' })),
};

const details = switchFlag('also print solver, clocks, memory and model hash');

const { portRange, secret, insecure, joinTimeout } = job.launchOptions;

/** Options for a host that an external launcher starts. */
export const joinOptions = {
  hostRank: integer('rank of this host, from 0', {
    min: 0,
    placeholder: 'R',
    defaultText: 'set by the launcher',
  }),
  worldSize: integer('number of hosts', {
    min: 1,
    max: limits.hostsMax,
    defaultText: 'set by the launcher',
  }),
  master: text('address where rank 0 listens', {
    placeholder: 'HOST:PORT',
    defaultText: 'set by the launcher',
  }),
  portRange,
  secret: { ...secret, defaultText: 'one for each user on loopback; else required' },
  insecure,
  joinTimeout,
};

const group = (title: string, options: Options) => ({ title, options: toOptionList(options) });

export const trainGroups: readonly OptionGroup[] = [
  group('Evaluation', { ...job.splitOptions, ...job.thresholdOptions }),
  group('Hyperparameter search', { ...spaceOptions, ...job.searchOptions }),
  group('Saving and resuming', { ...job.savingOptions, ...job.checkpointOptions }),
  group('Stopping', { ...job.stoppingOptions, deadline }),
  group('Output and monitoring', { details, json, ...watchOptions, ...job.recordingOptions }),
  group('Threads and memory', job.resourceOptions),
  group('Custom algorithms', { ...setOptions, ...job.programOptions }),
  group('Consistency', job.consistencyOptions),
  group('Distributed training', job.networkOptions),
  {
    ...group('Joining other hosts', joinOptions),
    note:
      'Under torchrun, mpirun (Open MPI, MPICH) and srun, each perpetuum train process ' +
      'automatically becomes one host of the run. With other launchers, use the options ' +
      'above. Rank 0 prints the result and saves the model.',
  },
];
