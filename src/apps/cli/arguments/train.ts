// perpetuum train. Its options depend on MODEL, but options may come before MODEL. So a first pass finds MODEL, using
// the options of all models. A second pass parses the line with that model's options.
import { assert } from '../../../base/assert.ts';
import { shellText } from '../../../base/format.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import { secondsOf } from '../../../base/seconds.ts';
import { didYouMean } from '../../../base/suggest.ts';
import type { TrainJob } from '../../../jobs/job.ts';
import { readingOptions, runSettings } from '../../../models/core/unused.ts';
import { policyFrom } from '../../../engine/parameter-server/freshness.ts';
import { jobRequest, msOf, type Command } from './command.ts';
import { checkData, inputGroups, inputOf, meansOf } from './input.ts';
import { judgingOf } from './judging.ts';
import { areAlike, givenOptions, ownOptions } from './model-options.ts';
import { commonOptions, typedIn, valuesOf } from './option.ts';
import type { CommandOption, Given, ValuesOf } from './option.ts';
import type { JobRequest, ModelInfo } from './request.ts';
import { ending, ofReads, trainGroups, trainOptions, watchOptions } from './train-options.ts';
import { firstPositional, isOption, partOf, readArguments, usage } from './values.ts';

const pageHint =
  'save the model with --out DIR: perpetuum explain DIR --page FILE draws what decides in it, and\n' +
  'perpetuum evaluate DIR DATA --page FILE how good it is';

const dropHint = '--drop COLUMN leaves a column out';

/** Reasons why some models have no --weights. */
const withoutWeights: Readonly<Record<string, string>> = {
  cnn: 'images have no columns for weights; --class-weight balanced makes classes count the same',
  dml: 'pairs of rows are compared; --similar and --dissimilar name those that count',
  corpus: 'documents have no columns for weights; those that are to count more can be repeated',
  ratings: 'a rating has a user, an item and a value alone',
  samples: 'the model takes all rows alike',
};

/** Remedies for options that only other commands or programs have. */
const missingIn = ({ name, input = 'samples' }: ModelInfo) => ({
  weights: withoutWeights[name] ?? withoutWeights[input]!,
  page: pageHint,
  ignore: dropHint,
  exclude: dropHint,
});

/** Advice for a user who types the name of a file where a command or a model belongs; '' for other names. */
export function withFile(name: string): string {
  const isFile = /[\\/]|\.[a-z]\w{1,6}$/i.test(name);
  return isFile ? `perpetuum train auto ${shellText(name)} finds a model for a table\n` : '';
}

const groups = [...inputGroups, ...trainGroups];

/** The general training options, without the model-specific ones. */
export const ofTraining: readonly CommandOption[] = groups.flatMap(({ options }) => options);

/** Options of a training that a model may replace by its own. */
const replaceable = new Set(['group', 'cost']);

function modelOptions(model: ModelInfo): readonly CommandOption[] {
  const own = ofTraining.filter(({ name }) => !replaceable.has(name));
  for (const { name } of model.options) {
    const clash = [...own, ...commonOptions].some((option) => option.name === name);
    assert(!clash, `option --${name} of ${model.name} is not an option of train`);
  }
  return model.options;
}

/** All options of a training, the model's first. */
function trainLineOptions(model: ModelInfo | undefined): readonly CommandOption[] {
  const own = model === undefined ? [] : modelOptions(model);
  const taken = new Set(own.map(({ name }) => name));
  const others = [...ofTraining, ...commonOptions].filter(({ name }) => !taken.has(name));
  return [...own, ...others];
}

/** MODEL of a training: the first argument that is neither an option nor an option's value. */
function findModelName(args: readonly string[], models: readonly ModelInfo[]): string | undefined {
  const [first] = args;
  if (first !== undefined && !isOption(first)) return first;
  const options = [...ofTraining, ...commonOptions, ...models.flatMap(modelOptions)];
  return args[firstPositional(args, { options, context: 'perpetuum train' })];
}

/** Names of models in other libraries, with the nearest model here. */
const namesElsewhere: ReadonlyMap<string, string> = new Map([
  ['knn', 'neighbours'],
  ['isolation-forest', 'neighbours'],
  ['xgboost', 'boosting'],
  ['lightgbm', 'boosting'],
  ['catboost', 'boosting'],
  ['mlp', 'dnn'],
  ['softmax', 'mlr'],
  ['ridge', 'elastic-net'],
  ['als', 'mf'],
]);

function findModel(name: string, models: readonly ModelInfo[]): ModelInfo {
  const model = models.find((candidate) => candidate.name === name);
  if (model) return model;
  const names = models.map((candidate) => candidate.name);
  const meant = namesElsewhere.get(name.toLowerCase()) ?? name;
  const own = 'a program of your own ends in .js, .mjs or .ts';
  const next = `${withFile(name)}perpetuum models lists the models\n${own}`;
  throw usage(`there is no model "${name}"${didYouMean(meant, names)}`, next);
}

type TrainOptions = ValuesOf<typeof trainOptions>;

/** Names of the typed options that affect the training or the reading of data. */
function typedOf({ options }: ModelInfo, given: Given): readonly string[] {
  const reading = Object.values(readingOptions).flat();
  const own = options.map(({ name }) => name);
  const names = new Set([...runSettings, ...own, ...reading, 'group']);
  return [...names].filter((name) => given[name] !== undefined);
}

