// Writes the page as one file, with the lines of its runs, or with the address of a live run.
import { renderHtmlPage } from '../../../base/page/document.ts';
import { text as script } from '../page/client.ts?page';
import type { PageData } from '../log-line.ts';
import { text as style } from '../page/style.css?page';

const body = `<div id="page"></div>
<noscript><p>This page requires JavaScript, which is disabled in this browser.</p></noscript>`;

/** @returns text of an HTML file */
export function runsPage(data: PageData): string {
  const title = data.runs.map(({ name }) => name).join(', ');
  return renderHtmlPage({ title, style, script, data, body, connects: data.live });
}
