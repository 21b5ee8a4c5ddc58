// dnn: a multilayer perceptron. Each unit applies an activation to a weighted sum of the previous layer's outputs.
//
// options.ts has the objective, train.ts the training.
import { netAxes } from './axes.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { defineModel } from '../core/define.ts';
import { labellingForTask, resolveTask } from '../core/prepare/labels.ts';
import { sumGivenWeights } from '../core/prepare/sample-weights.ts';
import type { Session, TrainRequest } from '../core/model.ts';
import { resolveThenTrain, type Resolver } from '../core/settings/resolver.ts';
import type { OptionValues } from '../core/options/options.ts';
import { hasSeveralWorkerGroups } from './worker-group.ts';
import { parseLayers, type LayerDescription } from './description.ts';
import { readLayersOption } from './read-layers.ts';
import {
  trainNet,
  estimateNetMemory,
  chooseNetPartitions,
  findEarlyStoppingOption,
  type NetDesign,
} from './train.ts';
import {
  dnnOptions,
  formula,
  likelyTask,
  linkedSettings,
  mustNotSpill,
  listUnusedOptions,
  type NetSettings,
} from './options.ts';
import { resolveNet } from './resolve.ts';
import { evaluateNet, predictNet } from './predict.ts';
import { describeCodes, restoreNet } from './restore.ts';
import { netState, type NetFacts } from './stored.ts';

export { readDenseLayers } from './dense-layers.ts';

type DnnValues = OptionValues<typeof dnnOptions>;

const dnnLayerKinds = new Set<LayerDescription['kind']>(['dense', 'dropout', 'own']);

const chooseLayers = (task: string) => (task === 'autoencoder' ? '64,8,64' : '128,64');

/** The hidden layers: as numbers of units if they have no other settings, else as text. @throws ERR_CONFIG */
function parseHiddenLayers({ hiddenLayerSizes, task }: DnnValues): NetDesign['shape'] {
  const line = readLayersOption(hiddenLayerSizes ?? chooseLayers(task));
  const items = parseLayers(line);
  if (/^[\d, ]+$/.test(line)) return { hiddenLayerSizes: line.split(',').map(Number) };
  if (task === 'autoencoder') {
    const rule = msg`--hidden-layer-sizes of an autoencoder must be layer sizes, as in 64,8,64`;
    throw new SystemError('ERR_CONFIG', msg`${rule}; got "${line}"`);
  }
  if (items.every(({ kind }) => dnnLayerKinds.has(kind)))
    return { hiddenLayerSizes: [], layers: line };
  const rule = msg`--hidden-layer-sizes of dnn must be layer sizes, dropout or own layers, as in 512,256; use cnn for images`;
  throw new SystemError('ERR_CONFIG', msg`${rule}; got "${line}"`);
}

const minPasses = { codes: 100, others: 40 };

const createDesign = (options: DnnValues): NetDesign => ({
  name: 'dnn',
  shape: parseHiddenLayers(options),
  minPasses: minPasses[options.task === 'autoencoder' ? 'codes' : 'others'],
});

/** `alphaBatchSize`: the rows of the batch whose weight divides --alpha. */
type Chosen = NetSettings & { readonly hiddenLayerSizes: string; readonly alphaBatchSize: number };

function resolveDnn(
  session: Session,
  request: TrainRequest<Samples, DnnValues, NetFacts>,
  resolver: Resolver<Chosen>,
) {
  const { data, options: values } = request;
  // With several targets, each has its own task.
  const task = data.targets ? 'regression' : resolveTask(data, values.task);
  const layers = resolver.applyRule('dnn-layers', { hiddenLayerSizes: chooseLayers(task) });
  const options = { ...values, task, ...layers };
  if (values.alpha !== undefined) {
    const { alphaBatchSize: rows } = resolver.applyRule('dnn-alpha', {
      alphaBatchSize: values.batchSize ?? 200,
    });
    options.weightDecay = values.alpha / (sumGivenWeights(data) * Math.min(1, rows / data.rows));
  }
  return resolveNet(session, { ...request, options }, { resolver, design: createDesign(options) });
}

export const dnn = defineModel<'samples', typeof dnnOptions, NetFacts>({
  name: 'dnn',
  summary: 'multilayer perceptron or autoencoder',
  traits: { family: 'network', stepUnit: 'epoch', duration: 'long', isBlackBox: true },
  otherNames: ['mlp'],
  classPrefix: 'MLP',
  formula,
  purpose: 'column',
  everyday: ['hiddenLayerSizes', 'task', 'maxIter', 'learningRate', 'batchSize', 'dropout'],
  ...({ input: 'samples', multiTarget: true } as const),
  options: dnnOptions,
  unused: (options) => ({
    ...listUnusedOptions(options),
    weightDecay: options.alpha !== undefined && msg`with --alpha`,
  }),
  mustNotSpill,
  shuffles: (_, execution) => hasSeveralWorkerGroups(execution),
  needs(sizeEstimate, modelOptions) {
    const options = { ...modelOptions, task: likelyTask(sizeEstimate.data, modelOptions) };
    return estimateNetMemory(sizeEstimate, options, createDesign(options));
  },
  choosePartitions(data, modelOptions, hosts) {
    const options = { ...modelOptions, task: likelyTask(data, modelOptions) };
    return chooseNetPartitions({ data, hosts }, options, createDesign(options));
  },
  findSingleHostOption: findEarlyStoppingOption,
  state: netState,
  keptOptions: () => ({ standardize: 'because the saved weights fit the saved scales' }),
  axes: netAxes,
  sampleWeights: { byClass: true },
  linkedSettings: [...linkedSettings, ['alpha', 'weightDecay', 'alphaBatchSize']],
  train: resolveThenTrain(resolveDnn, trainNet),
  defaultMaxIter: `${minPasses.others}; ${minPasses.codes} for an autoencoder; more with few rows`,
  labelsBy: ({ task = 'auto' }) =>
    task === 'autoencoder' ? 'none' : labellingForTask(String(task)),
  noProbabilities: ({ task }) =>
    task === 'autoencoder' ? 'an autoencoder predicts codes, not classes' : undefined,
  evaluate: async (session, trained, data) => (await evaluateNet(session, trained, data)).metrics,
  predict: predictNet,
  codes: { of: describeCodes, restore: restoreNet },
});
