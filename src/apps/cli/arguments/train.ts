// perpetuum train. Its options depend on MODEL, but options may come before MODEL. So a first pass finds MODEL, using
// the options of all models. A second pass parses the line with that model's options.
import { kebabCase } from '../../../models/core/options/options.ts';
import { listAliasSpecs, omitLibraryAliases } from '../../../models/core/options/aliases.ts';
import { assert } from '../../../base/assert.ts';
import { quoteForShell } from '../../../base/format.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import { parseSeconds } from '../../../base/seconds.ts';
import { didYouMean } from '../../../base/suggest.ts';
import type { TrainJob } from '../../../jobs/job.ts';
import { listSearchedValues, type SearchSpec } from '../../../jobs/search/spec.ts';
import { readingOptions, runSettings } from '../../../models/core/options/unused.ts';
import { createPolicy } from '../../../engine/parameter-server/freshness.ts';
import { releasedFlags, standardizeFlags } from './aliases.ts';
import { createJobRequest, type Command } from './command.ts';
import { checkData, inputGroups, parseInputOptions, resolveResources } from './input.ts';
import { parseJoinOptions } from './joining.ts';
import { parseEvaluation } from './evaluation-options.ts';
import { expandFlags, parseModelOptions, parseProgramOptions } from './model-options.ts';
import { commonOptions, isOption, pickExplicit, resolveValues } from './option.ts';
import type { CommandOption, Flags, OptionValues } from './option.ts';
import { parseSearch } from './search-options.ts';
import type { JobRequest, ModelInfo } from './request.ts';
import {
  stoppingOptions,
  consistencyOptions,
  trainGroups,
  trainOptions,
  watchOptions,
} from './train-options.ts';
import { findFirstPositional, optionalGroup, readArguments, usageError } from './values.ts';

const pageHint =
  'save the model with --out DIR; then perpetuum explain DIR --page FILE plots feature ' +
  'importance, and\nperpetuum evaluate DIR DATA --page FILE plots its scores';

const dropHint = '--drop COLUMN excludes a column';

/** Reasons why models of each kind of data have no --sample-weight. */
const noWeightsReasons: Readonly<Record<string, string>> = {
  corpus: 'documents have no weight column; repeat a document to give it more weight',
  ratings: 'a rating consists only of a user, an item and a value',
  samples: 'the model weights all rows equally',
};

/** Remedies for options that only other commands or programs have. */
const listUnsupportedOptions = ({ input = 'samples', noWeights }: ModelInfo) => ({
  ...Object.fromEntries(
    ['sample-weight', 'weights'].map((flag) => [flag, noWeights ?? noWeightsReasons[input]!]),
  ),
  page: pageHint,
  ignore: dropHint,
  exclude: dropHint,
});

/** Advice for a user who types the name of a file where a command or a model belongs; '' for other names. */
export function suggestForFile(name: string): string {
  return looksLikePath(name)
    ? `perpetuum train auto ${quoteForShell(name)} selects a model for a table\n`
    : '';
}

export const looksLikePath = (word: string): boolean => /[\\/]|\.[a-z]\w{1,6}$/i.test(word);

const groups = [...inputGroups, ...trainGroups];

/** The general training options, without the model-specific ones. */
export const generalTrainOptions: readonly CommandOption[] = groups.flatMap(
  ({ options }) => options,
);

/** Options that custom algorithms could declare before `train` had them. The algorithm's own meaning prevails. */
export const overridableOptions: readonly string[] = [
  'json-version',
  'port-range',
  'rebalance',
  'time-gap',
  ...releasedFlags.values(),
];

/** Options of a training that a model may replace by its own. */
const replaceable = new Set(['group', 'cost', ...overridableOptions]);

const declares = (model: ModelInfo | undefined, flag: string) =>
  model?.options.some(({ name }) => name === flag) === true;

/** The given flags without those that the model overrides, and with general options under their standard names again. */
function selectGeneralFlags(given: Flags, model: ModelInfo | undefined): Flags {
  const entries = Object.entries(given).flatMap(([flag, value]) => {
    if (!declares(model, flag)) return [[releasedFlags.get(flag) ?? flag, value] as const];
    return overridableOptions.includes(flag) ? [] : [[flag, value] as const];
  });
  return Object.fromEntries(entries);
}

function listModelOptions(model: ModelInfo): readonly CommandOption[] {
  const reserved = generalTrainOptions.filter(({ name }) => !replaceable.has(name));
  for (const { name } of model.options) {
    const clash = [...reserved, ...commonOptions].some((option) => option.name === name);
    assert(!clash, `option --${name} of ${model.name} is not an option of train`);
  }
  return [...model.options, ...listAliasSpecs(omitLibraryAliases(model.options))];
}

