// The report as one HTML file without external parts: it can be sent, archived and printed.
import { isError } from '../../base/built-ins.ts';
import { lastItem } from '../../base/assert.ts';
import { lineKey } from '../../base/chart/frame.ts';
import { quoteForShell } from '../../base/format.ts';
import { renderHtmlPage } from '../../base/page/document.ts';
import { escapeHtml } from '../../base/page/escape-html.ts';
import type { Drawing, Figure } from './figure.ts';
import type { Run } from './run.ts';
import { text as style } from './style.css?page';

/** A figure with its drawing, or with the reason why there is none. */
export type FigureResult = { readonly figure: Figure; readonly drawn: Drawing | Error };

type PageInfo = {
  /** The command that makes the page. */
  readonly command: string;
  /** Processor, cores, system and Node.js. */
  readonly machine: string;
  readonly seconds: number;
  /** Number of finished runs, out of `runs`. */
  readonly done: number;
  readonly runs: number;
};

/** CSS class of each outcome. */
const outcomeClasses = { shown: 'yes', 'not shown': 'no', 'no data': 'open' } as const;
type Outcome = keyof typeof outcomeClasses;

function classifyOutcome({ drawn }: FigureResult): Outcome {
  if (isError(drawn)) return 'no data';
  return drawn.holds ? 'shown' : 'not shown';
}

/** A figure's finding as text. If the finding contradicts the claim, the text says so first. */
export function formatFinding({ drawn, figure }: FigureResult): string {
  if (isError(drawn)) return `No data: ${figure.claim}`;
  const { finding, holds } = drawn;
  if (holds) return finding;
  return `Not shown: ${finding.charAt(0).toLowerCase()}${finding.slice(1)}`;
}

function chip(result: FigureResult): string {
  const outcome = classifyOutcome(result);
  return `<span class="chip ${outcomeClasses[outcome]}">${outcome}</span>`;
}

/** Makes paths of the package's examples relative to the package. */
const portable = (word: string) =>
  word.replace(/^.*[\\/](?=(examples[\\/]data|build[\\/]examples)[\\/])/, '');
const portableWords = (text: string) =>
  text.replace(/(?<=^|\s)\S*[\\/](?=(examples[\\/]data|build[\\/]examples)[\\/])/g, '');

/** A run's command as HTML. It wraps only between options, and always breaks after `--`. */
function renderCommand({ args }: Run): string {
  const words = args.map((word) => quoteForShell(portable(word)));
  const parts = words.reduce<string[][]>(
    (all, word) => {
      const isNext = word.startsWith('--') && word !== '--';
      if (isNext || lastItem(all).at(-1) === '--') all.push([word]);
      else lastItem(all).push(word);
      return all;
    },
    [['perpetuum']],
  );
  const text = (part: readonly string[]) => {
    const html = escapeHtml(part.join(' '));
    return part.at(-1) === '--' ? `<span>${html} \\</span>\n` : `<span>${html}</span> `;
  };
  return `<pre>${parts.map(text).join('')}</pre>`;
}

function renderCharts({ charts }: Drawing): string {
  const keys = new Map(charts.flatMap((chart) => chart.keys.map((key) => [key.name, key])));
  const items = Array.from(keys.values(), ({ name, look, mark }) => {
    const sign = mark === 'bar' ? `<i class="key look${look}"></i>` : lineKey(`look${look}`);
    return `<li>${sign}${escapeHtml(name)}</li>`;
  });
  const drawings = charts.map(({ svg }) => svg).join('');
  return `<ul class="legend">${items.join('')}</ul><div class="charts">${drawings}</div>`;
}

function renderFigure(result: FigureResult): string {
  const { figure, drawn } = result;
  const { id, claim, rule, measure, method, varied, runs } = figure;
  const failed = isError(drawn);
  const alone = !failed && drawn.charts.length === 1 ? ' class="alone"' : '';
  const text = (className: string, words: string) =>
    `<p class="${className}">${escapeHtml(words)}</p>`;
  return `<figure id="${id}"${alone}>
<h2>${escapeHtml(formatFinding(result))}</h2>
<p class="claim">${chip(result)} <span class="chip">${measure}</span> ${escapeHtml(claim)}</p>
<div class="drawing">${failed ? text('failure', portableWords(drawn.message)) : renderCharts(drawn)}</div>
<figcaption>
${failed ? '' : text('detail', drawn.detail)}
${text('method', `${method} The claim counts as shown if ${rule}.`)}
${renderCommand(runs[0]!)}
${text('method', `${runs.length} runs: ${varied}.`)}
</figcaption>
</figure>`;
}

const contents = (all: readonly FigureResult[]) =>
  all
    .map((result) => {
      const finding = escapeHtml(formatFinding(result));
      return `<li>${chip(result)} <a href="#${result.figure.id}">${finding}</a></li>`;
    })
    .join('\n');

/** `6 shown, 1 not shown`. */
export function formatOutcomeCounts(all: readonly FigureResult[]): string {
  const counts = (Object.keys(outcomeClasses) as Outcome[]).flatMap((outcome) => {
    const count = all.filter((result) => classifyOutcome(result) === outcome).length;
    return count === 0 ? [] : [`${count} ${outcome}`];
  });
  return counts.join(', ');
}

export function reportPage(
  all: readonly FigureResult[],
  { command, machine, seconds, done, runs }: PageInfo,
): string {
  const minutes =
    seconds < 90 ? `${Math.round(seconds)} seconds` : `${(seconds / 60).toFixed(1)} minutes`;
  const decided =
    done < runs
      ? `${done} of ${runs} runs on this machine, which were stopped`
      : `${runs} runs on this machine`;
  const body = `<header>
<h1>Stale reads and scheduled updates, measured</h1>
<p class="lead">The claims of the Petuum papers, tested with ${decided}: ${formatOutcomeCounts(all)}.</p>
<p class="facts">${escapeHtml(machine)} · ${minutes}</p>
<dl class="words">
<dt>bsp</dt><dd>bulk synchronous parallel: every clock waits for the slowest worker</dd>
<dt>ssp</dt><dd>stale synchronous parallel: the fastest worker may be up to s clocks ahead</dd>
<dt>essp</dt><dd>eager ssp: updates are also pushed as soon as they are available</dd>
</dl>
</header>
<main>
<ol class="contents">
${contents(all)}
</ol>
${all.map(renderFigure).join('\n')}
</main>
<p class="reading">Lines and bars are the median of the seeds; bands and whiskers show the range.
Virtual time is that of simulated hosts: their updates are real, a push takes 5 ms, and a message as long as the command
says. With the same seeds, every result except wall time is reproducible.</p>`;
  return renderHtmlPage({
    title: 'Perpetuum: claims and measurements',
    style,
    script: '',
    body,
    command,
  });
}
