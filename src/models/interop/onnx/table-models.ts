// Writes linear models, trees and clusters as ONNX. Each column of the table is an input (columns.ts); outputs are
//
//   label           the predicted class, a text; for clusters the number of the cluster
//   probabilities   of all classes, in the order of the metadata; for svm only if it is calibrated
//   prediction      the predicted number
import { chooseCautiousFactor } from '../../core/prepare/range-factor.ts';
import type { Tensors } from '../../store/tensors.ts';
import { isLogarithmic, type RegressionLoss } from '../../metrics/losses.ts';
import type { TrainedModel } from '../../core/model.ts';
import { explainUncalibrated } from '../../linear/svm/calibrated.ts';
import { expandLandmarks } from '../../linear/svm/kernel/one-row.ts';
import { readTreeValues } from '../../trees/one-row.ts';
import { type TreesMetadata } from '../../trees/stored.ts';
import { createInputs, uniqueName, type InputMetadata, type Columns } from './columns.ts';
import { describeTensor, encodeOnnxFile } from './file.ts';
import { createGraph, types, type Graph } from './graph.ts';
import { createThresholdRestorers } from '../inputs.ts';
import { sumTrees } from './trees.ts';
import type { SharedFacts } from '../../core/model/facts.ts';
import { applyExposure, createMargins } from './row-offsets.ts';
import { describePrediction, writeLabel, writePrediction } from './prediction.ts';
import { isInFamily, treeFamilies } from '../../traits/families.ts';

type Find = Pick<Tensors, 'floats' | 'integers'>;

type Metadata = InputMetadata &
  Pick<SharedFacts, 'operatingPoint' | 'baseMargin'> & {
    readonly classes: readonly string[];
    readonly intercept?: number | boolean;
    readonly loss?: RegressionLoss;
    readonly gamma?: number;
    readonly landmarks?: number;
    readonly entries?: number;
  };

/** Scores of the classes, or a number. If `probabilities` is absent, they are the softmax of the scores. */
type Scored = { readonly scores: string; readonly probabilities?: string | undefined };

/** The feature matrix, and a function that adds the base margins to `width` raw scores. */
type Rows = {
  readonly rows: string;
  readonly addMargins: (scores: string, width: number) => string;
};

/** Turns the single score of a two-class model into two: the first class gets 0. */
function prependZeroScore({ node, constant }: Graph, second: string): string {
  const first = node('Mul', [second, constant([0])]);
  return node('Concat', [first, second], { attributes: { axis: 1 } });
}

/** Σ (x − c)² for each row x and centre c. Expanding it into products would be faster, but less exact. */
function distances(
  { node, constant, sizes }: Graph,
  rows: string,
  { centres, features }: { readonly centres: Float32Array; readonly features: number },
): string {
  const differences = node('Sub', [
    node('Unsqueeze', [rows, sizes([1])]),
    constant(centres, [1, centres.length / features, features]),
  ]);
  return node('ReduceSumSquare', [differences], { attributes: { axes: [2], keepdims: 0 } });
}

/** Kernel values of each row and each landmark of a kernel machine. */
function writeRbfKernel(graph: Graph, rows: string, facts: Metadata, find: Find): string {
  const { node, constant } = graph;
  const { features, gamma = 1, landmarks = 0 } = facts;
  const { points, centres } = expandLandmarks({ ...facts, landmarks }, find);
  const centred = node('Sub', [rows, constant(centres)]);
  const scaled = node('Mul', [centred, constant(find.floats('scales'))]);
  const squared = distances(graph, scaled, { centres: points, features });
  return node('Exp', [node('Mul', [squared, constant([-gamma])])]);
}

function calibrated({ node, constant }: Graph, scores: string, map: Float32Array): string {
  const width = Math.round((Math.sqrt(1 + 4 * map.length) - 1) / 2);
  const weights = constant(map.subarray(0, width * width), [width, width]);
  return node('Gemm', [scores, weights, constant(map.subarray(width * width))]);
}

function scoreLinear(
  graph: Graph,
  { rows, addMargins }: Rows,
  facts: Metadata,
  find: Find,
): Scored {
  const { node, cast, doubles } = graph;
  const isKernel = facts.gamma !== undefined;
  const inputs = isKernel ? writeRbfKernel(graph, rows, facts, find) : rows;
  const weights = find.floats('weights');
  const height = isKernel ? facts.landmarks! : facts.features;
  const width = weights.length / height;
  const { intercept, classes, loss } = facts;
  const saved = typeof intercept === 'number' ? [intercept] : find.floats('intercept');
  const start = saved.length > 0 ? saved : new Float32Array(width);
  // In float64, as the model sums: the terms of columns far from zero cancel against the intercept.
  const operands = [cast(inputs, types.double), doubles(weights, [height, width]), doubles(start)];
  const linear = addMargins(cast(node('Gemm', operands), types.single), width);
  if (classes.length === 0) {
    return { scores: isLogarithmic(loss) ? node('Exp', [linear]) : linear };
  }
  const pair = (score: string) => (width === 1 ? prependZeroScore(graph, score) : score);
  const map = find.floats('calibration');
  if (map.length === 0) return { scores: pair(linear) };
  // For two classes, the calibration takes only the second class's score.
  const second = () => node('Gather', [linear, graph.sizes([1])], { attributes: { axis: 1 } });
  const mapped = calibrated(graph, map.length === 2 && width > 1 ? second() : linear, map);
  const logits = map.length === 2 ? prependZeroScore(graph, mapped) : mapped;
  const probabilities = node('Softmax', [logits], { attributes: { axis: 1 } });
  return { scores: pair(linear), probabilities };
}

