// The symbolic values that flow through the graph of a supported model.
import { SystemError } from '../../../../base/errors.ts';
import { msg, type Message } from '../../../../base/message.ts';
import type { Column } from './columns.ts';
import type { Constant, Operation } from './file.ts';

/**
 * Probabilities with the scores from which they are computed. `chance`: the sigmoid of each score; `apart`: the same,
 * divided by their sum.
 */
export type Probabilities = {
  readonly kind: 'shares';
  readonly transform: 'softmax' | 'chance' | 'apart';
  readonly scores: readonly Column[];
};

export type Value =
  | Constant
  | { readonly kind: 'columns'; readonly columns: readonly Column[] }
  | { readonly kind: 'texts'; readonly inputs: readonly number[] }
  /** A text input mapped to numbers by `codes`; unlisted texts map to 0. */
  | { readonly kind: 'codes'; readonly input: number; readonly codes: ReadonlyMap<string, number> }
  /** The differences x − c between the columns and each centre c. */
  | {
      readonly kind: 'apart';
      readonly columns: readonly Column[];
      readonly centres: readonly (readonly number[])[];
    }
  | Probabilities
  /** A function of one score. */
  | {
      readonly kind: 'number';
      readonly transform: 'exp' | 'softplus' | 'square' | 'size';
      readonly score: Column;
    }
  /** The class with the largest score. */
  | { readonly kind: 'best'; readonly scores: readonly Column[] }
  /** The cluster with the smallest distance. */
  | { readonly kind: 'nearest'; readonly scores: readonly Column[] }
  | {
      readonly kind: 'label';
      readonly classes: readonly string[];
      readonly scores: readonly Column[];
    }
  | { readonly kind: 'shape' };

/** Advice for unsupported operators that are common. */
const remedies: Readonly<Record<string, Message>> = {
  SVMClassifier: 'fit LinearSVC or LogisticRegression, or train svm here',
  SVMRegressor: 'fit LinearSVR, or train svr here',
  TfIdfVectorizer: msg`train with perpetuum, which reads text columns directly: --text COLUMN`,
  StringNormalizer: msg`train with perpetuum, which reads text columns directly: --text COLUMN`,
  TopK: 'train neighbours here',
};

/** @throws ERR_CONFIG with the name of the unsupported operator */
export function throwUnsupported(
  { operator, outputs }: Operation,
  why = 'is not supported',
): never {
  const location = outputs[0] === undefined ? '' : ` (of "${outputs[0]}")`;
  const defaultRemedy =
    'supported: linear models, trees and k-means of scikit-learn, after scalers and encoders';
  const remedy = remedies[operator] ?? defaultRemedy;
  throw new SystemError('ERR_CONFIG', msg`its operator ${operator}${location} ${why}\n${remedy}`);
}

export function expectColumns(value: Value | undefined, operation: Operation): readonly Column[] {
  if (value?.kind === 'columns') return value.columns;
  if (value?.kind === 'constant' && value.texts.length === 0) {
    return value.numbers.map((intercept) => ({ intercept, terms: new Map() }));
  }
  return throwUnsupported(operation, 'has an input that is not a numeric column');
}

/** Returns the outputs of an operator, given its inputs. */
export type OperatorReader = (
  inputs: readonly (Value | undefined)[],
  operation: Operation,
) => readonly Value[];

export const columns = (all: readonly Column[]): readonly Value[] => [
  { kind: 'columns', columns: all },
];
export const isNumericConstant = (value: Value | undefined): value is Constant =>
  value?.kind === 'constant' && value.texts.length === 0;

/** Element i of a list. A list of one element is broadcast; `other` is the fallback. */
export const broadcastItem = (list: readonly number[], i: number, other: number) =>
  list.length === 1 ? list[0]! : (list[i] ?? other);
