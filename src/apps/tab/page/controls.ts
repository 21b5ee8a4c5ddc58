// The controls of the training page: the target, the features, and how each column is read.
import { createTable, createTableRow, h } from '../../../base/page/dom.ts';
import type { InspectedColumn, Inspection } from '../../../data/inspect.ts';
import { nameColumn } from '../../../models/anywhere/page/columns.ts';
import { formatRowCount } from '../../../models/metrics/format.ts';
import type { Task } from './messages.ts';
import type { PageEvent } from './state.ts';

type Send = (event: PageEvent) => void;

const toName = ({ name, index }: InspectedColumn) => nameColumn({ name, at: index });

/** A checkbox for a column that can be left out. */
function createCheckbox(inspected: InspectedColumn, task: Task, send: Send): HTMLElement | string {
  const column = String(inspected.index);
  const isExcluded = task.without.includes(column);
  if (inspected.role !== 'feature' && !isExcluded) return '';
  const box = h('input', {
    type: 'checkbox',
    id: `feature-${column}`,
    autocomplete: 'off',
    'aria-label': `Use ${toName(inspected)} as a feature`,
    checked: !isExcluded,
  });
  box.addEventListener('change', () => send({ kind: 'feature', column, isUsed: box.checked }));
  return h('td', {}, box);
}

function renderTarget({ rows, columns = [] }: Inspection, task: Task, send: Send): HTMLElement {
  const options = columns.map((column) =>
    h('option', { value: column.index, selected: column.role === 'label' }, toName(column)),
  );
  const select = h('select', { id: 'label', autocomplete: 'off' }, ...options);
  select.addEventListener('change', () => send({ kind: 'target', column: select.value }));
  const size = h('span', {}, `${task.name}: ${formatRowCount(rows)}`);
  return h('p', { class: 'choice' }, h('label', { for: 'label' }, 'Target'), select, size);
}

/** Replaces the controls in `container`. The list of features stays open, and the focus where it is. */
export function showControls(
  container: HTMLElement,
  { inspection, task }: { readonly inspection: Inspection; readonly task: Task },
  send: Send,
): void {
  const lines = (inspection.columns ?? []).map((column) => {
    const { kind, missing, use } = column;
    const missingCount = missing > 0 ? missing.toLocaleString('en') : '';
    // Its last clause may name an option.
    const encoding = use.replace(/; [a-z ]{1,20} --[a-z -]+$/, '');
    const box = createCheckbox(column, task, send);
    return createTableRow(toName(column), box, kind, encoding, missingCount);
  });
  const headers = ['column', 'use', 'type', 'encoding', 'missing'];
  const attributes = { class: 'scrolls', tabindex: 0, role: 'group', 'aria-label': 'Columns' };
  const open = container.querySelector('details')?.open ?? false;
  const focused = document.activeElement?.id ?? '';
  container.replaceChildren(
    renderTarget(inspection, task, send),
    h(
      'details',
      { open },
      h('summary', {}, 'Features'),
      h('div', attributes, createTable(headers, lines)),
    ),
  );
  document.getElementById(focused)?.focus({ preventScroll: true });
}
