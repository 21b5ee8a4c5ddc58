// perpetuum train. Its options depend on MODEL, but options may come before MODEL. So a first pass finds MODEL, using
// the options of all models. A second pass parses the line with that model's options.
import { listAliasSpecs, omitLibraryAliases } from '../../../models/core/options/aliases.ts';
import { assert } from '../../../base/assert.ts';
import { quoteForShell } from '../../../base/format.ts';
import { optionalGroup } from '../../../base/optional-fields.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import { didYouMean } from '../../../base/suggest.ts';
import { createTrainJob, type TrainValues } from '../../../jobs/options/create-job.ts';
import type { CommandOption } from '../../../jobs/options/option.ts';
import {
  checkpointOptions,
  consistencyOptions,
  stoppingOptions,
  trainOptions,
} from '../../../jobs/options/train-options.ts';
import { listSearchedValues } from '../../../jobs/search/spec.ts';
import { listRenamedFlags } from './aliases.ts';
import { createJobRequest, type Command } from './command.ts';
import { checkData, inputGroups, pickReadOptions, resolveResources } from './input.ts';
import { parseJoinOptions } from './joining.ts';
import { expandFlags, parseModelOptions } from './model-options.ts';
import { commonOptions, isOption, pickExplicit, toOptionList, type Flags } from './option.ts';
import { parseSearch } from './search-options.ts';
import type { JobRequest, ModelInfo } from './request.ts';
import { setOptions, trainGroups, watchOptions } from './train-options.ts';
import { findFirstPositional, matchPercent, readArguments, usageError } from './values.ts';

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

/** See `isOverridable`. The renamed flags are newer than custom algorithms, too. */
export const overridableOptions: readonly string[] = [
  ...generalTrainOptions.flatMap(({ name, isOverridable }) => (isOverridable ? name : [])),
  ...listRenamedFlags().values(),
];

/** Options of a training that a model may replace by its own. */
const replaceable = new Set(['group', 'cost', ...overridableOptions]);

const declares = (model: ModelInfo | undefined, flag: string) =>
  model?.options.some(({ name }) => name === flag) === true;

/** The given flags without those that the model overrides. The queries of a ranking are also the groups of its splits. */
const selectGeneralFlags = (given: Flags, model: ModelInfo | undefined): Flags =>
  Object.fromEntries(
    Object.entries(given).filter(([flag]) => flag === 'group' || !declares(model, flag)),
  );

function listModelOptions(model: ModelInfo): readonly CommandOption[] {
  const reserved = generalTrainOptions.filter(({ name }) => !replaceable.has(name));
  for (const { name } of model.options) {
    const clash = [...reserved, ...commonOptions].some((option) => option.name === name);
    assert(!clash, `option --${name} of ${model.name} is not an option of train`);
  }
  return [...model.options, ...listAliasSpecs(omitLibraryAliases(model.options))];
}

/** All options of a training, the model's first. */
const listTrainOptions = (model: ModelInfo | undefined): readonly CommandOption[] => [
  ...(model === undefined ? [] : listModelOptions(model)),
  ...[...generalTrainOptions, ...commonOptions].filter(({ name }) => !declares(model, name)),
];