/** All options of a training, the model's first. A general option that the model overrides keeps its released name. */
function listTrainOptions(model: ModelInfo | undefined): readonly CommandOption[] {
  const specific = model === undefined ? [] : listModelOptions(model);
  const others = [...generalTrainOptions, ...commonOptions].flatMap((option) => {
    if (!declares(model, option.name)) return [option];
    const [released] = [...releasedFlags].find(([, standard]) => standard === option.name) ?? [];
    return released === undefined ? [] : [{ ...option, name: released }];
  });
  return [...specific, ...others];
}

/** MODEL of a training: the first argument that is neither an option nor an option's value. */
function findModelName(args: readonly string[], models: readonly ModelInfo[]): string | undefined {
  const [first] = args;
  if (first !== undefined && !isOption(first)) return first;
  const options = [...generalTrainOptions, ...commonOptions, ...models.flatMap(listModelOptions)];
  const upgraded = models.reduce(
    (line, { name }) => standardizeFlags(line, { options: [], model: name }),
    args,
  );
  return upgraded[findFirstPositional(upgraded, { options, context: 'perpetuum train' })];
}

function findModel(name: string, models: readonly ModelInfo[]): ModelInfo {
  const model = models.find((candidate) => candidate.name === name);
  if (model) return model;
  const names = models.map((candidate) => candidate.name);
  const alias =
    models.find(({ otherNames }) => otherNames?.includes(name.toLowerCase()))?.name ?? name;
  const programHint = 'the path of a custom algorithm ends in .js, .mjs or .ts';
  const next = `${suggestForFile(name)}perpetuum models lists the models\n${programHint}`;
  throw usageError(`unknown model "${name}"${didYouMean(alias, names)}`, next);
}

type TrainOptions = OptionValues<typeof trainOptions>;

/** Names of the typed options that affect the training or the reading of data. */
function listExplicitOptions({ options }: ModelInfo, flags: Flags): readonly string[] {
  const reading = Object.values(readingOptions).flat();
  const specific = options.map(({ name }) => name);
  const names = new Set([...runSettings.map(kebabCase), ...specific, ...reading, 'group']);
  return [...names].filter((name) => flags[name] !== undefined);
}

/** @throws ERR_CONFIG for an option that needs another one */
function checkSaving(options: TrainOptions, model: string): void {
  const { checkpoint, checkpointInterval, fresh, fallbackOut, out } = options;
  if (fallbackOut !== undefined && out === undefined) {
    throw usageError('--fallback-out needs --out DIR', 'add --out DIR');
  }
  if (checkpoint === undefined) {
    const dependent =
      checkpointInterval !== undefined ? '--checkpoint-interval' : fresh ? '--fresh' : undefined;
    if (dependent === undefined) return;
    throw usageError(`${dependent} needs --checkpoint DIR`, 'add --checkpoint DIR');
  }
  const other = (['record', 'spill', 'audit'] as const).find((name) => options[name]);
  const conflict = model === 'auto' ? model : other && `--${other}`;
  if (conflict === undefined) return;
  throw usageError(`--checkpoint cannot be combined with ${conflict}`, 'remove one of them');
}

/** Reads the options for log, dashboard and profile. `launch` has some of them, too. */
export function parseWatchOptions(flags: Flags, log?: string): Pick<JobRequest, 'watch'> {
  const watch = pickExplicit(watchOptions, flags);
  if (watch.tokenFile !== undefined && watch.dashboard === undefined) {
    throw usageError('--token-file needs --dashboard', 'add --dashboard 8080');
  }
  return optionalGroup('watch', { log, ...watch });
}

/** The model, the data files and the options on the command line. */
type TrainArguments = {
  readonly name: string;
  /** Undefined for a user's program whose options are not needed. */
  readonly model: ModelInfo | undefined;
  readonly data: readonly string[];
  /** Searched options count as given. */
  readonly given: Flags;
  /** See `selectGeneralFlags`. */
  readonly general: Flags;
  readonly search: SearchSpec | undefined;
};

function parseModelFields({ name, model, given }: TrainArguments, set: readonly string[]) {
  const cap = given['staleness'] !== undefined && { stalenessCap: Number(given['staleness']) };
  if (isProgramPath(name))
    return { options: parseProgramOptions(set, model, given), byHosts: false, ...cap };
  return {
    ...cap,
    options: parseModelOptions(model!, given),
    byHosts: given['staleness'] === undefined,
  };
}

