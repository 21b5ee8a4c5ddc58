// Prints an explanation in a terminal of 60 columns or more.
//
//   column           change   odds              coefficient          column  importance  by its value
//   last_login_days  10 more  × 1.8 (1.6 … 2)  0.059 ± 0.01          size      41 ± 3 %  ▁▁▁▄██  0.6 … 99.8
import { printable } from '../../base/printable.ts';
import type {
  ColumnExplained,
  Explanation,
  RowExplained,
} from '../../models/explain/explanation.ts';
import {
  addsText,
  importanceNote,
  importanceText,
  isFactor,
  qualityText,
  scoreText,
  subjectText,
  sureAddsText,
  sureText,
} from '../../models/explain/words.ts';
import { fittedText, wrapped } from './results/aligned.ts';
import { clustersText } from './results/clusters.ts';
import { factorsText } from './results/factors.ts';
import { short } from '../../models/metrics/words.ts';

const bars = '▁▂▃▄▅▆▇█';

type Extent = readonly [least: number, most: number];

/** The lowest and the highest score of all columns: their curves share one scale. */
function extentOf(columns: readonly ColumnExplained[]): Extent {
  const scores = columns.flatMap(({ curve }) => curve.map(({ score }) => score));
  return [Math.min(...scores), Math.max(...scores)];
}

function curveText({ curve }: ColumnExplained, [least, most]: Extent): string {
  const level = (score: number) =>
    most > least ? Math.round(((score - least) / (most - least)) * (bars.length - 1)) : 0;
  const line = curve.map(({ score }) => bars[level(score)]).join('');
  const [first, last] = [curve[0], curve.at(-1)];
  return first === undefined || last === undefined
    ? ''
    : `${line}  ${printable(first.at)} … ${printable(last.at)}`;
}

/** A table of the effect of changing each column. `all` adds minor columns, and a line for each category. */
function effectsText(explanation: Explanation, { width, all }: Layout): string {
  const { columns, unit, metric, subject = '' } = explanation;
  const what = unit === 'log odds' ? `the odds of ${printable(subject)}` : subjectText(explanation);
  const shown = all ? columns : columns.filter(({ minor }) => minor !== true);
  if (shown.length === 0) return `${wrapped(`No column changes ${what} much.`, width)}\n`;
  /** Optional cells: the coefficient in a wide terminal or with `all`, and the importance if rows have labels. */
  const lastCells = (coefficient: string, importance: string) => [
    ...(all || width >= 80 ? [coefficient] : []),
    ...(metric === undefined ? [] : [importance]),
  ];
  const rows = shown.flatMap((column) => {
    const { name, effect, coefficient, categories = [] } = column;
    const { change, adds, margin } = effect ?? { change: '', adds: 0 };
    const own = coefficient ?? adds;
    const sure = !all || margin === undefined || adds === 0 ? undefined : (margin * own) / adds;
    const line = [
      printable(name),
      printable(change),
      sureAddsText(unit, adds, margin),
      ...lastCells(sureText(own, sure), importanceText(column)),
    ];
    const each = categories.map(({ value, coefficient: one, margin: apart }) => {
      const cells = lastCells(sureText(one, apart), '');
      return ['', printable(value), sureAddsText(unit, one, apart), ...cells];
    });
    return all ? [line, ...each] : [line];
  });
  const isSure = shown.some(({ effect }) => effect?.margin !== undefined);
  const factor = `${unit === 'log odds' ? 'odds' : 'mean'}${isSure ? ' (95 %)' : ''}`;
  const does = isFactor(unit) ? factor : 'adds';
  const head = ['column', 'change', does, ...lastCells('coefficient', 'importance')];
  const table = fittedText([head, ...rows], { width, left: new Set([0, 1]) });
  return `${wrapped(`What changes ${what}`, width)}\n\n${table}`;
}

function curvesText(explanation: Explanation, { width }: Layout): string {
  const { columns, unit } = explanation;
  const extent = extentOf(columns);
  const rows = columns.map((column) => [
    printable(column.name),
    importanceText(column),
    curveText(column, extent),
  ]);
  const [least, most] = extent.map((x) =>
    scoreText(unit, x, (extent[1] - extent[0]) / 10 || Infinity),
  );
  const range = `from ${least} (▁) to ${most} (█)`;
  const intro = `How ${subjectText(explanation)} changes with each column alone: ${range}.`;
  const head = ['column', 'importance', 'by its value'];
  const left = new Set([0, head.length - 1]);
  return `${wrapped(intro, width)}\n\n${fittedText([head, ...rows], { width, left })}`;
}

function rowText(
  { number, prediction, mean, score, parts }: RowExplained,
  { unit, subject = '', resolution }: Explanation,
  { width }: Layout,
): string {
  const own = scoreText(unit, score, resolution);
  const says =
    unit === 'number' ? own : `${printable(prediction)}. For ${printable(subject)} it has ${own}`;
  const head = `Row ${number}: ${says}, where a mean row has ${scoreText(unit, mean, resolution)}.`;
  const rows = parts
    .slice(0, 20)
    .map(({ name, cell, adds }) => [addsText(unit, adds), printable(name), printable(cell)]);
  const table = rows.length === 0 ? '' : `\n${fittedText(rows, { width, left: new Set([1, 2]) })}`;
  return `\n${wrapped(head, width)}\n${table}`;
}

/** Notes below a table. */
function notesText(explanation: Explanation, { width, all }: Layout): string {
  const { columns, intercept, unit, mean = 0, resolution } = explanation;
  const minor = columns.filter((column) => column.minor === true && column.effect !== undefined);
  const names = minor.map(({ name }) => printable(name));
  const quality = qualityText(explanation);
  const notes = [
    !all && names.length > 0 && `Hardly matter: ${names.join(', ')}.`,
    intercept !== undefined &&
      `Intercept ${short(intercept, resolution)}; rows have ${scoreText(unit, mean, resolution)} on average.`,
    quality !== undefined && `${quality} ${importanceNote}`,
  ].filter((note) => note !== false);
  return notes.length === 0 ? '' : `\n${wrapped(notes.join('\n'), width)}\n`;
}

/** `all`: shows everything, not only the important parts. */
export type Layout = { readonly width: number; readonly all: boolean };

function mainText(explanation: Explanation, layout: Layout): string {
  const { columns, clusters, factors, score: what } = explanation;
  if (clusters !== undefined) return clustersText(clusters, layout);
  if (factors !== undefined) return factorsText(factors, { ...layout, what });
  if (columns.length === 0) return 'No column decides: the model says the same of all rows.\n';
  const hasEffects = columns.some(({ effect }) => effect !== undefined);
  const table = (hasEffects ? effectsText : curvesText)(explanation, layout);
  return table + notesText(explanation, layout);
}

export function explanationText(explanation: Explanation, layout: Layout): string {
  const { row } = explanation;
  const own = row === undefined ? '' : rowText(row, explanation, layout);
  return mainText(explanation, layout) + own;
}
