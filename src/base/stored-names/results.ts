// The names that result fields have in logs, cards and checkpoints. A shape describes one place of a result, so users' keys
// are never translated.
import { isProgramPath } from '../program-path.ts';
import { downgradeName, downgradeOptions, upgradeName } from './options.ts';

type Dictionary<T> = Readonly<Record<string, T>>;

type Field = {
  /** The released name, if it differs. */
  readonly released?: string;
  /** The fields of the value, or of each item of a list. */
  readonly shape?: Shape;
  /** The models that have the field. Custom programs choose the names of their metrics. */
  readonly models?: 'built-in' | readonly string[];
  /** The value is the name of one of the model's options, or options by their names. */
  readonly namesOptions?: true;
  /** Standard value → released value. */
  readonly values?: Dictionary<string>;
};

/** Fields by their standard names. A string is the released name. */
type Shape = { readonly [standard: string]: string | Field };

const builtIn = (released: string): Field => ({ released, models: 'built-in' });

const alpha = { released: 'lambda', models: ['lasso', 'elastic-net'] } as const;
const options = { namesOptions: true } as const;

const validationMetrics = [
  'Loss',
  'Accuracy',
  'BalancedAccuracy',
  'MacroF1',
  'Auc',
  'AveragePrecision',
  'LogLoss',
  'Brier',
  'Rmse',
  'R2',
  'MeanAbsoluteError',
  'MedianAbsoluteError',
];

const metricNames: Shape = {
  ...Object.fromEntries(
    validationMetrics.map((name) => [`validation${name}`, builtIn(`heldOut${name}`)]),
  ),
  baselineRmse: builtIn('plainGuessRmse'),
  baselineMicroF1: builtIn('guessMicroF1'),
  baselineAccuracy: builtIn('plainAccuracy'),
  alpha,
};
const metrics: Field = { shape: metricNames };

const progress: Shape = {
  iteration: builtIn('pass'),
  maxIter: builtIn('passes'),
  pathStep: builtIn('value'),
  pathLength: builtIn('values'),
  validationLoss: builtIn('heldOutLoss'),
  estimatedGap: builtIn('gapMet'),
  alpha,
};

const report = {
  baseline: 'guess',
  unknownClassRows: 'unknown',
  positiveClass: 'wanted',
  confusionMatrix: 'confusion',
  misclassifications: { released: 'mistakes', shape: { actual: 'from', predicted: 'to' } },
  classes: { shape: { support: 'rows', predicted: 'said', truePositives: 'right' } },
  loss: { shape: { baseline: 'guess' } },
  interval: { shape: { covered: 'inside' } },
  isDate: 'dated',
} as const;

const scored = { metrics, report: { shape: report } } as const;
const evaluation = { ...scored, targets: { shape: scored } } as const;

const holdout = {
  ...evaluation,
  source: { released: 'from', values: { holdout: 'held back' } },
  overlapRows: 'learntFrom',
  harderSplit: { released: 'others', shape: { report: { shape: report } } },
} as const;

const target = { shape: { index: 'at', positiveClass: 'wanted' } } as const;
const cluster = { center: { released: 'centre', shape: { zScore: 'apart' } } } as const;
const summary = { nIter: 'passes', tol: 'tolerance', metrics } as const;

const search = {
  bestParams: { released: 'params', ...options },
  scoring: 'by',
  bestScore: 'score',
  cvResults: { released: 'results', shape: { params: options, metrics, folds: metrics } },
} as const;

const training = {
  ...summary,
  randomState: 'seed',
  training: { released: 'learnt', shape: { label: target, targets: target } },
  test: { released: 'unseen', shape: holdout },
  bestModel: { released: 'chosen', shape: { options } },
  search: { shape: search },
  optionSearch: {
    released: 'tried',
    shape: { option: options, metric: 'measure', bestValue: 'chosen' },
  },
  path: { shape: { bestIndex: 'chosen' } },
  clusters: { shape: cluster },
} as const;

const thread = { shape: { activity: 'doing' } } as const;

