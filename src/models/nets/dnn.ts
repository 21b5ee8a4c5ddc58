// dnn: a multilayer perceptron. Each unit applies an activation to a weighted sum of the previous layer's outputs.
//
// options.ts has the objective, learn.ts the training.
import { netAxes } from './axes.ts';
import { SystemError } from '../../base/errors.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { defineModel } from '../core/define.ts';
import { labelsFor, taskOf } from '../core/labels.ts';
import type { TrainRequest } from '../core/model.ts';
import type { ValuesOf } from '../core/options.ts';
import { hasSeveralCrews } from './crew.ts';
import { itemsOf, type Item } from './description.ts';
import { lineOf } from './given-layers.ts';
import { learn, netBytes, type Design } from './learn.ts';
import { dnnOptions, formula, likelyTask, mustNotSpill, unusedOf, type Values } from './options.ts';
import { evaluateNet, predictNet } from './predict.ts';
import { codesOf, restoreNet } from './restore.ts';
import { netState } from './stored.ts';

const ofRows = new Set<Item['kind']>(['dense', 'dropout', 'own']);

/** The hidden layers: as numbers of units if they have no other settings, else as text. @throws ERR_CONFIG */
function shapeOf({ layers, task }: Values): Design['shape'] {
  const line = lineOf(layers ?? (task === 'autoencoder' ? '64,8,64' : '128,64'));
  const items = itemsOf(line);
  if (/^[\d, ]+$/.test(line)) return { hidden: line.split(',').map(Number) };
  if (task === 'autoencoder') {
    const rule = '--layers of an autoencoder are numbers of units, as in 64,8,64';
    throw new SystemError('ERR_CONFIG', `${rule}; got "${line}"`);
  }
  if (items.every(({ kind }) => ofRows.has(kind))) return { hidden: [], layers: line };
  const rule =
    '--layers of dnn are numbers of units, dropout and own layers, as in 512,256; cnn looks at images';
  throw new SystemError('ERR_CONFIG', `${rule}; got "${line}"`);
}

const leastPasses = { codes: 100, others: 40 };

const designOf = (options: Values): Design => ({
  name: 'dnn',
  shape: shapeOf(options),
  leastPasses: leastPasses[options.task === 'autoencoder' ? 'codes' : 'others'],
});

type Request = TrainRequest<Samples, ValuesOf<typeof dnnOptions>>;

export const dnn = defineModel({
  name: 'dnn',
  summary: 'a class, a number or a short code (neural network)',
  formula,
  purpose: 'column',
  everyday: ['layers', 'task', 'passes', 'learningRate', 'batchSize', 'dropout'],
  ...({ input: 'samples', together: true } as const),
  options: dnnOptions,
  unused: unusedOf,
  mustNotSpill,
  shuffles: (_, execution) => hasSeveralCrews(execution),
  needs(sketched, given) {
    const options = { ...given, task: likelyTask(sketched.data, given) };
    return netBytes(sketched, options, designOf(options));
  },
  state: netState,
  axes: netAxes,
  sampleWeights: { byClass: true },
  train(session, request: Request) {
    const { data, options: given } = request;
    // With several targets, each has its own task.
    const task = data.targets ? 'regression' : taskOf(data, given.task);
    const options = { ...given, task };
    return learn(session, { ...request, options }, designOf(options));
  },
  defaultPasses: `${leastPasses.others}; ${leastPasses.codes} for an autoencoder; more with few rows`,
  labelsBy: ({ task = 'auto' }) => (task === 'autoencoder' ? 'none' : labelsFor(String(task))),
  noProbabilities: ({ task }) =>
    task === 'autoencoder' ? 'an autoencoder predicts codes, not classes' : undefined,
  evaluate: async (session, trained, data) => (await evaluateNet(session, trained, data)).metrics,
  predict: predictNet,
  codes: { of: codesOf, restore: restoreNet },
});