/** MODEL of a training: the first argument that is neither an option nor an option's value. */
function findModelName(args: readonly string[], models: readonly ModelInfo[]): string | undefined {
  const [first] = args;
  if (first !== undefined && !isOption(first)) return first;
  const options = [...generalTrainOptions, ...commonOptions, ...models.flatMap(listModelOptions)];
  // Only for the hints of errors.
  const model = models.find(({ name }) => args.includes(name))?.name;
  return args[findFirstPositional(args, { options, model, context: 'perpetuum train' })];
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

/** --test takes files, and a percentage of the rows to hold out. @throws ERR_CONFIG */
function parseTest(words: readonly string[] = []) {
  const test = words.filter((word) => matchPercent(word) === undefined);
  const [percent, second] = words.flatMap((word) => matchPercent(word) ?? []);
  if (percent === undefined) return { test };
  if (second !== undefined) throw usageError('--test takes one percentage', 'remove one of them');
  if (Number(percent) > 0 && Number(percent) < 100)
    return { test, testSize: Number(percent) / 100 };
  throw usageError(`--test must be below 100%, got "${percent}%"`, 'for example --test 20%');
}

/** Refuses combinations that `train()` has always let pass. @throws ERR_CONFIG */
function checkCombinations(flags: Flags, testFiles: number): void {
  const has = (name: string) => flags[name] !== undefined;
  const needs = { 'fallback-out': 'out', 'checkpoint-interval': 'checkpoint', fresh: 'checkpoint' };
  for (const [name, other] of Object.entries(needs)) {
    if (has(name) && !has(other))
      throw usageError(`--${name} needs --${other} DIR`, `add --${other} DIR`);
  }
  if (has('time-gap') && (!has('time') || (testFiles > 0 && !has('cost')))) {
    const remedy = 'use it with --time COLUMN, and without --test FILE';
    throw usageError('--time-gap is for splits by time', remedy);
  }
  const conflict = ['record', 'spill', 'audit'].find(has);
  if (has('checkpoint') && conflict !== undefined)
    throw usageError(`--checkpoint cannot be combined with --${conflict}`, 'remove one of them');
}

/** Reads the options for log, dashboard and profile. `launch` has some of them, too. */
export function parseWatchOptions(flags: Flags, log?: string): Pick<JobRequest, 'watch'> {
  const watch = pickExplicit(watchOptions, flags);
  if (watch.tokenFile !== undefined && watch.dashboard === undefined) {
    throw usageError('--token-file needs --dashboard', 'add --dashboard 8080');
  }
  return optionalGroup('watch', { log, ...watch });
}

/** --json and --quiet turn the default off, unless --group or --time is given. A recording must not depend on measured times. */
const holdsOutByDefault = ({ group, time, json, quiet, record }: Flags) =>
  record === undefined && ((group ?? time) !== undefined || !(json ?? quiet));

/** Options that change a run's steps or concern its workers. */
const tuningFlags = [
  ...toOptionList({ ...stoppingOptions, ...consistencyOptions, ...watchOptions }).map(
    ({ name }) => name,
  ),
  ...['deadline', 'partitions', 'log'],
];

/**
 * True for a built-in model with default options. Such a training treats --threads as an upper limit, since benchmarks
 * have measured how much data it needs before threads pay off.
 */
function usesDefaults({ name, options }: ModelInfo, given: Flags): boolean {
  // The steps of dnn's default layers on a small file are too short to share, however many epochs there are.
  return [...options.map((option) => option.name), ...tuningFlags].every(
    (option) => given[option] === undefined || (name === 'dnn' && option === 'max-iter'),
  );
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
  const { set = [] } = pickExplicit(setOptions, general);
  if (!isCustom && set.length > 0) {
    const rule = `--set is for custom algorithms, got "${set[0]}"`;
    throw usageError(rule, `${context} --help lists the options of ${name}`);
  }
  const data = checkData(words.slice(1), context);
  const search = parseSearch(model, { ...given, scoring: general['scoring'] });
  const explicit = pickExplicit(trainOptions, general);
  const evaluation = parseTest(explicit.test);
  checkCombinations(general, evaluation.test.length);
  // A search keeps all cores busy, even with small files.
  const { threads, memory } = resolveResources(given, search ? [] : [...data, ...evaluation.test]);
  const values: TrainValues = {
    ...explicit,
    ...pickReadOptions(general),
    ...optionalGroup('checkpoint', pickExplicit(checkpointOptions, general)),
    ...evaluation,
    ...(memory !== undefined && { memory }),
  };
  const job = createTrainJob(values, {
    model: name,
    specs: model?.options,
    options: parseModelOptions(set, model, given),
    data,
    search,
    threads,
    isThreadLimit: !isCustom && usesDefaults(model!, { ...given, ...listSearchedValues(search) }),
    defaultHoldout: holdsOutByDefault(given) ? { asked: false } : undefined,
  });
  return {
    ...createJobRequest(general, job),
    join: parseJoinOptions(general),
    ...parseWatchOptions(given, explicit.log),
  };
}

export const train: Command = {
  name: 'train',
  summary: 'trains a model',
  usage: ['train MODEL FILE… [options]'],
  everyday: ['label', 'out', 'test', 'settings'],
  options: [],
  groups,
  read: (args, { models }) => parseTrain(args, models),
};
