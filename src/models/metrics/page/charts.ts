// Charts of an evaluated model, as SVG.
import { element, framed, plotOf, type Point } from '../../../base/chart/frame.ts';
import { linear, type Scale } from '../../../base/chart/scale.ts';
import type { Bin, ClassCurves, Errors, NumberCurves } from '../curves.ts';
import type { OneClass } from '../report.ts';
import { countText, percent, short } from '../words.ts';

const shares: Scale = {
  from: 0,
  to: 1,
  place: (value) => value,
  ticks: [0, 0.2, 0.4, 0.6, 0.8, 1].map((place) => {
    return { place, text: `${Math.round(100 * place)} %` };
  }),
};

/** The results at the model's own threshold, which both curves mark with a dot. */
type Decided = Pick<OneClass, 'rows' | 'said' | 'right' | 'auc' | 'averagePrecision'>;

/** `known`: number of rows of all classes. */
export function rocChart({ roc }: ClassCurves, one: Decided, known: number): string {
  const { rows, said, right, auc } = one;
  const now: Point = [(said - right) / (known - rows), right / rows];
  const panel = {
    title: `ROC curve${auc === null ? '' : `, area ${auc.toFixed(3)}`}`,
    x: { label: 'false alarms among the others', scale: shares },
    y: { label: 'found (recall)', scale: shares },
    says: `the ROC curve; as the model decides, ${percent(now[1])} found with ${percent(now[0])} false alarms`,
  };
  const plot = plotOf(panel);
  return framed(
    panel,
    plot.line('level', [0, 0], [1, 1]) + plot.path('line', roc) + plot.dots('now', [now], 5),
  );
}

export function precisionChart({ precision }: ClassCurves, one: Decided, known: number): string {
  const { rows, said, right, averagePrecision: average } = one;
  const now: readonly Point[] = said === 0 ? [] : [[right / rows, right / said]];
  const [first] = precision;
  const all: readonly Point[] = first === undefined ? [] : [[0, first[1]], ...precision];
  const panel = {
    title: `Precision and recall${average === null ? '' : `, average ${average.toFixed(3)}`}`,
    x: { label: 'found (recall)', scale: shares },
    y: { label: 'right when said (precision)', scale: shares },
    says: 'the precision–recall curve',
  };
  const plot = plotOf(panel);
  const guess = plot.line('level', [0, rows / known], [1, rows / known]);
  return framed(panel, guess + plot.path('line', all) + plot.dots('now', now, 5));
}

/** The bars below the curve show the number of rows in each bin. */
export function calibrationChart(bins: readonly Bin[]): string {
  const says = bins.map(({ rows, predicted, found }) => {
    return `${percent(predicted)} predicted, ${percent(found)} found in ${countText(rows)} rows`;
  });
  const panel = {
    title: 'Calibration: predicted and real shares',
    x: { label: 'predicted probability; bars: rows', scale: shares },
    y: { label: 'share that really is of the class', scale: shares },
    says: says.join('; '),
  };
  const plot = plotOf(panel);
  const most = Math.max(...bins.map(({ rows }) => rows));
  const bars = bins.map(({ from, to, rows }) => {
    const [x, end] = [plot.across(from) + 1, plot.across(to) - 1];
    const y = plot.up((0.2 * rows) / most);
    return element('rect', { class: 'few', x, y, width: end - x, height: plot.up(0) - y });
  });
  const points = bins.map(({ predicted, found }): Point => [predicted, found]);
  const curve = plot.path('line', points) + plot.dots('now', points, 3.5);
  return framed(panel, bars.join('') + plot.line('level', [0, 0], [1, 1]) + curve);
}

export function numbersChart({ points }: NumberCurves): string {
  const all = points.flat().filter(Number.isFinite);
  const scale = linear({ from: Math.min(...all), to: Math.max(...all) });
  const panel = {
    title: 'Predicted against true',
    x: { label: 'true number', scale },
    y: { label: 'predicted', scale },
    says: `${points.length} rows; on the line a prediction is right`,
  };
  const plot = plotOf(panel);
  const exact = plot.line('level', [scale.from, scale.from], [scale.to, scale.to]);
  return framed(panel, exact + plot.dots('row', points, 3));
}

/** For each decile, a line from the 10th to the 90th percentile of the errors, with a dot at the median. */
export function errorsChart(errors: readonly Errors[]): string {
  const ends = errors.flatMap(({ low, high }) => [low, high]);
  const place = (i: number) => (i + 0.5) / errors.length;
  const every = Math.ceil(errors.length / 5);
  const x: Scale = {
    from: 0,
    to: errors.length,
    place,
    ticks: errors.flatMap(({ from }, i) => {
      return i % every === 0 ? [{ place: place(i), text: short(from) }] : [];
    }),
  };
  const says = errors.map(
    ({ from, to, middle }) => `${short(middle)} from ${short(from)} to ${short(to)}`,
  );
  const panel = {
    title: 'Errors by the size of the true number',
    x: { label: 'true number, in ten groups of equal size', scale: x },
    y: {
      label: 'predicted minus true; a line holds 8 of 10 rows',
      scale: linear({ from: Math.min(0, ...ends), to: Math.max(0, ...ends) }),
    },
    says: says.join('; '),
  };
  const plot = plotOf(panel);
  const bars = errors.map(({ low, middle, high }, i) => {
    return plot.line('reach', [i, low], [i, high]) + plot.dots('now', [[i, middle]], 4);
  });
  // The deciles are centred on whole numbers, so the zero line extends by 0.5 to reach the edges.
  const none = plot.line('level', [-0.5, 0], [errors.length - 0.5, 0]);
  return framed(panel, none + bars.join(''));
}
