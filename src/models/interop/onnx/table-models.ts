// Writes linear models, trees and clusters as ONNX. Each column of the table is an input (columns.ts); outputs are
//
//   label           the predicted class, a text; for clusters the number of the cluster
//   probabilities   of all classes, in the order of the metadata; for svm only if it is calibrated
//   prediction      the predicted number
import { SystemError } from '../../../base/errors.ts';
import type { Tensors } from '../../store/tensors.ts';
import { isLogarithmic, type NumberLoss } from '../../metrics/losses.ts';
import type { TrainedModel } from '../../core/model.ts';
import { uncalibrated } from '../../linear/svm/calibrated.ts';
import type { TreeValues } from '../../trees/one-row.ts';
import type { TreesFacts } from '../../trees/stored.ts';
import { openColumns, type ColumnFacts, type Columns } from './columns.ts';
import { tensor, writeFile } from './file.ts';
import { openGraph, type Graph } from './graph.ts';
import { sumTrees } from './trees.ts';
import type { OperatingPoint } from '../../metrics/wanted.ts';
import { describePrediction, writePrediction } from './prediction.ts';

type Find = Pick<Tensors, 'floats' | 'integers'>;

type Facts = ColumnFacts & {
  readonly classes: readonly string[];
  readonly intercept?: number | boolean;
  readonly loss?: NumberLoss;
  readonly gamma?: number;
  readonly operatingPoint?: OperatingPoint;
};

/** Scores of the classes, or a number. If `probabilities` is absent, they are the softmax of the scores. */
type Scored = { readonly scores: string; readonly probabilities?: string | undefined };

/** Turns the single score of a two-class model into two: the first class gets 0. */
function withFirst({ node, constant }: Graph, second: string): string {
  const first = node('Mul', [second, constant([0])]);
  return node('Concat', [first, second], { how: { axis: 1 } });
}

/** Σ (x − c)² for each row x and centre c. Expanding it into products would be faster, but less exact. */
function distances(
  { node, constant, sizes }: Graph,
  rows: string,
  { centres, features }: { readonly centres: Float32Array; readonly features: number },
): string {
  const apart = node('Sub', [
    node('Unsqueeze', [rows, sizes([1])]),
    constant(centres, [1, centres.length / features, features]),
  ]);
  return node('ReduceSumSquare', [apart], { how: { axes: [2], keepdims: 0 } });
}

/** Kernel values of each row and each landmark of a kernel machine. */
function nearness(graph: Graph, rows: string, { features, gamma = 1 }: Facts, find: Find): string {
  const { node, constant } = graph;
  const centred = node('Sub', [rows, constant(find.floats('centres'))]);
  const own = node('Mul', [centred, constant(find.floats('scales'))]);
  const apart = distances(graph, own, { centres: find.floats('landmarks'), features });
  return node('Exp', [node('Mul', [apart, constant([-gamma])])]);
}

function calibrated({ node, constant }: Graph, scores: string, map: Float32Array): string {
  const width = Math.round((Math.sqrt(1 + 4 * map.length) - 1) / 2);
  const weights = constant(map.subarray(0, width * width), [width, width]);
  return node('Gemm', [scores, weights, constant(map.subarray(width * width))]);
}

function scoreLine(graph: Graph, rows: string, facts: Facts, find: Find): Scored {
  const { node, constant } = graph;
  const isKernel = facts.gamma !== undefined;
  const inputs = isKernel ? nearness(graph, rows, facts, find) : rows;
  const weights = find.floats('weights');
  const height = isKernel ? find.floats('landmarks').length / facts.features : facts.features;
  const width = weights.length / height;
  const { intercept, classes, loss } = facts;
  const saved = typeof intercept === 'number' ? [intercept] : find.floats('intercept');
  const start = saved.length > 0 ? saved : new Float32Array(width);
  const line = node('Gemm', [inputs, constant(weights, [height, width]), constant(start)]);
  if (classes.length === 0) {
    return { scores: isLogarithmic(loss) ? node('Exp', [line]) : line };
  }
  const pair = (own: string) => (width === 1 ? withFirst(graph, own) : own);
  const map = find.floats('calibration');
  if (map.length === 0) return { scores: pair(line) };
  // For two classes, the calibration takes only the second class's score.
  const second = () => node('Gather', [line, graph.sizes([1])], { how: { axis: 1 } });
  const own = calibrated(graph, map.length === 2 && width > 1 ? second() : line, map);
  const sure = map.length === 2 ? withFirst(graph, own) : own;
  const probable = node('Softmax', [sure], { how: { axis: 1 } });
  return { scores: pair(line), probabilities: probable };
}

/** Inverse link functions, from the trees' sum to the prediction, as in assembly/trees/judge.ts. */
const links: Readonly<Partial<Record<TreesFacts['link'], (graph: Graph, sum: string) => string>>> =
  {
    exp: ({ node }, sum) => node('Exp', [sum]),
    chance: ({ node }, sum) => node('Sigmoid', [sum]),
    softplus: ({ node }, sum) => node('Softplus', [sum]),
    square: ({ node }, sum) => node('Mul', [sum, node('Abs', [sum])]),
  };

