// The outputs of a member for one row, and the columns that they become for a stacked member.
import { minBy } from '../../base/lists.ts';
import type { Predictions } from '../core/predict/predictions.ts';
import {
  listMemberClasses,
  type EnsembleFacts,
  type MemberInput,
  type OutputKind,
  type StoredMember,
} from './stored.ts';

/** `value`: the number, or the index of the class. The lists have a number for each class, or the codes of a transformer. */
export type RowOutput = {
  readonly value: number;
  readonly probabilities?: ArrayLike<number> | undefined;
  readonly scores?: ArrayLike<number> | undefined;
  readonly codes?: ArrayLike<number> | undefined;
};

/** Bounds the log odds, so that a member that is certain and wrong does not dominate a linear model. */
const MIN_PROBABILITY = 0.002;

export const toBoundedLog = (p: number, minProbability = MIN_PROBABILITY) =>
  Math.log(Math.min(1 - minProbability, Math.max(minProbability, p)));

export const countOutputColumns = (kind: OutputKind, classCount: number): number =>
  kind === 'prediction' || classCount <= 2 ? 1 : classCount;

/** Returns a function for the columns of an output. `own`: the member's classes, which may lack some of `classes`. */
export function createOutputReader(
  { output: kind, minProbability }: Pick<MemberInput, 'output' | 'minProbability'>,
  own: readonly string[],
  classes: readonly string[],
): (output: RowOutput) => ArrayLike<number> {
  if (kind === 'codes') return ({ codes }) => codes!;
  if (kind === 'prediction') {
    const indices = own.map((name) => classes.indexOf(name));
    return ({ value }) => [classes.length === 0 ? value : indices[value]!];
  }
  const places = classes.map((name) => own.indexOf(name));
  return ({ probabilities, scores }) => {
    const values = kind === 'scores' ? scores! : probabilities!;
    // A class that the member lacks is at most as likely as any other.
    const all = places.map((k) => values[k] ?? (kind === 'scores' ? minBy(Array.from(values)) : 0));
    const columns = kind === 'log-odds' ? all.map((p) => toBoundedLog(p, minProbability)) : all;
    if (columns.length !== 2) return columns;
    return [kind === 'probabilities' ? columns[1]! : columns[1]! - columns[0]!];
  };
}

/** Returns a function for the columns that a stacked member gets from the outputs of all members. */
export function createInputReader(
  { members, classes }: EnsembleFacts,
  { inputs = [] }: Pick<StoredMember, 'inputs'>,
): (readOutput: (member: number) => RowOutput) => number[] {
  const readers = inputs.map((input) =>
    createOutputReader(input, listMemberClasses(members[input.member]!), classes),
  );
  return (readOutput) => {
    const columns: number[] = [];
    for (const [i, { member, offset = 0 }] of inputs.entries()) {
      const values = readers[i]!(readOutput(member));
      for (let j = 0; j < values.length; j++) columns.push(values[j]! - offset);
    }
    return columns;
  };
}

/** Returns a function for the output of each row of a batch. It copies the predictions out of the host's memory. */
export function createRowOutputs(predictions: Predictions): (row: number) => RowOutput {
  const split = (all: Float32Array | Float64Array | undefined, width: number) => {
    const copy = all?.slice();
    return (row: number) => copy?.subarray(row * width, (row + 1) * width);
  };
  if (predictions.kind === 'codes') {
    const readCodes = split(predictions.values, predictions.columns);
    return (row) => ({ value: NaN, codes: readCodes(row) });
  }
  if (predictions.kind !== 'classes') {
    const values = (predictions as Extract<Predictions, { kind: 'numbers' }>).values.slice();
    return (row) => ({ value: values[row]! });
  }
  const [best, { length }] = [predictions.best.slice(), predictions.classes];
  const readProbabilities = split(predictions.probabilities, length);
  const readScores = split(predictions.scores, length);
  return (row) => ({
    value: best[row]!,
    probabilities: readProbabilities(row),
    scores: readScores(row),
  });
}
