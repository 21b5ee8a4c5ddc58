// A table of many rows on a page: a click on a heading sorts it, and a button shows more rows.
import { h } from '../../../base/page/dom.ts';

export type Column = {
  /** Identifies the column in code. Its `name` is for display, and need not be unique. */
  readonly id?: 'probability';
  readonly name: string;
  readonly class?: string;
  text(row: number): string;
  /** The sort key of each row. Absent if the column is not sortable. */
  readonly values?: readonly number[] | readonly string[];
};

export type SortedTable = {
  readonly parts: readonly HTMLElement[];
  /** Indices of all rows in their current order. */
  order(): readonly number[];
};

const { compare } = new Intl.Collator(undefined, { numeric: true });

type Direction = 'ascending' | 'descending';

/** Row indices sorted by `values`. Rows without a value come last. */
function sortRows(values: NonNullable<Column['values']>, direction: Direction): readonly number[] {
  const sign = direction === 'ascending' ? 1 : -1;
  const isEmpty = (row: number) => values[row] === '' || Number.isNaN(values[row]);
  return [...values.keys()].sort((i, j) => {
    const [a, b] = [values[i]!, values[j]!];
    if (isEmpty(i) || isEmpty(j)) return Number(isEmpty(i)) - Number(isEmpty(j));
    return sign * (typeof a === 'number' ? a - Number(b) : compare(a, String(b)));
  });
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
  const renderRow = (row: number) => {
    const [name, ...cells] = columns.map((column, i) =>
      h(i === 0 ? 'th' : 'td', { class: column.class, scope: i === 0 && 'row' }, column.text(row)),
    );
    return h('tr', {}, name!, ...cells);
  };
  const appendPage = () => {
    const from = body.rows.length;
    body.append(...order.slice(from, from + pageSize).map(renderRow));
    more.hidden = body.rows.length >= rows;
  };
  const headers = columns.map(({ name, values }) =>
    h('th', { scope: 'col' }, values === undefined ? name : h('button', { type: 'button' }, name)),
  );
  /** Sorts numbers descending and texts ascending. A second click reverses the order. */
  const sortBy = (index: number) => {
    const values = columns[index]!.values!;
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