/** Options that change a run's steps or concern its workers. Any of them makes `usesDefaults` false. */
const tuningOptions = {
  ...stoppingOptions,
  ...consistencyOptions,
  partitions: true,
  ...watchOptions,
  log: true,
};

/**
 * True for a built-in model with default options. Such a training treats --threads as an upper limit, since benchmarks
 * have measured how much data it needs before threads pay off.
 */
function usesDefaults({ name, model, given }: TrainArguments): boolean {
  if (isProgramPath(name)) return false;
  const names = [
    ...model!.options.map((option) => option.name),
    ...Object.keys(tuningOptions).map(kebabCase),
  ];
  // The steps of dnn's default layers on a small file are too short to share, however many epochs there are.
  return names.every(
    (option) => given[option] === undefined || (name === 'dnn' && option === 'max-iter'),
  );
}

function createTrainJob(args: TrainArguments, options: TrainOptions): TrainJob {
  const { name, model, data, given, search } = args;
  const {
    out,
    fallbackOut,
    partitions,
    maxIter: passes,
    tol: tolerance,
    randomState: seed,
    audit,
    spill,
    record,
  } = options;
  const { warmStart, checkpoint, checkpointInterval = '5m', fresh, linkRate } = options;
  checkSaving(options, name);
  const evaluation = parseEvaluation(
    declares(model, 'cost') ? { ...options, cost: undefined } : options,
    given,
  );
  const { consistency, staleness } = pickExplicit(trainOptions, given);
  return {
    command: 'train',
    model: name,
    data,
    // A search keeps all cores busy, even with small files.
    ...resolveResources(given, search ? [] : [...data, ...evaluation.test]),
    // A recorded run always uses all its threads, since a replay needs the same number of threads.
    ...(record === undefined && { byWork: given['threads'] === undefined || usesDefaults(args) }),
    ...createPolicy(consistency, staleness),
    out,
    fallbackOut,
    partitions,
    passes,
    tolerance,
    seed,
    audit,
    spill,
    record,
    warmStart,
    ...(model && { typed: listExplicitOptions(model, given) }),
    ...(options.rebalance !== undefined && { rebalance: options.rebalance }),
    ...(options.check && { check: true }),
    pushTimeoutMs: options.pushTimeout * 1000,
    input: parseInputOptions(args.general),
    sending: {
      bytesPerSecond: linkRate && (linkRate * 1e6) / 8,
      early: options.sendEarly,
      order: options.sendOrder,
      encoding: options.deltaEncoding,
    },
    ...(checkpoint !== undefined && {
      checkpoint: {
        directory: checkpoint,
        everyMs: parseSeconds('--checkpoint-interval', checkpointInterval) * 1000,
        fresh,
      },
    }),
    ...parseModelFields(args, options.set),
    ...evaluation,
    ...(search && { search }),
  };
}

/** @throws ERR_CONFIG for the first violated rule */
function parseTrain(args: readonly string[], models: readonly ModelInfo[]): JobRequest {
  const name = findModelName(args, models);
  if (name === undefined) {
    throw usageError('perpetuum train needs MODEL and DATA', 'perpetuum models lists the models');
  }
  const isCustom = isProgramPath(name);
  const model = isCustom ? models.find((each) => each.name === name) : findModel(name, models);
  const context = `perpetuum train ${name}`;
  const { words, given: flags } = readArguments(args, {
    model: name,
    ...(isCustom && model && { declared: model.options.map((option) => option.name) }),
    options: listTrainOptions(model),
    context,
    ...(model && { missing: listUnsupportedOptions(model) }),
    ...(!model && { unknownHint: "pass a custom algorithm's options as --set NAME=VALUE" }),
  });
  const given = model ? expandFlags(model, flags, context) : flags;
  const general = selectGeneralFlags(given, model);
  const options = resolveValues(trainOptions, general);
  const [setting] = options.set;
  if (!isCustom && setting !== undefined) {
    const rule = `--set is for custom algorithms, got "${setting}"`;
    throw usageError(rule, `${context} --help lists the options of ${name}`);
  }
  const data = checkData(words.slice(1), context);
  const search = parseSearch(model, { ...given, scoring: general['scoring'] });
  const all = { ...given, ...listSearchedValues(search) };
  return {
    ...createJobRequest(
      general,
      createTrainJob({ name, model, data, given: all, general, search }, options),
    ),
    join: parseJoinOptions(general),
    ...parseWatchOptions(given, options.log),
  };
}

export const train: Command = {
  name: 'train',
  summary: 'trains a model',
  usage: ['train MODEL FILE… [options]'],
  everyday: ['label', 'out', 'test'],
  options: [],
  groups,
  read: (args, { models }) => parseTrain(args, models),
};
