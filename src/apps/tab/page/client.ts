// The page "drop your table, get a model": a worker trains on the table, and the page shows the results. The worker's
// script is embedded in the page, which makes no network requests.
import { openAny } from '../../../models/anywhere/all-models.ts';
import { download, onTable } from '../../../models/anywhere/page/files.ts';
import { neededColumns, tableIn } from '../../../models/anywhere/page/predictions.ts';
import { readLines, type GivenTable } from '../../../models/anywhere/page/separated.ts';
import { showPredictions } from '../../../models/anywhere/page/view.ts';
import { button, byId, h, rowOf, styled, tableOf, type Child } from '../../../base/page/dom.ts';
import type { InspectedColumn, Inspection } from '../../../data/inspect.ts';
import { wantedIn } from '../../../models/metrics/wanted.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import type { Answer, Outcome, PageData, Task } from './messages.ts';
import { zipOf } from './zip.ts';

const { worker: script, sample } = JSON.parse(byId('data').textContent) as PageData;
const [said, warnings, table, result] = ['said', 'warnings', 'table', 'result'].map(byId) as [
  HTMLElement,
  HTMLElement,
  HTMLElement,
  HTMLElement,
];

const section = (title: string, ...children: readonly Child[]) =>
  h('section', {}, h('h2', {}, title), ...children);

function say(text: string, isWrong = false): void {
  said.className = isWrong ? 'wrong' : '';
  said.textContent = text;
}

/** A checkbox for a column that can be left out. */
function boxOf({ name, at, role }: InspectedColumn, task: Task): HTMLElement | string {
  const own = String(at);
  const isOut = task.without.includes(own);
  if (role !== 'feature' && !isOut) return '';
  const about = { type: 'checkbox', autocomplete: 'off', 'aria-label': `Learn from ${name}` };
  const box = h('input', { ...about, checked: !isOut });
  box.addEventListener('change', () => {
    const others = task.without.filter((column) => column !== own);
    learn({ ...task, without: box.checked ? others : [...others, own] });
  });
  return h('td', {}, box);
}

/** Shows the selectors for the target column and the input columns, and how each column is read. */
function showTable({ rows, columns = [] }: Inspection, task: Task): void {
  const select = h('select', { id: 'label', autocomplete: 'off' });
  for (const { name, at, role } of columns) {
    const text = name === '' ? `column ${at + 1}` : name;
    select.append(h('option', { value: at, selected: role === 'label' }, text));
  }
  select.addEventListener('change', () => {
    const without = task.without.filter((column) => column !== select.value);
    learn({ ...task, label: select.value, without, predicts: 'auto' });
  });
  const lines = columns.map((column) => {
    const { name, kind, missing, use } = column;
    const gaps = missing > 0 ? missing.toLocaleString('en') : '';
    return rowOf(name, boxOf(column, task), kind, use.replace(/; --.*/, ''), gaps);
  });
  const heads = ['column', 'learn from it', 'has', 'is read as', 'missing'];
  const about = { class: 'scrolls', tabindex: 0, role: 'group', 'aria-label': 'Columns' };
  table.replaceChildren(
    h(
      'p',
      { class: 'choice' },
      h('label', { for: 'label' }, 'Column to predict'),
      select,
      h('span', {}, `${task.name}: ${rows.toLocaleString('en')} rows`),
    ),
    h(
      'details',
      { open: task.without.length > 0 },
      h('summary', {}, 'Columns to learn from'),
      h('div', about, tableOf(heads, lines)),
    ),
  );
}

/** Two bars: for the model, and for a plain guess. */
function qualityPart({ found, guess, finds, bars, doubts }: Outcome): HTMLElement {
  const bar = (share: number, kind: string) =>
    styled(h('div', { class: `bar ${kind}` }), { width: `${100 * share}%` });
  return h(
    'section',
    { class: 'quality' },
    h('h2', {}, found),
    bar(bars[0], 'model'),
    h('p', { class: 'guess' }, `A plain guess, ${guess}`),
    bar(bars[1], 'guess'),
    ...(finds === undefined ? [] : [h('p', {}, finds)]),
    ...doubts.map((doubt) => h('p', { class: 'doubt' }, doubt)),
  );
}

