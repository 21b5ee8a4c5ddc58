// The supported operators. Each is evaluated symbolically: it maps the `Value`s of its inputs to its outputs'.
import {
  areOpposite,
  columnOf,
  zero,
  soleSource,
  weighted,
  type Column,
  type Source,
} from './columns.ts';
import type { Constant, Operation } from './file.ts';
import { equal, imputer, isMissing, labelEncoder, oneHot, where } from './cells.ts';
import { linearClassifier, linearRegressor, treeClassifier, treeRegressor } from './learners.ts';
import {
  cell,
  columns,
  columnsOf,
  isNumbers,
  refuseOperator,
  type Read,
  type Shares,
  type Value,
} from './values.ts';
import { types } from '../graph.ts';

const same: Read = ([value], operation) => [value ?? refuseOperator(operation)];

/** Codes of the floating-point types. */
const fractional = [1, 10, 11];

/** An input minus a constant that is then rounded to float32 is a column with an offset, which keeps its digits. */
function takeOffset(column: Column): Column {
  const [source, weight] = soleSource(column) ?? [];
  if (source?.kind !== 'number' || weight !== 1 || column.start === 0) return column;
  const isInput = source.fill === undefined && source.offset === undefined;
  return isInput ? columnOf({ ...source, offset: -column.start }) : column;
}

/** A cast to an integer type would truncate, so it is only allowed for integer inputs. */
const cast: Read = ([value], operation) => {
  const isCut = !fractional.includes(operation.how.number('to') ?? 1);
  const isWhole = (column: Column) => {
    const [source] = soleSource(column) ?? [];
    return source?.kind === 'number' && source.isWhole;
  };
  if (value?.kind === 'texts') return refuseOperator(operation, 'parses numbers from strings');
  if (value?.kind === 'columns' && isCut && !value.columns.every(isWhole)) {
    return refuseOperator(operation, 'cuts fractions off');
  }
  if (value?.kind === 'columns' && operation.how.number('to') === types.single) {
    return columns(value.columns.map(takeOffset));
  }
  return same([value], operation);
};

/** Wraps an operator whose default axis is the columns. Refuses an explicit axis 0, which would mix rows. */
const byColumns =
  (read: Read): Read =>
  (inputs, operation) =>
    operation.how.number('axis') === 0
      ? refuseOperator(operation, 'works across rows (axis 0)')
      : read(inputs, operation);

/** Wraps an operator whose default axis is 0 (across rows). Refuses it unless it names another axis. */
const toldColumns =
  (read: Read): Read =>
  (inputs, operation) =>
    (operation.how.number('axis') ?? 0) === 0
      ? refuseOperator(operation, 'works across rows (axis 0)')
      : read(inputs, operation);

/** Columns times `scale`, plus `start`. */
const scaled = (
  all: readonly Column[],
  scale: (i: number) => number,
  start: (i: number) => number = () => 0,
) => columns(all.map((column, i) => weighted([column], [scale(i)], start(i))));

/** a + by · b, column by column; a single column is broadcast. */
function added(by: 1 | -1): Read {
  return ([a, b], operation) => {
    if (by === -1 && isNumbers(a) && b?.kind === 'shares') return [without(a, b, operation)];
    if (a?.kind === 'codes' && isNumbers(b)) {
      const codes = new Map([...a.codes].map(([text, code]) => [text, code + by * b.numbers[0]!]));
      return [{ ...a, codes }];
    }
    if (by === -1 && isNumbers(b) && b.shape.length === 3) return [apartFrom(a, b, operation)];
    const [left, right] = [columnsOf(a, operation), columnsOf(b, operation)];
    const at = (all: readonly Column[], i: number) => all[all.length === 1 ? 0 : i] ?? zero;
    const length = Math.max(left.length, right.length);
    return columns(
      Array.from({ length }, (_, i) => weighted([at(left, i), at(right, i)], [1, by])),
    );
  };
}

/** Subtracts sigmoid probabilities from 1 by negating their scores: 1 − σ(z) = σ(−z). */
function without(one: Constant, { how, scores }: Shares, operation: Operation): Value {
  if (one.numbers[0] !== 1 || how !== 'chance') return refuseOperator(operation);
  return { kind: 'shares', how, scores: scores.map((score) => weighted([score], [-1])) };
}

