// The members that have no model in the registry: steps of a pipeline, and a baseline. Their facts are their whole state.
import { maxBy } from '../../base/lists.ts';
import { listOffsets } from '../../data/offsets/saved.ts';
import type { AnyFacts } from '../core/model/facts.ts';
import type { RowOutput } from './outputs.ts';

type PlainMember = (facts: AnyFacts) => (x: ArrayLike<number>) => RowOutput;

/** The row in the units of the data, as float64. */
function createOffsetAdder(facts: AnyFacts) {
  const offsets = listOffsets(facts);
  return (x: ArrayLike<number>) => {
    const row = Array.from(x);
    for (const { column, offset } of offsets) row[column]! += offset;
    return row;
  };
}

export const plainMembers: Readonly<Record<string, PlainMember>> = {
  /** A column becomes (x − origin) / unit + shift. */
  scaler(facts) {
    const maps = facts['maps'] as readonly (readonly [number, number, number])[];
    const addOffsets = createOffsetAdder(facts);
    return (x) => {
      const row = addOffsets(x);
      const codes = maps.map(([origin, unit, shift], j) => (row[j]! - origin) / unit + shift);
      return { value: NaN, codes };
    };
  },
  /** Each term lists the columns that it multiplies. */
  'polynomial-features'(facts) {
    const terms = facts['terms'] as readonly (readonly number[])[];
    return (x) => {
      const codes = terms.map((term) => term.reduce((product, j) => product * x[j]!, 1));
      return { value: NaN, codes };
    };
  },
  'dummy-classifier'(facts) {
    const probabilities = facts['probabilities'] as readonly number[];
    const value = probabilities.indexOf(maxBy(probabilities));
    return () => ({ value, probabilities });
  },
};
