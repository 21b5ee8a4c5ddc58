// Reads an ONNX model, as skl2onnx writes it for scikit-learn, or as this library writes it:
//
//   file ──▶ operators, one by one ──▶ meaning of the outputs ──▶ columns of the table, facts and tensors
//
// If an operator or an output has no equivalent in this library, the model is refused with the operator's name:
// nothing is guessed.
import { maxBy } from '../../../../base/lists.ts';
import { isErrorType } from '../../../../base/built-ins.ts';
import { getMessage, throwConfigError, SystemError } from '../../../../base/errors.ts';
import { msg } from '../../../../base/message.ts';
import type { Schema } from '../../../../engine/dataset/schema.ts';
import type { TrainedModel } from '../../../core/model.ts';
import type { TreesMetadata } from '../../../trees/stored.ts';
import {
  areOpposite,
  readsInput,
  sourceColumn,
  soleSource,
  weightedSum,
  type Column,
  type Source,
} from './columns.ts';
import { parseOnnxFile, type Input, type OnnxFile, type Operation } from './file.ts';
import { operators } from './operators.ts';
import { schemaMetadata, planColumns, type TableColumn } from './schema.ts';
import { comparedSources, convertTrees, findEnsemble } from './trees.ts';
import { throwUnsupported, type Value } from './values.ts';

export type ImportedModel = Pick<TrainedModel, 'model' | 'facts'> & {
  /** Tensors of the model, whose shapes follow from the facts. */
  readonly values: Readonly<Record<string, Float32Array | Int32Array>>;
};

/** Number of columns of an input, from the first operator that takes it. */
function inferInputWidth(
  { name }: Pick<Input, 'name'>,
  { operations, constants }: OnnxFile,
): number {
  const operation = operations.find(({ inputs }) => inputs[0] === name);
  if (operation === undefined) return 1;
  const { operator, attributes, inputs, outputs } = operation;
  if (['Cast', 'Identity'].includes(operator)) {
    return inferInputWidth(
      { name: outputs[0] ?? '' },
      { operations, constants, inputs: [], outputs: [] },
    );
  }
  const lists = ['offset', 'scale', 'imputed_value_floats'].map(
    (one) => attributes.numbers(one).length,
  );
  const columns = attributes
    .numbers('nodes_featureids')
    .reduce((max, at) => Math.max(max, at + 1), 0);
  const [height = 0, width = 0] = constants.get(inputs[1] ?? '')?.shape ?? [];
  const rows = attributes.number('transB') === 1 ? width : height;
  const classes = Math.max(1, attributes.numbers('intercepts').length);
  const count = Math.max(
    maxBy(lists),
    columns,
    rows,
    attributes.numbers('coefficients').length / classes,
  );
  return count > 0 ? count : throwConfigError(`its input "${name}" has no fixed number of columns`);
}

/** Columns of the table, and the values of the inputs. */
function bindInputs(file: OnnxFile) {
  const table: TableColumn[] = [];
  const values = new Map<string, Value>(file.constants);
  for (const input of file.inputs) {
    const { name, isText, isInteger, isDouble } = input;
    const width = input.columns ?? inferInputWidth(input, file);
    const indices = Array.from({ length: width }, (_, i) => table.length + i);
    for (const _ of indices)
      table.push({ name: width === 1 ? name : '', isText, isInteger, isDouble });
    const arithmetic = readsInput(isInteger ? 'integer' : isDouble ? 'double' : 'single');
    const columns = indices.map((at) =>
      sourceColumn({ kind: 'number', input: at, isInteger }, { arithmetic }),
    );
    values.set(name, isText ? { kind: 'texts', inputs: indices } : { kind: 'columns', columns });
  }
  return { table, values };
}

/** Evaluates the operators that the outputs need, whatever their order in the file. */
function evaluate({ operations, outputs }: OnnxFile, values: Map<string, Value>): readonly Value[] {
  const producers = new Map<string, Operation>();
  for (const operation of operations) {
    for (const output of operation.outputs) producers.set(output, operation);
  }
  const resolve = (name: string, depth = 0): Value | undefined => {
    const known = values.get(name);
    const operation = producers.get(name);
    if (known !== undefined || operation === undefined) return known;
    if (depth > operations.length) return throwUnsupported(operation, 'depends on its own output');
    const read = operators[operation.operator] ?? throwUnsupported(operation);
    const inputs = operation.inputs.map((input) => resolve(input, depth + 1));
    const results = read(inputs, operation);
    operation.outputs.forEach((output, i) => {
      if (results[i] !== undefined) values.set(output, results[i]);
    });
    return values.get(name);
  };
  return outputs.map(
    (name) => resolve(name) ?? throwConfigError(`its output "${name}" is not produced by any node`),
  );
}

type Kind<K extends Value['kind']> = Extract<Value, { readonly kind: K }>;
const find = <K extends Value['kind']>(values: readonly Value[], kind: K) =>
  values.find((value): value is Kind<K> => value.kind === kind);