/** Download buttons: the model as a zipped folder, and as a standalone page to share. */
function modelPart({ files, isGuess, page }: Outcome, name: string): HTMLElement {
  const entries = Object.entries(files).map(([file, own]) => [`${name}/${file}`, own] as const);
  const save = () => download(`${name}.zip`, 'application/zip', zipOf(Object.fromEntries(entries)));
  const children = [
    h('p', {}, button({ class: 'main' }, save, 'Download the model')),
    h('p', {}, 'Unzip it, and predict the rows of another file:'),
    h('pre', { tabindex: 0 }, `npx perpetuum predict ${name} new.csv`),
  ];
  if (page !== undefined) {
    const hand = () => download(`${name}.html`, 'text/html', page.text);
    const rows = page.hasRows ? ' It has rows of your table in it.' : '';
    const about = `It predicts new tables without anything else: for colleagues, and for you.${rows}`;
    children.push(
      h('p', {}, button({ class: 'main' }, hand, 'Download a page that predicts')),
      h('p', {}, about),
    );
  }
  return section(
    isGuess ? 'The model, which knows no more than a guess' : 'The model is yours',
    ...children,
  );
}

const folderOf = (label: string) => label.replace(/[^\p{L}\p{N}_-]+/gu, '-') || 'model';

/** The predictions for the table's rows. Omitted if the table has no column names. */
async function predictionsPart({ files }: Outcome, task: Task): Promise<readonly HTMLElement[]> {
  const card = JSON.parse(files['model.json']) as { readonly facts: { readonly schema: Schema } };
  const { schema } = card.facts;
  if (!schema.named) return [];
  const columns = neededColumns(schema);
  const lines = await readLines(task, new Set(columns));
  const model = openAny(card, files['weights.safetensors']);
  const place = h('div');
  const label = schema.label?.name ?? 'prediction';
  const wanted = wantedIn(card.facts);
  const shown = { model, wanted, schema, columns, label, rowsAtOnce: 10 };
  const summary = await showPredictions(shown, tableIn(lines, columns), place, say);
  const note = 'It has learnt from these rows, so it knows them better than new ones.';
  return [section('Predictions for your rows', h('p', {}, `${summary} ${note}`), place)];
}

async function show(outcome: Outcome, task: Task): Promise<void> {
  if (outcome.mayBeNumbers) {
    const other = () => learn({ ...task, predicts: 'regression' });
    table
      .querySelector('.choice')
      ?.append(button({ class: 'more' }, other, 'Predict numbers, not classes'));
  }
  const decides = h('div');
  // Safe as HTML: the worker escapes all text from the table.
  decides.innerHTML = outcome.decides;
  const card = JSON.parse(outcome.files['model.json']) as { facts: { schema: Schema } };
  const label = card.facts.schema.label?.name ?? '';
  result.replaceChildren(
    ...(outcome.found === '' ? [] : [qualityPart(outcome)]),
    section(outcome.about, decides),
    ...(await predictionsPart(outcome, task)),
    modelPart(outcome, folderOf(label)),
  );
  say('');
}

let worker: Worker | undefined;

/** Starts a worker with the task; a worker with an earlier task is ended. */
function learn(task: Task): void {
  worker?.terminate();
  const url = URL.createObjectURL(new Blob([script], { type: 'text/javascript' }));
  worker = new Worker(url);
  URL.revokeObjectURL(url);
  let tried = 0;
  const take = (answer: Answer) => {
    switch (answer.kind) {
      case 'table':
        return showTable(answer.table, task);
      case 'step':
        tried += 1;
        return say(`Trying models that suit the table … ${tried}`);
      case 'warning':
        return warnings.append(h('li', {}, answer.text));
      case 'failed':
        return say(answer.message.split('\n')[0]!, true);
      case 'done':
        return void show(answer.outcome, task).catch((error: Error) => say(error.message, true));
    }
  };
  worker.addEventListener('message', ({ data }: MessageEvent<Answer>) => take(data));
  worker.addEventListener('error', ({ message }) => say(message, true));
  worker.postMessage(task);
  say(`Reading ${task.name} …`);
  warnings.replaceChildren();
  result.replaceChildren();
}

function begin({ name, bytes }: GivenTable): void {
  table.replaceChildren();
  learn({ name, bytes, label: undefined, without: [], predicts: 'auto' });
}

onTable(begin);
byId('sample').addEventListener('click', () => {
  begin({ name: 'customers.csv', bytes: new TextEncoder().encode(sample) });
});
