// A table of many rows on a page: a click on a heading sorts it, and a button shows more rows.
import { h } from '../../../base/page/dom.ts';

export type Column = {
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
function sorted(values: NonNullable<Column['values']>, direction: Direction): readonly number[] {
  const sign = direction === 'ascending' ? 1 : -1;
  const isEmpty = (row: number) => values[row] === '' || Number.isNaN(values[row]);
  return [...values.keys()].sort((i, j) => {
    const [a, b] = [values[i]!, values[j]!];
    if (isEmpty(i) || isEmpty(j)) return Number(isEmpty(i)) - Number(isEmpty(j));
    return sign * (typeof a === 'number' ? a - Number(b) : compare(a, String(b)));
  });
}

/** Builds a sortable table whose first column holds the row headers. `by`: the initial sort column. */
export function sortedTable(
  columns: readonly Column[],
  {
    rows,
    by,
    rowsAtOnce,
    about,
  }: {
    readonly rows: number;
    readonly by: Column | undefined;
    readonly rowsAtOnce: number;
    readonly about: string;
  },
): SortedTable {
  let order: readonly number[] = Array.from({ length: rows }, (_, row) => row);
  const body = h('tbody');
  const more = h('button', { type: 'button', class: 'more' }, 'Show more rows');
  const lineOf = (row: number) => {
    const [name, ...cells] = columns.map((column, i) =>
      h(i === 0 ? 'th' : 'td', { class: column.class, scope: i === 0 && 'row' }, column.text(row)),
    );
    return h('tr', {}, name!, ...cells);
  };
  const add = () => {
    const from = body.rows.length;
    body.append(...order.slice(from, from + rowsAtOnce).map(lineOf));
    more.hidden = body.rows.length >= rows;
  };
  const heads = columns.map(({ name, values }) =>
    h('th', { scope: 'col' }, values === undefined ? name : h('button', { type: 'button' }, name)),
  );
  /** Sorts numbers descending and texts ascending. A second click reverses the order. */
  const sortBy = (place: number) => {
    const values = columns[place]!.values!;
    const usual = typeof values[0] === 'number' ? 'descending' : 'ascending';
    const other = usual === 'ascending' ? 'descending' : 'ascending';
    const direction = heads[place]!.getAttribute('aria-sort') === usual ? other : usual;
    for (const head of heads) head.removeAttribute('aria-sort');
    heads[place]!.setAttribute('aria-sort', direction);
    order = sorted(values, direction);
    body.replaceChildren();
    add();
  };
  heads.forEach((head, i) => head.firstElementChild?.addEventListener('click', () => sortBy(i)));
  more.addEventListener('click', add);
  if (by === undefined) add();
  else sortBy(columns.indexOf(by));
  const whole = h('table', {}, h('thead', {}, h('tr', {}, ...heads)), body);
  const scrolls = { class: 'scrolls', tabindex: 0, role: 'group', 'aria-label': about };
  return { parts: [h('div', scrolls, whole), more], order: () => order };
}
