// Prints an explanation in a terminal of 60 columns or more.
//
//   feature          change   odds ratio       coefficient          feature  importance  partial dependence
//   last_login_days  10 more  × 1.8 (1.6 … 2)  0.059 ± 0.01          size        41% ± 3  ▁▁▁▄██  0.6 … 99.8
import { maxBy, minBy } from '../../base/lists.ts';
import { printable } from '../../base/printable.ts';
import type {
  ColumnExplanation,
  Explanation,
  RowExplanation,
} from '../../models/explain/explanation.ts';
import {
  formatContribution,
  describeImportance,
  formatImportance,
  isMultiplicative,
  formatQuality,
  formatScore,
  describeSubject,
  formatContributionWithMargin,
  formatWithMargin,
} from '../../models/explain/format.ts';
import { formatFittedTable, wrapText } from './results/text-layout.ts';
import { formatClusters } from './results/clusters.ts';
import { formatFactors } from './results/factors.ts';
import { formatSignificant } from '../../models/metrics/format.ts';

const bars = '▁▂▃▄▅▆▇█';

type Extent = readonly [least: number, most: number];

/** The lowest and the highest score of all columns: their curves share one scale. */
function computeExtent(columns: readonly ColumnExplanation[]): Extent {
  const scores = columns.flatMap(({ partialDependence }) =>
    partialDependence.map(({ score }) => score),
  );
  return [minBy(scores), maxBy(scores)];
}

function formatCurve({ partialDependence }: ColumnExplanation, [min, max]: Extent): string {
  const level = (score: number) =>
    max > min ? Math.round(((score - min) / (max - min)) * (bars.length - 1)) : 0;
  const line = partialDependence.map(({ score }) => bars[level(score)]).join('');
  const [first, last] = [partialDependence[0], partialDependence.at(-1)];
  return first === undefined || last === undefined
    ? ''
    : `${line}  ${printable(first.value)} … ${printable(last.value)}`;
}

/** A table of the effect of changing each column. `all` adds minor columns, and a line for each category. */
function formatEffects(explanation: Explanation, { width, all }: Layout): string {
  const { columns, unit, metric, subject = '' } = explanation;
  const what =
    unit === 'log odds' ? `the odds of ${printable(subject)}` : describeSubject(explanation);
  const shown = all ? columns : columns.filter(({ minor }) => minor !== true);
  if (shown.length === 0)
    return `${wrapText(`No feature has a notable effect on ${what}.`, width)}\n`;
  /** Optional cells: the coefficient in a wide terminal or with `all`, and the importance if rows have labels. */
  const lastCells = (coefficient: string, importance: string) => [
    ...(all || width >= 80 ? [coefficient] : []),
    ...(metric === undefined ? [] : [importance]),
  ];
  const rows = shown.flatMap((column) => {
    const { name, effect, coefficient, categories = [] } = column;
    const { change, scoreChange, margin } = effect ?? { change: '', scoreChange: 0 };
    const value = coefficient ?? scoreChange;
    const scaledMargin =
      !all || margin === undefined || scoreChange === 0
        ? undefined
        : (margin * value) / scoreChange;
    const line = [
      printable(name),
      printable(change),
      formatContributionWithMargin(unit, scoreChange, margin),
      ...lastCells(formatWithMargin(value, scaledMargin), formatImportance(column)),
    ];
    const categoryLines = categories.map(
      ({ value: category, coefficient: categoryCoefficient, margin: categoryMargin }) => {
        const cells = lastCells(formatWithMargin(categoryCoefficient, categoryMargin), '');
        return [
          '',
          printable(category),
          formatContributionWithMargin(unit, categoryCoefficient, categoryMargin),
          ...cells,
        ];
      },
    );
    return all ? [line, ...categoryLines] : [line];
  });
  const hasMargins = shown.some(({ effect }) => effect?.margin !== undefined);
  const factor = `${unit === 'log odds' ? 'odds ratio' : 'mean ratio'}${hasMargins ? ' (95% CI)' : ''}`;
  const effectHeader = isMultiplicative(unit) ? factor : 'effect';
  const head = ['feature', 'change', effectHeader, ...lastCells('coefficient', 'importance')];
  const table = formatFittedTable([head, ...rows], { width, leftAligned: new Set([0, 1]) });
  return `${wrapText(`Feature effects on ${what}`, width)}\n\n${table}`;
}