/** The lines of a run's log. */
export const logLineShape = {
  maxIter: 'passes',
  tol: 'tolerance',
  randomState: 'seed',
  iteration: 'pass',
  rejectedCount: 'turnedDown',
  rejected: { shape: { conflictsWith: 'because' } },
  values: { shape: progress } as Field,
  workers: thread,
  scheduler: thread,
  done: { shape: training },
} as const;

/** The field `training` of a model's card. */
export const cardTrainingShape: Shape = {
  ...summary,
  randomState: 'seed',
  test: { released: 'unseen', shape: holdout },
};

/** The result of a trial in a checkpoint. */
const trialShape: Shape = { nIter: 'passes', validationLoss: 'heldOutLoss', metrics };

type ReleasedName<F, Standard> = F extends string
  ? F
  : F extends { readonly released: infer Name extends string }
    ? Name
    : Standard;

/** The type of a result of this shape with only the released names. */
export type Released<T, S> = T extends readonly (infer Item)[]
  ? readonly Released<Item, S>[]
  : {
      [K in keyof T as K extends keyof S ? ReleasedName<S[K], K> : K]: S extends {
        readonly [_ in K]: { readonly shape: infer Inner };
      }
        ? Released<T[K], Inner>
        : T[K];
    };

type Translation = {
  /** The names to write. */
  readonly to: 'standard' | 'released';
  /** The model that the result belongs to. Without a built-in one, metrics and options are not translated. */
  readonly model?: string | undefined;
  /** Below a released name, options have their released names, too. */
  readonly isBelowReleased?: boolean;
};

type NamedField = Field & { readonly standard: string; readonly released: string };

const indexes = new WeakMap<Shape, ReadonlyMap<string, NamedField>>();

/** Finds a field by either of its names. */
function findField(shape: Shape, name: string, model: string | undefined): NamedField | undefined {
  if (!indexes.has(shape)) {
    const fields = Object.entries(shape).map(([standard, field]): NamedField =>
      typeof field === 'string'
        ? { standard, released: field }
        : { standard, released: standard, ...field },
    );
    indexes.set(
      shape,
      new Map(
        fields.flatMap((field) => [
          [field.standard, field],
          [field.released, field],
        ]),
      ),
    );
  }
  const field = indexes.get(shape)!.get(name);
  if (field?.models === undefined) return field;
  if (model === undefined || isProgramPath(model)) return undefined;
  return field.models === 'built-in' || field.models.includes(model) ? field : undefined;
}

function translateField(
  value: unknown,
  field: NamedField,
  how: Translation,
  isReleased: boolean,
): unknown {
  const { model } = how;
  const isBelowReleased = isReleased || how.isBelowReleased === true;
  if (field.shape) return translateResult(value, field.shape, { ...how, isBelowReleased });
  if (field.namesOptions && model !== undefined) {
    if (typeof value === 'string')
      return (isBelowReleased ? downgradeName : upgradeName)(model, value);
    return isBelowReleased ? downgradeOptions(model, value as Dictionary<unknown>) : value;
  }
  const pair =
    field.values && Object.entries(field.values).find((names) => names.includes(value as string));
  return pair ? pair[Number(isReleased)] : value;
}

/** Renames the fields of a result, which may have either name, and keeps their order. It visits only what the shape names. */
export function translateResult(result: unknown, shape: Shape, how: Translation): unknown {
  if (Array.isArray(result)) return result.map((item) => translateResult(item, shape, how));
  if (typeof result !== 'object' || result === null) return result;
  const { to, model } = how;
  const entries = Object.entries(result).map(([name, value]): [string, unknown] => {
    const field = findField(shape, name, model);
    if (field === undefined) return [name, value];
    const isReleased = to === 'released';
    const translated = translateField(value, field, how, isReleased);
    return [isReleased ? field.released : field.standard, translated];
  });
  return Object.fromEntries(entries);
}

/** The result of a trial in a checkpoint, by the standard names. Earlier releases stored the others. */
export const upgradeTrialResult = <T>(result: T): T =>
  Array.isArray(result) || ArrayBuffer.isView(result)
    ? result
    : (translateResult(result, trialShape, { to: 'standard', model: 'built-in' }) as T);
