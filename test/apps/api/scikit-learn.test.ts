// With the same hyperparameters on a matrix, and at their default tolerances, the convex models and PCA give the values
// of scikit-learn that testdata/scikit-learn/coefficients.py has stored.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import * as perpetuum from '../../../src/index.ts';
import { packageFolder } from '../../helpers/command.ts';

type Case = {
  /** Any estimator: they are all called alike. */
  readonly estimator: 'Ridge';
  readonly params: object;
  readonly X: string;
  readonly y: string | null;
  readonly weights: string | null;
  readonly expected: Readonly<Record<string, unknown>>;
};

const [{ data }, ...cases] = readFileSync(
  join(packageFolder, 'test/testdata/scikit-learn/coefficients.jsonl'),
  'utf8',
)
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as unknown) as [{ data: Record<string, never> }, ...Case[]];

/** The square root of the loosest default duality gap, 1e-6. Errors are relative to the value, or to 0.1 near zero. */
const tolerance = 1e-3;

/** Infinite if the shapes differ. */
function measureError(actual: unknown, expected: unknown): number {
  if (typeof expected === 'number')
    return typeof actual === 'number'
      ? Math.abs(actual - expected) / Math.max(0.1, Math.abs(expected))
      : Infinity;
  const [found, list] = [actual as unknown[], expected as unknown[]];
  if (found.length !== list.length) return Infinity;
  return Math.max(...list.map((value, i) => measureError(found[i], value)));
}

for (const { estimator, params, X, y, weights, expected } of cases) {
  const inputs = [X, y, weights].filter(Boolean).join(', ');
  test(`${estimator} ${inspect(params)} matches scikit-learn (${inputs})`, async () => {
    const model = await new perpetuum[estimator]({ ...params, threads: 1 }).fit(
      data[X]!,
      data[y!]!,
      weights === null ? {} : { sampleWeight: data[weights]! },
    );
    assert.ok(model.summary.converged, `the gap is ${model.summary.gap}`);
    for (const [name, values] of Object.entries(expected)) {
      const actual: unknown = Reflect.get(model, name);
      const error = measureError(actual, values);
      assert.ok(
        error <= tolerance,
        `${name} is off by ${error}: ${String(actual)} for ${String(values)}`,
      );
    }
  });
}

test.after(() => perpetuum.close());
test.run();
