// A form with a field for each column of a model. It shows the prediction for the typed row, and its reasons.
import { h } from '../../../base/page/dom.ts';
import type { Steps } from '../../../base/steps.ts';
import { describeReadable } from '../../../data/cells/unreadable.ts';
import {
  uniqueBySourceColumn,
  sourceColumnName,
  type FeatureColumn,
} from '../../../engine/dataset/schema.ts';
import { formatScore } from '../../explain/format.ts';
import type { PageModel } from './model.ts';
import { predictRow, toRowObject, type Row, type RowPrediction } from './predictions.ts';
import {
  createReasonFinder,
  describeReasons,
  formatReasons,
  type ReasonFinder,
} from './reasons.ts';
import { runWhileShown } from './slices.ts';
import type { Table } from './table.ts';
import { formatCellWarnings } from './view.ts';

/** A form with more fields begins closed. */
const openFieldsMax = 24;
const suggestionsMax = 300;
const reasonsShown = 8;

function describeField(feature: FeatureColumn): string {
  if (feature.kind === 'words') return 'text';
  return 'categories' in feature ? 'a category' : describeReadable(feature);
}

function createField(feature: FeatureColumn, index: number) {
  const categories = 'categories' in feature && !feature.part ? feature.categories : [];
  const options = categories.slice(0, suggestionsMax).map((value) => h('option', { value }));
  const list = options.length > 0 && `categories-${index}`;
  const placeholder = describeField(feature);
  const input = h('input', {
    type: 'text',
    class: 'field',
    autocomplete: 'off',
    list,
    placeholder,
  });
  const suggestions = list ? [h('datalist', { id: list }, ...options)] : [];
  return { input, element: h('label', {}, sourceColumnName(feature), input, ...suggestions) };
}

function formatAnswer(page: PageModel, { text, probability, ends }: RowPrediction): string {
  const { label, positiveClass, facts } = page;
  const interval = ends ? ` (${ends[0]} to ${ends[1]})` : '';
  if (probability === undefined) return `${label}: ${text}${interval}`;
  const of = positiveClass < 0 ? '' : ` of ${facts.classes[positiveClass]}`;
  return `${label}: ${text} (probability${of} ${Math.round(100 * probability)}%)`;
}

function renderReasons(page: PageModel, row: Row, findReasons: ReasonFinder): HTMLElement {
  const list = h('ul', { class: 'reasons' }, h('li', {}, '…'));
  function* fill(): Steps {
    const reasons = yield* findReasons(row);
    const { labelOffset, labelScale = 1 } = page.facts;
    const resolution = labelOffset === undefined ? undefined : labelScale / 10;
    const base = `average ${formatScore(page.explainer!.unit, reasons.baseValue, resolution)}`;
    const lines = [base, ...formatReasons(page, reasons, reasonsShown)];
    list.replaceChildren(...lines.map((line) => h('li', {}, line)));
  }
  void runWhileShown(list, fill());
  return h('div', {}, list, h('p', { class: 'note' }, describeReasons(page)));
}

function renderAnswer(page: PageModel, typed: Table, findReasons: ReasonFinder | undefined) {
  const row = toRowObject(typed, typed.rows[0]!);
  const prediction = predictRow(page, row);
  if (prediction.isError) return [h('p', { class: 'wrong' }, prediction.text)];
  const hint =
    page.explainer && 'For the top features, give the page a table to compare this row with.';
  return [
    h('p', { class: 'answer' }, formatAnswer(page, prediction)),
    h('p', { class: 'wrong' }, formatCellWarnings(page, typed)),
    findReasons ? renderReasons(page, row, findReasons) : h('p', { class: 'note' }, hint ?? ''),
  ];
}

type RowForm = {
  readonly element: HTMLElement;
  /** Sets the rows that reasons compare with, if the model needs any. */
  setBackground(table: Table): void;
};

export function createRowForm(page: PageModel): RowForm {
  const fields = uniqueBySourceColumn(page.facts.schema.features)
    .filter(({ aside }) => aside !== true)
    .map(createField);
  const answer = h('div', { role: 'status' });
  let findReasons = createReasonFinder(page, undefined);
  const predict = () => {
    const typed = { names: page.columns, rows: [fields.map(({ input }) => input.value.trim())] };
    answer.replaceChildren(...renderAnswer(page, typed, findReasons));
  };
  const refresh = () => answer.hasChildNodes() && predict();
  const form = h(
    'form',
    {},
    h('div', { class: 'fields' }, ...fields.map(({ element }) => element)),
    h(
      'p',
      {},
      h('button', { class: 'main' }, 'Predict'),
      h('small', {}, 'An empty field is a missing value.'),
    ),
  );
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    predict();
  });
  // An answer never stands beside other cells than its own.
  form.addEventListener('input', refresh);
  const attributes = { class: 'one-row', open: fields.length <= openFieldsMax };
  return {
    element: h('details', attributes, h('summary', {}, 'Predict one row'), form, answer),
    setBackground(table) {
      findReasons = createReasonFinder(page, table);
      refresh();
    },
  };
}