function apartFrom(value: Value | undefined, points: Constant, operation: Operation): Value {
  const { numbers, shape } = points;
  const width = shape[2]!;
  const centres = Array.from({ length: shape[1]! }, (_, k) =>
    numbers.slice(k * width, (k + 1) * width),
  );
  return { kind: 'apart', columns: columnsOf(value, operation), centres };
}

const multiplied: Read = ([a, b], operation) => {
  const [value, constant] = isNumbers(b) ? [a, b] : [b, a];
  if (isNumbers(constant)) {
    return scaled(columnsOf(value, operation), (i) => cell(constant.numbers, i, 1));
  }
  // The only supported product of two columns is the signed square of a score, s · |s|.
  if (b?.kind === 'number' && b.how === 'size') return [{ ...b, how: 'square' }];
  return refuseOperator(operation, 'multiplies columns');
};

const divided: Read = ([value, by], operation) => {
  if (isNumbers(by)) return scaled(columnsOf(value, operation), (i) => 1 / cell(by.numbers, i, 1));
  // This divides probabilities by their sum: `sumOf` represents the sum by the probabilities themselves.
  if (value?.kind === 'shares' && by === value) return [{ ...value, how: 'apart' }];
  return refuseOperator(operation, 'divides columns');
};

/** MatMul and Gemm: a product with a constant matrix, plus an optional bias. */
const product: Read = ([rows, matrix, start], operation) => {
  const { how } = operation;
  if (!isNumbers(matrix) || (how.number('transA') ?? 0) !== 0) return refuseOperator(operation);
  const all = columnsOf(rows, operation);
  const isTurned = how.number('transB') === 1;
  const [height = all.length, width = 1] = isTurned ? matrix.shape.toReversed() : matrix.shape;
  if (height !== all.length) return refuseOperator(operation, 'has a matrix for other columns');
  const starts = start === undefined ? [zero] : columnsOf(start, operation);
  const [alpha, beta] = [how.number('alpha') ?? 1, how.number('beta') ?? 1];
  return columns(
    Array.from({ length: width }, (_, k) => {
      const weights = all.map((_column, i) => {
        return alpha * matrix.numbers[isTurned ? k * height + i : i * width + k]!;
      });
      const own = starts[starts.length === 1 ? 0 : k] ?? zero;
      return weighted([weighted(all, weights), own], [1, beta]);
    }),
  );
};

const joined: Read = (values, operation) => {
  const shares = values.filter((value): value is Shares => value?.kind === 'shares');
  if (shares.length > 0 && shares.length === values.length) {
    return [{ ...shares[0]!, scores: shares.flatMap(({ scores }) => scores) }];
  }
  const texts = values.flatMap((value) => (value?.kind === 'texts' ? [value.inputs] : []));
  if (texts.length > 0 && texts.length === values.length) {
    return [{ kind: 'texts', inputs: texts.flat() }];
  }
  return columns(values.flatMap((value) => columnsOf(value, operation)));
};

/** Sigmoid: probabilities, each from its own score. */
const chance: Read = ([value], operation) => [
  { kind: 'shares', how: 'chance', scores: columnsOf(value, operation) },
];

const numberBy =
  (how: Extract<Value, { readonly kind: 'number' }>['how']): Read =>
  ([value], operation) => {
    const [score, ...more] = columnsOf(value, operation);
    return score === undefined || more.length > 0
      ? refuseOperator(operation)
      : [{ kind: 'number', how, score }];
  };

const normalizer: Read = ([value], operation) => {
  const isSum = operation.how.text('norm') === 'L1';
  if (!isSum || value?.kind !== 'shares') return refuseOperator(operation, 'normalizes rows');
  return [
    value.how === 'chance' && !areOpposite(value.scores) ? { ...value, how: 'apart' } : value,
  ];
};

