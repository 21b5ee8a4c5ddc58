// Every option of the command line has a counterpart in the library, or a stated reason why it has none. Those of a
// training are declared in src/jobs/options, and give the same job by either route.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findLoadSpec } from '../../../src/apps/api/estimators/estimator-class.ts';
import { estimatorInfos } from '../../../src/apps/api/estimators/estimator-info.ts';
import { createLibraryJob } from '../../../src/apps/api/train/train-job.ts';
import { resolveTrainOptions } from '../../../src/apps/api/train/train-option-keys.ts';
import { commandNames, listCommandOptions } from '../../../src/apps/cli/arguments/commands.ts';
import { inputGroups } from '../../../src/apps/cli/arguments/input.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { describeSettings, diffIdentities } from '../../../src/jobs/checkpoint/identity.ts';
import { jobOptions } from '../../../src/jobs/options/train-options.ts';
import { catalogue } from '../../../src/models/catalogue.ts';
import { camelCase } from '../../../src/models/core/options/options.ts';
import * as library from '../../../src/index.ts';
import type { TrainFilesOptions } from '../../../src/index.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

type Options = Partial<TrainFilesOptions>;

const space = { maxDepth: [2, 3] };
const searched = '--search max-depth=2,3';

/** For each option of `train`: the rest of a command line after it, and the same request in the library. */
const trainCounterparts: Readonly<Record<string, readonly [string, Options]>> = {
  format: ['csv', { format: 'csv' }],
  delimiter: [';', { delimiter: ';' }],
  header: ['', { header: true }],
  encoding: ['latin1', { encoding: 'latin1' }],
  tidy: ['', { tidy: true }],
  sheet: ['2', { sheet: 2 }],
  label: ['a,b', { label: ['a', 'b'] }],
  drop: ['a', { table: { drop: ['a'] } }],
  columns: ['a', { table: { columns: ['a'] } }],
  categorical: ['a', { table: { categorical: ['a'] } }],
  numeric: ['a', { table: { numeric: ['a'] } }],
  text: ['a', { table: { text: ['a'] } }],
  tags: ['a', { table: { tags: ['a'] } }],
  'tf-idf': ['', { table: { tfIdf: true } }],
  missing: ['drop', { table: { missing: 'drop' } }],
  'missing-values': ['99', { table: { missingValues: ['99'] } }],
  decimal: [',', { table: { decimal: ',' } }],
  'day-first': ['', { table: { dayFirst: true } }],
  'time-zone': ['UTC', { table: { timeZone: 'UTC' } }],
  'ignore-case': ['', { table: { ignoreCase: true } }],
  'image-size': ['4x2', { imageSize: { width: 4, height: 2 } }],
  user: ['a', { ratings: { user: 'a' } }],
  item: ['a', { ratings: { item: 'a' } }],
  rating: ['a', { ratings: { rating: 'a' } }],
  'text-column': ['a', { texts: { textColumn: 'a' } }],
  'date-column': ['a', { texts: { dateColumn: 'a' } }],
  'name-column': ['a', { texts: { nameColumn: 'a' } }],
  documents: ['lines', { texts: { documents: 'lines' } }],
  'stop-words': ['none', { texts: { stopWords: 'none' } }],
  phrases: ['', { texts: { phrases: true }, table: { phrases: true } }],
  'min-df': ['3', { texts: { minDf: 3 } }],
  'max-df': ['0.5', { texts: { maxDf: 0.5 } }],
  'min-length': ['3', { texts: { minLength: 3 } }],
  vocabulary: ['a', { texts: { vocabulary: 'a' } }],
  test: ['25%', { testSize: 0.25 }],
  group: ['a', { group: 'a' }],
  'cross-validate': ['3', { crossValidate: 3 }],
  time: ['a', { time: 'a' }],
  'time-gap': ['3 --time a', { time: 'a', timeGap: 3 }],
  threshold: ['0.3', { threshold: 0.3 }],
  cost: ['fn=5,fp=2', { costs: { falseNegative: 5, falsePositive: 2 } }],
  positive: ['1', { positive: 1 }],
  search: [
    'max-depth=2..6:log',
    { search: { space: { maxDepth: { min: 2, max: 6, log: true } } } },
  ],
  'search-method': [`halving ${searched}`, { search: { space, method: 'halving' } }],
  'search-trials': [`3 ${searched}`, { search: { space, nIter: 3 } }],
  'search-folds': [`3 ${searched}`, { search: { space, cv: 3 } }],
  scoring: [`log-loss ${searched}`, { search: { space, scoring: 'neg_log_loss' } }],
  'search-budget': [`2m ${searched}`, { search: { space, budget: 120 } }],
  out: ['a', { out: 'a' }],
  'fallback-out': ['b --out a', { out: 'a', fallbackOut: 'b' }],
  'warm-start': ['a', { warmStart: 'a' }],
  settings: ['a', { settings: 'a' }],
  checkpoint: ['a', { checkpoint: 'a' }],
  'checkpoint-interval': [
    '9s --checkpoint a',
    { checkpoint: { directory: 'a', intervalSeconds: 9 } },
  ],
  fresh: ['--checkpoint a', { checkpoint: { directory: 'a', fresh: true } }],
  'max-iter': ['3', { maxIter: 3 }],
  tol: ['0.1', { tol: 0.1 }],
  'random-state': ['3', { randomState: 3 }],
  record: ['a', { record: 'a' }],
  threads: ['3', { threads: 3 }],
  partitions: ['3', { partitions: 3 }],
  spill: ['a', { spill: 'a' }],
  check: ['', { check: true }],
  'push-timeout': ['3', { pushTimeout: 3 }],
  consistency: ['bsp', { consistency: 'bsp' }],
  staleness: ['3', { staleness: 3 }],
  audit: ['', { audit: true }],
  'link-rate': ['8', { linkRate: 8 }],
  rebalance: ['', { rebalance: true }],
  'send-early': ['', { sendEarly: true }],
  'send-order': ['first', { sendOrder: 'first' }],
  'delta-encoding': ['f16', { deltaEncoding: 'f16' }],
};

