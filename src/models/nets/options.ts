// The options of networks, and their defaults that depend on the data.
import { classWeightOption } from '../core/prepare/class-weights.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import type { ImageShape, Samples } from '../../engine/dataset/dataset.ts';
import {
  withAliases,
  withForm,
  withAutoDefault,
  withWords,
  choice,
  flag,
  integer,
  number,
  text,
  type OptionValues,
} from '../core/options/options.ts';
import { perRun } from '../core/options/per-run.ts';
import { optimizers, schedules } from './optimizer.ts';
import { evalMetricOption, validationOption } from '../core/holdout/holdout.ts';
import { weightsOption } from '../core/prepare/sample-weights.ts';
import type { Unused } from '../core/options/unused.ts';

export const defaultPatience = 10;

export const formula =
  '(1/n) Σ_i loss(f(x_i), y_i) + λ/2 Σ_l ‖W_l‖²\n' +
  'f(x) = W_L φ(… φ(W_1 x + b_1) …) + b_L; φ: --activation; W: weights, b: biases of each layer';

const trainingOptions = {
  ...classWeightOption,
  kernels: perRun(
    text('WebAssembly module with the kernels of custom layers', {
      placeholder: 'FILE.wasm',
    }),
  ),
  activation: withWords(
    choice('activation function of hidden units', ['relu', 'gelu', 'tanh', 'sigmoid']),
    { logistic: 'sigmoid' },
  ),
  loss: choice(
    'auto: softmax for classification, squared_error for regression; logistic: binary; huber: ' +
      'robust to outliers',
    ['auto', 'softmax', 'logistic', 'squared_error', 'huber'],
  ),
  optimizer: choice(
    'momentum: SGD with momentum; adarevision: compensates for stale reads on several hosts',
    optimizers,
  ),
  learningRate: number('peak learning rate', {
    above: 0,
    max: 1e6,
    defaultText: '0.005 with adam, else 0.05',
  }),
  momentum: number('with --optimizer momentum: momentum coefficient', {
    default: 0.9,
    min: 0,
    max: 0.9999,
  }),
  schedule: perRun(choice('learning rate schedule', schedules)),
  warmUp: perRun(
    number('fraction of the steps used for learning rate warmup', {
      default: 0.05,
      min: 0,
      max: 1,
    }),
  ),
  batchSize: withAutoDefault(
    integer('mini-batch size; with several hosts, the maximum per host', {
      min: 1,
      max: 1e9,
      defaultText: '16 to 128, by the number of rows; at most 64 for an autoencoder',
    }),
  ),
  weightDecay: number('L2 regularization strength (weight decay): λ in λ/2 ‖W‖²', {
    default: 1e-5,
    min: 0,
    max: 1e6,
  }),
  dropout: number('dropout rate of hidden units', {
    default: 0,
    min: 0,
    max: 0.99,
  }),
  standardize: flag('standardize features to unit variance', true),
  ...validationOption,
  ...evalMetricOption,
  validationFraction: perRun(
    number('validation fraction, used to choose the best epoch', {
      min: 0,
      max: 0.9,
      defaultText: '0.1 with 1000 rows or more; else 0.2 in a trial run, then 0',
    }),
  ),
  nIterNoChange: perRun(
    integer(
      'epochs without improvement before the learning rate decays and training stops; 0: keep ' +
        'the last epoch',
      {
        default: defaultPatience,
        min: 0,
        max: 100_000,
      },
    ),
  ),
};

const tasks = ['auto', 'classification', 'regression'] as const;

export const dnnOptions = {
  task: choice(
    'task type; auto: inferred from the labels; autoencoder: learn a low-dimensional code',
    [...tasks, 'autoencoder'],
  ),
  hiddenLayerSizes: withForm(
    text('hidden layer sizes; or a layer description, inline or in FILE.txt', {
      placeholder: 'N,N,…',
      defaultText: '128,64; 64,8,64 for an autoencoder',
    }),
    'sizes',
  ),
  ...trainingOptions,
  optimizer: withAliases(trainingOptions.optimizer, {
    solver: {
      values: { adam: { sets: { optimizer: 'adam' } }, sgd: { sets: { optimizer: 'momentum' } } },
    },
  }),
  // scikit-learn's `learningRate` names a schedule.
  learningRate: withAliases(
    {
      ...trainingOptions.learningRate,
      shorthands: { constant: { sets: { schedule: 'constant' } } },
    },
    { learningRateInit: {} },
  ),
  validationFraction: withAliases(trainingOptions.validationFraction, {
    earlyStopping: {
      values: {
        true: { defaults: { validationFraction: 0.1 }, unless: 'validation' },
        false: { sets: { nIterNoChange: 0 } },
      },
    },
  }),
  alpha: number(
    'L2 regularization as in scikit-learn: sets --weight-decay to alpha over the weight of a batch, of 200 rows unless --batch-size is given',
    { min: 0, max: 1e38 },
  ),
  ...weightsOption,
  batchNorm: flag('batch normalization', false),
};

