// Prints the evaluation of a model in a terminal of 60 columns or more.
//
//   Right for 73.1 % (± 3.2 %) of 800 rows held back; always saying "no": 67.6 %
//
//                said no  said yes
//   really no        483        58
//   really yes       157       102
import { tableText } from '../../../base/format.ts';
import { printable } from '../../../base/printable.ts';
import type { ClassReport, NumberReport, Report } from '../../../models/metrics/report.ts';
import {
  countText,
  errorRows,
  findsText,
  headline,
  intervalText,
  nameOf,
  percent,
  rowsText,
  scoresText,
  short,
  squaresText,
  unknownText,
} from '../../../models/metrics/words.ts';
import type { TargetEvaluation } from '../../../models/core/evaluate.ts';
import { wrapped } from './aligned.ts';

/** Confusion matrix: true classes by predicted ones; undefined if it is too wide. */
function confusionText({ classes, confusion }: ClassReport, width: number): string | undefined {
  if (confusion === undefined || classes.length > 10) return undefined;
  const names = classes.map(nameOf);
  const rows = [
    ['', ...names.map((name) => `said ${name}`)],
    ...confusion.map((counts, i) => [`really ${names[i]}`, ...counts.map(countText)]),
  ];
  const text = tableText(rows);
  return text.indexOf('\n') <= width ? text : undefined;
}

const classesShown = 20;

function classesText({ classes }: ClassReport): string {
  const present = classes.filter(({ rows, said }) => rows + said > 0);
  const shown = [...present].sort((a, b) => b.rows - a.rows).slice(0, classesShown);
  const rows = shown.map((one) => [
    nameOf(one),
    countText(one.rows),
    percent(one.precision),
    percent(one.recall),
    one.f1 === null ? '-' : one.f1.toFixed(3),
  ]);
  const more =
    present.length > shown.length
      ? `  and ${countText(present.length - shown.length)} smaller classes\n`
      : '';
  return tableText([['class', 'rows', 'precision', 'recall', 'F1'], ...rows]) + more;
}

function numbersText(report: NumberReport, details: boolean): string {
  const half = `Half of them are off by less than ${short(report.medianAbsoluteError)}.`;
  const ranges = intervalText(report);
  const head = `${half} ${squaresText(report)}\n${ranges ? `${ranges}\n` : ''}`;
  const rows = errorRows(report);
  if (!details || rows.length < 2) return head;
  return `${head}\n${tableText([['true value', 'rows', 'off by', 'too high or low'], ...rows])}`;
}

/** `which`: a phrase that says which rows were evaluated. */
type Look = { readonly width: number; readonly details: boolean; readonly which?: string };

/** The whole evaluation; without `details` a few lines. */
export function reportText(report: Report, { width, which, details }: Look): string {
  const head = `${wrapped(headline(report, which).join('; '), width)}\n\n`;
  if (report.kind === 'numbers') return head + wrapped(numbersText(report, details), width);
  const matrix = confusionText(report, width);
  const finds = findsText(report);
  const parts = [
    matrix,
    finds && `${wrapped(finds, width)}\n`,
    details || matrix === undefined ? classesText(report) : undefined,
    details ? `${wrapped(scoresText(report), width)}\n` : undefined,
  ].filter((part) => part !== undefined && part !== '\n');
  const unknown = unknownText(report);
  return head + parts.join('\n') + (unknown === undefined ? '' : `\n${unknown}\n`);
}

/** The model's main metric, and the same metric for a plain guess. */
function scoresOf(report: Report): readonly [found: string, guess: string] {
  if (report.kind === 'classes') {
    return [`right ${percent(report.accuracy)}`, `right ${percent(report.guess.accuracy)}`];
  }
  const { loss, meanAbsoluteError, guess } = report;
  if (loss !== undefined) return [`loss ${short(loss.value)}`, `loss ${short(loss.guess)}`];
  return [`off by ${short(meanAbsoluteError)}`, `off by ${short(guess.meanAbsoluteError)}`];
}

/**
 * How well several columns are predicted, each beside a plain guess:
 *
 *     column      it is         a plain guess
 *     price       off by 3.2    off by 10.1
 *     furnished   right 81.2 %  right 67.6 %
 */
export function targetsText(targets: readonly TargetEvaluation[], look: Look): string {
  const judged = targets.flatMap(({ name, report }) => (report ? [{ name, report }] : []));
  const rows = judged.map(({ name, report }) => [printable(name), ...scoresOf(report)]);
  const left = new Set([0, 1, 2]);
  const which = look.which === undefined ? '' : ` ${look.which}`;
  const head = `On ${rowsText(judged[0]?.report.rows ?? 0)}${which}:\n\n`;
  const table = tableText([['column', 'it is', 'a plain guess'], ...rows], left);
  if (!look.details) return head + table;
  const { width } = look;
  const each = judged.map(
    ({ name, report }) => `\n${printable(name)}\n\n${reportText(report, { width, details: true })}`,
  );
  return head + table + each.join('');
}