const squares: Read = ([value], operation) => {
  if (value?.kind !== 'apart') {
    const of = columnsOf(value, operation);
    return columns([columnOf({ kind: 'squares', of })]);
  }
  // Expand each squared distance into a weighted sum of sources: Σ (x − c)² = Σ x² − 2 Σ c x + Σ c²
  const { columns: of, centres } = value;
  const own: Source = { kind: 'squares', of };
  return columns(
    centres.map((centre) =>
      weighted(
        [columnOf(own), ...of],
        [1, ...centre.map((c) => -2 * c)],
        centre.reduce((sum, c) => sum + c * c, 0),
      ),
    ),
  );
};

/** The scores that decide the class. Probabilities have the same order as their scores. */
function scoresIn(value: Value | undefined, operation: Operation): readonly Column[] {
  return value?.kind === 'shares' ? value.scores : columnsOf(value, operation);
}

const extract: Read = ([from, at], operation) => {
  if (from?.kind === 'constant' && at?.kind === 'best') {
    const classes = from.texts.length > 0 ? from.texts : from.numbers.map(String);
    return [{ kind: 'label', classes, scores: at.scores }];
  }
  if (!isNumbers(at)) return refuseOperator(operation);
  const pick = <T>(all: readonly T[]) => at.numbers.map((i) => all[i] ?? refuseOperator(operation));
  if (from?.kind === 'shares') return [{ ...from, scores: pick(from.scores) }];
  if (from?.kind === 'texts') return [{ ...from, inputs: pick(from.inputs) }];
  return columns(pick(columnsOf(from, operation)));
};

/** A sum over columns is only supported for normalizing probabilities. It returns them unchanged, for `divided`. */
const sumOf: Read = ([value], operation) =>
  value?.kind === 'shares' && value.how === 'chance' ? [value] : refuseOperator(operation);

export const operators: Readonly<Record<string, Read>> = {
  Identity: same,
  Cast: cast,
  Reshape: same,
  Flatten: same,
  Unsqueeze: same,
  Squeeze: same,
  Add: added(1),
  Sub: added(-1),
  Mul: multiplied,
  Div: divided,
  MatMul: product,
  Gemm: product,
  Concat: byColumns(joined),
  FeatureVectorizer: joined,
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
  Sigmoid: chance,
  Exp: numberBy('exp'),
  Softplus: numberBy('softplus'),
  // Probabilities are never negative, so Abs changes nothing.
  Abs: (inputs, operation) =>
    (inputs[0]?.kind === 'shares' ? same : numberBy('size'))(inputs, operation),
  Normalizer: normalizer,
  ReduceSumSquare: squares,
  ReduceSum: sumOf,
  ArrayFeatureExtractor: extract,
  Gather: toldColumns(extract),
  // ZipMap converts probabilities to a map with names, which changes no number.
  ZipMap: same,
  // Sqrt is ignored on distances: it does not change which centre is nearest.
  Sqrt: ([value], operation) => {
    const isDistance = ({ terms }: Column) =>
      [...terms.keys()].some(({ kind }) => kind === 'squares');
    const isOfDistances = columnsOf(value, operation).every(isDistance);
    return isOfDistances ? same([value], operation) : refuseOperator(operation);
  },
  Scaler: ([value], operation) => {
    const [offsets, scales] = [operation.how.numbers('offset'), operation.how.numbers('scale')];
    const scale = (i: number) => cell(scales, i, 1);
    return scaled(columnsOf(value, operation), scale, (i) => -cell(offsets, i, 0) * scale(i));
  },
  Softmax: byColumns(([value], operation) => [
    { kind: 'shares', how: 'softmax', scores: columnsOf(value, operation) },
  ]),
  ArgMax: toldColumns(([value], operation) => [
    { kind: 'best', scores: scoresIn(value, operation) },
  ]),
  ArgMin: toldColumns(([value], operation) => [
    { kind: 'nearest', scores: columnsOf(value, operation) },
  ]),
  Shape: () => [{ kind: 'shape' }],
  ConstantOfShape: () => columns([zero]),
  Constant: (_, operation) => {
    const { how } = operation;
    const numbers = [...how.numbers('value_floats'), ...how.numbers('value_ints')];
    const one = how.number('value_float') ?? how.number('value_int');
    const plain = one === undefined ? numbers : [one];
    return [
      how.constant('value') ?? {
        kind: 'constant',
        shape: [plain.length],
        numbers: plain,
        texts: [],
      },
    ];
  },
};
