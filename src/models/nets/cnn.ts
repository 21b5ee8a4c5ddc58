// cnn: a network for images. Convolutions use the same weights for the window of each pixel; pooling makes images
// smaller.
//
//   (W ∗ x)[q] = Σ_t W[t] x[q + t]
//
// options.ts has the objective, description.ts and build.ts have the layers, train.ts has the training.
import { netAxes } from './axes.ts';
import type { ImageShape, Samples } from '../../engine/dataset/dataset.ts';
import { defineModel } from '../core/define.ts';
import { resolveThenTrain, type Resolver } from '../core/settings/resolver.ts';
import { labellingForTask, resolveTask } from '../core/prepare/labels.ts';
import type { Session, TrainRequest } from '../core/model.ts';
import type { OptionValues } from '../core/options/options.ts';
import { hasSeveralWorkerGroups } from './worker-group.ts';
import { parseLayers } from './description.ts';
import { readLayersOption } from './read-layers.ts';
import {
  trainNet,
  estimateNetMemory,
  chooseNetPartitions,
  findEarlyStoppingOption,
  formatImageShape,
  type NetDesign,
} from './train.ts';
import {
  cnnOptions,
  formula,
  resolveImageShape,
  likelyTask,
  mustNotSpill,
  linkedSettings,
  listUnusedOptions,
  type NetSettings,
} from './options.ts';
import { resolveNet } from './resolve.ts';
import { evaluateNet, predictNet } from './predict.ts';
import { netState, type NetFacts } from './stored.ts';
import { msg } from '../../base/message.ts';

/**
 * Default layers: each stage halves the sides and doubles the channels, until few pixels are left. While the image is
 * large, the convolutions also have stride 2.
 */
function defaultLayers({ width, height }: ImageShape): string {
  const layers = [];
  let [channels, side] = [16, Math.max(width, height)];
  while (side > 3) {
    const isLarge = side > 64;
    layers.push(`conv ${channels}${isLarge ? ' stride 2' : ''}, pool`);
    side = Math.floor(side / (isLarge ? 4 : 2));
    channels = Math.min(256, 2 * channels);
  }
  return [...layers, '128'].join(', ');
}

const defaultShift = ({ width, height }: ImageShape) => Math.floor(Math.min(width, height) / 14);

const minPasses = 12;

type Request = TrainRequest<Samples, OptionValues<typeof cnnOptions>, NetFacts>;

function createDesign(data: Samples, modelOptions: Request['options']): NetDesign {
  const image = resolveImageShape(data, modelOptions.image);
  const layers = readLayersOption(modelOptions.layers ?? defaultLayers(image));
  parseLayers(layers);
  const { shift = defaultShift(image), flip } = modelOptions;
  return {
    name: 'cnn',
    shape: { hiddenLayerSizes: [], layers, image },
    minPasses,
    ...((shift > 0 || flip) && { motion: { image, shift, flip } }),
  };
}

type Chosen = NetSettings & Readonly<Record<'image' | 'layers', string> & { shift: number }>;

function resolveCnn(session: Session, request: Request, resolver: Resolver<Chosen>) {
  const { data, options: values } = request;
  const image = resolveImageShape(data, values.image);
  if (data.image === undefined) resolver.applyRule('cnn-image', { image: formatImageShape(image) });
  const options = {
    ...values,
    task: resolveTask(data, values.task),
    ...resolver.applyRule('cnn-layers', { layers: defaultLayers(image) }),
    ...resolver.applyRule('cnn-shift', { shift: defaultShift(image) }),
  };
  const design = createDesign(data, options);
  return resolveNet(session, { ...request, options }, { resolver, design });
}

export const cnn = defineModel<'samples', typeof cnnOptions, NetFacts>({
  name: 'cnn',
  summary: 'convolutional neural network for images',
  traits: { family: 'network', stepUnit: 'epoch', duration: 'long', reusesParameters: true },
  classPrefix: 'CNN',
  nextSteps: [['predict', 'FOLDER', 'classify new images']],
  noWeights: msg`images have no weight column; --class-weight balanced weights all classes equally`,
  formula,
  purpose: 'media',
  everyday: ['layers', 'task', 'maxIter', 'flip', 'dropout'],
  input: 'samples',
  options: cnnOptions,
  unused: listUnusedOptions,
  mustNotSpill,
  shuffles: (_, execution) => hasSeveralWorkerGroups(execution),
  needs(sizeEstimate, modelOptions) {
    const { data } = sizeEstimate;
    const options = { ...modelOptions, task: likelyTask(data, modelOptions) };
    return estimateNetMemory(sizeEstimate, options, createDesign(data, modelOptions));
  },
  choosePartitions(data, modelOptions, hosts) {
    const options = { ...modelOptions, task: likelyTask(data, modelOptions) };
    return chooseNetPartitions({ data, hosts }, options, createDesign(data, modelOptions));
  },
  findSingleHostOption: findEarlyStoppingOption,
  state: netState,
  keptOptions: () => ({ standardize: 'because the saved weights fit the saved scales' }),
  hasFixedColumns: true,
  axes: netAxes,
  sampleWeights: { byClass: true },
  linkedSettings,
  train: resolveThenTrain(resolveCnn, trainNet),
  defaultMaxIter: `${minPasses}; more with few images`,
  labelsBy: ({ task = 'auto' }) => labellingForTask(String(task)),
  evaluate: async (session, trained, data) => (await evaluateNet(session, trained, data)).metrics,
  predict: predictNet,
});
