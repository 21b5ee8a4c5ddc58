// The options of a training, each declared once. The flags of `train` and `launch` and their help, the keys, checks and
// types of `train()`, and the spelling of options in messages all derive from these tables and input-options.ts.
// Editors and the API reference show an option's help, or its doc comment if the library needs other words.
import { parseByteSize } from '../../base/byte-sizes.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { defaultPortRange, formatPortRange, podsPort } from '../../base/ports.ts';
import { parseSeconds } from '../../base/seconds.ts';
import {
  choice,
  dataDependent,
  integer,
  number,
  text,
  withAliases,
} from '../../models/core/options/options.ts';
import { runTable } from '../../models/core/options/run-options.ts';
import { defaultTrials, searchMethods } from '../../models/search/space.ts';
import { corpusOptions, ratingOptions, readOptions, tableOptions } from './input-options.ts';
import {
  flattenTable,
  overridable,
  repeatable,
  switchFlag,
  toggle,
  withFlag,
  withParser,
  type TextOption,
} from './option.ts';

// The maximum keeps the delay below setTimeout's limit of 2^31 ms.
export const seconds = { above: 0, max: 2_000_000, placeholder: 'SECONDS' };
const folds = { min: 2, max: 100 };
const folder = { placeholder: 'DIR' };

export const splitOptions = {
  /** Paths or URLs of a test set. To hold out a part of the data, use `testSize`. Default: none. */
  test: repeatable(
    text('test set: a file, or a percentage of the data to hold out', {
      placeholder: 'FILE|N%',
    }) as TextOption<readonly string[]>,
  ),
  group: withAliases(
    text('group column, such as a patient ID: splits keep each group on one side', {
      placeholder: 'COLUMN',
    }),
    { groups: { isLibraryOnly: true } },
  ),
  /** Evaluates by cross-validation with this many folds. Default: no cross-validation. */
  crossValidate: withAliases(
    integer('evaluate by K-fold cross-validation', {
      ...folds,
      defaultText: '20% is held out',
      placeholder: 'K',
    }),
    { cv: {} },
  ),
  time: text('time column: the latest rows become the test set; mf also favors recent events', {
    placeholder: 'COLUMN',
  }),
  timeGap: overridable(
    integer('with --time: number of rows before each test period that are not trained on', {
      defaultText: '0',
      min: 0,
    }),
  ),
};

function parseCosts(value: string) {
  const costs = new Map(
    value.split(',').map((part) => {
      const [, name = '', cost = ''] = /^\s*(fn|fp)\s*=\s*((?:\d*\.)?\d+)\s*$/.exec(part) ?? [];
      return [name, Number(cost)] as const;
    }),
  );
  const [falseNegative = NaN, falsePositive = NaN] = [costs.get('fn'), costs.get('fp')];
  if (falseNegative + falsePositive > 0) return { falseNegative, falsePositive };
  const rule = `--cost must be fn=X,fp=X, got "${value}"`;
  throw new SystemError('ERR_CONFIG', `${rule}\nfor example --cost 'fn=10,fp=1'`);
}

const costs = text(
  'binary classification: costs of a false negative and a false positive, used to tune --threshold',
  { placeholder: 'fn=X,fp=X', defaultText: 'fn=1,fp=1' },
);

export const thresholdOptions = {
  threshold: number(
    'binary classification: probability threshold for predicting the positive class',
    { defaultText: '0.5', min: 0, max: 1 },
  ),
  costs: withFlag('cost', withParser(costs, parseCosts)),
  positive: withAliases(
    text(
      'positive class: the one that probabilities, precision, recall and explanations refer to',
      { placeholder: 'LABEL', defaultText: 'the yes-like class, else the minority class' },
    ) as TextOption<number | boolean | bigint>,
    { posLabel: {} },
  ),
};

const duration = (name: string, help: string, defaultText: string) =>
  withFlag(
    name,
    withParser(text(help, { placeholder: 'TIME', defaultText }), (time) =>
      parseSeconds(`--${name}`, time),
    ),
  );

/** The library nests these in `search`, beside its `space`. */
export const searchOptions = {
  method: withFlag(
    'search-method',
    dataDependent(
      choice('all combinations, random draws, or successive halving over the folds', searchMethods),
      'grid for lists, else random',
    ),
  ),
  /** Number of candidates to draw. Default: 20; a random search with a `budget` draws up to 1000. */
  nIter: withFlag(
    'search-trials',
    integer('number of candidates to draw', {
      min: 1,
      max: limits.searchCandidatesMax,
      defaultText: `${defaultTrials.fixed}; a random search with --search-budget up to ${defaultTrials.timed}`,
    }),
  ),
  cv: withFlag(
    'search-folds',
    integer('cross-validation folds of the search', { ...folds, default: 5 }),
  ),
  /** The metric that compares the candidates, such as `'roc_auc'`. Default: accuracy, or R² for regression. */
  scoring: text(
    'with --search: metric that compares the candidates, such as roc_auc, log-loss or rmse',
    { placeholder: 'METRIC', defaultText: 'accuracy; for regression r2' },
  ),
  budget: duration(
    'search-budget',
    'start no trial after this time, such as 60s or 10m',
    'no limit',
  ),
};

export const savingOptions = {
  out: text('folder to save the model in', { ...folder, defaultText: 'not saved' }),
  fallbackOut: text('fallback folder for the model if --out cannot be written', folder),
  warmStart: text('continue training from this saved model', { placeholder: 'MODELDIR' }),
  settings: overridable(
    text('train with the settings of this model, without tuning', {
      placeholder: 'MODELDIR',
    }),
  ),
};