/** Names that the compiler finds in an options type or a class of the library. */
const namesIn = <T>(names: Readonly<Record<string, keyof T>>) => Object.keys(names);

/** Counterparts that are not compared as jobs, by command. */
const namedCounterparts: Readonly<Record<string, readonly string[]>> = {
  train: namesIn<Options>({
    log: 'log',
    memory: 'memory',
    set: 'options',
    'port-range': 'portRange',
    secret: 'secret',
    insecure: 'insecure',
    'join-timeout': 'joinTimeout',
  }),
  launch: namesIn<Options>({
    local: 'hosts',
    host: 'hosts',
    hosts: 'hosts',
    port: 'port',
    'port-range': 'portRange',
    secret: 'secret',
    insecure: 'insecure',
    'max-restarts': 'maxRestarts',
    spares: 'spares',
    'min-hosts': 'minHosts',
    'join-timeout': 'joinTimeout',
    ssh: 'ssh',
  }),
  predict: [
    ...namesIn<library.ClassificationModel>({ probabilities: 'predictProba' }),
    ...namesIn<library.FactorModel>({ inverse: 'inverseTransform' }),
  ],
  evaluate: [
    ...namesIn<library.ScoreOptions>({ 'exclude-known': 'exclude', top: 'top' }),
    ...namesIn<library.WeightOptions>({ 'sample-weight': 'sampleWeight' }),
  ],
  explain: namesIn<library.ExplainOptions>({
    'sample-weight': 'sampleWeight',
    row: 'row',
    class: 'label',
    show: 'show',
    rows: 'rows',
    page: 'page',
    title: 'page',
  }),
  recommend: [
    ...namesIn<library.MatrixFactorizationModel>({
      users: 'recommendAll',
      'all-users': 'recommendAll',
    }),
    ...namesIn<library.MatrixFactorizationModel>({
      user: 'recommend',
      ratings: 'recommend',
      item: 'similarItems',
    }),
    ...namesIn<library.RecommendOptions>({
      top: 'top',
      'exclude-known': 'exclude',
      exclude: 'exclude',
      filter: 'filter',
      'min-ratings': 'minRatings',
    }),
  ],
  topics: namesIn<library.TopicModel>({ coherence: 'score', show: 'topics', topic: 'topics' }),
};

const readingOptions = inputGroups.flatMap(({ options }) => options.map(({ name }) => name));

