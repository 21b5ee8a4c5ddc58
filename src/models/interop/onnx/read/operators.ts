// The supported operators. Each is evaluated symbolically: it maps the `Value`s of its inputs to its outputs'.
import {
  appendStep,
  areOpposite,
  sourceColumn,
  zero,
  soleSource,
  takeFarCenter,
  weightedSum,
  widenIntegers,
  type Column,
  type Source,
} from './columns.ts';
import type { Constant, Operation } from './file.ts';
import { equal, imputer, isMissing, labelEncoder, oneHot, where } from './cells.ts';
import {
  linearClassifier,
  linearRegressor,
  treeClassifier,
  treeEnsemble,
  treeRegressor,
} from './learners.ts';
import {
  broadcastItem,
  columns,
  expectColumns,
  isNumericConstant,
  throwUnsupported,
  type OperatorReader,
  type Probabilities,
  type Value,
} from './values.ts';
import { types } from '../graph.ts';

const identity: OperatorReader = ([value], operation) => [value ?? throwUnsupported(operation)];

/** Codes of the floating-point types. */
const fractional = [1, 10, 11];

/** An input minus a constant that is then rounded to float32 is a column with an offset, which keeps its digits. */
function takeOffset(column: Column): Column {
  const [source, weight] = soleSource(column) ?? [];
  const { intercept, arithmetic } = column;
  const isShifted = weight === 1 && intercept !== 0 && arithmetic?.type !== 'single';
  if (isShifted && source?.kind === 'number' && (source.fill ?? source.offset) === undefined)
    return sourceColumn({ ...source, offset: -intercept });
  return { ...column, arithmetic: appendStep(arithmetic, Number, 'single') };
}

/** A cast to an integer type would truncate, so it is only allowed for integer inputs. */
const cast: OperatorReader = ([value], operation) => {
  const truncates = !fractional.includes(operation.attributes.number('to') ?? 1);
  const isInteger = (column: Column) => {
    const [source] = soleSource(column) ?? [];
    return source?.kind === 'number' && source.isInteger;
  };
  if (value?.kind === 'texts') return throwUnsupported(operation, 'parses numbers from strings');
  if (value?.kind === 'columns' && truncates && !value.columns.every(isInteger)) {
    return throwUnsupported(operation, 'truncates floats to integers');
  }
  if (value?.kind === 'columns' && operation.attributes.number('to') === types.single) {
    return columns(value.columns.map(takeOffset));
  }
  if (value?.kind === 'columns' && operation.attributes.number('to') === types.double) {
    const widen = ({ arithmetic }: Column) => appendStep(arithmetic, Number, 'double');
    return columns(value.columns.map((column) => ({ ...column, arithmetic: widen(column) })));
  }
  return identity([value], operation);
};

/** Wraps an operator whose default axis is the columns. Refuses an explicit axis 0, which would mix rows. */
const rejectRowAxis =
  (read: OperatorReader): OperatorReader =>
  (inputs, operation) =>
    operation.attributes.number('axis') === 0
      ? throwUnsupported(operation, 'works across rows (axis 0)')
      : read(inputs, operation);

/** Wraps an operator whose default axis is 0 (across rows). Refuses it unless it names another axis. */
const requireColumnAxis =
  (read: OperatorReader): OperatorReader =>
  (inputs, operation) =>
    (operation.attributes.number('axis') ?? 0) === 0
      ? throwUnsupported(operation, 'works across rows (axis 0)')
      : read(inputs, operation);

/** A column after an increasing or decreasing linear step. */
const applyStep = (column: Column, step: (x: number) => number, slope: number): Column => ({
  ...weightedSum([column], [slope], step(0)),
  arithmetic: appendStep(column.arithmetic, step),
});

const scale = (all: readonly Column[], { numbers }: Constant, by: 1 | -1) =>
  columns(
    all.map((column, i) => {
      const factor = broadcastItem(numbers, i, 1);
      return applyStep(column, (x) => (by === 1 ? x * factor : x / factor), factor ** by);
    }),
  );

const scaler: OperatorReader = ([value], operation) => {
  const [offsets, scales] = ['offset', 'scale'].map(operation.attributes.numbers);
  return columns(
    expectColumns(value, operation).map((column, i) => {
      const [offset, factor] = [broadcastItem(offsets!, i, 0), broadcastItem(scales!, i, 1)];
      const input = { ...column, arithmetic: widenIntegers(column.arithmetic) };
      const scaled = applyStep(
        applyStep(input, (x) => x - offset, 1),
        (x) => x * factor,
        factor,
      );
      return { ...scaled, arithmetic: appendStep(scaled.arithmetic, Number, 'single') };
    }),
  );
};

