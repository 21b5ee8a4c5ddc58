// A table of many rows on a page: a click on a heading sorts it, and a button shows more rows.
import { h } from '../../../base/page/dom.ts';
import type { Steps } from '../../../base/steps.ts';
import { runWhileShown } from './slices.ts';

type SortKeys = readonly number[] | readonly string[];

export type Column = {
  /** Identifies the column in code. Its `name` is for display, and need not be unique. */
  readonly id?: 'probability';
  readonly name: string;
  readonly class?: string;
  /** Steps fill the cell later. */
  text(row: number): string | Steps<string>;
  /** The sort key of each row. Absent if the column is not sortable. */
  listKeys?(): SortKeys;
};

export type SortedTable = {
  readonly parts: readonly HTMLElement[];
  /** Indices of all rows in their current order. */
  order(): readonly number[];
};

const { compare } = new Intl.Collator(undefined, { numeric: true });

type Direction = 'ascending' | 'descending';

/** Row indices sorted by `values`. Rows without a value come last. */
function sortRows(values: SortKeys, direction: Direction): readonly number[] {
  const sign = direction === 'ascending' ? 1 : -1;
  const isEmpty = (row: number) => values[row] === '' || Number.isNaN(values[row]);
  return [...values.keys()].sort((i, j) => {
    const [a, b] = [values[i]!, values[j]!];
    if (isEmpty(i) || isEmpty(j)) return Number(isEmpty(i)) - Number(isEmpty(j));
    return sign * (typeof a === 'number' ? a - Number(b) : compare(a, String(b)));
  });
}

/** Slow cells are filled from the top, as long as the rows are shown. */
function renderRows(columns: readonly Column[], rows: readonly number[]): readonly HTMLElement[] {
  const slow: (readonly [HTMLElement, Steps<string>])[] = [];
  const renderCell = (column: Column, row: number, isHeader: boolean) => {
    const text = column.text(row);
    const attributes = { class: column.class, scope: isHeader && 'row' };
    const cell = h(isHeader ? 'th' : 'td', attributes, typeof text === 'string' ? text : '…');
    if (typeof text !== 'string') slow.push([cell, text]);
    return cell;
  };
  function* fill(): Steps {
    for (const [cell, steps] of slow) cell.textContent = yield* steps;
  }
  const lines = rows.map((row) =>
    h('tr', {}, ...columns.map((column, i) => renderCell(column, row, i === 0))),
  );
  if (slow.length > 0) void runWhileShown(lines[0]!, fill());
  return lines;
}

/** Builds a sortable table whose first column holds the row headers. `sortId`: the initial sort column. */
export function createSortedTable(
  columns: readonly Column[],
  {
    rows,
    sortId,
    pageSize,
    ariaLabel,
  }: {
    readonly rows: number;
    readonly sortId: Column['id'];
    readonly pageSize: number;
    readonly ariaLabel: string;
  },
): SortedTable {
  let order: readonly number[] = Array.from({ length: rows }, (_, row) => row);
  const body = h('tbody');
  const more = h('button', { type: 'button', class: 'more' }, 'Show more rows');
  const appendPage = () => {
    const from = body.rows.length;
    body.append(...renderRows(columns, order.slice(from, from + pageSize)));
    more.hidden = body.rows.length >= rows;
  };
  const headers = columns.map(({ name, listKeys }) =>
    h(
      'th',
      { scope: 'col' },
      listKeys === undefined ? name : h('button', { type: 'button' }, name),
    ),
  );
  /** Sorts numbers descending and texts ascending. A second click reverses the order. */
  const sortBy = (index: number) => {
    const values = columns[index]!.listKeys!();
    const initial = typeof values[0] === 'number' ? 'descending' : 'ascending';
    const reversed = initial === 'ascending' ? 'descending' : 'ascending';
    const direction = headers[index]!.getAttribute('aria-sort') === initial ? reversed : initial;
    for (const header of headers) header.removeAttribute('aria-sort');
    headers[index]!.setAttribute('aria-sort', direction);
    order = sortRows(values, direction);
    body.replaceChildren();
    appendPage();
  };
  headers.forEach((header, i) =>
    header.firstElementChild?.addEventListener('click', () => sortBy(i)),
  );
  more.addEventListener('click', appendPage);
  const sortIndex = columns.findIndex(({ id }) => id !== undefined && id === sortId);
  if (sortIndex < 0) appendPage();
  else sortBy(sortIndex);
  const table = h('table', {}, h('thead', {}, h('tr', {}, ...headers)), body);
  const scrolls = { class: 'scrolls', tabindex: 0, role: 'group', 'aria-label': ariaLabel };
  return { parts: [h('div', scrolls, table), more], order: () => order };
}
