// The options of a training, grouped by topic. Other commands share some of them.
import { limits } from '../../../base/limits.ts';
import { choice, integer, number } from '../../../models/core/options.ts';
import { runTable } from '../../../models/core/run-options.ts';
import { evaluationOptions } from './evaluation-options.ts';
import { flag, toOptionList, text, texts, type OptionGroup } from './option.ts';

export const threads = integer('worker threads', {
  defaultText: 'one per core, fewer for short steps',
  min: 1,
  max: limits.workersMax,
});

// The maximum keeps the delay below setTimeout's limit of 2^31 ms.
const seconds = { above: 0, max: 2_000_000, placeholder: 'SECONDS' };

export const deadline = number('stop after this time, with exit code 124', seconds);

export const json = flag('results as JSON, one object a line');

export const port = integer('port of the page', { defaultText: 'a free one', min: 1, max: 65535 });

export const memory = text(
  'SIZE',
  'memory limit, such as 8G: rows that do not fit are read from disk',
  { defaultText: "most of the machine's" },
);

const profile = text('[=DIR]', 'show where the time went: a table, and stacks in files in DIR', {
  alone: 'profile',
  defaultText: 'not measured; alone: ./profile',
});

/** Options for watching a run outside the terminal: dashboard and profile. */
export const watchOptions = {
  dashboard: {
    ...integer('show the run on a page, for a browser on this machine', {
      min: 1,
      max: 65535,
      placeholder: '[PORT]',
    }),
    alone: 0,
  },
  tokenFile: text(
    'FILE',
    'with --dashboard: file that keeps the page at the same address from run to run',
    { defaultText: 'a new address for each run' },
  ),
  profile,
};

export const log = text('DIR', 'new folder for the log of the run, to view or repeat it later');

export const out = text('DIR', 'folder to save the model in', { defaultText: 'not saved' });

const savingOptions = {
  out,
  outElse: text('DIR', 'folder for the model if --out cannot be written'),
  warmStart: text(
    'MODELDIR',
    'start from this saved model, such as that of a run that ended early',
  ),
  checkpoint: text(
    'DIR',
    'folder for the state of the run: after an interruption the same command resumes it',
  ),
  every: text('TIME', 'with --checkpoint: how often, such as 30s or 1h', { defaultText: '5m' }),
  fresh: flag('with --checkpoint: start over instead of resuming'),
};

const { consistency, staleness, ...runLimits } = runTable;
export const stoppingOptions = { ...runLimits, deadline };

const outputOptions = {
  details: flag('also print solver, clocks, memory and model hash'),
  json,
  ...watchOptions,
  log,
  record: text('DIR', 'folder for what perpetuum replay needs, host-R for each host'),
};

const resourceOptions = {
  threads,
  partitions: integer('partitions of the data', { min: 1, defaultText: "the model's" }),
  memory,
  spill: text('DIR', 'keep documents and rows in files in this folder instead of memory'),
};

const programOptions = {
  set: texts('NAME=VALUE', 'option of the program; may be repeated'),
  check: flag('stop if a kernel writes outside its own memory, and say where; slower'),
  pushTimeout: number('treat a push that takes longer as an endless loop', {
    ...seconds,
    default: limits.pushTimeoutMs / 1000,
  }),
};

export const consistencyOptions = {
  consistency,
  staleness,
  audit: flag('check reads against their staleness bound, schedules against their conflicts'),
};

const networkOptions = {
  linkRate: number('megabits per second that each link between hosts may use', {
    defaultText: 'no limit',
    above: 0,
    placeholder: 'MBIT',
  }),
  sendEarly: flag('send deltas and values before their clock ends when links are idle'),
  sendOrder: choice(
    'with --send-early: rows to send first, by relative change, at random or in order',
    ['magnitude', 'random', 'first'],
  ),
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

/** Options for a host that an external launcher starts. */
const joinOptions = {
  hostRank: integer('rank of this host, from 0', {
    min: 0,
    placeholder: 'R',
    defaultText: "the launcher's",
  }),
  worldSize: integer('hosts of the run', {
    min: 1,
    max: limits.hostsMax,
    defaultText: "the launcher's",
  }),
  master: text('HOST:PORT', 'where rank 0 listens for the others', {
    defaultText: "the launcher's",
  }),
  secret: text('FILE', 'file with the secret that all hosts of the run share, 16 bytes or more', {
    defaultText: 'none; needed off loopback',
  }),
  insecure: flag('unencrypted connections to other hosts, for a private network'),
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
  { title: 'How good it is', options: toOptionList(evaluationOptions) },
  { title: 'Saving, and going on', options: toOptionList(savingOptions) },
  { title: 'When it ends', options: toOptionList(stoppingOptions) },
  { title: 'What it tells', options: toOptionList(outputOptions) },
  { title: 'Threads and memory', options: toOptionList(resourceOptions) },
  { title: 'Programs of your own', options: toOptionList(programOptions) },
  { title: 'Consistency', options: toOptionList(consistencyOptions) },
  { title: 'Between hosts', options: toOptionList(networkOptions) },
  {
    title: 'Joining other hosts',
    options: toOptionList(joinOptions),
    note:
      'Under torchrun, mpirun (Open MPI, MPICH) and srun, every process of perpetuum train becomes ' +
      'one host of the run; with the options above, under anything else. Rank 0 prints the result ' +
      'and saves the model.',
  },
];
