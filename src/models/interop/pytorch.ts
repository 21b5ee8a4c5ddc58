// Exports a network as the state dict of PyTorch's nn.Sequential, whose modules are numbered from 0. The exported
// network takes unscaled columns: the input scaling is folded into the first layers, and the output scaling into the
// last.
//
//   Linear       0.weight [units, inputs], 0.bias [units]        followed by its activation, module 1, and so on
//   Conv2d       0.weight [units, channels, height, width]       images are [N, channels, height, width]
//   Flatten      before a dense layer that takes an image
//   a residual block is a single module, which the user defines, with conv1, conv2 and, where sizes differ, shortcut
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { NamedTensor } from '../store/tensors.ts';
import type { Layer, Net } from '../nets/network.ts';
import { transposeWeights, type NetTensor } from './onnx/nets.ts';
import { netFromFacts, listTensorNumbers, type NetFacts } from '../nets/stored.ts';
import { getLabelOffset } from '../core/prepare/label-offset.ts';
import type { SharedFacts } from '../core/model/facts.ts';

type Find = (name: string) => Pick<NetTensor, 'values'>;

const isDense = ({ window, block }: Layer): boolean =>
  window === undefined ||
  (block === undefined &&
    window.across === window.image.width &&
    window.down === window.image.height);

/** The module name of each layer. Undefined for layers without weights, although they use up a module number. */
function listModuleNames({ layers }: Net): readonly (string | undefined)[] {
  let module = 0;
  let isImage = layers.some(({ window }) => window !== undefined);
  return layers.map((layer) => {
    const { block, inputs, activation } = layer;
    if (block !== undefined) return `${block === 'conv2' ? module++ : module}.${block}`;
    if (inputs === 0) return void module++;
    if (isImage && isDense(layer)) {
      isImage = false;
      module++;
    }
    const name = String(module++);
    if (activation !== 'none') module++;
    return name;
  });
}

/** True if a layer takes the unscaled columns, directly or through pooling. */
function takesColumns({ layers }: Net, { from }: Layer): boolean {
  const before = layers[from];
  return before === undefined || (before.inputs === 0 && takesColumns({ layers } as Net, before));
}

/** Weights in the order of a PyTorch module: [units, inputs], with the inputs channel by channel. */
function moduleWeights(layer: Layer, channels: number, values: Float64Array): Float32Array {
  if (layer.window !== undefined) return transposeWeights(layer, values);
  const { units, inputs } = layer;
  const pixels = inputs / channels;
  const transposed = new Float32Array(values.length);
  for (let j = 0; j < inputs; j++) {
    const to = (j % channels) * pixels + Math.floor(j / channels);
    for (let k = 0; k < units; k++) transposed[k * inputs + to] = values[j * units + k]!;
  }
  return transposed;
}

type Tensors = { readonly weights: Float64Array; readonly bias: Float64Array };

/** Changes the weights of a layer so that it takes unscaled columns. */
function unscale(
  { from, inputs, units, window }: Layer,
  { weights, bias }: Tensors,
  find: Find,
): void {
  const [means, scales] = [find('means').values, find('scales').values];
  const isUniform = means.every((m) => m === 0) && scales.every((s) => s === scales[0]);
  const isAfterPooling = from >= 0;
  if ((window !== undefined || isAfterPooling) && !isUniform) {
    const what = isAfterPooling ? 'a layer after pooling' : 'a convolution';
    const rule = `this model standardizes each column separately, which cannot be folded into ${what}`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\ntrain it with --no-standardize`);
  }
  for (let j = 0; j < inputs; j++) {
    const [scale, mean] = isUniform ? [scales[0]!, 0] : [scales[j]!, means[j]!];
    for (let k = 0; k < units; k++) {
      weights[j * units + k]! *= scale;
      bias[k]! -= weights[j * units + k]! * mean;
    }
  }
}

/** Changes the weights of the last layer so that it returns numbers in the units of the data. */
function unscaleResults(
  { task, mean, deviation, ...facts }: NetFacts,
  { weights, bias }: Tensors,
  find: Find,
): void {
  if (task === 'classification') return;
  const [means, scales] = [find('means').values, find('scales').values];
  bias.forEach((value, k) => {
    const stdDev = scales[k]! > 0 ? 1 / scales[k]! : 0;
    const [factor, offset] =
      task === 'regression' ? [deviation, mean + getLabelOffset(facts)] : [stdDev, means[k]!];
    bias[k] = factor * value + offset;
    for (let at = k; at < weights.length; at += bias.length) weights[at]! *= factor;
  });
}

export function sequentialTensors(
  facts: NetFacts & Pick<SharedFacts, 'weightColumn'>,
  stored: Find,
): readonly NamedTensor[] {
  // The model reads the column of the sample weights as 0.
  const scales = stored('scales').values.map((x, j) => (j === facts.weightColumn ? 0 : x));
  const find: Find = (name) => (name === 'scales' ? { values: scales } : stored(name));
  const net = netFromFacts(facts);
  const names = listModuleNames(net);
  return listTensorNumbers(net).flatMap((number, l) => {
    if (number === undefined) return [];
    const layer = net.layers[l]!;
    const { inputs, units, window, from } = layer;
    const tensors = {
      weights: Float64Array.from(find(`weights${number}`).values),
      bias: Float64Array.from(find(`bias${number}`).values),
    };
    if (takesColumns(net, layer)) unscale(layer, tensors, find);
    if (l === net.layers.length - 1) unscaleResults(facts, tensors, find);
    const before = net.layers[from];
    const channels = before?.window === undefined ? inputs : before.units;
    const windows = window && [units, window.image.channels, window.down, window.across];
    return [
      {
        name: `${names[l]}.weight`,
        shape: windows === undefined || isDense(layer) ? [units, inputs] : windows,
        values: moduleWeights(layer, channels, tensors.weights),
      },
      { name: `${names[l]}.bias`, shape: [units], values: Float32Array.from(tensors.bias) },
    ];
  });
}