/** Options without a counterpart, by the reason. `command *` stands for all its options, `* option` for any command. */
const reasons: Readonly<Record<string, readonly string[]>> = {
  'a fitted model takes rows from memory, on the threads of the library; a program reads its files itself':
    [...readingOptions, 'threads', 'memory'].map((name) => `* ${name}`),
  'a program formats and writes the predictions itself': [
    'predict out',
    'predict as',
    'predict keep',
    'predict raw',
    'explain keep',
    'explain raw',
    'recommend out',
    'recommend as',
    'recommend raw',
  ],
  'it joins `UMAP` and `HDBSCAN`, which a program calls itself, and writes a page for people': [
    'map *',
  ],
  'load takes the program': ['* program'],
  'the function exportText does it': ['explain tree'],
  'it writes a page for people, from a saved model': [
    'predict page',
    'predict title',
    'predict yes',
    'evaluate page',
    'topics page',
    'topics title',
  ],
  'it chooses the words that a listing shows; `topics` has the 20 most relevant': [
    'topics by',
    'topics words',
  ],
  'the command is a tool for the terminal: it diagnoses, scaffolds, or examines files and runs':
    'inspect doctor demo status why view diff rerun profile simulate replay new kernel report models'
      .split(' ')
      .map((command) => `${command} *`),
  'a call returns all results as data': ['* json', '* details'],
  'a program passes AbortSignal.timeout as `signal`': ['* deadline'],
  'a program gets `onEvent`; `perpetuum view` shows its `log`': ['* dashboard', '* token-file'],
  "Node's profiler measures a program": ['* profile'],
  'a host that torchrun, mpirun or srun starts is a process of the command line': [
    'train host-rank',
    'train world-size',
    'train master',
    ...['predict', 'evaluate', 'recommend'].flatMap((command) =>
      ['host-rank', 'world-size', 'master', 'port-range', 'secret', 'insecure', 'join-timeout'].map(
        (name) => `${command} ${name}`,
      ),
    ),
  ],
  'it prints a manifest or a plan, and trains nothing': [
    'kubernetes',
    'image',
    'name',
    'label',
    'claim',
    'env-secret',
    'service-account',
    'plain-job',
    'dry-run',
  ].map((name) => `launch ${name}`),
};

const toPlain = (value: unknown) => JSON.parse(JSON.stringify(value)) as Record<string, unknown>;

function parseJob(options: string, model = 'random-forest') {
  const line = `train ${model} a.csv --json ${options}`;
  const request = parseCommandLine(line.split(' ').filter(Boolean), catalogue);
  return toPlain((request as { job: unknown }).job);
}

const createJob = async (options: Options) =>
  toPlain(
    await createLibraryJob(
      resolveTrainOptions({ model: 'random-forest', data: 'a.csv', ...options }),
    ),
  );

test('parity: each train() option builds the same job as its CLI flag, in every field', async () => {
  // The command line chooses its default number of threads by the size of the files.
  const [line, base] = ['--n-estimators 3', { options: { nEstimators: 3 } }];
  const warnings = await captureWarnings(async () => {
    for (const [name, [rest, options]] of Object.entries(trainCounterparts)) {
      const threads = name === 'threads' ? '' : '--threads 1';
      const expected = parseJob(`${line} ${threads} --${name} ${rest}`);
      assert.not.equal(expected, parseJob(`${line} --threads 1`), name);
      assert.equal(await createJob({ ...base, threads: 1, ...options }), expected, name);
    }
  });
  assert.equal(warnings, []);
});

test('parity: every model has the same default job, also with a search', async () => {
  for (const { name: model } of catalogue) {
    assert.equal(
      { ...(await createJob({ model })), threads: 0 },
      { ...parseJob('', model), threads: 0 },
      model,
    );
    if (model === 'auto') continue;
    const search = { space: { tol: [0.1, 0.2] } };
    assert.equal(
      await createJob({ model, search }),
      parseJob('--search tol=0.1,0.2', model),
      model,
    );
  }
});

test('parity: only train() holds out groups of a recorded run without being asked', async () => {
  const expected = { ...parseJob('--threads 1 --group a --record r'), holdout: { asked: false } };
  assert.equal(await createJob({ threads: 1, group: 'a', record: 'r' }), expected);
  assert.not.ok(parseJob('--group a --record r')['holdout']);
});

test('parity: only with default options is --threads an upper limit, where threads is exact', async () => {
  const exact = await createJob({ threads: 8 });
  assert.is(exact['byWork'], false);
  assert.equal(parseJob('--threads 8'), { ...exact, byWork: true });
});

test('a checkpoint that lists a searched maxIter among the hyperparameters still fits its job', async () => {
  const search = { space: { maxIter: [2, 3] } };
  const job = await createLibraryJob({ model: 'mlr', data: 'a.csv', search });
  const identify = (options: object) => ({
    ...describeSettings({ ...job, options: { ...job.options, ...options } }, ''),
    data: [],
    program: [],
  });
  assert.equal(diffIdentities(identify({ 'max-iter': 2 }), identify({})), []);
  assert.is(diffIdentities(identify({ lambda: 2 }), identify({})).length, 1);
});

/** Keys of `train` that are not in the table, with the flags that they stand for. */
const libraryOnly = {
  model: 'MODEL',
  data: 'FILE',
  options: "the model's flags",
  sampleWeight: "the model's --sample-weight",
  testSize: '--test N%',
  hosts: '--local, -H',
  'search.space': '--search',
  signal: 'Ctrl-C',
  onEvent: '--json',
};

