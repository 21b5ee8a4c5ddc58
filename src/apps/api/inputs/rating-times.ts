// The times of a caller's ratings, in the unit that files give them (data/load/rating-times.ts).
import { isDate } from '../../../base/built-ins.ts';
import { configError } from '../../../base/errors.ts';
import { forEachInSteps, type Steps } from '../../../base/steps.ts';
import { toCell, toNumber } from '../../../data/cells/values.ts';
import { chooseTimeConversion, DAY_MS } from '../../../data/load-ratings.ts';
import { parseRowValues } from './row-values.ts';

/** @throws ERR_CONFIG unless there are `count` times, which are all dates or all numbers */
export function* convertTimes(list: ArrayLike<unknown>, count: number): Steps<Float64Array> {
  if (list.length !== count)
    throw configError(`time must have a value for each of the ${count} ratings`, list.length);
  const times = new Float64Array(count);
  // The lines of an order share their time, so each text is parsed once.
  const [texts, textRows] = [new Map<unknown, number>(), [] as number[]];
  let dates = 0;
  yield* forEachInSteps(count, 32, (row) => {
    const value = list[row];
    const time =
      typeof value === 'number'
        ? value
        : typeof value === 'object' && isDate(value)
          ? value.getTime()
          : NaN;
    if (Number.isFinite(time)) {
      times[row] = time;
      dates += Number(typeof value !== 'number');
      return;
    }
    const cell = toCell(value);
    times[row] = texts.get(cell) ?? texts.set(cell, texts.size).size - 1;
    textRows.push(row);
  });
  const cells = [...texts.keys()];
  const { times: parsed = [] } = yield* parseRowValues({ time: cells as string[] });
  const areDates = cells.map((cell) => Number.isNaN(toNumber(cell)));
  yield* forEachInSteps(textRows.length, 4, (i) => {
    const index = times[textRows[i]!]!;
    times[textRows[i]!] = parsed[index]!;
    dates += Number(areDates[index]);
  });
  if (dates > 0 && dates < count)
    throw configError('time must have only dates or only numbers', 'both');
  let [minimum, maximum] = [Infinity, -Infinity];
  for (let row = 0; row < count; row++) {
    minimum = Math.min(minimum, times[row]!);
    maximum = Math.max(maximum, times[row]!);
  }
  const convert =
    dates > 0 ? (time: number) => time / DAY_MS : chooseTimeConversion(minimum, maximum);
  if (convert) yield* forEachInSteps(count, 8, (row) => (times[row] = convert(times[row]!)));
  return times;
}
