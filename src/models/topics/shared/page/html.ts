// Writes the page as one file.
import { renderHtmlPage } from '../../../../base/page/document.ts';
import { escapeHtml } from '../../../../base/page/escape-html.ts';
import { text as script } from './client.ts?page';
import { formatCount } from './queries.ts';
import { text as style } from './style.css?page';
import type { PageData } from './types.ts';

/** Text that explains topics to readers who do not know them. */
function introduction({ documentCount, tokens, topicCount }: PageData): string {
  const corpus = `${formatCount(documentCount)} documents, ${formatCount(tokens)} words`;
  return `<p>A topic model with ${formatCount(topicCount)} topics, trained on ${corpus}.
A topic is a distribution over words that tend to occur in the same documents. Each is labeled with its top words.</p>`;
}

const body = (data: PageData) => `<header>
<h1>${escapeHtml(data.title)}</h1>
${introduction(data)}
<div id="find" role="search">
<input id="search" type="search" autocomplete="off" spellcheck="false"
 aria-label="Find a word" aria-controls="found" placeholder="Search topics by word">
<div id="found" aria-live="polite" hidden></div>
</div>
</header>
<main>
<nav aria-label="Topics">
<div id="map"></div>
<p id="count"></p>
<ol id="topics"></ol>
</nav>
<article id="topic" class="panel" aria-live="polite" aria-labelledby="name">
<h2 id="name"></h2>
<p id="facts"></p>
<section aria-labelledby="words-title">
<h3 id="words-title">Top words</h3>
<div class="slider"><label for="lambda">distinctive</label>
<input id="lambda" type="range" min="0" max="100" step="5" aria-label="Relevance (lambda): from distinctive words to frequent words"><span>frequent</span></div>
<ol id="words"></ol>
<p class="note"><span class="key here"></span>in this topic<span class="gap key all"></span>in other
topics. Select a word to see its other topics.</p>
</section>
<section id="time-part" aria-labelledby="time-title">
<h3 id="time-title">Prevalence over time</h3>
<div id="time"></div>
</section>
<section id="documents-part" aria-labelledby="documents-title">
<h3 id="documents-title">Top documents</h3>
<ol id="documents"></ol>
</section>
<section id="near-part" aria-labelledby="near-title">
<h3 id="near-title">Similar topics</h3>
<ul id="near"></ul>
</section>
<p class="note">On the command line, select this topic with <code id="number"></code>.</p>
</article>
</main>
<noscript><p>This page requires JavaScript, which is disabled in this browser.</p></noscript>`;

/** @returns text of an HTML file, ASCII except for words and names */
export function topicsPage(data: PageData): string {
  return renderHtmlPage({ title: data.title, style, script, data, body: body(data) });
}
