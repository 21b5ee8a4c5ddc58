// A page as one HTML file with its markup, style, script and data. Its Content-Security-Policy allows only that
// style and that script, and no fetches.
import { createHash } from 'node:crypto';
import { escapeHtml } from './escape-html.ts';

declare const PERPETUUM_VERSION: string;

/** A table cell: its text, optionally with a CSS class in `className`. */
export type Cell = string | { readonly text: string; readonly className: string };

type PageParts = {
  readonly title: string;
  /** Style sheet and script, as strings from `?page` imports. */
  readonly style: string;
  readonly script: string;
  /** Markup. */
  readonly body: string;
  /** Data for the script, as JSON in the element `data`. */
  readonly data?: unknown;
  /** The command that makes this page again. */
  readonly command?: string | undefined;
  /** Allows the script to send requests to the page's server. */
  readonly connects?: boolean;
  /** Allows the script to start workers from inline source, and to compile WebAssembly. */
  readonly hasWorker?: boolean;
};

/** A table that scrolls if it is wider than the screen. `caption`: name of the table for screen readers. */
export function renderHtmlTable(
  caption: string,
  headers: readonly string[],
  rows: readonly (readonly Cell[])[],
): string {
  const head = headers.map((name) => `<th scope="col">${escapeHtml(name)}</th>`).join('');
  const body = rows.map((cells) => {
    const all = cells.map((cell, i) => {
      const { text, className } = typeof cell === 'string' ? { text: cell, className: '' } : cell;
      if (i === 0) return `<th scope="row">${escapeHtml(text)}</th>`;
      return `<td${className && ` class="${className}"`}>${escapeHtml(text)}</td>`;
    });
    return `<tr>${all.join('')}</tr>`;
  });
  return `<div class="scrolls" tabindex="0" role="group" aria-label="${escapeHtml(caption)}"><table>
<thead><tr>${head}</tr></thead>
<tbody>${body.join('\n')}</tbody></table></div>`;
}

/** JSON that is safe inside HTML: `<` occurs only in strings, where it can be escaped as \u003c. */
const json = (data: unknown) => JSON.stringify(data).replaceAll('<', '\\u003c');

const cspHash = (text: string) => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

/** The Content-Security-Policy of a page. */
function buildCsp({ style, script, connects, hasWorker }: PageParts): string {
  const sources = `default-src 'none'; style-src ${cspHash(style)}; script-src ${cspHash(script)}`;
  const worker = hasWorker ? " 'wasm-unsafe-eval'; worker-src blob:" : '';
  const connect = `; connect-src ${connects ? "'self'" : "'none'"}`;
  return `${sources}${worker}; img-src data:${connect}; base-uri 'none'`;
}

/** The end of every page: the command, the time and the version that made it. */
function footer(command: string | undefined): string {
  const date = new Date().toISOString().slice(0, 10);
  // Each word has an element of its own: otherwise a browser may break the line behind the dashes of --page.
  const words = (command ?? '').split(' ').map((word) => `<span>${escapeHtml(word)}</span>`);
  const commandHtml = command === undefined ? '' : `<code>${words.join(' ')}</code>\n`;
  const versionHtml = `perpetuum ${PERPETUUM_VERSION}, <time datetime="${date}">${date}</time>`;
  return `<footer class="made">${commandHtml}${versionHtml}</footer>`;
}

/** @returns text of an HTML file */
export function renderHtmlPage(parts: PageParts): string {
  const { title, style, script, body, data, command } = parts;
  const dataScript =
    data === undefined ? '' : `<script type="application/json" id="data">${json(data)}</script>\n`;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${buildCsp(parts)}">
<title>${escapeHtml(title)}</title>
<style>${style}</style>
</head>
<body>
${body}
${footer(command)}
${dataScript}<script>${script}</script>
</body>
</html>
`;
}
