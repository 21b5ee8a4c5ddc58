// Charts of an evaluated model, as SVG.
import { maxBy, minBy } from '../../../base/lists.ts';
import { element, renderChart, createPlot, type Point } from '../../../base/chart/frame.ts';
import { linearScale, type Scale } from '../../../base/chart/scale.ts';
import type { CalibrationBin, ClassCurves, DecileErrors, NumberCurves } from '../curves.ts';
import type { ClassMetrics } from '../report.ts';
import { formatCount, formatShare, formatSignificant } from '../format.ts';

const percentScale: Scale = {
  from: 0,
  to: 1,
  toFraction: (value) => value,
  ticks: [0, 0.2, 0.4, 0.6, 0.8, 1].map((position) => {
    return { position, text: `${Math.round(100 * position)}%` };
  }),
};

/** The results at the model's own threshold, which both curves mark with a dot. */
type ThresholdResult = Pick<
  ClassMetrics,
  'support' | 'predicted' | 'truePositives' | 'auc' | 'averagePrecision'
>;

/** `totalRows`: number of rows of all classes. */
export function rocChart({ roc }: ClassCurves, result: ThresholdResult, totalRows: number): string {
  const { support, predicted, truePositives, auc } = result;
  const current: Point = [
    (predicted - truePositives) / (totalRows - support),
    truePositives / support,
  ];
  const panel = {
    title: `ROC curve${auc === null ? '' : `, AUC ${auc.toFixed(3)}`}`,
    x: { label: 'false positive rate', scale: percentScale },
    y: { label: 'true positive rate', scale: percentScale },
    description: `ROC curve; at the decision threshold, true positive rate ${formatShare(current[1])} and false positive rate ${formatShare(current[0])}`,
  };
  const plot = createPlot(panel);
  return renderChart(
    panel,
    plot.line('level', [0, 0], [1, 1]) + plot.path('line', roc) + plot.dots('now', [current], 5),
  );
}

export function precisionChart(
  { precision }: ClassCurves,
  result: ThresholdResult,
  totalRows: number,
): string {
  const { support, predicted, truePositives, averagePrecision: average } = result;
  const current: readonly Point[] =
    predicted === 0 ? [] : [[truePositives / support, truePositives / predicted]];
  const [first] = precision;
  const all: readonly Point[] = first === undefined ? [] : [[0, first[1]], ...precision];
  const panel = {
    title: `Precision–recall curve${average === null ? '' : `, AP ${average.toFixed(3)}`}`,
    x: { label: 'recall', scale: percentScale },
    y: { label: 'precision', scale: percentScale },
    description: 'the precision–recall curve',
  };
  const plot = createPlot(panel);
  const baseline = plot.line('level', [0, support / totalRows], [1, support / totalRows]);
  return renderChart(panel, baseline + plot.path('line', all) + plot.dots('now', current, 5));
}

/** The bars below the curve show the number of rows in each bin. */
export function calibrationChart(bins: readonly CalibrationBin[]): string {
  const descriptions = bins.map(({ rows, predicted, observed }) => {
    return `${formatShare(predicted)} predicted, ${formatShare(observed)} observed in ${formatCount(rows)} rows`;
  });
  const panel = {
    title: 'Calibration curve',
    x: { label: 'predicted probability (bars: row counts)', scale: percentScale },
    y: { label: 'observed frequency', scale: percentScale },
    description: descriptions.join('; '),
  };
  const plot = createPlot(panel);
  const maxRows = maxBy(bins, ({ rows }) => rows);
  const bars = bins.map(({ from, to, rows }) => {
    const [x, end] = [plot.toX(from) + 1, plot.toX(to) - 1];
    const y = plot.toY((0.2 * rows) / maxRows);
    return element('rect', { class: 'few', x, y, width: end - x, height: plot.toY(0) - y });
  });
  const points = bins.map(({ predicted, observed }): Point => [predicted, observed]);
  const curve = plot.path('line', points) + plot.dots('now', points, 3.5);
  return renderChart(panel, bars.join('') + plot.line('level', [0, 0], [1, 1]) + curve);
}

export function numbersChart({ points }: NumberCurves): string {
  const all = points.flat().filter(Number.isFinite);
  const scale = linearScale({ from: minBy(all), to: maxBy(all) });
  const panel = {
    title: 'Predicted vs. actual',
    x: { label: 'actual', scale },
    y: { label: 'predicted', scale },
    description: `${points.length} rows; the diagonal marks exact predictions`,
  };
  const plot = createPlot(panel);
  const exact = plot.line('level', [scale.from, scale.from], [scale.to, scale.to]);
  return renderChart(panel, exact + plot.dots('row', points, 3));
}

/** For each decile, a line from the 10th to the 90th percentile of the errors, with a dot at the median. */
export function errorsChart(errors: readonly DecileErrors[]): string {
  const ends = errors.flatMap(({ low, high }) => [low, high]);
  const toFraction = (i: number) => (i + 0.5) / errors.length;
  const every = Math.ceil(errors.length / 5);
  const x: Scale = {
    from: 0,
    to: errors.length,
    toFraction,
    ticks: errors.flatMap(({ from }, i) => {
      return i % every === 0 ? [{ position: toFraction(i), text: formatSignificant(from) }] : [];
    }),
  };
  const descriptions = errors.map(
    ({ from, to, median }) =>
      `${formatSignificant(median)} from ${formatSignificant(from)} to ${formatSignificant(to)}`,
  );
  const panel = {
    title: 'Error by decile of the target',
    x: { label: 'actual value, by decile', scale: x },
    y: {
      label: 'predicted − actual',
      scale: linearScale({ from: Math.min(0, minBy(ends)), to: Math.max(0, maxBy(ends)) }),
    },
    description: descriptions.join('; '),
  };
  const plot = createPlot(panel);
  const bars = errors.map(({ low, median, high }, i) => {
    return plot.line('reach', [i, low], [i, high]) + plot.dots('now', [[i, median]], 4);
  });
  // The deciles are centred on whole numbers, so the zero line extends by 0.5 to reach the edges.
  const none = plot.line('level', [-0.5, 0], [errors.length - 0.5, 0]);
  return renderChart(panel, none + bars.join(''));
}
