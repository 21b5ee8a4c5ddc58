// The report as one HTML file without external parts: it can be sent, archived and printed.
import { lastItem } from '../../base/assert.ts';
import { lineKey } from '../../base/chart/frame.ts';
import { shellText } from '../../base/format.ts';
import { pageFile } from '../../base/page/document.ts';
import { escaped } from '../../base/page/escaped.ts';
import type { Drawn, Figure } from './figure.ts';
import type { Run } from './run.ts';
import { text as style } from './style.css?page';

/** A figure with its drawing, or with the reason why there is none. */
export type Shown = { readonly figure: Figure; readonly drawn: Drawn | Error };

type Facts = {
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
const classOf = { shown: 'yes', 'not shown': 'no', 'no data': 'open' } as const;
type Outcome = keyof typeof classOf;

function outcomeOf({ drawn }: Shown): Outcome {
  if (drawn instanceof Error) return 'no data';
  return drawn.isShown ? 'shown' : 'not shown';
}

/** A figure's finding as text. If the finding contradicts the claim, the text says so first. */
export function findingOf({ drawn, figure }: Shown): string {
  if (drawn instanceof Error) return `No data: ${figure.claim}`;
  const { finding, isShown } = drawn;
  if (isShown) return finding;
  return `Not shown: ${finding.charAt(0).toLowerCase()}${finding.slice(1)}`;
}

function chip(shown: Shown): string {
  const outcome = outcomeOf(shown);
  return `<span class="chip ${classOf[outcome]}">${outcome}</span>`;
}

/** Makes paths of the package's examples relative to the package. */
const portable = (word: string) =>
  word.replace(/^.*[\\/](?=(examples[\\/]data|build[\\/]examples)[\\/])/, '');
const portableWords = (text: string) =>
  text.replace(/(?<=^|\s)\S*[\\/](?=(examples[\\/]data|build[\\/]examples)[\\/])/g, '');

/** A run's command as HTML. It wraps only between options, and always breaks after `--`. */
function commandOf({ args }: Run): string {
  const words = args.map((word) => shellText(portable(word)));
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
    const said = escaped(part.join(' '));
    return part.at(-1) === '--' ? `<span>${said} \\</span>\n` : `<span>${said}</span> `;
  };
  return `<pre>${parts.map(text).join('')}</pre>`;
}

function chartsOf({ charts }: Drawn): string {
  const keys = new Map(charts.flatMap((chart) => chart.keys.map((key) => [key.name, key])));
  const items = Array.from(keys.values(), ({ name, look, mark }) => {
    const sign = mark === 'bar' ? `<i class="key look${look}"></i>` : lineKey(`look${look}`);
    return `<li>${sign}${escaped(name)}</li>`;
  });
  const drawings = charts.map(({ svg }) => svg).join('');
  return `<ul class="legend">${items.join('')}</ul><div class="charts">${drawings}</div>`;
}

function figureOf(shown: Shown): string {
  const { figure, drawn } = shown;
  const { id, claim, rule, measure, method, varied, runs } = figure;
  const failed = drawn instanceof Error;
  const alone = !failed && drawn.charts.length === 1 ? ' class="alone"' : '';
  const text = (of: string, words: string) => `<p class="${of}">${escaped(words)}</p>`;
  return `<figure id="${id}"${alone}>
<h2>${escaped(findingOf(shown))}</h2>
<p class="claim">${chip(shown)} <span class="chip">${measure}</span> ${escaped(claim)}</p>
<div class="drawing">${failed ? text('failure', portableWords(drawn.message)) : chartsOf(drawn)}</div>
<figcaption>
${failed ? '' : text('detail', drawn.detail)}
${text('method', `${method} The claim counts as shown if ${rule}.`)}
${commandOf(runs[0]!)}
${text('method', `${runs.length} runs: ${varied}.`)}
</figcaption>
</figure>`;
}

const contents = (all: readonly Shown[]) =>
  all
    .map((shown) => {
      const finding = escaped(findingOf(shown));
      return `<li>${chip(shown)} <a href="#${shown.figure.id}">${finding}</a></li>`;
    })
    .join('\n');

/** `6 shown, 1 not shown`. */
export function countText(all: readonly Shown[]): string {
  const counts = (Object.keys(classOf) as Outcome[]).flatMap((outcome) => {
    const count = all.filter((shown) => outcomeOf(shown) === outcome).length;
    return count === 0 ? [] : [`${count} ${outcome}`];
  });
  return counts.join(', ');
}

export function reportPage(
  all: readonly Shown[],
  { command, machine, seconds, done, runs }: Facts,
): string {
  const minutes =
    seconds < 90 ? `${Math.round(seconds)} seconds` : `${(seconds / 60).toFixed(1)} minutes`;
  const decided =
    done < runs
      ? `${done} of ${runs} runs on this machine, which were stopped`
      : `${runs} runs on this machine`;
  const body = `<header>
<h1>Stale reads and scheduled updates, measured</h1>
<p class="lead">What the papers behind Petuum claim, decided by ${decided}: ${countText(all)}.</p>
<p class="facts">${escaped(machine)} · ${minutes}</p>
<dl class="words">
<dt>bsp</dt><dd>bulk synchronous: all wait for the slowest</dd>
<dt>ssp</dt><dd>stale synchronous: the fastest may be some clocks ahead, up to s</dd>
<dt>essp</dt><dd>eager: the same, and changes are sent at once</dd>
</dl>
</header>
<main>
<ol class="contents">
${contents(all)}
</ol>
${all.map(figureOf).join('\n')}
</main>
<p class="reading">Lines and bars are the median of the seeds; bands and whiskers go from the least to the greatest.
Virtual time is that of simulated hosts: their updates are real, a push takes 5 ms, and a message as long as the command
says. Each command can be repeated; with the same seeds, all but real time is the same again.</p>`;
  return pageFile({
    title: 'Perpetuum: what is claimed, and what was measured',
    style,
    script: '',
    body,
    command,
  });
}
