// The names and values that hyperparameters have in stored formats. Messages use them to suggest the standard ones.
// Options of custom programs are never translated.
//
//   upgradeOptions, downgradeOptions   keyed by command-line names: `min-leaf`, `min-samples-leaf`
//   upgradeParams                      keyed by library names: `minLeaf`, `minSamplesLeaf`
import { camelCase, kebabCase } from '../name-case.ts';
import { toOptionText } from '../option-text.ts';
import {
  downgradeFlag,
  downgradeKeys,
  renamedFlags,
  renamedJobFields,
  upgradeKeys,
} from './flags.ts';

type Value = string | number | boolean;
type Dictionary<T> = Readonly<Record<string, T>>;

/** Options of every training: released name → standard name. */
export const renamedRunOptions = {
  passes: 'maxIter',
  tolerance: 'tol',
  seed: 'randomState',
} as const;

const weighted = { weights: 'sampleWeight' } as const;
const linear = { ...weighted, intercept: 'fitIntercept' } as const;
const lasso = { ...linear, lambda: 'alpha', lambdaRatio: 'alphaRatio', folds: 'cv' } as const;
const trees = {
  ...weighted,
  trees: 'nEstimators',
  depth: 'maxDepth',
  balanced: 'classWeight',
} as const;
const validated = { heldOut: 'validationFraction', stopBy: 'evalMetric' } as const;
const nets = { ...validated, lambda: 'weightDecay', patience: 'nIterNoChange' } as const;
const topics = { topics: 'nComponents', alpha: 'docTopicPrior', beta: 'topicWordPrior' } as const;

/** Options of each built-in model: released name → standard name. */
export const renamedOptions = {
  auto: { ...weighted, folds: 'cv', by: 'scoring' },
  logistic: linear,
  mlr: linear,
  lasso,
  'elastic-net': lasso,
  'random-forest': { ...trees, minLeaf: 'minSamplesLeaf', tries: 'maxFeatures' },
  boosting: {
    ...trees,
    ...validated,
    leaves: 'maxLeaves',
    minLeaf: 'minChildWeight',
    lambda: 'regLambda',
    sample: 'subsample',
    columnSample: 'colsampleBytree',
    patience: 'earlyStoppingRounds',
    monotone: 'monotoneConstraints',
    interactions: 'interactionConstraints',
  },
  svm: linear,
  svr: linear,
  neighbours: { ...weighted, neighbours: 'nNeighbors', votes: 'weights' },
  dnn: { ...weighted, ...nets, layers: 'hiddenLayerSizes' },
  kmeans: { ...weighted, clusters: 'nClusters', seeding: 'init', restarts: 'nInit' },
  pca: { ...weighted, components: 'nComponents' },
  nmf: { ...weighted, rank: 'nComponents', start: 'init', loss: 'betaLoss' },
  'sparse-coding': {
    ...weighted,
    atoms: 'nComponents',
    lambda: 'alpha',
    transform: 'transformAlgorithm',
    nonzeros: 'transformNNonzeroCoefs',
  },
  dml: { rank: 'nComponents' },
  mf: { rank: 'nComponents' },
  lda: topics,
  medlda: topics,
  cnn: nets,
  fm: { ...weighted, rank: 'nComponents', heldOut: 'validationFraction' },
} as const;

const [releasedPatience, releasedBeta, releasedWindow] = [20, 0.01, 64];

const squared = { loss: { squared: 'squared_error' } } as const;
const balanced = { balanced: { true: 'balanced', false: 'none' } } as const;

/** Values of each model's options: released name → released value → standard value. */
const renamedValues = {
  'elastic-net': squared,
  'random-forest': balanced,
  boosting: { ...squared, ...balanced, earlyStopping: { no: false } },
  svm: { loss: { squared: 'squared_hinge' } },
  svr: { loss: { hinge: 'epsilon_insensitive', squared: 'squared_epsilon_insensitive' } },
  neighbours: { votes: { nearer: 'triangular', equal: 'uniform' } },
  dnn: squared,
  cnn: squared,
  kmeans: { seeding: { 'kmeans++': 'k-means++' } },
} as const;

/** Undefined for keys such as `constructor`, too. */
const lookUp = <T>(table: Dictionary<T> | undefined, key: string): T | undefined =>
  table && Object.hasOwn(table, key) ? table[key] : undefined;

