// Sorts the exports of the library by what they do. An estimator, a splitter or a metric is recognized by its behaviour,
// so a new one is drawn without an entry. Any other new export fails the test until it is a tool, or is listed here.
import type { Library } from '../../../../bench/quality/library.ts';
import { findLoadSpec } from '../../../../src/apps/api/estimators/estimator-class.ts';
import { trainable } from '../../../helpers/registry.ts';
import { ensembles } from './ensembles.ts';
import { tools } from './tools.ts';

/** `projection`: a transformer that learns from classes. `unsupervised` includes the other transformers. */
export type Role =
  | 'classifier'
  | 'regressor'
  | 'ranker'
  | 'projection'
  | 'unsupervised'
  | 'texts'
  | 'ratings';

export type Options = Readonly<Record<string, unknown>>;

export type Subject = {
  readonly name: string;
  /** The model of the registry that the class trains, 'ensemble', or '' if it has none. */
  readonly model: string;
  readonly role: Role;
  /** For an ensemble: what its members are, and its own options. */
  readonly members?: string;
  readonly choices?: readonly Options[];
  create(options?: Options): object;
  has(method: string): boolean;
  accepts(options: Options): boolean;
};

/** Arguments of each kind for a metric: the actual values, and the predicted ones. */
const metricInputs = {
  labels: [Array.from('aabbab'), Array.from('abbbaa')],
  scores: [Array.from('aabbab'), [0.1, 0.6, 0.8, 0.7, 0.2, 0.4]],
  numbers: [
    [1.5, 2.5, 3.25, 4.5],
    [1.25, 2.75, 3.5, 4.25],
  ],
  clusters: [
    [[0], [1], [5], [6]],
    [0, 0, 1, 1],
  ],
};

export type Metric = {
  readonly name: string;
  readonly kind: keyof typeof metricInputs;
  call(actual: unknown, predicted: unknown, options?: Options): unknown;
};

/** Exports that the laws call on the way, or that have neither a model nor a score. */
const others = Object.values({
  'called by the laws': `clone close convert exportText jsonSchemaOf load makeBlobs makeClassification
    makePipeline makeScorer toBytes SystemError`,
  'only routes warnings': 'withWarnings',
  'other names, and other forms of these': `Pipeline pipeline outOfRangeFeatures auc`,
  'files, whose models are the cells of table.ts': `train readCsv readTable exitCodeOf`,
  'no estimator; its own test compares it with a Map': 'VectorIndex',
  'sample data': `makeCircles makeMoons makeRegression`,
  'custom algorithms': `run defineCoordinates defineRotation
    defineDocuments defineProgram defineRatings defineRows defineSamples createCoordinator
    createCorrelations createSchedule createShard evenShards sparseScratchBytes stepwise sumPartitions sumwise walkPasses
    post waitFor`,
}).flatMap((names) => names.split(/\s+/));

function attempt(body: () => unknown): unknown {
  try {
    return body();
  } catch (error) {
    return error;
  }
}

function findRole(type: unknown, estimator: object): Role {
  const loading = findLoadSpec(type);
  if (loading === undefined) return 'fitTransform' in estimator ? 'unsupervised' : 'classifier';
  const [name, task] = loading.of.split(' ');
  const { input, labels } = trainable.find((model) => model.name === name)!;
  if (input === 'ratings') return 'ratings';
  if (input === 'corpus') return 'texts';
  if (task === 'ranking') return 'ranker';
  if (task === 'regression' || labels === 'number') return 'regressor';
  if (task === 'autoencoder' || labels === 'none') return 'unsupervised';
  return loading.predicts === true ? 'classifier' : 'projection';
}

function toSubject(name: string, Type: new (options?: Options) => object): Subject {
  const [loading, estimator] = [findLoadSpec(Type), new Type()];
  const keys = loading?.listKeys();
  return {
    name,
    model: loading?.of.split(' ')[0] ?? '',
    role: findRole(Type, estimator),
    create: (options) => new Type(options),
    has: (method) => Object.hasOwn(estimator, method) || Object.hasOwn(Type.prototype, method),
    accepts: (options) =>
      Object.keys(options).every((key) => keys?.includes(key) ?? true) &&
      !(attempt(() => new Type(options)) instanceof Error),
  };
}

function toEnsembleSubjects(name: string, library: Library): Subject[] {
  const Type = Reflect.get(library, name) as new (options: Options) => object;
  return ensembles[name]!.map(({ members, choices, createDefaults }) => {
    const create = (options?: Options) => new Type({ ...createDefaults(library), ...options });
    return {
      name,
      model: 'ensemble',
      role: name.endsWith('Regressor') ? 'regressor' : 'classifier',
      members,
      choices,
      create,
      has: (method) => Object.hasOwn(Type.prototype, method),
      accepts: (options) => !(attempt(() => create(options)) instanceof Error),
    };
  });
}

function toMetrics(name: string, metric: (...parts: unknown[]) => unknown): Metric[] {
  // The F-beta score has no default for beta.
  const needed = metric.length > 2 && { beta: 2 };
  const call: Metric['call'] = (actual, predicted, options) =>
    metric(actual, predicted, { ...needed, ...options });
  return Object.entries(metricInputs)
    .filter(([, [actual, predicted]]) => !(attempt(() => call(actual, predicted)) instanceof Error))
    .slice(0, 1)
    .map(([kind]) => ({ name, kind: kind as Metric['kind'], call }));
}

export function sortExports(library: Library) {
  const sorted = {
    subjects: [] as Subject[],
    splitters: [] as string[],
    metrics: [] as Metric[],
    unknown: [] as string[],
  };
  for (const [name, value] of Object.entries(library) as [string, never][]) {
    if (others.includes(name) || name in tools) continue;
    if (/^[a-z]/.test(name)) {
      const found = toMetrics(name, value);
      sorted.metrics.push(...found);
      if (found.length === 0) sorted.unknown.push(name);
      continue;
    }
    // The class of a fitted model is covered by the estimators that return it.
    if (name.endsWith('Model')) continue;
    const made = attempt(() => Reflect.construct(value, [])) as object;
    if (name in ensembles) sorted.subjects.push(...toEnsembleSubjects(name, library));
    else if ('fit' in made) sorted.subjects.push(toSubject(name, value));
    else if ('split' in made) sorted.splitters.push(name);
    else sorted.unknown.push(name);
  }
  return sorted;
}

export type Exports = ReturnType<typeof sortExports>;
