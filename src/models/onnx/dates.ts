// ONNX nodes for the weekday, month and hour of days since 1970-01-01, counted from 0 as in src/data/cells/dates.ts.
import type { Part } from '../../data/table/schema.ts';
import type { Graph } from './graph.ts';

/** Added to the hours so that 14:00 does not round down to 13. A date in float32 days is off by up to 1.5 minutes. */
const HOURS_OFF = 0.03;
const DAYS_TO_1970 = 719_468;

export function partOfDate(
  { node, constant }: Graph,
  days: string,
  part: Extract<Part, { readonly of: 'weekday' | 'month' | 'hour' }>['of'],
): string {
  const of = (operator: string) => (one: string, other: string | number) =>
    node(operator, [one, typeof other === 'number' ? constant([other]) : other]);
  const [add, less, times, over, least] = [of('Add'), of('Sub'), of('Mul'), of('Div'), of('Min')];
  const whole = (value: string, number: number) => node('Floor', [over(value, number)]);
  const rest = (value: string, number: number) => less(value, times(whole(value, number), number));
  const day = node('Floor', [days]);
  if (part === 'weekday') return rest(add(day, 3), 7);
  if (part === 'hour') {
    return least(node('Floor', [add(times(less(days, day), 24), HOURS_OFF)]), 23);
  }
  // Years begin in March, so that leap days are the last days of a year: howardhinnant.github.io/date_algorithms.html
  const era = rest(add(day, DAYS_TO_1970), 146_097);
  const leaps = less(add(whole(era, 1460), whole(era, 146_096)), whole(era, 36_524));
  const year = whole(less(era, leaps), 365);
  const first = less(add(times(year, 365), whole(year, 4)), whole(year, 100));
  const month = whole(add(times(less(era, first), 5), 2), 153);
  return rest(add(month, 2), 12);
}
