// The page "drop your table, get a model" as one file: the build writes it, and it works from a disk or any server.
import { renderHtmlPage } from '../../../base/page/document.ts';
import { text as script } from './client.ts?page';
import type { PageData } from './messages.ts';
import { text as style } from './style.css?page';

const title = 'Drop your table, get a model';

const body = `<header><h1>${title}</h1>
<p class="about">Train a classification or regression model on any column, such as churn or price. Training runs in
your browser: it works offline, and your data never leaves this computer.</p></header>
<main>
<div class="drop"><p id="choose"></p>
<p>CSV, TSV, Excel or JSON, up to 50,000 rows. <span id="hint"></span></p>
<p><button type="button" id="sample" class="more">Try a sample: 2,000 customers</button></p></div>
<p id="said" role="status"></p>
<div id="encodings"></div>
<ul id="warnings"></ul>
<div id="table"></div>
<div id="result"></div>
</main>`;

/** @returns text of an HTML file */
export const tablePage = (data: PageData): string =>
  renderHtmlPage({ title, style, script, body, data, hasWorker: true });
