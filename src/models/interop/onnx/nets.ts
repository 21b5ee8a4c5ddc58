// Converts a network to ONNX, which most runtimes for models read. It takes rows with the columns of the model's
// data, and returns probabilities, numbers or codes.
//
//   columns ─ encode ─ Sub ─ Mul ─ Gemm ─ Relu ─ Gemm ─ … ─ Softmax ─ probabilities
//
// ONNX has images as [N, channels, height, width]: inputs are transposed to this order, and transposed back before
// dense layers.
import { lastItem } from '../../../base/assert.ts';
import type { SharedFacts } from '../../core/model.ts';
import type { Layer } from '../../nets/network.ts';
import { codeLayer, netFromFacts, listTensorNumbers, type NetFacts } from '../../nets/stored.ts';
import { describeTensor, encodeOnnxFile } from './file.ts';
import { createGraph, type Graph } from './graph.ts';
import { describePrediction, writeLabel, writePrediction } from './prediction.ts';
import { createInputs, uniqueName, type InputMetadata } from './columns.ts';
import { getLabelOffset } from '../../core/prepare/label-offset.ts';

export type NetTensor = { readonly shape: readonly number[]; readonly values: Float32Array };

const activationOperators = { relu: 'Relu', tanh: 'Tanh', sigmoid: 'Sigmoid' } as const;

function writeActivation(
  { node, constant }: Graph,
  kind: Layer['activation'],
  from: string,
): string {
  if (kind === 'none') return from;
  if (kind !== 'gelu') return node(activationOperators[kind], [from]);
  // x σ(1.59577 (x + 0.044715 x³)), as in assembly/nets/layers.ts.
  const cube = node('Mul', [node('Mul', [from, from]), from]);
  const inner = node('Add', [from, node('Mul', [cube, constant([0.044715])])]);
  const gate = node('Sigmoid', [node('Mul', [inner, constant([1.5957691216057308])])]);
  return node('Mul', [from, gate]);
}

/** Output of a layer: as rows, or as images. */
type Value = { readonly name: string; readonly isImage: boolean };

function asRows({ node, sizes }: Graph, { name, isImage }: Value): string {
  if (!isImage) return name;
  const transposed = node('Transpose', [name], { attributes: { perm: [0, 2, 3, 1] } });
  return node('Reshape', [transposed, sizes([0, -1])]);
}

function asImage({ node, sizes }: Graph, { name, isImage }: Value, { window }: Layer): string {
  if (isImage) return name;
  const { width, height, channels } = window!.image;
  const images = node('Reshape', [name, sizes([0, height, width, channels])]);
  return node('Transpose', [images], { attributes: { perm: [0, 3, 1, 2] } });
}

/** Converts weights from [height, width, channels, units] to [units, channels, height, width]. */
export function transposeWeights(
  { units, window }: Layer,
  values: Float32Array | Float64Array,
): Float32Array {
  const { across, down, image } = window!;
  const [kernelCells, { channels }] = [across * down, image];
  const transposed = new Float32Array(values.length);
  for (let k = 0; k < units; k++) {
    for (let c = 0; c < channels; c++) {
      for (let t = 0; t < kernelCells; t++) {
        transposed[(k * channels + c) * kernelCells + t] = values[(t * channels + c) * units + k]!;
      }
    }
  }
  return transposed;
}

function writeWindowLayer(
  graph: Graph,
  layer: Layer,
  image: string,
  tensors: readonly NetTensor[],
): string {
  const { node, constant } = graph;
  const { kind, units, window } = layer;
  const { across, down, stride, left, top, width, height, image: from } = window!;
  const attributes = { kernel_shape: [down, across], strides: [stride, stride] };
  if (kind !== 'conv')
    return node(kind === 'max' ? 'MaxPool' : 'AveragePool', [image], { attributes });
  // Bottom and right padding: just enough for the last window to fit.
  const padBottom = Math.max(0, (height - 1) * stride + down - from.height - top);
  const padRight = Math.max(0, (width - 1) * stride + across - from.width - left);
  const [weights, bias] = tensors;
  const shape = [units, from.channels, down, across];
  const parameters = [
    constant(transposeWeights(layer, weights!.values), shape),
    constant(bias!.values),
  ];
  return node('Conv', [image, ...parameters], {
    attributes: { ...attributes, pads: [top, left, padBottom, padRight] },
  });
}

