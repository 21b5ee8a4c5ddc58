// cnn: a network for images. Convolutions use the same weights for the window of each pixel; pooling makes images
// smaller.
//
//   (W ∗ x)[q] = Σ_t W[t] x[q + t]
//
// options.ts has the objective, description.ts and build.ts have the layers, learn.ts has the training.
import { netAxes } from './axes.ts';
import type { ImageShape, Samples } from '../../engine/dataset/dataset.ts';
import { defineModel } from '../core/define.ts';
import type { Learnt } from '../core/learnt.ts';
import { labelsFor, taskOf } from '../core/labels.ts';
import type { Session, TrainRequest } from '../core/model.ts';
import type { ValuesOf } from '../core/options.ts';
import { hasSeveralCrews } from './crew.ts';
import { itemsOf } from './description.ts';
import { lineOf } from './given-layers.ts';
import { learn, netBytes, type Design } from './learn.ts';
import { cnnOptions, formula, imageOf, likelyTask, mustNotSpill, unusedOf } from './options.ts';
import { evaluateNet, predictNet } from './predict.ts';
import { netState } from './stored.ts';

/**
 * Default layers: each stage halves the sides and doubles the channels, until few pixels are left. While the image is
 * large, the convolutions also have stride 2.
 */
function usualLayers({ width, height }: ImageShape): string {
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

const leastPasses = 12;

type Request = TrainRequest<Samples, ValuesOf<typeof cnnOptions>>;

function designOf(data: Samples, given: Request['options']): Design {
  const image = imageOf(data, given);
  const layers = lineOf(given.layers ?? usualLayers(image));
  itemsOf(layers);
  const { shift = Math.floor(Math.min(image.width, image.height) / 14), flip } = given;
  return {
    name: 'cnn',
    shape: { hidden: [], layers, image },
    leastPasses,
    ...((shift > 0 || flip) && { motion: { image, shift, flip } }),
  };
}

function trainImages(session: Session, request: Request): Promise<Learnt> {
  const { data, options: given } = request;
  const design = designOf(data, given);
  const options = { ...given, task: taskOf(data, given.task) };
  return learn(session, { ...request, options }, design);
}

export const cnn = defineModel({
  name: 'cnn',
  summary: 'what is in an image? (convolutional neural network)',
  formula,
  purpose: 'media',
  everyday: ['layers', 'task', 'passes', 'flip', 'dropout'],
  input: 'samples',
  options: cnnOptions,
  unused: unusedOf,
  mustNotSpill,
  shuffles: (_, execution) => hasSeveralCrews(execution),
  needs(sketched, given) {
    const { data } = sketched;
    const options = { ...given, task: likelyTask(data, given) };
    return netBytes(sketched, options, designOf(data, given));
  },
  state: netState,
  axes: netAxes,
  sampleWeights: { byClass: true },
  train: trainImages,
  defaultPasses: `${leastPasses}; more with few images`,
  labelsBy: ({ task = 'auto' }) => labelsFor(String(task)),
  evaluate: async (session, trained, data) => (await evaluateNet(session, trained, data)).metrics,
  predict: predictNet,
});