/** The keys that `train` accepts at a path, from its error about an unknown one. */
async function listKeys(path?: string): Promise<readonly string[]> {
  const unknown = { qqqqqqqq: 1 };
  const options = { model: 'mlr', data: 'a', ...(path ? { [path]: unknown } : unknown) };
  const error = await Promise.resolve(options).then(resolveTrainOptions).catch(String);
  const keys = /it has (.*)/.exec(error as string)![1]!.split(', ');
  return path === 'search' ? keys.map((key) => `search.${key}`) : keys;
}

test('parity: no option of a training is declared for only one route', async () => {
  const nested = ['table', 'ratings', 'texts', 'search', 'checkpoint'];
  const keys = [...(await listKeys())].filter((key) => !nested.includes(key));
  for (const path of nested) keys.push(...(await listKeys(path)));
  const declared = [...jobOptions.map(({ key }) => key), ...Object.keys(libraryOnly)];
  assert.equal(keys.sort(), declared.sort());
  const flags = new Set(['train', 'launch'].flatMap(listCommandOptions).map(({ name }) => name));
  const compared = [
    ...Object.keys(trainCounterparts),
    ...namedCounterparts['train']!,
    ...namedCounterparts['launch']!,
  ];
  assert.equal(
    jobOptions.filter(({ name }) => !flags.has(name) || !compared.includes(name)),
    [],
  );
  const undeclared = compared.filter((flag) => !jobOptions.some(({ name }) => name === flag));
  assert.equal(undeclared, ['search', 'set', 'local', 'host', 'hosts']);
});

test('parity: messages of train() spell an option by its path', async () => {
  const refuse = (options: Options) =>
    library.train({ model: 'mlr', data: 'a.csv', ...options }).then(() => 'accepted', String);
  assert.match(
    await refuse({ testSize: 0.2, crossValidate: 3 }),
    'use either testSize or crossValidate',
  );
  const search = { space: { C: [1, 2] }, method: 'grid', nIter: 2 } as const;
  assert.match(await refuse({ search }), 'search.nIter is for a random search');
});

test('parity: train() refuses the numbers and choices that the command line refuses', async () => {
  const options = ['train', 'launch'].flatMap(listCommandOptions);
  const direct = options.filter(({ name }) => {
    const isNamed = namedCounterparts['launch']!.includes(name) && name !== 'local';
    return isNamed || camelCase(name) in (trainCounterparts[name]?.[1] ?? {});
  });
  for (const { name, minimum, maximum, exclusive, choices } of direct) {
    const below = minimum === undefined ? [] : [exclusive ? minimum : minimum - 1];
    const above = maximum === undefined ? [] : [maximum + 1];
    for (const value of [...below, ...above, ...(choices ? ['other'] : [])]) {
      const said = await createJob({ [camelCase(name)]: value }).then(() => 'accepted', String);
      assert.match(said, `${camelCase(name)} must be`, `${name} ${value}: ${said}`);
    }
  }
});

test('parity: every option of every command has a counterpart or a reason', () => {
  const excused = new Set(Object.values(reasons).flat());
  const lacking = commandNames.flatMap((command) =>
    listCommandOptions(command).flatMap(({ name }) => {
      if (namedCounterparts[command]?.includes(name)) return [];
      if (command === 'train' && name in trainCounterparts) return [];
      // The reason for the options that read files does not hold for a training.
      const isGeneral = command !== 'train' || !readingOptions.includes(name);
      const keys = [`${command} ${name}`, `${command} *`, ...(isGeneral ? [`* ${name}`] : [])];
      return keys.some((key) => excused.has(key)) ? [] : [`${command} --${name}`];
    }),
  );
  assert.equal(lacking, []);
});

test('parity: every model has a class with all its options', () => {
  const estimators = Object.values(library).flatMap((type) => {
    const loading = findLoadSpec(type);
    if (loading === undefined) return [];
    const info = estimatorInfos.get(new (type as new () => object)())!;
    const models = [loading.of.split(' ')[0], ...(loading.spec.otherModels ?? [])];
    return models.map((model) => ({ model, info }));
  });
  const lacking = catalogue.filter(({ name, options }) => {
    const { info } = estimators.find(({ model }) => model === name) ?? {};
    return !options.every((option) => info?.findOption(camelCase(option.name)));
  });
  assert.equal(
    lacking.map(({ name }) => name),
    ['medlda'],
    'train() runs it on labelled texts in files',
  );
});

test.run();