/** Inverse link functions, from the trees' sum to the prediction, as in assembly/trees/predict.ts. */
const links: Readonly<
  Partial<Record<TreesMetadata['link'], (graph: Graph, sum: string) => string>>
> = {
  exp: ({ node }, sum) => node('Exp', [sum]),
  chance: ({ node }, sum) => node('Sigmoid', [sum]),
  softplus: ({ node }, sum) => node('Softplus', [sum]),
  square: ({ node }, sum) => node('Mul', [sum, node('Abs', [sum])]),
};

function scoreTrees(
  graph: Graph,
  { rows, addMargins }: Rows,
  facts: Metadata & TreesMetadata,
  find: Find,
): Scored {
  const { node, constant, sizes } = graph;
  const { schema, link, trees, classes, offset } = facts;
  const categories = new Map(
    schema?.features.map((feature) => [
      feature.to,
      'categories' in feature ? feature.categories.length : 0,
    ]),
  );
  const values = readTreeValues(facts, find);
  const countCategories = (column: number) => categories.get(column) ?? 0;
  const model = { facts, values, countCategories, restorers: createThresholdRestorers(schema) };
  const sums = addMargins(sumTrees(graph, rows, model), facts.outputs);
  const mean = link === 'votes' ? node('Div', [sums, constant([trees])]) : sums;
  if (classes.length === 0) {
    const number = node('Add', [mean, constant([offset])]);
    return { scores: links[link]?.(graph, number) ?? number };
  }
  if (link === 'votes') return { scores: mean, probabilities: mean };
  if (link === 'logistic') return { scores: prependZeroScore(graph, sums) };
  if (link !== 'apart') return { scores: sums };
  const sigmoids = node('Sigmoid', [sums]);
  const all = node('ReduceSum', [sigmoids, sizes([1])], { attributes: { keepdims: 1 } });
  return { scores: sums, probabilities: node('Div', [sigmoids, all]) };
}

/** Writes the outputs of a model; returns their descriptions. */
function finish(
  graph: Graph,
  facts: Metadata,
  {
    names,
    hasProbabilities,
    ...scored
  }: Scored & Pick<Columns, 'names'> & { readonly hasProbabilities: boolean },
): readonly Uint8Array[] {
  const { node } = graph;
  const { classes } = facts;
  if (classes.length === 0) {
    const to = uniqueName('prediction', names);
    writePrediction(graph, facts, { from: scored.scores, to });
    return [describePrediction(facts, to)];
  }
  const [to, probabilitiesName] = [uniqueName('label', names), uniqueName('probabilities', names)];
  const label = describeTensor(to, undefined, 'text');
  if (!hasProbabilities) {
    writeLabel(graph, facts, { ...scored, to, probabilities: undefined });
    return [label];
  }
  const probabilities =
    scored.probabilities === undefined
      ? node('Softmax', [scored.scores], { to: probabilitiesName, attributes: { axis: 1 } })
      : node('Identity', [scored.probabilities], { to: probabilitiesName });
  writeLabel(graph, facts, { ...scored, to, probabilities });
  return [label, describeTensor(probabilitiesName, classes.length)];
}

function writeClusters(
  graph: Graph,
  { rows, names }: Pick<Columns, 'rows' | 'names'>,
  { features }: Metadata,
  find: Find,
) {
  const { node, constant } = graph;
  const [stored, ownScales] = [find.floats('centres'), find.floats('scales')];
  // The graph squares distances in float32.
  const points = stored.map((x, i) => x * ownScales[i % features]!);
  const factor = chooseCautiousFactor({
    spread: points.reduce((max, x, i) => Math.max(max, Math.abs(x - points[i % features]!)), 0),
    size: points.reduce((max, x) => Math.max(max, Math.abs(x)), 0),
  });
  const [scales, centres] = [ownScales.map((x) => factor * x), points.map((x) => factor * x)];
  const scaled = node('Mul', [rows, constant(scales)]);
  const to = uniqueName('label', names);
  const squared = distances(graph, scaled, { centres, features });
  node('ArgMin', [squared], { to, attributes: { axis: 1, keepdims: 0 } });
  return [describeTensor(to, undefined, 'long')];
}

/** @throws ERR_CONFIG for a model whose columns ONNX cannot describe */
export function writeTableModel(
  saved: Pick<TrainedModel, 'model' | 'facts'>,
  find: Find,
  version: string,
): Uint8Array {
  const facts = saved.facts as Metadata;
  const graph = createGraph();
  const columns = createInputs(graph, facts);
  const { scale } = facts;
  const rows =
    scale === 1 ? columns.rows : graph.node('Mul', [columns.rows, graph.constant([scale])]);
  const { names, inputs, addMargins } = createMargins(graph, facts, columns);
  const outputs = () => {
    if (isInFamily(saved, 'centers')) return writeClusters(graph, { rows, names }, facts, find);
    const scored = isInFamily(saved, ...treeFamilies)
      ? scoreTrees(
          graph,
          { rows: columns.preciseRows ?? rows, addMargins },
          facts as Metadata & TreesMetadata,
          find,
        )
      : scoreLinear(graph, { rows, addMargins }, facts, find);
    const scores = applyExposure(graph, facts, { rows: columns.rows, rate: scored.scores });
    const hasProbabilities = explainUncalibrated(saved) === undefined;
    return finish(graph, facts, { ...scored, scores, names, hasProbabilities });
  };
  const described = outputs();
  return encodeOnnxFile(graph, {
    name: saved.model,
    version,
    inputs,
    outputs: described,
    metadata: { classes: facts.classes, inputs: columns.about },
  });
}
