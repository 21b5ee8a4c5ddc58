// ONNX nodes for the weekday, month and hour of days since 1970-01-01, counted from 0 as in src/data/cells/dates.ts.
import type { DerivedPart } from '../../../engine/dataset/schema.ts';
import { types, type Graph } from './graph.ts';

/** Added to the hours so that 14:00 does not round down to 13, as in src/data/cells/dates.ts. */
const HOUR_EPSILON = 1e-6;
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
export function writeDatePart(
  graph: Graph,
  days: string,
  part: Extract<DerivedPart, { readonly of: 'weekday' | 'month' | 'hour' }>['of'],
): string {
  const { node, constant, doubles, cast } = graph;
  const binary = (operator: string) => (one: string, other: string | number) =>
    node(operator, [one, typeof other === 'number' ? constant([other]) : other]);
  const [add, sub, mul, div] = [binary('Add'), binary('Sub'), binary('Mul'), binary('Div')];
  const floorDiv = (value: string, number: number) => node('Floor', [div(value, number)]);
  const mod = (value: string, number: number) => sub(value, mul(floorDiv(value, number), number));
  const day = floorDouble(graph, days);
  if (part === 'weekday') return mod(add(day, 3), 7);
  if (part === 'hour') {
    const hours = mul(sub(days, cast(day, types.double)), doubles([24]));
    const hour = floorDouble(graph, add(hours, doubles([HOUR_EPSILON])));
    // At most 23. Runtimes disagree on the Min of NaN.
    return sub(hour, floorDiv(hour, 24));
  }
  // Years begin in March, so that leap days are the last days of a year: howardhinnant.github.io/date_algorithms.html
  const era = mod(add(day, DAYS_TO_1970), 146_097);
  const leaps = sub(add(floorDiv(era, 1460), floorDiv(era, 146_096)), floorDiv(era, 36_524));
  const year = floorDiv(sub(era, leaps), 365);
  const first = sub(add(mul(year, 365), floorDiv(year, 4)), floorDiv(year, 100));
  const month = floorDiv(add(mul(sub(era, first), 5), 2), 153);
  return mod(add(month, 2), 12);
}
