// Compares a kernel's results with the results of its plain reference version. The two may sum in different orders,
// so differences within the rounding error are tolerated.
import type { Element } from './annotations.ts';

/** The return value of a call, and the arrays that it wrote. */
export type Outcome = {
  readonly result: number;
  readonly arrays: readonly {
    readonly element: Element;
    readonly bytes: Uint8Array;
    /** Names the element with index `i`. */
    readonly locate: (i: number) => string;
  }[];
};

export type Comparison =
  | { readonly same: true; readonly difference: number }
  | {
      readonly same: false;
      /** Where the two outcomes differ: `the result`, or an element of an array. */
      readonly location: string;
      readonly actual: number;
      readonly expected: number;
    };

const unitRoundoff = 2 ** -24;
const maxTolerance = 0.01;

const kinds = {
  f32: Float32Array,
  f64: Float64Array,
  i32: Int32Array,
  u16: Uint16Array,
  u8: Uint8Array,
} as const satisfies Readonly<Record<Element, unknown>>;

/**
 * `terms` (n): number of summands per output value. The tolerance is u·n^1.5: the rounding error is at most n·u times
 * the sum of the summands' magnitudes, which is about √n times the result.
 */
export function compareOutcomes(want: Outcome, got: Outcome, terms: number): Comparison {
  const tolerance = Math.min(maxTolerance, unitRoundoff * Math.max(1, terms) ** 1.5);
  let difference = 0;
  const values = ({ result, arrays }: Outcome) => [
    { locate: () => 'the result', numbers: [result] as ArrayLike<number>, exact: false },
    ...arrays.map(({ locate, element, bytes }) => {
      return {
        locate,
        numbers: new kinds[element](bytes.slice().buffer),
        exact: !element.startsWith('f'),
      };
    }),
  ];
  const [expected, actual] = [values(want), values(got)];
  for (const [k, { locate, numbers, exact }] of expected.entries()) {
    const other = actual[k]!.numbers;
    let largest = 0;
    for (let i = 0; i < numbers.length; i++)
      largest = Math.max(largest, Math.abs(numbers[i]!) || 0);
    for (let i = 0; i < numbers.length; i++) {
      const [a, b] = [numbers[i]!, other[i]!];
      if (Object.is(a, b)) continue;
      const off = Math.abs(a - b) / Math.max(largest, Number.MIN_VALUE);
      if (!(off <= (exact ? 0 : tolerance)))
        return { same: false, location: locate(i), actual: b, expected: a };
      difference = Math.max(difference, off);
    }
  }
  return { same: true, difference };
}