/** The renamed options of a model, including those of every training, by library names. None for a custom program. */
export function listRenamedOptions(model: string): Dictionary<string> {
  const own = lookUp<Dictionary<string>>(renamedOptions, model);
  return own ? { ...renamedRunOptions, ...own } : {};
}

const listRenamedValues = (model: string, released: string): Dictionary<Value> =>
  lookUp(lookUp<Dictionary<Dictionary<Value>>>(renamedValues, model), camelCase(released)) ?? {};

/** The standard command-line name of a released option. Other names are returned as they are. */
export function upgradeName(model: string, name: string, spell = kebabCase): string {
  const standard = lookUp(listRenamedOptions(model), camelCase(name));
  return standard === undefined ? name : spell(standard);
}

/** The standard names that a released option has in any model, or among the fields of a job. */
export function listSuccessors(name: string): string[] {
  const { input, ...job } = renamedJobFields;
  const tables = [job, ...Object.values({ ...input, ...renamedOptions })];
  return tables.flatMap((table) => lookUp<string>(table, camelCase(name)) ?? []);
}

/** Like `upgradeName`, for the options that the training of a custom program has, too. */
export const upgradeRunName = (name: string): string =>
  kebabCase(lookUp(renamedRunOptions, name) ?? '') || name;

/** The released command-line name of an option. `classWeight` was released, too, beside its shorthand `balanced`. */
export function downgradeName(model: string, name: string, spell = kebabCase): string {
  const [released] =
    Object.entries(listRenamedOptions(model)).find(
      ([, standard]) => standard === camelCase(name),
    ) ?? [];
  return released === undefined || released === 'balanced' ? name : spell(released);
}

/** The standard value for that of a released option. A list, as in a search space, is translated item by item. */
export function upgradeValue<T>(model: string, released: string, value: T): T {
  if (Array.isArray(value))
    return value.map((item: unknown) => upgradeValue(model, released, item)) as T;
  if (typeof value !== 'string' && typeof value !== 'boolean') return value;
  return (lookUp(listRenamedValues(model, released), String(value)) ?? value) as T;
}

function downgradeValue<T>(model: string, released: string, value: T): T {
  if (Array.isArray(value))
    return value.map((item: unknown) => downgradeValue(model, released, item)) as T;
  const found = Object.entries(listRenamedValues(model, released)).find(
    ([, standard]) => standard === value,
  );
  return (found?.[0] ?? toOptionText(value)) as T;
}

const readOption = (options: Dictionary<unknown>, name: string) =>
  options[name] ?? options[kebabCase(name)];

/** True if this value of `weights` can be a weighting of neighbours, as well as the name of a column. */
export const isWeighting = (model: string, value: unknown): boolean =>
  model === 'neighbours' && ['triangular', 'uniform', 'distance'].includes(value as string);

/** True if `weights` cannot be the released name of `sampleWeight`: it is searched, or stands beside a standard name. */
function hasStandardWeights(model: string, options: Dictionary<unknown>): boolean {
  const { weights, votes } = options;
  if (Array.isArray(weights)) return isWeighting(model, weights[0]);
  const standard = readOption(options, 'sampleWeight') ?? readOption(options, 'nNeighbors');
  return isWeighting(model, weights) && votes === undefined && standard !== undefined;
}

/**
 * Options or a search space by their standard names and values. If an option has both of its names, the released one
 * wins. Apply it only once, because `weights` is both a released and a standard name.
 */
export function upgradeOptions<T>(
  model: string,
  options: Dictionary<T>,
  spell = kebabCase,
): Dictionary<T> {
  const upgraded: Record<string, T> = {};
  for (const [name, value] of Object.entries(options)) {
    const isKept = name === 'weights' && hasStandardWeights(model, options);
    const standard = isKept ? name : upgradeName(model, name, spell);
    const isSet = value !== undefined && !(name === 'balanced' && value === false);
    if (standard === name ? !Object.hasOwn(upgraded, name) : isSet)
      upgraded[standard] = upgradeValue(model, name, value);
  }
  return upgraded;
}

/**
 * The standard options that these given or searched ones imply, by library names. Boosting's `trees` is a maximum,
 * whereas `nEstimators` is exact. With `earlyStopping: 'no'`, a validation set still ends the training.
 */
