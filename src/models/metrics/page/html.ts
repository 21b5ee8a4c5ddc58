// The evaluation of a model as a page: the summary of the terminal, the confusion matrix, and curves.
import { pageFile, tableOf, type Cell } from '../../../base/page/document.ts';
import { escaped } from '../../../base/page/escaped.ts';
import { printable } from '../../../base/printable.ts';
import type { Bin, ClassCurves, NumberCurves } from '../curves.ts';
import type { ClassReport, NumberReport, OneClass } from '../report.ts';
import {
  countText,
  errorRows,
  findsText,
  headline,
  nameOf,
  percent,
  scoresText,
  short,
  intervalText,
  squaresText,
  unbroken,
  unknownText,
} from '../words.ts';
import { calibrationChart, errorsChart, numbersChart, precisionChart, rocChart } from './charts.ts';
import { text as script } from './client.ts?page';
import { text as style } from './style.css?page';

type JudgedPage = {
  /** Text that names the model and the files. */
  readonly about: string;
  readonly command?: string | undefined;
} & (
  | { readonly report: ClassReport; readonly curves: readonly ClassCurves[] }
  | { readonly report: NumberReport; readonly curves: NumberCurves }
);

/** Maximum number of classes for a confusion matrix. With more, the most frequent mistakes are listed. */
const matrixMax = 20;
const classesMax = 100;

const shown = (text: string) => escaped(unbroken(text));

/** Confusion matrix: rows are true classes, columns predicted ones. Darker cells hold a larger share of their row. */
function confusionPart({ classes, confusion, mistakes }: ClassReport): string {
  const names = classes.map(nameOf);
  if (confusion === undefined || classes.length > matrixMax) {
    if (mistakes.length === 0) return '';
    const rows = mistakes.map(({ from, to, rows: count }) => [
      names[from]!,
      names[to]!,
      countText(count),
    ]);
    const heads = ['really', 'said', 'rows'];
    return `<section><h2>Most frequent mistakes</h2>${tableOf('Mistakes', heads, rows)}</section>`;
  }
  const rows = confusion.map((counts, from): readonly Cell[] => {
    const all = counts.reduce((sum, count) => sum + count, 0);
    const cells = counts.map((count, to): Cell => {
      const fifth = Math.ceil((5 * count) / Math.max(1, all));
      return { text: countText(count), mark: `${from === to ? 'right' : 'wrong'} of${fifth}` };
    });
    return [`really ${names[from]}`, ...cells];
  });
  const heads = ['', ...names.map((name) => `said ${name}`)];
  return `<section><h2>What was said</h2>${tableOf('What was said', heads, rows)}
<p class="note">Lines are true classes, columns are predicted ones. A darker cell holds a larger share of its line.</p></section>`;
}

function classesPart(report: ClassReport): string {
  const present = report.classes.filter(({ rows, said }) => rows + said > 0);
  const largest = [...present].sort((a, b) => b.rows - a.rows).slice(0, classesMax);
  const rows = largest.map((one) => [
    nameOf(one),
    countText(one.rows),
    percent(one.recall),
    percent(one.precision),
    one.f1 === null ? '-' : one.f1.toFixed(3),
  ]);
  const said = scoresText(report);
  const sentence = said === '' ? '' : `${said[0]!.toUpperCase()}${said.slice(1)}.`;
  const rest = present.length - largest.length;
  const more = rest > 0 ? ` ${countText(rest)} smaller classes are left out.` : '';
  const heads = ['class', 'rows', 'found (recall)', 'right when said (precision)', 'F1'];
  return `<section><h2>Class by class</h2>${tableOf('Class by class', heads, rows)}
<p class="note">${escaped(sentence)}${more}</p></section>`;
}

function binsTable(bins: readonly Bin[]): string {
  const rows = bins.map((bin) => [
    `${Math.round(100 * bin.from)} to ${Math.round(100 * bin.to)} %`,
    countText(bin.rows),
    percent(bin.predicted),
    percent(bin.found),
  ]);
  const heads = ['probability', 'rows', 'predicted on average', 'really so'];
  return `<details><summary>Probabilities as a table</summary>${tableOf('Probabilities', heads, rows)}</details>`;
}

function curvesPart(report: ClassReport, curves: readonly ClassCurves[]): string {
  if (curves.length === 0) return '';
  const { classes, rows: all, unknown } = report;
  const { wanted = curves[0]!.label } = report;
  const options = curves.map(({ label }, i) => {
    const selected = label === wanted ? ' selected' : '';
    return `<option value="${i}"${selected}>${escaped(printable(label))}</option>`;
  });
  const parts = curves.map((own, i) => {
    const one = classes.find(({ label }) => label === own.label) as OneClass;
    const { calibration = [] } = own;
    const charts = [rocChart(own, one, all - unknown), precisionChart(own, one, all - unknown)];
    if (calibration.length > 0) charts.push(calibrationChart(calibration));
    return `<div class="curves" id="class-${i}"${own.label === wanted ? '' : ' hidden'}>
<div class="charts">${charts.join('\n')}</div>${calibration.length > 0 ? binsTable(calibration) : ''}</div>`;
  });
  const rest = classes.length - curves.length;
  const some = rest > 0 ? ` The ${curves.length} largest classes have curves.` : '';
  return `<section><h2><label for="class">How well it tells</label>
<select id="class" autocomplete="off">${options.join('')}</select> from the others</h2>
${parts.join('\n')}
<p class="note">The dot is where the model decides; dashed lines are a plain guess, or exact
probabilities.${some}</p></section>`;
}

function numbersPart(report: NumberReport, curves: NumberCurves): string {
  const half = `Half of the rows are off by less than ${short(report.medianAbsoluteError)}.`;
  const heads = ['true number', 'rows', 'off by', 'too high or low'];
  return `<section><h2>Where it errs</h2>
<div class="charts">${numbersChart(curves)}${errorsChart(curves.errors)}</div></section>
<section><h2>By the size of the true number</h2>${tableOf('Errors', heads, errorRows(report))}
<p class="note">${half} ${squaresText(report)} ${intervalText(report) ?? ''}</p></section>`;
}

/** @returns text of an HTML file */
export function judgedPage({ about, command, ...judged }: JudgedPage): string {
  const { report } = judged;
  const [found, guess] = headline(report);
  const finds = report.kind === 'classes' ? findsText(report) : undefined;
  const unknown = report.kind === 'classes' ? unknownText(report) : undefined;
  const parts =
    judged.report.kind === 'classes'
      ? `<div class="tables">${confusionPart(judged.report)}${classesPart(judged.report)}</div>
${curvesPart(judged.report, judged.curves as readonly ClassCurves[])}`
      : numbersPart(judged.report, judged.curves as NumberCurves);
  const body = `<header><p class="about">${escaped(about)}</p>
<h1>${shown(found)}</h1>
<p class="guess">A plain guess, ${shown(guess)}.</p>
${finds === undefined ? '' : `<p class="finds">${shown(finds)}</p>`}${unknown === undefined ? '' : `<p>${unknown}</p>`}</header>
<main>
${parts}
</main>`;
  return pageFile({ title: found, style, script, body, command });
}
