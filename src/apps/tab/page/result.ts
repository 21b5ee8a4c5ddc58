// The result of a training on the page: the model's quality, its features, predictions and downloads.
import { button, h, setStyles, type Child } from '../../../base/page/dom.ts';
import { runToCompletion } from '../../../base/steps.ts';
import { createZip } from '../../../base/zip.ts';
import { createFileButton, download } from '../../../models/anywhere/page/files.ts';
import { openPageModel } from '../../../models/anywhere/page/model.ts';
import type { TableFile } from '../../../models/anywhere/page/read-table.ts';
import { createRowForm } from '../../../models/anywhere/page/row-form.ts';
import { renderFilePredictions, renderPredictions } from '../../../models/anywhere/page/view.ts';
import type { Outcome } from './messages.ts';
import type { PageEvent } from './state.ts';

const section = (title: string, ...children: readonly Child[]) =>
  h('section', {}, h('h2', {}, title), ...children);

/** Two bars: for the model, and for the baseline. */
function renderQuality({ found, guess, positiveSummary, bars, doubts }: Outcome): HTMLElement {
  const bar = (share: number, kind: string) =>
    setStyles(h('div', { class: `bar ${kind}` }), { width: `${100 * share}%` });
  return h(
    'section',
    { class: 'quality' },
    h('h2', {}, found),
    bar(bars[0], 'model'),
    h('p', { class: 'guess' }, `Compared with ${guess}`),
    bar(bars[1], 'guess'),
    ...(positiveSummary === undefined ? [] : [h('p', {}, positiveSummary)]),
    ...doubts.map((warning) => h('p', { class: 'doubt' }, warning)),
  );
}

/** Download buttons: the model as a zipped folder, and as a standalone page to share. */
function renderDownloads({ files, isAtBaseline, page }: Outcome, name: string): HTMLElement {
  const entries = Object.entries(files).map(
    ([file, content]) => [`${name}/${file}`, content] as const,
  );
  const save = () =>
    download(
      `${name}.zip`,
      'application/zip',
      runToCompletion(createZip(Object.fromEntries(entries))),
    );
  const children = [
    h('p', {}, button({ class: 'main' }, save, 'Download the model')),
    h('p', {}, 'Unzip it, then predict new rows:'),
    h('pre', { tabindex: 0 }, `npx perpetuum predict ${name} new.csv`),
  ];
  if (page !== undefined) {
    const downloadPage = () => download(`${name}.html`, 'text/html', page.text);
    const rows = page.hasRows ? ' It contains rows of your training set.' : '';
    const names = page.identifying.join(', ');
    const people = names && ` It lists the values of ${names}, which may identify people.`;
    const description = `One HTML file that runs the model offline, with nothing to install.${rows}${people}`;
    children.push(
      h('p', {}, button({ class: 'main' }, downloadPage, 'Download a standalone prediction page')),
      h('p', {}, description),
    );
  }
  return section(
    isAtBaseline ? 'Download (the model does not beat the baseline)' : 'Download',
    ...children,
  );
}

const toFolderName = (label: string) => label.replace(/[^\p{L}\p{N}_-]+/gu, '-') || 'model';

function renderSelected({ selected, mayBeNumbers }: Outcome, retrain: () => void): HTMLElement {
  const more = mayBeNumbers ? [' ', button({ class: 'more' }, retrain, 'Treat as regression')] : [];
  const text = ['Selected model: ', h('b', {}, selected.name), `, ${selected.summary}`];
  return h('p', { class: 'selected' }, ...text, ...more);
}

export type Result = {
  readonly parts: readonly HTMLElement[];
  /** Predicts another table than the training's. */
  showRows(file: TableFile): void;
};

export function createResult(outcome: Outcome, send: (event: PageEvent) => void): Result {
  const { files, table } = outcome;
  const card = JSON.parse(files['model.json']) as Parameters<typeof openPageModel>[0];
  const view = {
    ...openPageModel(card, files['weights.safetensors']),
    pageSize: 10,
    background: table,
  };
  const form = createRowForm(view);
  form.setBackground(table);
  const onFile = (file: TableFile) => send({ kind: 'rows', file });
  const choose = createFileButton(
    { id: 'rows', text: 'Predict another table', kind: 'more' },
    onFile,
  );
  const note = h('p', {}, 'These are mostly training rows, so expect larger errors on new data.');
  const predictions = section(
    'Predictions for your rows',
    h('p', {}, choose),
    note,
    renderPredictions(view, table),
  );
  const cards = h('div');
  // Safe as HTML: the worker escapes all text from the table.
  cards.innerHTML = outcome.cardsHtml;
  return {
    parts: [
      renderSelected(outcome, () => send({ kind: 'regression' })),
      ...(outcome.found === '' ? [] : [renderQuality(outcome)]),
      section(outcome.about, cards),
      form.element,
      predictions,
      renderDownloads(outcome, toFolderName(view.label)),
    ],
    showRows(file) {
      const retrain = () => send({ kind: 'file', file });
      predictions.replaceChildren(
        h('h2', {}, `Predictions for ${file.name}`),
        h('p', {}, choose, button({ class: 'more' }, retrain, 'Train a new model on this table')),
        renderFilePredictions(view, file, { onFile }),
      );
      predictions.scrollIntoView();
    },
  };
}
