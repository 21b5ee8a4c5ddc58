// The profile of a run as one HTML file: its two tables, and the stacks of all threads as flame graphs.
import { renderHtmlPage, renderHtmlTable } from '../../base/page/document.ts';
import { escapeHtml } from '../../base/page/escape-html.ts';
import { formatSeconds } from '../../base/format.ts';
import { withNoBreakSpaces } from '../../models/metrics/format.ts';
import { fileName } from '../dashboard/reading/format.ts';
import type { KernelRow } from './kernel-rows.ts';
import type { Tracks } from './tracks.ts';
import { text as script } from './page/client.ts?page';
import type { ProfileData } from './page/search.ts';
import { text as style } from './page/style.css?page';
import { kernelCells, kernelHeads, timeCells, timeHeads, type Profile } from './text.ts';

type PageOptions = {
  readonly model: string;
  readonly profile: Profile;
  readonly tracks: Tracks;
};

/** The summary mentions only kernels and activities that take at least this share of the time. */
const minNotableShare = 0.05;

/** Names the kernel with the most time to gain: the largest gap between its time and the machine's limit. */
function describeSlowestKernel(kernels: readonly KernelRow[]): string {
  const excessSeconds = ({ seconds, cost }: KernelRow) =>
    seconds * (1 - Math.min(1, cost?.limit.share ?? 1));
  const [first] = [...kernels].sort((a, b) => excessSeconds(b) - excessSeconds(a));
  if (first?.cost === undefined || first.share < minNotableShare || excessSeconds(first) === 0)
    return '';
  const { by, share: reached } = first.cost.limit;
  const took = ` ${first.name} took ${formatSeconds(first.seconds)} across all threads`;
  const far = ', under 1% of roofline.';
  return reached < 0.01
    ? took + far
    : `${took}, at ${Math.round(100 * reached)}% of roofline (bound by ${by}).`;
}

const maxListedParts = 3;

/** Lists the largest parts of the workers' time. */
function largestParts([workers]: Profile['times']): string {
  if (workers === undefined) return '';
  const { ms, rows } = workers;
  const parts = [...rows]
    .sort((a, b) => b.ms - a.ms)
    .filter((row) => row.ms >= minNotableShare * ms)
    .slice(0, maxListedParts)
    .map((row) => `${Math.round((100 * row.ms) / ms)}% ${row.name}`);
  return parts.length === 0 ? '' : withNoBreakSpaces(`Worker time: ${parts.join(', ')}.`);
}

function body({ profile, tracks, model }: PageOptions): string {
  const { seconds, times, kernels, hosts } = profile;
  const where = hosts > 1 ? ` on ${hosts} hosts` : '';
  const threads = tracks.lanes.map(
    ({ name }, i) => `<option value="${i}">${escapeHtml(name)}</option>`,
  );
  const next = profile.capture
    ? `<p class="note">For line timings of the custom kernels, run <code>${escapeHtml(profile.capture.command)}</code></p>`
    : '';
  return `<div id="page">
<header><h1>Profile of ${escapeHtml(fileName(model))}${where}: ${formatSeconds(seconds)}</h1>
<p>${escapeHtml(largestParts(times) + describeSlowestKernel(kernels))}</p></header>
<main>
<h2>Flame graph</h2>
<div class="controls">
<label>Search <input type="search" id="search" placeholder="name or file"></label>
<label>Threads <select id="thread"><option value="">all</option>${threads.join('')}</select></label>
<label><input type="checkbox" id="busy" checked> busy time only</label>
<label><input type="checkbox" id="fold" checked> fold library frames</label>
<button class="field" id="whole">Show all</button>
<p id="said" aria-live="polite"></p>
</div>
<p class="keys" id="key"></p>
<div id="stacks"></div>
<div class="tables">
<section><h2>Time breakdown by thread</h2>
${renderHtmlTable('Time', timeHeads(profile), timeCells(profile))}</section>
<section><h2>Kernels, summed over threads</h2>
${renderHtmlTable('Kernels', kernelHeads, kernelCells(profile))}${next}</section>
</div>
<h2>Thread timeline</h2>
<p class="note">Each lane shows the function that was running. Click a thread's name for its stacks; all lanes zoom together.</p>
<div id="lanes"></div>
</main>
<noscript><p>The flame graph requires JavaScript, which is disabled in this browser.</p></noscript>
</div>`;
}

/** @returns text of an HTML file */
export function profilePage(options: PageOptions): string {
  const title = `profile of ${fileName(options.model)}`;
  const kernels = options.profile.kernels.map(({ name, seconds }) => ({ name, seconds }));
  const data: ProfileData = { ...options.tracks, kernels };
  return renderHtmlPage({ title, style, script, body: body(options), data });
}
