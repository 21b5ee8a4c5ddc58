// The names and values that hyperparameters had before version 1.0. The command line and the released classes still
// accept them, and stored formats and `--json` keep them. Options of custom programs are never translated.
//
//   upgradeOptions, downgradeOptions   keyed by command-line names: `min-leaf`, `min-samples-leaf`
//   upgradeParams, downgradeParams     keyed by library names: `minLeaf`, `minSamplesLeaf`
import { camelCase, kebabCase } from '../name-case.ts';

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

const squared = { loss: { squared: 'squared_error' } } as const;
const balanced = { balanced: { true: 'balanced', false: 'none' } } as const;

/** Values of each model's options: released name → released value → standard value. */
export const renamedValues = {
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
  return (found?.[0] ?? value) as T;
}

/** Translates names and values, and adds nothing. If an option has both of its names, the released one wins. */
export function upgradeSpace<T>(
  model: string,
  options: Dictionary<T>,
  spell = kebabCase,
): Dictionary<T> {
  const upgraded: Record<string, T> = {};
  for (const [name, value] of Object.entries(options)) {
    const standard = upgradeName(model, name, spell);
    const isSet = value !== undefined && !(name === 'balanced' && value === false);
    if (standard === name ? !Object.hasOwn(upgraded, name) : isSet)
      upgraded[standard] = upgradeValue(model, name, value);
  }
  return upgraded;
}

/** True if these given or searched options imply `earlyStopping: 'auto'`: `trees` is a maximum, `nEstimators` is exact. */
export const impliesEarlyStopping = (model: string, names: readonly string[]): boolean =>
  model === 'boosting' &&
  names.includes('trees') &&
  !names.map(camelCase).includes('earlyStopping');

/**
 * The standard options that mean what released ones did; standard names pass through. Apply it only once, and not to a
 * standard class: `weights` always counts as the released name of `sampleWeight`, also for `neighbours`.
 */
export function upgradeOptions<T>(
  model: string,
  options: Dictionary<T>,
  spell = kebabCase,
): Dictionary<T> {
  const given = Object.keys(options).filter((name) => options[name] !== undefined);
  return {
    ...upgradeSpace(model, options, spell),
    ...(impliesEarlyStopping(model, given) && { [spell('earlyStopping')]: 'auto' as T }),
  };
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

export const upgradeParams = (model: string, params: object): Dictionary<unknown> =>
  upgradeOptions(model, params as Dictionary<unknown>, camelCase);

/** Like `upgradeParams`, for only the options of every training. */
export const upgradeRunParams = <Params extends object>(params: Params): Params => ({
  ...params,
  ...Object.fromEntries(
    Object.entries(renamedRunOptions).flatMap(([released, standard]) => {
      const value = (params as Dictionary<unknown>)[released];
      return value === undefined ? [] : [[standard, value]];
    }),
  ),
});

export const downgradeParams = (model: string, params: object): Dictionary<unknown> =>
  downgradeOptions(model, params as Dictionary<unknown>, camelCase);

/** All options of a training as files have them: by released names, and with the defaults that releases wrote. */
export function toStoredOptions<T>(model: string, options: Dictionary<T>): Dictionary<T | Value> {
  const stored: Record<string, T | Value> = downgradeOptions(model, options);
  // An imported model has no options.
  if (!('class-weight' in stored && 'balanced' in listRenamedOptions(model))) return stored;
  if (model === 'boosting') {
    stored['early-stopping'] ??= 'trees' in stored && !('patience' in stored) ? 'no' : 'auto';
    stored['patience'] ??= 20;
  }
  return { ...stored, balanced: false };
}

/** The fields of a train job that name options. */
type Job = {
  readonly model: string;
  readonly options: Dictionary<Value>;
  readonly typed?: readonly string[] | undefined;
  readonly search?: { readonly space: Dictionary<unknown> } | undefined;
};

/** A job as logs and checkpoints store it. */
export function downgradeJob<J extends Job>(job: J): J {
  const { model, options, typed, search } = job;
  return {
    ...job,
    options: toStoredOptions(model, options),
    ...(typed && { typed: typed.map((name) => downgradeName(model, name)) }),
    ...(search && { search: { ...search, space: downgradeOptions(model, search.space) } }),
  };
}

/** The job that a log or a checkpoint has stored. */
export function upgradeJob<J extends Job>(job: J): J {
  const { model, options, typed, search } = job;
  return {
    ...job,
    options: upgradeOptions(model, options),
    ...(typed && { typed: typed.map((name) => upgradeName(model, name)) }),
    ...(search && { search: { ...search, space: upgradeSpace(model, search.space) } }),
  };
}
