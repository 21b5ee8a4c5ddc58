// The options of a training, grouped by topic. Other commands share some of them.
import { limits } from '../../../base/limits.ts';
import { defaultPortRange, formatPortRange } from '../../../base/ports.ts';
import { choice, integer, number, text } from '../../../models/core/options/options.ts';
import { runTable } from '../../../models/core/options/run-options.ts';
import { evaluationOptions } from './evaluation-options.ts';
import { searchOptions } from './search-options.ts';
import { toggle, switchFlag, toOptionList, repeatable, type OptionGroup } from './option.ts';

export const threads = integer('worker threads', {
  defaultText: 'one per core, fewer for short steps',
  min: 1,
  max: limits.workersMax,
});

// The maximum keeps the delay below setTimeout's limit of 2^31 ms.
const seconds = { above: 0, max: 2_000_000, placeholder: 'SECONDS' };

export const deadline = number('stop after this time, with exit code 124', seconds);

export const json = switchFlag('print results as JSON Lines');

export const port = integer('dashboard port', { defaultText: 'any free port', min: 1, max: 65535 });

export const memory = text('memory limit, such as 8G; larger data is trained out of core', {
  placeholder: 'SIZE',
  defaultText: "most of the machine's memory",
});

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

export const log = text('new folder for the run log, for view, diff and rerun', {
  placeholder: 'DIR',
});

export const out = text('folder to save the model in', {
  placeholder: 'DIR',
  defaultText: 'not saved',
});

const savingOptions = {
  out,
  fallbackOut: text('fallback folder for the model if --out cannot be written', {
    placeholder: 'DIR',
  }),
  warmStart: text('continue training from this saved model', { placeholder: 'MODELDIR' }),
  checkpoint: text('checkpoint folder: after an interruption, the same command resumes from it', {
    placeholder: 'DIR',
  }),
  checkpointInterval: text('time between checkpoints, such as 30s or 1h', {
    placeholder: 'TIME',
    defaultText: '5m',
  }),
  fresh: switchFlag('with --checkpoint: start over instead of resuming'),
};

const { consistency, staleness, ...runLimits } = runTable;
export const stoppingOptions = { ...runLimits, deadline };

const outputOptions = {
  details: switchFlag('also print solver, clocks, memory and model hash'),
  json,
  ...watchOptions,
  log,
  record: text('record the run in this folder, for perpetuum replay', { placeholder: 'DIR' }),
};

const resourceOptions = {
  threads,
  partitions: integer('number of data partitions', { min: 1, defaultText: 'depends on the model' }),
  memory,
  spill: text('keep documents and rows on disk in this folder instead of in memory', {
    placeholder: 'DIR',
  }),
};

const programOptions = {
  set: repeatable(text('option of a custom algorithm; repeatable', { placeholder: 'NAME=VALUE' })),
  check: switchFlag(
    'check the memory writes of kernels, and report the first one out of bounds; slower',
  ),
  pushTimeout: number('treat a push that takes longer as an infinite loop', {
    ...seconds,
    default: limits.pushTimeoutMs / 1000,
  }),
};

export const consistencyOptions = {
  consistency,
  staleness,
  audit: switchFlag('verify staleness bounds, and check schedules for conflicts'),
};

const networkOptions = {
  rebalance: toggle('move rows away from hosts that stay slow', 'on for most models'),
  linkRate: number('bandwidth limit of each link between hosts, in Mbit/s', {
    defaultText: 'no limit',
    above: 0,
    placeholder: 'MBIT',
  }),
  sendEarly: switchFlag('send deltas and values before their clock ends when links are idle'),
  sendOrder: choice('with --send-early: row priority, by relative change, random or in order', [
    'magnitude',
    'random',
    'first',
  ]),
  deltaEncoding: choice('precision of deltas on the network; rounding errors are sent later', [
    'full',
    'f16',
    'bf16',
  ]),
};

export const joinTimeout = number(
  'how long hosts wait for each other, and for host names to resolve',
  { ...seconds, default: limits.joinTimeoutMs / 1000 },
);

export const portRange = text('ports for the hosts to listen on; each takes the first free one', {
  placeholder: 'FIRST-LAST',
  defaultText: `${formatPortRange(defaultPortRange)}; any port on loopback`,
});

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
  secret: text("file with the hosts' shared secret: 16 bytes or more", {
    placeholder: 'FILE',
    defaultText: 'none; required except on loopback',
  }),
  insecure: switchFlag('unencrypted connections to other hosts, for a private network'),
  joinTimeout,
};

export const trainOptions = {
  ...evaluationOptions,
  ...savingOptions,
  ...stoppingOptions,
  ...outputOptions,
  ...resourceOptions,
  ...programOptions,
  ...consistencyOptions,
  ...networkOptions,
  ...joinOptions,
};

export const trainGroups: readonly OptionGroup[] = [
  { title: 'Evaluation', options: toOptionList(evaluationOptions) },
  { title: 'Hyperparameter search', options: toOptionList(searchOptions) },
  { title: 'Saving and resuming', options: toOptionList(savingOptions) },
  { title: 'Stopping', options: toOptionList(stoppingOptions) },
  { title: 'Output and monitoring', options: toOptionList(outputOptions) },
  { title: 'Threads and memory', options: toOptionList(resourceOptions) },
  { title: 'Custom algorithms', options: toOptionList(programOptions) },
  { title: 'Consistency', options: toOptionList(consistencyOptions) },
  { title: 'Distributed training', options: toOptionList(networkOptions) },
  {
    title: 'Joining other hosts',
    options: toOptionList(joinOptions),
    note:
      'Under torchrun, mpirun (Open MPI, MPICH) and srun, each perpetuum train process ' +
      'automatically becomes one host of the run. With other launchers, use the options ' +
      'above. Rank 0 prints the result and saves the model.',
  },
];
