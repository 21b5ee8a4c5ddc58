// Combines the results of several seeds: their median and range.
import { lastItem } from '../../base/assert.ts';

export type Spread = { readonly low: number; readonly middle: number; readonly high: number };

/** The median is the middle value, or the mean of the two in the middle. */
export function spreadOf(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b);
  const half = (sorted.length - 1) / 2;
  const middle = (sorted[Math.floor(half)]! + sorted[Math.ceil(half)]!) / 2;
  return { low: sorted[0]!, middle, high: lastItem(sorted) };
}

/** `0.57 (0.53 to 0.60)`, or only the median if all are equal. */
export function spreadText({ low, middle, high }: Spread, text: (value: number) => string): string {
  const [from, to] = [text(low), text(high)];
  return from === to ? text(middle) : `${text(middle)} (${from} to ${to})`;
}

export type Point = { readonly x: number; readonly y: number };

/** The height of a curve at `x`, by linear interpolation; before and after its points it is constant. */
function heightAt(course: readonly Point[], x: number): number {
  const next = course.findIndex((point) => point.x >= x);
  if (next <= 0) return (next === 0 ? course[0]! : course.at(-1)!).y;
  const [before, after] = [course[next - 1]!, course[next]!];
  const share = (x - before.x) / (after.x - before.x || 1);
  return before.y + share * (after.y - before.y);
}

const places = 60;

/**
 * Combines the curves of several seeds. Curves with the same x values are combined point by point. Others are
 * resampled evenly, up to the median of their end points. With `isLogarithmic`, y is interpolated on a log scale.
 */
export function together(
  courses: readonly (readonly Point[])[],
  isLogarithmic = false,
): readonly (Spread & { readonly x: number })[] {
  const [own = []] = courses;
  const isAlike = courses.every(
    (course) => course.length === own.length && course.every(({ x }, i) => x === own[i]!.x),
  );
  if (isAlike) {
    return own.map(({ x }, i) => ({ x, ...spreadOf(courses.map((course) => course[i]!.y)) }));
  }
  if (isLogarithmic) {
    const powers = courses.map((course) => course.map(({ x, y }) => ({ x, y: Math.log10(y) })));
    return together(powers).map(({ x, low, middle, high }) => {
      return { x, low: 10 ** low, middle: 10 ** middle, high: 10 ** high };
    });
  }
  const first = Math.min(...courses.map((course) => course[0]!.x));
  const last = spreadOf(courses.map((course) => course.at(-1)!.x)).middle;
  return Array.from({ length: places + 1 }, (_, i) => {
    const x = first + ((last - first) * i) / places;
    return { x, ...spreadOf(courses.map((course) => heightAt(course, x))) };
  });
}