/** @throws ERR_CONFIG for an option that needs another one */
function checkSaving(options: TrainOptions, model: string): void {
  const { checkpoint, every, fresh, outElse, out } = options;
  if (outElse !== undefined && out === undefined) {
    throw usage('--out-else needs --out DIR', 'add --out DIR');
  }
  if (checkpoint === undefined) {
    const given = every !== undefined ? '--every' : fresh ? '--fresh' : undefined;
    if (given === undefined) return;
    throw usage(`${given} needs --checkpoint DIR`, 'add --checkpoint DIR');
  }
  const other = (['record', 'spill', 'audit'] as const).find((name) => options[name]);
  const alone = model === 'auto' ? model : other && `--${other}`;
  if (alone === undefined) return;
  throw usage(`--checkpoint does not go with ${alone}`, `leave out one of them`);
}

/** Reads the options for log, dashboard and profile. `launch` has some of them, too. */
export function watchOf(given: Given, log?: string): Pick<JobRequest, 'watch'> {
  const watch = typedIn(watchOptions, given);
  if (watch.tokenFile !== undefined && watch.dashboard === undefined) {
    throw usage('--token-file needs --dashboard', 'add --dashboard 8080');
  }
  return partOf('watch', { log, ...watch });
}

/** The model, the data files and the options on the command line. */
type Asked = {
  readonly name: string;
  /** Undefined for a user's program whose options are not needed. */
  readonly model: ModelInfo | undefined;
  readonly data: readonly string[];
  readonly given: Given;
};

function modelPart({ name, model, given }: Asked, set: readonly string[]) {
  if (isProgramPath(name)) return { options: ownOptions(set, model, given), byHosts: false };
  return {
    options: givenOptions(model!, given),
    byHosts: given['staleness'] === undefined,
    ...(areAlike(model!, given) && { alike: true as const }),
  };
}

/** Options that change a run's steps or concern its workers. Any of them makes `isUsual` false. */
const ofSteps = { ...ending, ...ofReads, partitions: true, ...watchOptions, log: true };

/**
 * True for a built-in model with default options. Such a training treats --threads as an upper limit, since benchmarks
 * have measured how much data it needs before threads pay off.
 */
function isUsual({ name, model, given }: Asked): boolean {
  if (isProgramPath(name)) return false;
  const names = [...model!.options.map((option) => option.name), ...Object.keys(ofSteps)];
  return names.every((option) => given[option] === undefined);
}

function jobOf(asked: Asked, options: TrainOptions): TrainJob {
  const { name, model, data, given } = asked;
  const { out, outElse, partitions, passes, tolerance, seed, audit, spill, record } = options;
  const { warmStart, checkpoint, every = '5m', fresh, linkRate } = options;
  checkSaving(options, name);
  const ownCost = model?.options.some((option) => option.name === 'cost') === true;
  const judging = judgingOf(ownCost ? { ...options, cost: undefined } : options, given);
  const { consistency, staleness } = typedIn(trainOptions, given);
  return {
    command: 'train',
    model: name,
    data,
    ...meansOf(given, [...data, ...judging.test]),
    // A recorded run always uses all its threads, since a replay needs the same number of threads.
    ...(record === undefined && { byWork: given['threads'] === undefined || isUsual(asked) }),
    ...policyFrom(consistency, staleness),
    out,
    outElse,
    partitions,
    passes,
    tolerance,
    seed,
    audit,
    spill,
    record,
    warmStart,
    ...(model && { typed: typedOf(model, given) }),
    ...(options.check && { check: true }),
    pushTimeoutMs: options.pushTimeout * 1000,
    input: inputOf(given),
    sending: {
      bytesPerSecond: linkRate && (linkRate * 1e6) / 8,
      early: options.sendEarly,
      order: options.sendOrder,
      encoding: options.deltaEncoding,
    },
    ...(checkpoint !== undefined && {
      checkpoint: { directory: checkpoint, everyMs: secondsOf('--every', every) * 1000, fresh },
    }),
    ...modelPart(asked, options.set),
    ...judging,
  };
}

/** @throws ERR_CONFIG for the first violated rule */
function readTrain(args: readonly string[], models: readonly ModelInfo[]): JobRequest {
  const name = findModelName(args, models);
  if (name === undefined) {
    throw usage('perpetuum train needs MODEL and DATA', 'perpetuum models lists the models');
  }
  const isOwn = isProgramPath(name);
  const model = isOwn ? models.find((each) => each.name === name) : findModel(name, models);
  const context = `perpetuum train ${name}`;
  const { words, given } = readArguments(args, {
    options: trainLineOptions(model),
    context,
    ...(model && { missing: missingIn(model) }),
    ...(!model && { unknownHint: "a program's own options are given as --set NAME=VALUE" }),
  });
  const options = valuesOf(trainOptions, given);
  const [setting] = options.set;
  if (!isOwn && setting !== undefined) {
    const rule = `--set is for programs of your own, got "${setting}"`;
    throw usage(rule, `${context} --help lists the options of ${name}`);
  }
  const data = checkData(words.slice(1), context);
  const { hostRank: rank, worldSize: size, master, secret, insecure } = options;
  const joinTimeoutMs = msOf(given['join-timeout']);
  return {
    ...jobRequest(given, jobOf({ name, model, data, given }, options)),
    join: { rank, size, master, secret, insecure, joinTimeoutMs },
    ...watchOf(given, options.log),
  };
}

export const train: Command = {
  name: 'train',
  summary: 'trains a model',
  usage: ['train MODEL FILE… [options]'],
  everyday: ['label', 'drop', 'out', 'test'],
  options: [],
  groups,
  read: (args, { models }) => readTrain(args, models),
};