function formatCurves(explanation: Explanation, { width }: Layout): string {
  const { columns, unit } = explanation;
  const extent = computeExtent(columns);
  const rows = columns.map((column) => [
    printable(column.name),
    formatImportance(column),
    formatCurve(column, extent),
  ]);
  const [min, max] = extent.map((x) =>
    formatScore(unit, x, (extent[1] - extent[0]) / 10 || Infinity),
  );
  const range = `from ${min} (▁) to ${max} (█)`;
  const intro = `Feature importance, and partial dependence of ${describeSubject(explanation)} ${range}`;
  const head = ['feature', 'importance', 'partial dependence'];
  const leftAligned = new Set([0, head.length - 1]);
  return `${wrapText(intro, width)}\n\n${formatFittedTable([head, ...rows], { width, leftAligned })}`;
}

function formatRow(
  { number, prediction, baseValue, score, shapValues }: RowExplanation,
  explanation: Explanation,
  { width }: Layout,
): string {
  const { unit, resolution } = explanation;
  const scoreLabel = formatScore(unit, score, resolution);
  const outcome =
    unit === 'number'
      ? scoreLabel
      : `${printable(prediction)}; ${describeSubject(explanation)} is ${scoreLabel}`;
  const head = `Row ${number}: predicted ${outcome} (base value ${formatScore(unit, baseValue, resolution)}).${shapValues.length === 0 ? '' : ' SHAP values:'}`;
  const rows = shapValues
    .slice(0, 20)
    .map(({ name, featureValue, value }) => [
      formatContribution(unit, value),
      printable(name),
      printable(featureValue),
    ]);
  const table =
    rows.length === 0
      ? ''
      : `\n${formatFittedTable(rows, { width, leftAligned: new Set([1, 2]) })}`;
  return `\n${wrapText(head, width)}\n${table}`;
}

/** Notes below a table. */
function formatNotes(explanation: Explanation, { width, all }: Layout): string {
  const { columns, intercept, unit, baseValue = 0, resolution } = explanation;
  const minor = columns.filter((column) => column.minor === true && column.effect !== undefined);
  const names = minor.map(({ name }) => printable(name));
  const quality = formatQuality(explanation);
  const notes = [
    !all && names.length > 0 && `Negligible effect: ${names.join(', ')}.`,
    intercept !== undefined &&
      `Intercept ${formatSignificant(intercept, resolution)}; mean prediction ${formatScore(unit, baseValue, resolution)}.`,
    quality !== undefined && `${quality} ${describeImportance(explanation)}`,
  ].filter((note) => note !== false);
  return notes.length === 0 ? '' : `\n${wrapText(notes.join('\n'), width)}\n`;
}

/** `all`: shows everything, not only the important parts. */
export type Layout = { readonly width: number; readonly all: boolean };

function formatMain(explanation: Explanation, layout: Layout): string {
  const { columns, clusters, factors, score: heading } = explanation;
  if (clusters !== undefined) return formatClusters(clusters, layout);
  if (factors !== undefined) return formatFactors(factors, { ...layout, heading });
  if (columns.length === 0) return 'No feature has any effect: the model predicts a constant.\n';
  const hasEffects = columns.some(({ effect }) => effect !== undefined);
  const table = (hasEffects ? formatEffects : formatCurves)(explanation, layout);
  return table + formatNotes(explanation, layout);
}

export function formatExplanation(explanation: Explanation, layout: Layout): string {
  const { row, rules } = explanation;
  if (rules !== undefined) return rules;
  const rowPart = row === undefined ? '' : formatRow(row, explanation, layout);
  return formatMain(explanation, layout) + rowPart;
}
