// The page "drop your table, get a model": a worker trains on the table, and the page shows the results. The worker's
// script is embedded in the page, which makes no network requests.
import { openAny } from '../../../models/anywhere/all-models.ts';
import {
  download,
  offerEncodings,
  onTable,
  resetEncodings,
} from '../../../models/anywhere/page/files.ts';
import { listRequiredColumns, findTable } from '../../../models/anywhere/page/predictions.ts';
import { readLines, type TableFile } from '../../../models/anywhere/page/read-table.ts';
import { showPredictions } from '../../../models/anywhere/page/view.ts';
import {
  button,
  byId,
  h,
  createTableRow,
  setStyles,
  createTable,
  type Child,
} from '../../../base/page/dom.ts';
import type { InspectedColumn, Inspection } from '../../../data/inspect.ts';
import { readPositiveClass } from '../../../models/metrics/positive-class.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import type { WorkerMessage, Outcome, PageData, Task } from './messages.ts';
import { createZip } from '../../../base/zip.ts';
import { upgradeFacts } from '../../../base/stored-names/facts.ts';
import type { SharedFacts } from '../../../models/core/model/facts.ts';
import { runToCompletion } from '../../../base/steps.ts';

const { worker: script, sample } = JSON.parse(byId('data').textContent) as PageData;
const [statusLine, warnings, table, result] = ['said', 'warnings', 'table', 'result'].map(byId) as [
  HTMLElement,
  HTMLElement,
  HTMLElement,
  HTMLElement,
];

const section = (title: string, ...children: readonly Child[]) =>
  h('section', {}, h('h2', {}, title), ...children);

function setStatus(text: string, isError = false): void {
  statusLine.className = isError ? 'wrong' : '';
  statusLine.textContent = text;
}

/** A checkbox for a column that can be left out. */
function createCheckbox({ name, index, role }: InspectedColumn, task: Task): HTMLElement | string {
  const columnId = String(index);
  const isExcluded = task.without.includes(columnId);
  if (role !== 'feature' && !isExcluded) return '';
  const attributes = {
    type: 'checkbox',
    autocomplete: 'off',
    'aria-label': `Use ${name} as a feature`,
  };
  const box = h('input', { ...attributes, checked: !isExcluded });
  box.addEventListener('change', () => {
    const others = task.without.filter((column) => column !== columnId);
    startTraining({ ...task, without: box.checked ? others : [...others, columnId] });
  });
  return h('td', {}, box);
}

/** Shows the selectors for the target column and the input columns, and how each column is read. */
function showTable({ rows, columns = [] }: Inspection, task: Task): void {
  const select = h('select', { id: 'label', autocomplete: 'off' });
  for (const { name, index: value, role } of columns) {
    const text = name === '' ? `column ${value + 1}` : name;
    select.append(h('option', { value, selected: role === 'label' }, text));
  }
  select.addEventListener('change', () => {
    const without = task.without.filter((column) => column !== select.value);
    startTraining({ ...task, label: select.value, without, predicts: 'auto' });
  });
  const lines = columns.map((column) => {
    const { name, kind, missing, use } = column;
    const missingCount = missing > 0 ? missing.toLocaleString('en') : '';
    return createTableRow(
      name,
      createCheckbox(column, task),
      kind,
      use.replace(/; --.*/, ''),
      missingCount,
    );
  });
  const headers = ['column', 'use', 'type', 'encoding', 'missing'];
  const attributes = { class: 'scrolls', tabindex: 0, role: 'group', 'aria-label': 'Columns' };
  table.replaceChildren(
    h(
      'p',
      { class: 'choice' },
      h('label', { for: 'label' }, 'Target'),
      select,
      h('span', {}, `${task.name}: ${rows.toLocaleString('en')} rows`),
    ),
    h(
      'details',
      { open: task.without.length > 0 },
      h('summary', {}, 'Features'),
      h('div', attributes, createTable(headers, lines)),
    ),
  );
}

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

/** The predictions for the table's rows. Omitted if the table has no column names. */
async function renderPredictions({ files }: Outcome, task: Task): Promise<readonly HTMLElement[]> {
  const card = JSON.parse(files['model.json']) as {
    readonly model: string;
    readonly facts: SharedFacts & { readonly schema: Schema };
  };
  const { schema } = card.facts;
  if (!schema.named) return [];
  const columns = listRequiredColumns(schema);
  const lines = await readLines(task, new Set(columns));
  const model = openAny(card, files['weights.safetensors']);
  const container = h('div');
  const label = schema.label?.name ?? 'prediction';
  const positiveClass = readPositiveClass(upgradeFacts(card));
  const shown = { model, positiveClass, schema, columns, label, pageSize: 10 };
  const summary = await showPredictions(shown, findTable(lines, columns), container, setStatus);
  const note = 'These are mostly training rows, so expect larger errors on new data.';
  return [section('Predictions for your rows', h('p', {}, `${summary} ${note}`), container)];
}

async function show(outcome: Outcome, task: Task): Promise<void> {
  if (outcome.mayBeNumbers) {
    const retrain = () => startTraining({ ...task, predicts: 'regression' });
    table
      .querySelector('.choice')
      ?.append(button({ class: 'more' }, retrain, 'Treat as regression'));
  }
  const cards = h('div');
  // Safe as HTML: the worker escapes all text from the table.
  cards.innerHTML = outcome.cardsHtml;
  const card = JSON.parse(outcome.files['model.json']) as { facts: { schema: Schema } };
  const label = card.facts.schema.label?.name ?? '';
  const { name, summary } = outcome.selected;
  result.replaceChildren(
    h('p', { class: 'selected' }, 'Selected model: ', h('b', {}, name), `, ${summary}`),
    ...(outcome.found === '' ? [] : [renderQuality(outcome)]),
    section(outcome.about, cards),
    ...(await renderPredictions(outcome, task)),
    renderDownloads(outcome, toFolderName(label)),
  );
  setStatus('');
}

let worker: Worker | undefined;

/** Starts a worker with the task; a worker with an earlier task is ended. */
function startTraining(task: Task): void {
  worker?.terminate();
  const url = URL.createObjectURL(new Blob([script], { type: 'text/javascript' }));
  worker = new Worker(url);
  URL.revokeObjectURL(url);
  let tried = 0;
  const onMessage = (message: WorkerMessage) => {
    switch (message.kind) {
      case 'table':
        return showTable(message.table, task);
      case 'step':
        tried += 1;
        return setStatus(`Comparing models … ${tried}`);
      case 'warning':
        return warnings.append(h('li', {}, message.text));
      case 'failed':
        if (message.isInvalidText) offerEncodings(task, onNewTable);
        return setStatus(message.message.split('\n')[0]!, true);
      case 'done':
        return void show(message.outcome, task).catch((error: Error) =>
          setStatus(error.message, true),
        );
    }
  };
  worker.addEventListener('message', ({ data }: MessageEvent<WorkerMessage>) => onMessage(data));
  worker.addEventListener('error', ({ message }) => setStatus(message, true));
  worker.postMessage(task);
  setStatus(`Reading ${task.name} …`);
  warnings.replaceChildren();
  result.replaceChildren();
}

function onNewTable(file: TableFile): void {
  resetEncodings(file);
  table.replaceChildren();
  startTraining({ ...file, label: undefined, without: [], predicts: 'auto' });
}

onTable(onNewTable);
byId('sample').addEventListener('click', () => {
  onNewTable({ name: 'customers.csv', bytes: new TextEncoder().encode(sample) });
});