/** Meaning of the outputs: classes and their scores, or a number. */
type OutputSpec = {
  readonly classes: readonly string[];
  readonly scores: readonly Column[];
  /** Conversion of the scores to predictions. */
  readonly how: Kind<'shares'>['transform'] | Kind<'number'>['transform'] | 'plain';
};

function interpretOutputs(values: readonly Value[]): OutputSpec {
  const [label, shares, number] = [
    find(values, 'label') ?? find(values, 'best'),
    find(values, 'shares'),
    find(values, 'number'),
  ];
  if (number !== undefined) return { classes: [], scores: [number.score], how: number.transform };
  if (label === undefined && shares === undefined) {
    const scores = find(values, 'columns')?.columns ?? [];
    if (scores.length === 1) return { classes: [], scores, how: 'plain' };
    return throwConfigError(
      `it has ${scores.length} outputs per row: only single-output regression and ` +
        'classification are supported',
    );
  }
  const scores = shares?.scores ?? label!.scores;
  if (label?.scores.some((score, k) => score !== scores[k]) === true) {
    return throwConfigError(
      'its labels do not follow from its probabilities, as in a calibrated SVM',
    );
  }
  const classes = label?.kind === 'label' ? label.classes : scores.map((_, k) => String(k));
  // The sigmoid of a single score, without a label, is a share.
  if (scores.length === 1 && !label && shares!.transform === 'chance')
    return { classes: [], scores, how: 'chance' };
  if (classes.length < 2) return throwConfigError('it has only one class');
  if (classes.length !== scores.length) {
    return throwConfigError(`it has ${classes.length} classes and ${scores.length} scores`);
  }
  return { classes, scores, how: shares?.transform ?? 'plain' };
}

/** Only trees have a way for NaN. Any other model needs the numbers that the file does not impute. */
const markUnimputed = (schema: Schema): Schema => ({
  ...schema,
  features: schema.features.map((feature) =>
    feature.kind === 'number' && feature.mean === undefined
      ? { ...feature, unimputed: true }
      : feature,
  ),
});

/** For two classes, the score of the second; undefined if the probabilities need both scores. */
function findBinaryScore({ scores, how }: OutputSpec): Column | undefined {
  if (scores.length !== 2) return undefined;
  if (how === 'softmax') return weightedSum(scores, [-1, 1]);
  return areOpposite(scores) ? scores[1] : undefined;
}

function readLinearModel(table: readonly TableColumn[], spec: OutputSpec): ImportedModel {
  const { classes, how } = spec;
  const second = findBinaryScore(spec);
  const scores = second === undefined ? spec.scores : [second];
  const sources = new Set(scores.flatMap(({ terms }) => [...terms.keys()]));
  const columns = planColumns(table, sources, false);
  const facts = { ...schemaMetadata(markUnimputed(columns.schema)), classes };
  const { features } = facts;
  const [width, weights] = [scores.length, new Float32Array(features * scores.length)];
  scores.forEach(({ terms }, k) => {
    for (const [source, weight] of terms)
      weights[columns.findFeature(source) * width + k]! += weight;
  });
  if (classes.length === 0) {
    if (how !== 'plain' && how !== 'exp')
      return throwConfigError(`it ends with ${how}, which is not supported for linear models`);
    const loss = how === 'exp' && { loss: { kind: 'poisson' } };
    return {
      model: 'lasso',
      facts: { ...facts, intercept: scores[0]!.intercept, ...loss },
      values: { weights },
    };
  }
  if (how === 'apart' || (how === 'chance' && second === undefined)) {
    return throwConfigError(
      'it is a one-vs-rest model, whose probabilities are not supported: fit with ' +
        "multi_class='multinomial'",
    );
  }
  const hasProbabilities = how !== 'plain';
  const svmMetadata = { together: false, calibrated: false };
  return {
    model: hasProbabilities ? (width === 1 ? 'logistic' : 'mlr') : 'svm',
    facts: { ...facts, intercept: true, ...(!hasProbabilities && svmMetadata) },
    values: { weights, intercept: Float32Array.from(scores, ({ intercept }) => intercept) },
  };
}

/** Maps this reader's output transforms to the `link` names of tree models. */
const links = {
  ...({ softmax: 'softmax', chance: 'chance', apart: 'apart' } as const),
  ...({ exp: 'exp', softplus: 'softplus', square: 'square', plain: 'sum' } as const),
};

/** A leaf's class probabilities, which a forest averages. @throws ERR_CONFIG if the values are not probabilities */
function toLeafProbabilities(
  contributions: readonly number[],
  scores: readonly Column[],
  trees: number,
) {
  const shares = contributions.map((add, k) => trees * add + scores[k]!.intercept);
  const sum = shares.reduce((all, share) => all + share, 0);
  if (Math.abs(sum - 1) > 1e-3 || shares.some((share) => share < -1e-4)) {
    return throwConfigError(
      'its trees output raw scores instead of probabilities: export it without raw_scores',
    );
  }
  const nonzero = shares.flatMap((share, k) => (share > 1e-7 ? [[k, share] as const] : []));
  return { shares: new Map(nonzero) };
}