/** Converts the output of the last layer to a prediction. */
function finish(
  graph: Graph,
  facts: NetFacts,
  { from, to }: Readonly<Record<'from' | 'to', string>>,
): void {
  const { node, constant } = graph;
  const { task, outputs, mean, deviation } = facts;
  if (task === 'regression') {
    const sized = node('Mul', [from, constant([deviation])]);
    const hasOffset = getLabelOffset(facts) !== 0;
    const number = node('Add', [sized, constant([mean])], hasOffset ? {} : { to });
    if (hasOffset) writePrediction(graph, facts, { from: number, to });
  } else if (outputs > 1) node('Softmax', [from], { to, attributes: { axis: 1 } });
  else {
    const second = node('Sigmoid', [from]);
    const both = [node('Sub', [constant([1]), second]), second];
    node('Concat', both, { to, attributes: { axis: 1 } });
  }
}

type NamedNetMetadata = NetFacts &
  InputMetadata &
  Pick<SharedFacts, 'operatingPoint'> & { readonly columnNames: readonly string[] };

/** Writes the nodes of all layers; for an autoencoder only up to its code. */
function writeLayers(
  graph: Graph,
  facts: NetFacts,
  {
    find,
    rows,
    to,
  }: { readonly find: (name: string) => NetTensor; readonly rows: string; readonly to: string },
): void {
  const { node, constant } = graph;
  const code = facts.task === 'autoencoder' ? codeLayer(facts) : -1;
  const net = netFromFacts(facts);
  const centred = node('Sub', [rows, constant(find('means').values)]);
  const columns = { name: node('Mul', [centred, constant(find('scales').values)]), isImage: false };
  const outputs: Value[] = [];
  for (const [l, number] of listTensorNumbers(net).entries()) {
    const layer = net.layers[l]!;
    const { from, plus, activation, window } = layer;
    const input = outputs[from] ?? columns;
    const tensors = number === undefined ? [] : [`weights${number}`, `bias${number}`].map(find);
    const isImage = window !== undefined;
    let name = '';
    if (isImage) name = writeWindowLayer(graph, layer, asImage(graph, input, layer), tensors);
    else {
      const parameters = tensors.map(({ values, shape }) => constant(values, shape));
      name = node('Gemm', [asRows(graph, input), ...parameters], l === code ? { to } : {});
      if (l === code) return;
    }
    if (plus !== undefined) name = node('Add', [name, outputs[plus]!.name]);
    outputs.push({ name: writeActivation(graph, activation, name), isImage });
  }
  finish(graph, facts, { from: asRows(graph, lastItem(outputs)), to });
}

const outputNames = {
  classification: 'probabilities',
  regression: 'prediction',
  autoencoder: 'code',
};

export function writeOnnx(
  facts: NamedNetMetadata,
  find: (name: string) => NetTensor,
  version: string,
): Uint8Array {
  const graph = createGraph();
  const { classes, columnNames, task, hiddenLayerSizes } = facts;
  const { names, inputs, about, rows } = createInputs(graph, facts, true);
  const to = uniqueName(outputNames[task], names);
  writeLayers(graph, facts, { find, rows, to });
  const width = task === 'autoencoder' ? (hiddenLayerSizes[codeLayer(facts)] ?? 0) : classes.length;
  const outputs = [
    task === 'regression' ? describePrediction(facts, to) : describeTensor(to, width),
  ];
  // Many runtimes for networks have no strings, so only a threshold, which the probabilities lack, adds this output.
  if (facts.operatingPoint !== undefined) {
    const label = uniqueName('label', names);
    writeLabel(graph, facts, { to: label, scores: to, probabilities: to });
    outputs.push(describeTensor(label, undefined, 'text'));
  }
  return encodeOnnxFile(graph, {
    name: 'network',
    version,
    inputs,
    outputs,
    metadata: { classes, ...(about.length > 0 ? { inputs: about } : { columns: columnNames }) },
  });
}