/** a + by · b, column by column; a single column is broadcast. */
function add(by: 1 | -1): OperatorReader {
  return ([a, b], operation) => {
    if (by === -1 && isNumericConstant(a) && b?.kind === 'shares')
      return [complement(a, b, operation)];
    if (a?.kind === 'codes' && isNumericConstant(b)) {
      const codes = new Map([...a.codes].map(([text, code]) => [text, code + by * b.numbers[0]!]));
      return [{ ...a, codes }];
    }
    if (by === -1 && isNumericConstant(b) && b.shape.length === 3)
      return [subtractCentres(a, b, operation)];
    const [left, right] = [expectColumns(a, operation), expectColumns(b, operation)];
    const at = (all: readonly Column[], i: number) => all[all.length === 1 ? 0 : i] ?? zero;
    const length = Math.max(left.length, right.length);
    return columns(
      Array.from({ length }, (_, i) => {
        const [p, q] = [at(left, i), at(right, i)];
        if (q.terms.size === 0) return applyStep(p, (x) => x + by * q.intercept, 1);
        if (p.terms.size === 0) return applyStep(q, (x) => p.intercept + by * x, by);
        return weightedSum([p, q], [1, by]);
      }),
    );
  };
}

/** Subtracts sigmoid probabilities from 1 by negating their scores: 1 − σ(z) = σ(−z). */
function complement(
  one: Constant,
  { transform, scores }: Probabilities,
  operation: Operation,
): Value {
  if (one.numbers[0] !== 1 || transform !== 'chance') return throwUnsupported(operation);
  return { kind: 'shares', transform, scores: scores.map((score) => weightedSum([score], [-1])) };
}

function subtractCentres(value: Value | undefined, points: Constant, operation: Operation): Value {
  const { numbers, shape } = points;
  const width = shape[2]!;
  const centres = Array.from({ length: shape[1]! }, (_, k) =>
    numbers.slice(k * width, (k + 1) * width),
  );
  return { kind: 'apart', columns: expectColumns(value, operation), centres };
}

const multiply: OperatorReader = ([a, b], operation) => {
  const [value, constant] = isNumericConstant(b) ? [a, b] : [b, a];
  if (isNumericConstant(constant)) return scale(expectColumns(value, operation), constant, 1);
  // The only supported product of two columns is the signed square of a score, s · |s|.
  if (b?.kind === 'number' && b.transform === 'size') return [{ ...b, transform: 'square' }];
  return throwUnsupported(operation, 'multiplies columns');
};

const divide: OperatorReader = ([value, by], operation) => {
  if (isNumericConstant(by)) return scale(expectColumns(value, operation), by, -1);
  // This divides probabilities by their sum: `reduceSum` represents the sum by the probabilities themselves.
  if (value?.kind === 'shares' && by === value) return [{ ...value, transform: 'apart' }];
  return throwUnsupported(operation, 'divides columns');
};

/** MatMul and Gemm: a product with a constant matrix, plus an optional bias. */
const product: OperatorReader = ([rows, matrix, start], operation) => {
  const { attributes } = operation;
  if (!isNumericConstant(matrix) || (attributes.number('transA') ?? 0) !== 0)
    return throwUnsupported(operation);
  const all = expectColumns(rows, operation).map(takeFarCenter);
  const isTransposed = attributes.number('transB') === 1;
  const [height = all.length, width = 1] = isTransposed ? matrix.shape.toReversed() : matrix.shape;
  if (height !== all.length) return throwUnsupported(operation, 'has a matrix for other columns');
  const starts = start === undefined ? [zero] : expectColumns(start, operation);
  const [alpha, beta] = [attributes.number('alpha') ?? 1, attributes.number('beta') ?? 1];
  return columns(
    Array.from({ length: width }, (_, k) => {
      const weights = all.map((_column, i) => {
        return alpha * matrix.numbers[isTransposed ? k * height + i : i * width + k]!;
      });
      const bias = starts[starts.length === 1 ? 0 : k] ?? zero;
      return weightedSum([weightedSum(all, weights), bias], [1, beta]);
    }),
  );
};

const concat: OperatorReader = (values, operation) => {
  const shares = values.filter((value): value is Probabilities => value?.kind === 'shares');
  if (shares.length > 0 && shares.length === values.length) {
    return [{ ...shares[0]!, scores: shares.flatMap(({ scores }) => scores) }];
  }
  const texts = values.flatMap((value) => (value?.kind === 'texts' ? [value.inputs] : []));
  if (texts.length > 0 && texts.length === values.length) {
    return [{ kind: 'texts', inputs: texts.flat() }];
  }
  return columns(values.flatMap((value) => expectColumns(value, operation)));
};

/** Probabilities, each from its own score. */
const sigmoid: OperatorReader = ([value], operation) => [
  { kind: 'shares', transform: 'chance', scores: expectColumns(value, operation) },
];

const unaryOperator =
  (transform: Extract<Value, { readonly kind: 'number' }>['transform']): OperatorReader =>
  ([value], operation) => {
    const [score, ...more] = expectColumns(value, operation);
    return score === undefined || more.length > 0
      ? throwUnsupported(operation)
      : [{ kind: 'number', transform, score }];
  };

const normalizer: OperatorReader = ([value], operation) => {
  const isSum = operation.attributes.text('norm') === 'L1';
  if (!isSum || value?.kind !== 'shares') return throwUnsupported(operation, 'normalizes rows');
  return [
    value.transform === 'chance' && !areOpposite(value.scores)
      ? { ...value, transform: 'apart' }
      : value,
  ];
};

