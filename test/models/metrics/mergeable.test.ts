// Metrics that are merged from parts of the rows equal those of the report on all rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { computeStoppingScore } from '../../../src/models/core/holdout/holdout.ts';
import {
  createMergeableMetric,
  mergeTotals,
  type MergeableName,
  type ScoreVisitor,
} from '../../../src/models/metrics/mergeable.ts';

type Row = { readonly label: number; readonly scores: readonly number[]; readonly weight: number };

/** Scores that favour the label, and differ by about `spread`. Of more than two classes, the last has no rows. */
function drawRows(classes: number, spread: number, maxWeight = 1): readonly Row[] {
  const prng = createPrng(classes);
  return upTo(2000).map((row) => {
    const label = prng.below(Math.max(2, classes - 1));
    const score = (k: number) => 3 + spread * (prng.uniform() + (k === label ? 0.3 : 0));
    return { label, scores: upTo(Math.max(1, classes)).map(score), weight: 1 + (row % maxWeight) };
  });
}

function evaluateInParts(name: MergeableName, classes: number, rows: readonly Row[]): number {
  const metric = createMergeableMetric(name, { classes, positive: 0 });
  const parts = [rows.slice(0, 300), [], rows.slice(300)].map(
    (part): ScoreVisitor =>
      (visit) =>
        part.forEach(({ label, scores, weight }) =>
          visit(label, Float64Array.from(scores), weight),
        ),
  );
  const totals = mergeTotals(parts.map((part) => metric.total(part)));
  const counts = new Int32Array(metric.cells);
  for (const part of parts) metric.count(part, totals, counts);
  return metric.finish(totals, counts);
}

function evaluateByReport(name: string, classes: number, rows: readonly Row[]): number {
  const labels = rows.map(({ label }) => label);
  const score = computeStoppingScore(
    { classes: upTo(classes).map(String), wanted: '0' },
    classes > 0 ? Int32Array.from(labels) : Float32Array.from(labels),
    {
      name,
      scores: (row) => rows[row]!.scores,
      weights: Float64Array.from(rows, ({ weight }) => weight),
    },
  );
  return Math.abs(score);
}

const cases: readonly (readonly [MergeableName, classes: number[], tolerance: number])[] = [
  ['rmse', [0], 1e-12],
  ['meanAbsoluteError', [0], 1e-12],
  ['accuracy', [2, 5], 0],
  ['balancedAccuracy', [2, 5], 0],
  ['macroF1', [2, 5], 0],
  ['logLoss', [2, 5], 1e-7],
  ['brier', [2, 5], 1e-7],
  ['auc', [2, 5], 2e-5],
  ['averagePrecision', [2, 5], 1e-4],
];

for (const [name, classCounts, tolerance] of cases) {
  test(`${name} merged from partitions matches the full report`, () => {
    for (const classes of classCounts) {
      const weighted = drawRows(classes, 1, 7);
      const difference =
        evaluateInParts(name, classes, weighted) - evaluateByReport(name, classes, weighted);
      // The report normalizes the weights, which rounds them.
      assert.ok(
        Math.abs(difference) <= tolerance + 2000 * Number.EPSILON,
        `weighted: ${difference}`,
      );
      for (const spread of [0, 0.01, 30]) {
        const rows = drawRows(classes, spread);
        const error = evaluateInParts(name, classes, rows) - evaluateByReport(name, classes, rows);
        assert.ok(Math.abs(error) <= tolerance, `${classes} classes, spread ${spread}: ${error}`);
      }
    }
  });
}

test('AUC is undefined for a single class', () => {
  const rows = drawRows(2, 1).filter(({ label }) => label === 0);
  assert.ok(Number.isNaN(evaluateInParts('auc', 2, rows)));
});

test.run();
