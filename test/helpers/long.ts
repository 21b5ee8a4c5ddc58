// Selects the cases that take too long for `npm run test:full`: `npm run test:all` runs every case.
import { test } from 'uvu';

/** True if all cases run. */
export const all = process.env['TEST_ALL'] !== undefined;

/** All cases, or `count` of them: the first, the last, and those evenly between. */
export function some<T>(cases: readonly T[], count: number): readonly T[] {
  if (all || count >= cases.length) return cases;
  const step = (cases.length - 1) / Math.max(1, count - 1);
  return Array.from({ length: count }, (_, i) => cases[Math.round(i * step)]!);
}

/** A test that only `npm run test:all` runs. The other tiers count it as skipped. */
export const longTest = all ? test : test.skip;
