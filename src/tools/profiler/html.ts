// The profile of a run as one HTML file: its two tables, and the stacks of all threads as flame graphs.
import { pageFile, tableOf } from '../../base/page/document.ts';
import { escaped } from '../../base/page/escaped.ts';
import { secondsText } from '../../base/format.ts';
import { unbroken } from '../../models/metrics/words.ts';
import { fileName } from '../dashboard/reading/words.ts';
import type { KernelRow } from './kernel-rows.ts';
import type { Lanes } from './lanes.ts';
import { text as script } from './page/client.ts?page';
import { text as style } from './page/style.css?page';
import { kernelCells, kernelHeads, timeCells, timeHeads, type Profile } from './text.ts';

type PageOptions = {
  readonly model: string;
  readonly profile: Profile;
  readonly lanes: Lanes;
};

/** The summary mentions only kernels and activities that take at least this share of the time. */
const tellingShare = 0.05;

/** Names the kernel with the most time to gain: the largest gap between its time and the machine's limit. */
function slowest(kernels: readonly KernelRow[]): string {
  const above = ({ seconds, cost }: KernelRow) =>
    seconds * (1 - Math.min(1, cost?.limit.share ?? 1));
  const [first] = [...kernels].sort((a, b) => above(b) - above(a));
  if (first?.cost === undefined || first.share < tellingShare || above(first) === 0) return '';
  const { by, share: reached } = first.cost.limit;
  const took = ` ${first.name} took ${secondsText(first.seconds)} of all threads together`;
  const far = ', far from every limit of this machine.';
  return reached < 0.01
    ? took + far
    : `${took}, at ${Math.round(100 * reached)} % of what ${by} allows.`;
}

const partsTold = 3;

/** Lists the largest parts of the workers' time. */
function largestParts([workers]: Profile['times']): string {
  if (workers === undefined) return '';
  const { ms, rows } = workers;
  const parts = [...rows]
    .sort((a, b) => b.ms - a.ms)
    .filter((row) => row.ms >= tellingShare * ms)
    .slice(0, partsTold)
    .map((row) => `${Math.round((100 * row.ms) / ms)} % ${row.name}`);
  return parts.length === 0 ? '' : unbroken(`The time of workers: ${parts.join(', ')}.`);
}

function body({ profile, lanes, model }: PageOptions): string {
  const { seconds, times, kernels, hosts } = profile;
  const where = hosts > 1 ? ` on ${hosts} hosts` : '';
  const threads = lanes.lanes.map(
    ({ name }, i) => `<option value="${i}">${escaped(name)}</option>`,
  );
  return `<div id="page">
<header><h1>Where ${secondsText(seconds)} of ${escaped(fileName(model))}${where} went</h1>
<p>${escaped(largestParts(times) + slowest(kernels))}</p></header>
<main>
<h2>Stacks</h2>
<div class="controls">
<label>Search <input type="search" id="search" placeholder="name or file"></label>
<label>Threads <select id="thread"><option value="">all</option>${threads.join('')}</select></label>
<label><input type="checkbox" id="busy" checked> busy time only</label>
<button class="field" id="whole">Show all</button>
<p id="said" aria-live="polite"></p>
</div>
<p class="keys" id="key"></p>
<div id="stacks"></div>
<div class="tables">
<section><h2>Time of each thread</h2>
${tableOf('Time', timeHeads(profile), timeCells(profile))}</section>
<section><h2>Kernels, all threads together</h2>
${tableOf('Kernels', kernelHeads, kernelCells(profile))}</section>
</div>
<h2>Threads in time</h2>
<p class="note">Each lane shows the function that was running. Click a thread's name for its full stacks; all lanes zoom together.</p>
<div id="lanes"></div>
</main>
<noscript><p>Stacks are drawn by a script; scripts are turned off in this browser.</p></noscript>
</div>`;
}

/** @returns text of an HTML file */
export function profilePage(options: PageOptions): string {
  const title = `profile of ${fileName(options.model)}`;
  return pageFile({ title, style, script, body: body(options), data: options.lanes });
}
