// ONNX nodes for the weekday, month and hour of days since 1970-01-01, counted from 0 as in src/data/cells/dates.ts.
import type { Part } from '../../../engine/dataset/schema.ts';
import { types, type Graph } from './graph.ts';

/** Added to the hours so that 14:00 does not round down to 13, as in src/data/cells/dates.ts. */
const HOURS_OFF = 1e-6;
const DAYS_TO_1970 = 719_468;

/**
 * The floor of float64 values, as float32. Old runtimes have no Floor for float64. Rounding to float32 may reach the
 * next integer: the remainder is then negative, and its floor corrects that.
 */
function floorDouble({ node, cast }: Graph, value: string): string {
  const rounded = node('Floor', [cast(value, types.single)]);
  const remainder = node('Sub', [value, cast(rounded, types.double)]);
  return node('Add', [rounded, node('Floor', [cast(remainder, types.single)])]);
}

/** `days` are float64; the result is float32, and NaN for a missing date. */
export function partOfDate(
  graph: Graph,
  days: string,
  part: Extract<Part, { readonly of: 'weekday' | 'month' | 'hour' }>['of'],
): string {
  const { node, constant, doubles, cast } = graph;
  const of = (operator: string) => (one: string, other: string | number) =>
    node(operator, [one, typeof other === 'number' ? constant([other]) : other]);
  const [add, less, times, over] = [of('Add'), of('Sub'), of('Mul'), of('Div')];
  const whole = (value: string, number: number) => node('Floor', [over(value, number)]);
  const rest = (value: string, number: number) => less(value, times(whole(value, number), number));
  const day = floorDouble(graph, days);
  if (part === 'weekday') return rest(add(day, 3), 7);
  if (part === 'hour') {
    const hours = times(less(days, cast(day, types.double)), doubles([24]));
    const hour = floorDouble(graph, add(hours, doubles([HOURS_OFF])));
    // At most 23. Runtimes disagree on the Min of NaN.
    return less(hour, whole(hour, 24));
  }
  // Years begin in March, so that leap days are the last days of a year: howardhinnant.github.io/date_algorithms.html
  const era = rest(add(day, DAYS_TO_1970), 146_097);
  const leaps = less(add(whole(era, 1460), whole(era, 146_096)), whole(era, 36_524));
  const year = whole(less(era, leaps), 365);
  const first = less(add(times(year, 365), whole(year, 4)), whole(year, 100));
  const month = whole(add(times(less(era, first), 5), 2), 153);
  return rest(add(month, 2), 12);
}
