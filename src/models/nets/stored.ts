// Contents of a saved network: the scales of its columns, and weights and biases of each layer that has weights.
// Batch normalization is folded into the weights; its moments are saved for trainings that continue from the model.
//
//   means, scales [features]     weights1 [inputs, units], bias1 [units], moments1 [2, units]     weights2, …
import { minBy } from '../../base/lists.ts';
import type { ImageShape } from '../../engine/dataset/dataset.ts';
import type { StateRules } from '../store/stored-rules.ts';
import { buildNet } from './build.ts';
import { parseLayers } from './description.ts';
import type { Loss } from './loss.ts';
import { tableRows, type Layer, type Net } from './network.ts';
import type { NetOptionValues } from './options.ts';
import type { SharedFacts } from '../core/model/facts.ts';

export type NetFacts = SharedFacts & {
  readonly task: NetOptionValues['task'];
  readonly classes: readonly string[];
  readonly features: number;
  readonly activation: NetOptionValues['activation'];
  /** Units of the hidden layers, if all of them are fully connected. */
  readonly hiddenLayerSizes: readonly number[];
  /** Description of the hidden layers (description.ts), if some are not fully connected. */
  readonly layers?: string;
  /** The module with the user's kernels, as a data URL. */
  readonly kernels?: string;
  readonly outputs: number;
  readonly loss: Loss['kind'];
  /** Numbers are predicted as mean + deviation · output. */
  readonly mean: number;
  readonly deviation: number;
  /** Huber's δ as a multiple of `deviation`. Default 1. */
  readonly relativeDelta?: number;
  readonly sparse: boolean;
  /** In a series of batches: see adam-history.ts. */
  readonly adamSteps?: number;
};

type Shape = Pick<
  NetFacts,
  'features' | 'hiddenLayerSizes' | 'layers' | 'image' | 'outputs' | 'activation' | 'sparse'
> &
  Partial<Pick<NetFacts, 'task'>>;

/** Index of the narrowest hidden layer, whose outputs are the code of an autoencoder. */
export const codeLayer = ({ hiddenLayerSizes }: Pick<NetFacts, 'hiddenLayerSizes'>): number =>
  hiddenLayerSizes.indexOf(minBy(hiddenLayerSizes));

/** Builds the network of a model; by default in the form in which it is saved. */
export function netFromFacts(
  { task, features, hiddenLayerSizes, layers, image, outputs, activation, sparse }: Shape,
  settings: Pick<Layer, 'normed' | 'keep'> = { normed: false, keep: 1 },
): Net {
  // The code layer has no activation: with relu, some numbers of the code would be 0 for all rows.
  const code = task === 'autoencoder' ? codeLayer({ hiddenLayerSizes }) : -1;
  const denseLayers = hiddenLayerSizes.map((units, l) => ({
    kind: 'dense' as const,
    units,
    ...(l === code && { activation: 'none' as const }),
  }));
  const items = layers === undefined ? denseLayers : parseLayers(layers);
  const shape = { features, items, outputs, ...(image !== undefined && { image }) };
  return buildNet(shape, { ...settings, activation, sparse });
}

export const lossFromFacts = ({ task, loss, mean, deviation, relativeDelta }: NetFacts): Loss => {
  const targets = {
    classification: 'class',
    regression: 'number',
    autoencoder: 'columns',
  } as const;
  return { kind: loss, target: targets[task], mean, factor: 1 / deviation, delta: relativeDelta };
};

/** The number in the names of each layer's tensors, from 1; undefined for layers without weights. */
export function listTensorNumbers({ layers }: Net): readonly (number | undefined)[] {
  let last = 0;
  return layers.map((layer) => (tableRows(layer) > 0 ? ++last : undefined));
}

export function netState(stored: StateRules): void {
  const [features, outputs] = [stored.count('features', 1), stored.count('outputs', 1)];
  stored.floats('means', [features]);
  stored.floats('scales', [features]);
  if (stored.length('inputSquares') > 0) {
    stored.floats('inputSquares', [features]);
    stored.floats('otherSquares', [stored.length('otherSquares')]);
  }
  const [layers, image] = [stored.fact('layers'), stored.fact('image')];
  const net = netFromFacts({
    features,
    outputs,
    hiddenLayerSizes: stored.numbers('hiddenLayerSizes'),
    activation: 'relu',
    sparse: false,
    ...(typeof layers === 'string' && { layers, image: image as ImageShape }),
  });
  for (const [l, number] of listTensorNumbers(net).entries()) {
    if (number === undefined) continue;
    const { inputs, units, own } = net.layers[l]!;
    stored.floats(`weights${number}`, [own?.rows ?? inputs, units]);
    if (own !== undefined) continue;
    stored.floats(`bias${number}`, [units]);
    if (stored.length(`moments${number}`) > 0) stored.floats(`moments${number}`, [2, units]);
  }
}