function scoreTrees(graph: Graph, rows: string, facts: Facts & TreesFacts, find: Find): Scored {
  const { node, constant, sizes } = graph;
  const { schema, link, trees, classes, offset } = facts;
  const categories = new Map(
    schema?.features.map((own) => [own.to, 'categories' in own ? own.categories.length : 0]),
  );
  const values: TreeValues = {
    nodes: find.integers('nodes'),
    starts: find.integers('starts'),
    words: find.integers('words'),
  };
  const categoriesOf = (column: number) => categories.get(column) ?? 0;
  const sums = sumTrees(graph, rows, { facts, values, categoriesOf });
  const mean = link === 'votes' ? node('Div', [sums, constant([trees])]) : sums;
  if (classes.length === 0) {
    const number = node('Add', [mean, constant([offset])]);
    return { scores: links[link]?.(graph, number) ?? number };
  }
  if (link === 'votes') return { scores: mean, probabilities: mean };
  if (link === 'logistic') return { scores: withFirst(graph, sums) };
  if (link !== 'apart') return { scores: sums };
  const chances = node('Sigmoid', [sums]);
  const all = node('ReduceSum', [chances, sizes([1])], { how: { keepdims: 1 } });
  return { scores: sums, probabilities: node('Div', [chances, all]) };
}

/** Writes the predicted class: the argmax of the scores, or by the operating point's threshold if there is one. */
function writeLabel(
  { node, constant, sizes }: Graph,
  { classes, operatingPoint: point }: Facts,
  { to, scores, probabilities }: Scored & { readonly to: string },
): void {
  let [number, names] = ['', classes];
  if (point === undefined || probabilities === undefined) {
    number = node('ArgMax', [scores], { how: { axis: 1, keepdims: 0 } });
  } else {
    const wanted = classes.indexOf(point.label);
    const own = node('Gather', [probabilities, sizes([wanted])], { how: { axis: 1 } });
    const isWanted = node('GreaterOrEqual', [own, constant([point.threshold])]);
    const chosen = node('Cast', [isWanted], { how: { to: 7 } });
    number = node('Reshape', [chosen, sizes([-1])]);
    names = [classes[1 - wanted]!, point.label];
  }
  const how = { keys_int64s: names.map((_, k) => k), values_strings: names };
  node('LabelEncoder', [number], { to, how });
}

/** A name for an output that differs from all columns. */
const free = (name: string, columns: readonly string[]): string =>
  columns.includes(name) ? free(`${name}_`, columns) : name;

/** Writes the outputs of a model; returns their descriptions. */
function finish(
  graph: Graph,
  facts: Facts,
  { names, isSure, ...scored }: Scored & Pick<Columns, 'names'> & { readonly isSure: boolean },
): readonly Uint8Array[] {
  const { node } = graph;
  const { classes } = facts;
  if (classes.length === 0) {
    const to = free('prediction', names);
    writePrediction(graph, facts, { from: scored.scores, to });
    return [describePrediction(facts, to)];
  }
  const [to, shares] = [free('label', names), free('probabilities', names)];
  const label = tensor(to, undefined, 'text');
  if (!isSure) {
    writeLabel(graph, facts, { ...scored, to, probabilities: undefined });
    return [label];
  }
  const probabilities =
    scored.probabilities === undefined
      ? node('Softmax', [scored.scores], { to: shares, how: { axis: 1 } })
      : node('Identity', [scored.probabilities], { to: shares });
  writeLabel(graph, facts, { ...scored, to, probabilities });
  return [label, tensor(shares, classes.length)];
}

function writeClusters(graph: Graph, { rows, names }: Columns, { features }: Facts, find: Find) {
  const { node, constant } = graph;
  const scales = find.floats('scales');
  const centres = find.floats('centres').map((x, i) => x * scales[i % features]!);
  const own = node('Mul', [rows, constant(scales)]);
  const to = free('label', names);
  const apart = distances(graph, own, { centres, features });
  node('ArgMin', [apart], { to, how: { axis: 1, keepdims: 0 } });
  return [tensor(to, undefined, 'long')];
}

const ensembles = ['random-forest', 'boosting'];

/** Models that can be written as ONNX, besides networks and linear models (recognised by their intercept). */
const convertible: readonly string[] = [...ensembles, 'kmeans'];

/** @throws ERR_CONFIG for a model whose columns ONNX cannot describe */
export function writeTableModel(
  { model, facts: given }: Pick<TrainedModel, 'model' | 'facts'>,
  find: Find,
  version: string,
): Uint8Array {
  const facts = given as unknown as Facts;
  if ('program' in given || !('intercept' in given || convertible.includes(model))) {
    const rule = `ONNX files are for networks, linear models, ${convertible.join(', ')}`;
    throw new SystemError('ERR_CONFIG', `${rule}, got ${model}`);
  }
  const graph = openGraph();
  const columns = openColumns(graph, facts);
  const { rows, inputs, about } = columns;
  const outputs = () => {
    if (model === 'kmeans') return writeClusters(graph, columns, facts, find);
    const scored = ensembles.includes(model)
      ? scoreTrees(graph, rows, facts as Facts & TreesFacts, find)
      : scoreLine(graph, rows, facts, find);
    const isSure = model !== 'svm' || uncalibrated(given) === undefined;
    return finish(graph, facts, { ...scored, names: columns.names, isSure });
  };
  const described = outputs();
  return writeFile(graph, {
    name: model,
    version,
    inputs,
    outputs: described,
    about: { classes: facts.classes, inputs: about },
  });
}