/** The library nests these in `checkpoint`. */
export const checkpointOptions = {
  directory: withFlag(
    'checkpoint',
    text('checkpoint folder: after an interruption, the same command resumes from it', folder),
  ),
  intervalSeconds: duration(
    'checkpoint-interval',
    'time between checkpoints, such as 30s or 1h',
    '5m',
  ),
  fresh: switchFlag('with --checkpoint: start over instead of resuming'),
};

const { consistency, staleness, maxIter, tol, randomState } = runTable;

export const stoppingOptions = { maxIter: withAliases(maxIter, { epochs: {} }), tol, randomState };

export const recordingOptions = {
  /** A new folder for the run log, which the commands `view`, `diff` and `rerun` read. Default: no log. */
  log: text('new folder for the run log, for view, diff and rerun', folder),
  /** A folder in which the run is recorded, for the command `replay`. Default: no recording. */
  record: text('record the run in this folder, for perpetuum replay', folder),
};

export const resourceOptions = {
  /** Number of worker threads on each host. Default: up to one per core. */
  threads: withAliases(
    integer('worker threads', {
      defaultText: 'one per core, fewer for short steps',
      min: 1,
      max: limits.workersMax,
    }),
    { nJobs: {} },
  ),
  partitions: integer('number of data partitions', { min: 1, defaultText: 'depends on the model' }),
  /** Memory limit for data and training, in bytes. Rows that do not fit are read from disk. Default: most of the machine's memory. */
  memory: withParser(
    text('memory limit, such as 8G; larger data is trained out of core', {
      placeholder: 'SIZE',
      defaultText: "most of the machine's memory",
    }),
    (size) => parseByteSize('--memory', size),
  ),
  spill: text('keep documents and rows on disk in this folder instead of in memory', folder),
};

export const programOptions = {
  check: switchFlag(
    'check the memory writes of kernels, and report the first one out of bounds; slower',
  ),
  /** Seconds after which a push of a custom algorithm counts as an endless loop. Default: 30. */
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

export const networkOptions = {
  rebalance: overridable(toggle('move rows away from hosts that stay slow', 'on for most models')),
  linkRate: number('bandwidth limit of each link between hosts, in Mbit/s', {
    defaultText: 'no limit',
    above: 0,
    placeholder: 'MBIT',
  }),
  sendEarly: switchFlag('send deltas and values before their clock ends when links are idle'),
  /** With `sendEarly`: which rows go first. `'magnitude'`: those with the largest relative change. `'first'`: in their order. Default: `'magnitude'`. */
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

/** Options for the launcher that starts the hosts. They are no part of the job. */
export const launchOptions = {
  /** The port on which rank 0 listens. Default: one of `portRange`. */
  port: integer('port of rank 0', {
    defaultText: `from --port-range; ${podsPort} with --kubernetes`,
    min: 1,
    max: 65535,
  }),
  /** Ports for the hosts to listen on. Each takes the first free one. Default: `'14700-14999'`; any port on loopback. */
  portRange: overridable(
    text('ports for the hosts to listen on; each takes the first free one', {
      placeholder: 'FIRST-LAST',
      defaultText: `${formatPortRange(defaultPortRange)}; any port on loopback`,
    }),
  ),
  secret: text("file with the hosts' shared secret: 16 bytes or more", {
    placeholder: 'FILE',
    defaultText: 'generated for each run',
  }),
  insecure: switchFlag('unencrypted connections between hosts, for a private network'),
  /** Maximum number of restarts after a lost host. Default: 0, unless `checkpoint` or `spares` is set. */
  maxRestarts: integer('maximum number of restarts from the last checkpoint after a host is lost', {
    defaultText: `${limits.restartsDefault} with --checkpoint or --spares, ${limits.podRestartsDefault} with --kubernetes, else 0`,
    min: 0,
    max: 1000,
  }),
  /** Number of hosts at the end of `hosts` that stand by to replace lost ones. Default: 0. */
  spares: integer('keep the last N hosts of -H or --hosts as spares for lost ones', {
    defaultText: 'none',
    min: 0,
    max: limits.hostsMax - 1,
  }),
  /** Trains while at least this many of `hosts` are up, and takes in the others as they come. Needs `checkpoint`. Default: all hosts are needed to start. */
  minHosts: integer(
    'train while at least N hosts are up, and take in the others as they come; needs --checkpoint',
    { defaultText: 'all hosts are needed to start', min: 1, max: limits.hostsMax },
  ),
  /** Seconds that hosts wait for each other at the start. Default: 60. */
  joinTimeout: number('how long hosts wait for each other, and for host names to resolve', {
    ...seconds,
    default: limits.joinTimeoutMs / 1000,
  }),
  ssh: text('the ssh command, with its options', { placeholder: 'COMMAND', defaultText: 'ssh' }),
};

/** The options at the top level of `train`, apart from the launcher's. */
export const trainOptions = {
  ...readOptions,
  ...splitOptions,
  ...thresholdOptions,
  ...savingOptions,
  ...stoppingOptions,
  ...recordingOptions,
  ...resourceOptions,
  ...programOptions,
  ...consistencyOptions,
  ...networkOptions,
};

/** All options, each with its flag and its path in the options of `train`. */
export const jobOptions = [
  ...flattenTable({ ...trainOptions, ...launchOptions }),
  ...flattenTable(tableOptions, 'table.'),
  ...flattenTable(ratingOptions, 'ratings.'),
  ...flattenTable(corpusOptions, 'texts.'),
  ...flattenTable(searchOptions, 'search.'),
  ...flattenTable(checkpointOptions, 'checkpoint.'),
];