function listImpliedOptions(model: string, given: Dictionary<unknown>): Dictionary<Value> {
  if (model !== 'boosting') return {};
  const has = (name: string) => readOption(given, name) !== undefined;
  if (['patience', 'earlyStoppingRounds'].some(has)) return {};
  if (has('trees') && !has('earlyStopping')) return { earlyStopping: 'auto' };
  const isNo = [readOption(given, 'earlyStopping')].flat().includes('no');
  const stops = isNo && ['heldOut', 'validationFraction', 'validation'].some(has);
  return stops ? { earlyStoppingRounds: releasedPatience } : {};
}

/** Options or a search space by their released names and values. What no release had stays as it is. */
export const downgradeOptions = <T>(
  model: string,
  options: Dictionary<T>,
  spell = kebabCase,
): Dictionary<T> =>
  Object.fromEntries(
    Object.entries(options).map(([name, value]) => {
      const released = downgradeName(model, name, spell);
      return [released, downgradeValue(model, released, value)];
    }),
  );

/** Includes the implied options. `fit` may get a validation set later. */
export const upgradeParams = (model: string, params: object): Dictionary<unknown> => ({
  ...upgradeOptions(model, params as Dictionary<unknown>, camelCase),
  ...listImpliedOptions(model, { ...params, validation: true }),
});

/** All options of a training as files have them: by released names, and with the defaults that releases wrote. */
export function toStoredOptions<T>(model: string, options: Dictionary<T>): Dictionary<T | Value> {
  const stored: Record<string, T | Value> = downgradeOptions(model, options);
  if (model === 'lda') {
    stored['beta'] ??= releasedBeta;
    stored['window'] ??= releasedWindow;
  }
  if (model === 'nmf') stored['start'] ??= 'nndsvd';
  if (model === 'auto' && stored['ensemble'] !== true) {
    delete stored['ensemble'];
    stored['folds'] ??= 5;
  }
  // An imported model has no options.
  if (!('class-weight' in stored && 'balanced' in listRenamedOptions(model))) return stored;
  if (model === 'boosting') {
    const hasFraction = Number(stored['held-out']) > 0;
    if (Number(stored['patience']) > 0) stored['early-stopping'] ??= true;
    const isExact = 'trees' in stored && !('patience' in stored) && !hasFraction;
    stored['early-stopping'] ??= isExact ? 'no' : 'auto';
    const isMonitored =
      stored['early-stopping'] === 'no' && (hasFraction || 'validation' in stored);
    stored['patience'] ??= isMonitored ? 0 : releasedPatience;
  }
  return { ...stored, balanced: false };
}

/** The inverse, for a card. Boosting's has a patience even if nothing could stop the training. */
export function fromStoredOptions<T>(model: string, stored: Dictionary<T>): Dictionary<T> {
  const { patience, ...others } = stored;
  const hasHoldout = Number(stored['held-out']) > 0 || 'validation' in stored;
  const isUnused =
    stored['early-stopping'] === 'no' && patience === releasedPatience && !hasHoldout;
  return upgradeOptions(model, isUnused ? others : stored);
}

/** The fields of a train job that name options. */
type Job = {
  readonly model: string;
  readonly options: Dictionary<unknown>;
  readonly sources?: Dictionary<string> | undefined;
  readonly search?: { readonly space: Dictionary<unknown> } | undefined;
};

/** Logs and checkpoints list the flags that the user has written. */
type StoredFlags = { readonly typed?: readonly string[] };

/** A job as logs and checkpoints store it. */
export function downgradeJob<J extends Job>({ sources, ...job }: J): J & StoredFlags {
  const { model, options, search } = job;
  const flags = sources && Object.keys(sources).map(kebabCase);
  return {
    ...downgradeKeys(job as J, renamedJobFields),
    options: toStoredOptions(model, options),
    ...(flags && { typed: flags.map((name) => downgradeName(model, downgradeFlag(name))) }),
    ...(search && { search: { ...search, space: downgradeOptions(model, search.space) } }),
  };
}

/** The job that a log or a checkpoint has stored. */
export function upgradeJob<J extends Job>({ typed, ...job }: J & StoredFlags): J {
  const { model, options, search } = job;
  const flags = typed?.map((name) => upgradeName(model, lookUp(renamedFlags['*'], name) ?? name));
  return {
    // `downgradeJob` renames keys, and leaves their values as they are.
    ...upgradeKeys(job as J, renamedJobFields, (_, value) => value),
    options: upgradeOptions(model, options),
    ...(flags && { sources: Object.fromEntries(flags.map((name) => [camelCase(name), 'user'])) }),
    ...(search && { search: { ...search, space: upgradeOptions(model, search.space) } }),
  };
}
