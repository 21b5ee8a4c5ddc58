// Writes a map as one HTML file.
import { renderHtmlPage } from '../../../base/page/document.ts';
import { escapeHtml } from '../../../base/page/escape-html.ts';
import { formatCount, formatRowCount } from '../../../models/metrics/format.ts';
import { text as script } from './client.ts?page';
import { text as style } from './style.css?page';
import type { MapData } from './types.ts';

type MapPage = {
  readonly title: string;
  readonly command: string;
  /** What the file contains of the rows, as in `the text of every row`; empty for nothing. */
  readonly contents: string;
  readonly data: MapData;
};

function renderBody({ title, contents, data }: MapPage): string {
  const { length } = data.colorings[0].categories;
  const size = `${formatRowCount(data.x.length)} in ${formatCount(length)} ${length === 1 ? 'cluster' : 'clusters'}`;
  const warning = contents === '' ? '' : ` This file contains ${escapeHtml(contents)}.`;
  return `<header><h1>${escapeHtml(title)}</h1>
<p>${size}. Similar rows are close to each other.${warning}</p></header>
<main>
<div id="frame">
<canvas id="plot" tabindex="0" role="application" aria-label="Map of ${size}" aria-describedby="help"></canvas>
<div id="zoom"><button type="button" class="field" id="in" aria-label="Zoom in">+</button>
<button type="button" class="field" id="out" aria-label="Zoom out">−</button>
<button type="button" class="field" id="reset">Reset</button></div>
<div id="ring" hidden></div>
<div id="tip" role="status"></div>
</div>
<div id="side" class="panel">
<label>Search <input type="search" id="search" autocomplete="off"></label>
<label>Color by <select id="color"></select></label>
<div id="legend"></div>
<p id="count" role="status"></p>
<div id="rows"></div>
</div>
<p id="help" class="note">Point at a row to read it. Drag to move, scroll to zoom, and search or select an entry of the legend to list its rows.
With the keyboard: arrows move, + and − zoom, and Enter shows the row in the middle.
The axes have no unit, and the distances between clusters mean little.</p>
</main>
<noscript><p>This page requires JavaScript, which is disabled in this browser.</p></noscript>`;
}

/** @returns text of an HTML file */
export function renderMapPage(page: MapPage): string {
  const { title, command, data } = page;
  return renderHtmlPage({ title, command, data, style, script, body: renderBody(page) });
}