function readTrees(table: readonly TableColumn[], spec: OutputSpec): ImportedModel {
  const { classes, how } = spec;
  if (how === 'size') return throwConfigError('it ends with Abs, which is not supported');
  const isVoted = classes.length > 0 && how === 'plain';
  const second = isVoted || classes.length === 0 ? undefined : findBinaryScore(spec);
  const scores = second === undefined ? spec.scores : [second];
  if (how === 'chance' && classes.length > 0 && second === undefined)
    return throwConfigError('its probabilities do not sum to 1');
  const ensemble = findEnsemble(scores)!;
  const columns = planColumns(table, comparedSources(ensemble), true);
  const trees = ensemble.trees.length;
  const outputs = scores.length;
  // The base value goes into the fact `offset` for regression, and into the first tree for classification.
  const start = (k: number) => (classes.length === 0 ? 0 : scores[k]!.intercept);
  const { values, schema } = convertTrees(ensemble, {
    scores,
    columns,
    convertLeaf(contributions, tree) {
      if (isVoted) return toLeafProbabilities(contributions, scores, trees);
      const all = contributions.map((add, k) => add + (tree === 0 ? start(k) : 0));
      return outputs === 1 ? { value: all[0]! } : { shares: new Map(all.entries()) };
    },
  });
  const facts: TreesMetadata & Readonly<Record<string, unknown>> = {
    ...schemaMetadata(schema),
    task: classes.length === 0 ? 'regression' : 'classification',
    link: isVoted ? 'votes' : second === undefined ? links[how] : 'logistic',
    classes,
    outputs,
    trees,
    offset: classes.length === 0 ? scores[0]!.intercept : 0,
  };
  return {
    model: isVoted ? 'random-forest' : 'boosting',
    facts,
    values,
  };
}

/** Reads clusters from squared distances, Σ x² − 2 Σ c x + Σ c², whose columns may be scaled. */
function readClusters(table: readonly TableColumn[], distances: readonly Column[]): ImportedModel {
  const refuseOrder = () => throwConfigError('its operator ArgMin is not applied to distances');
  const squares = [...(distances[0]?.terms.keys() ?? [])].find((one) => one.kind === 'squares');
  if (squares === undefined || distances.some(({ terms }) => terms.get(squares) !== 1)) {
    return refuseOrder();
  }
  // A column that was constant in training has the scale 0.
  const varying = squares.columns.filter(
    ({ terms, intercept }) => terms.size > 0 || intercept !== 0,
  );
  const axes = varying.map((column) => {
    const [source, scale] = soleSource(column) ?? refuseOrder();
    return 'input' in source ? { source, scale, start: column.intercept } : refuseOrder();
  });
  const columns = planColumns(table, new Set<Source>(axes.map(({ source }) => source)), false);
  const facts = schemaMetadata(markUnimputed(columns.schema));
  const { features } = facts;
  const [centres, scales] = [
    new Float32Array(features * distances.length),
    new Float32Array(features),
  ];
  distances.forEach(({ terms, intercept }, k) => {
    let length = 0;
    for (const { source, scale, start: shift } of axes) {
      const at = columns.findFeature(source);
      const centre = -(terms.get(source) ?? 0) / (2 * scale);
      length += centre * centre - 2 * centre * shift;
      centres[k * features + at] = (centre - shift) / scale;
      scales[at] = Math.abs(scale);
    }
    if (Math.abs(length - intercept) > 1e-3 * (1 + Math.abs(length))) refuseOrder();
  });
  const clusters = distances.length;
  return {
    model: 'kmeans',
    facts: { ...facts, classes: [], nClusters: clusters },
    values: { centres, scales },
  };
}

function readOutputs(table: readonly TableColumn[], outputs: readonly Value[]): ImportedModel {
  const nearest = find(outputs, 'nearest');
  if (nearest !== undefined) return readClusters(table, nearest.scores);
  const spec = interpretOutputs(outputs);
  const hasTrees = findEnsemble(spec.scores) !== undefined;
  return (hasTrees ? readTrees : readLinearModel)(table, spec);
}

/** @throws ERR_DATA if the bytes are not an ONNX file, ERR_CONFIG if the model has no equivalent in this library */
export function readOnnx(path: string, bytes: Uint8Array): ImportedModel {
  try {
    const file = parseOnnxFile(bytes);
    const { table, values } = bindInputs(file);
    const outputs = evaluate(file, values);
    return readOutputs(table, outputs);
  } catch (cause) {
    if (cause instanceof SystemError)
      throw new SystemError(cause.code, msg`${path}: ${getMessage(cause)}`);
    if (!isErrorType(cause, RangeError)) throw cause;
    const rule = `${path} must be an ONNX model: ${cause.message}`;
    throw new SystemError('ERR_DATA', rule, { cause });
  }
}