const squares: OperatorReader = ([value], operation) => {
  if (value?.kind !== 'apart') {
    const of = expectColumns(value, operation).map(takeFarCenter);
    return columns([sourceColumn({ kind: 'squares', columns: of })]);
  }
  // Expand each squared distance into a weighted sum of sources: Σ (x − c)² = Σ x² − 2 Σ c x + Σ c²
  const { columns: of, centres } = value;
  const normSquared: Source = { kind: 'squares', columns: of };
  return columns(
    centres.map((centre) =>
      weightedSum(
        [sourceColumn(normSquared), ...of],
        [1, ...centre.map((c) => -2 * c)],
        centre.reduce((sum, c) => sum + c * c, 0),
      ),
    ),
  );
};

/** The scores that decide the class. Probabilities have the same order as their scores. */
function getScores(value: Value | undefined, operation: Operation): readonly Column[] {
  return value?.kind === 'shares' ? value.scores : expectColumns(value, operation);
}

const extract: OperatorReader = ([from, at], operation) => {
  if (from?.kind === 'constant' && at?.kind === 'best') {
    const classes = from.texts.length > 0 ? from.texts : from.numbers.map(String);
    return [{ kind: 'label', classes, scores: at.scores }];
  }
  if (!isNumericConstant(at)) return throwUnsupported(operation);
  const pick = <T>(all: readonly T[]) =>
    at.numbers.map((i) => all[i] ?? throwUnsupported(operation));
  if (from?.kind === 'shares') return [{ ...from, scores: pick(from.scores) }];
  if (from?.kind === 'texts') return [{ ...from, inputs: pick(from.inputs) }];
  return columns(pick(expectColumns(from, operation)));
};

/** A sum over columns is only supported for normalizing probabilities. It returns them unchanged, for `divide`. */
const reduceSum: OperatorReader = ([value], operation) =>
  value?.kind === 'shares' && value.transform === 'chance' ? [value] : throwUnsupported(operation);

export const operators: Readonly<Record<string, OperatorReader>> = {
  Identity: identity,
  Cast: cast,
  Reshape: identity,
  Flatten: identity,
  Unsqueeze: identity,
  Squeeze: identity,
  Add: add(1),
  Sub: add(-1),
  Mul: multiply,
  Div: divide,
  MatMul: product,
  Gemm: product,
  Concat: rejectRowAxis(concat),
  FeatureVectorizer: concat,
  Imputer: imputer,
  OneHotEncoder: oneHot,
  LabelEncoder: labelEncoder,
  Equal: equal,
  IsNaN: isMissing,
  Where: where,
  LinearClassifier: linearClassifier,
  LinearRegressor: linearRegressor,
  TreeEnsembleClassifier: treeClassifier,
  TreeEnsembleRegressor: treeRegressor,
  TreeEnsemble: treeEnsemble,
  Sigmoid: sigmoid,
  Exp: unaryOperator('exp'),
  Softplus: unaryOperator('softplus'),
  // Probabilities are never negative, so Abs changes nothing.
  Abs: (inputs, operation) =>
    (inputs[0]?.kind === 'shares' ? identity : unaryOperator('size'))(inputs, operation),
  Normalizer: normalizer,
  ReduceSumSquare: squares,
  ReduceSum: reduceSum,
  ArrayFeatureExtractor: extract,
  Gather: requireColumnAxis(extract),
  // ZipMap converts probabilities to a map with names, which changes no number.
  ZipMap: identity,
  // Sqrt is ignored on distances: it does not change which centre is nearest.
  Sqrt: ([value], operation) => {
    const isDistance = ({ terms }: Column) =>
      [...terms.keys()].some(({ kind }) => kind === 'squares');
    const areDistances = expectColumns(value, operation).every(isDistance);
    return areDistances ? identity([value], operation) : throwUnsupported(operation);
  },
  Scaler: scaler,
  Softmax: rejectRowAxis(([value], operation) => [
    { kind: 'shares', transform: 'softmax', scores: expectColumns(value, operation) },
  ]),
  ArgMax: requireColumnAxis(([value], operation) => [
    { kind: 'best', scores: getScores(value, operation) },
  ]),
  ArgMin: requireColumnAxis(([value], operation) => [
    { kind: 'nearest', scores: expectColumns(value, operation) },
  ]),
  Shape: () => [{ kind: 'shape' }],
  ConstantOfShape: () => columns([zero]),
  Constant: (_, operation) => {
    const { attributes } = operation;
    const numbers = [...attributes.numbers('value_floats'), ...attributes.numbers('value_ints')];
    const one = attributes.number('value_float') ?? attributes.number('value_int');
    const plain = one === undefined ? numbers : [one];
    return [
      attributes.constant('value') ?? {
        kind: 'constant',
        shape: [plain.length],
        numbers: plain,
        texts: [],
      },
    ];
  },
};