export const cnnOptions = {
  task: choice('task type; auto: inferred from the labels', tasks),
  layers: withForm(
    text('hidden layers, as in "conv 16, pool, 64", inline or in FILE.txt', {
      placeholder: 'LAYERS',
      defaultText: 'depends on the image size',
    }),
    'layers',
  ),
  image: text('image shape, if the data does not specify it', {
    placeholder: 'WIDTHxHEIGHTxCHANNELS',
    defaultText: 'square grayscale, else a single row',
  }),
  ...trainingOptions,
  batchNorm: flag('per-channel batch normalization', true),
  shift: integer('augmentation: random shifts of up to this many pixels', {
    min: 0,
    max: 1000,
    defaultText: '1 for each 14 pixels of the shorter side',
  }),
  flip: flag('augmentation: random horizontal flips', false),
};

type DnnOptionValues = OptionValues<typeof dnnOptions>;
type CnnOptionValues = OptionValues<typeof cnnOptions>;

/** The options, once the labels have determined the task. */
export type NetOptionValues = Omit<
  DnnOptionValues,
  'task' | 'sampleWeight' | 'hiddenLayerSizes' | 'alpha'
> & {
  readonly task: Exclude<DnnOptionValues['task'], 'auto'>;
};

/**
 * Shape of the columns as an image: from the option, else from the data, else a grey square if possible, else a row
 * of pixels. @throws ERR_CONFIG
 */
export function resolveImageShape(
  { image, columns }: Pick<Samples, 'image' | 'columns'>,
  requested?: string,
): ImageShape {
  if (requested !== undefined) {
    const sizes = /^(\d+)x(\d+)(?:x(\d+))?$/.exec(requested)?.slice(1) ?? [];
    const [width = 0, height = 0, channels = 1] = sizes.map((size = '1') => Number(size));
    if (columns > 0 && width * height * channels === columns) {
      return { ...image, width, height, channels };
    }
    const rule = msg`--image must have as many values as the data has columns, ${columns}, as in 28x28x1`;
    throw new SystemError('ERR_CONFIG', msg`${rule}; got "${requested}"`);
  }
  if (image !== undefined) return image;
  const side = Math.round(Math.sqrt(columns));
  if (side > 2 && side * side === columns) return { width: side, height: side, channels: 1 };
  return { width: columns, height: 1, channels: 1 };
}

/** What the rules and the trial of a network choose. */
export type NetSettings = Readonly<
  Record<'batchSize' | 'learningRate' | 'validationFraction' | 'epochs', number>
> & {
  /** False after a trial, which has found the best epoch already. */
  readonly keepsBestEpoch: boolean;
  readonly initialOutputs: 'random' | 'constant';
  /** The share of a warm start's update that is kept. Default 1. */
  readonly updateShare?: number;
  /** See `matchSchedule`. Default: true, except for AdaRevision. */
  readonly matchesSchedule?: boolean;
  /** Scales numeric targets by their mean and standard deviation, also for Huber's loss. */
  readonly targetScaling?: 'standard';
  /** See `NetFacts`. */
  readonly relativeDelta?: number;
};

const stopSettings = ['epochs', 'keepsBestEpoch', 'initialOutputs', 'updateShare'];
export const linkedSettings = [
  ['maxIter', ...stopSettings],
  ['validation', 'validationFraction', 'nIterNoChange', ...stopSettings],
];

/** Memory limit for the layers' outputs, which caps the default batch size. */
const maxBatchBytes = 2 ** 30;

/**
 * Small for few rows, so that a pass has many steps; larger for many rows; smaller for large images.
 * `rowBytes`: the memory that one row takes in the network.
 */
export function chooseBatchSize(rows: number, rowBytes: number, task?: string): number {
  const largest = task === 'autoencoder' ? 64 : 128;
  const defaultSize = Math.min(largest, Math.max(16, 2 ** Math.round(Math.log2(rows / 20))));
  return Math.min(defaultSize, Math.max(1, Math.floor(maxBatchBytes / rowBytes)));
}

export const minHoldoutRows = 1000;

export const chooseHoldoutShare = ({ rows }: Samples): number => (rows >= minHoldoutRows ? 0.1 : 0);

export function listUnusedOptions(
  options: Pick<DnnOptionValues, 'optimizer' | 'nIterNoChange'> &
    Partial<Pick<DnnOptionValues, 'hiddenLayerSizes'> & Pick<CnnOptionValues, 'layers'>>,
) {
  const { optimizer, nIterNoChange, hiddenLayerSizes, layers = hiddenLayerSizes ?? '' } = options;
  return {
    kernels: !/\bown\b|\.txt$/.test(layers) && 'without an own layer',
    tol: msg`because it stops after its epochs, or by --n-iter-no-change`,
    momentum: optimizer !== 'momentum' && msg`without --optimizer momentum`,
    validationFraction: nIterNoChange === 0 && msg`with --n-iter-no-change 0`,
    evalMetric: nIterNoChange === 0 && msg`with --n-iter-no-change 0`,
  } satisfies Unused<keyof DnnOptionValues>;
}

/** The task, as far as it is known before all labels are read. */
export const likelyTask = <T extends string>(
  { labels }: Pick<Samples, 'labels'>,
  { task }: { readonly task: T | 'auto' },
) => (task !== 'auto' ? task : labels === 'number' ? 'regression' : 'classification');

export const mustNotSpill = ({
  evalMetric = 'loss',
}: Partial<Pick<DnnOptionValues, 'evalMetric'>>): Message | undefined =>
  evalMetric === 'loss' ? undefined : msg`--eval-metric keeps rows`;
