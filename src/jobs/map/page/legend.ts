// The legend of a map, the list of selected rows, and the details of one row.
import { button, h, setStyles } from '../../../base/page/dom.ts';
import { getCategoryColor, scaleStops, toCssColor } from './colors.ts';
import { nameRow } from './selection.ts';
import type { CategoryColoring, Coloring, MapData, ScaleColoring } from './types.ts';

/** Categories in a legend, at most. */
const legendMax = 500;

const formatCount = (count: number) => count.toLocaleString('en-US');

const formatValue = (value: number, { isDate }: ScaleColoring) =>
  isDate ? new Date(value).toISOString().slice(0, 10) : String(value);

const createSwatch = (code: number) =>
  setStyles(h('i'), { background: toCssColor(getCategoryColor(code)) });

/** `onSelect`: called with the code of the category to highlight, or undefined for all. */
function createCategoryLegend(
  data: MapData,
  { categories, codes, noneLabel }: CategoryColoring,
  onSelect: (code: number | undefined) => void,
): readonly HTMLElement[] {
  const none = { label: noneLabel, rows: codes.filter((code) => code < 0).length, code: -1 };
  const entries = [
    ...categories.slice(0, legendMax).map((category, code) => ({ ...category, code })),
    ...(none.rows > 0 ? [{ ...none, typical: undefined }] : []),
  ];
  const buttons = entries.map(({ label, rows, typical, code }, index) => {
    const toggle = () => {
      const isOn = buttons[index]!.ariaPressed !== 'true';
      for (const [i, each] of buttons.entries()) each.ariaPressed = String(isOn && i === index);
      onSelect(isOn ? code : undefined);
    };
    const example = typical === undefined ? '' : data.texts?.[typical] || nameRow(data, typical);
    return button(
      { 'aria-pressed': 'false' },
      toggle,
      createSwatch(code),
      h('bdi', {}, label),
      h('span', { class: 'count' }, formatCount(rows)),
      ...(example === '' ? [] : [h('small', { dir: 'auto' }, example)]),
    );
  });
  const more = categories.length - legendMax;
  return [
    h('ul', {}, ...buttons.map((each) => h('li', {}, each))),
    ...(more > 0 ? [h('p', { class: 'note' }, `and ${formatCount(more)} smaller ones`)] : []),
  ];
}

function createScaleLegend(coloring: ScaleColoring): readonly HTMLElement[] {
  const { from, to, values } = coloring;
  const gradient = `linear-gradient(90deg, ${scaleStops.map(toCssColor).join(', ')})`;
  const has = (test: (value: number) => boolean) =>
    values.some((value) => value !== null && test(value));
  const ends = [
    `${has((value) => value < from) ? '≤ ' : ''}${formatValue(from, coloring)}`,
    `${has((value) => value > to) ? '≥ ' : ''}${formatValue(to, coloring)}`,
  ];
  const missing = h('p', { class: 'keys' }, h('span', {}, createSwatch(-1), 'missing'));
  return [
    setStyles(h('div', { class: 'scale' }), { background: gradient }),
    h('p', { class: 'ends' }, ...ends.map((text) => h('span', {}, text))),
    ...(values.includes(null) ? [missing] : []),
  ];
}

export const createLegend = (
  data: MapData,
  coloring: Coloring,
  onSelect: (code: number | undefined) => void,
) =>
  coloring.kind === 'scale'
    ? createScaleLegend(coloring)
    : createCategoryLegend(data, coloring, onSelect);

function formatCell(coloring: Coloring, row: number): string {
  if (coloring.kind === 'categories')
    return coloring.categories[coloring.codes[row]!]?.label ?? coloring.noneLabel;
  const value = coloring.values[row]!;
  return value === null ? 'missing' : formatValue(value, coloring);
}

/** The name and the text of a row, its cluster, and its value in the column that gives the colours. */
export function createRowDetails(data: MapData, coloring: Coloring, row: number) {
  const values = [...new Set([data.colorings[0], coloring])].map(
    (each) => `${each.name}: ${formatCell(each, row)}`,
  );
  const text = data.texts?.[row];
  return [
    h('b', {}, nameRow(data, row)),
    ...(text ? [h('p', { dir: 'auto' }, text)] : []),
    ...values.map((value) => h('small', {}, value)),
  ];
}

/** Rows that a list shows at first, and adds with each click. */
const pageRows = 100;

/** `onShow`: called with the row that is pointed at. */
export function createRowList(
  data: MapData,
  rows: readonly number[],
  onShow: (row: number) => void,
): readonly HTMLElement[] {
  const list = h('ul');
  function createItem(row: number): HTMLElement {
    const text = data.texts?.[row];
    const parts = [
      h('bdi', {}, nameRow(data, row)),
      ...(text ? [h('small', { dir: 'auto' }, text)] : []),
    ];
    const item = button({}, () => onShow(row), ...parts);
    for (const event of ['pointerenter', 'focus']) item.addEventListener(event, () => onShow(row));
    return h('li', {}, item);
  }
  function appendPage(): void {
    const from = list.children.length;
    list.append(...rows.slice(from, from + pageRows).map(createItem));
    more.hidden = list.children.length === rows.length;
  }
  const more = button({ class: 'field' }, appendPage, 'Show more rows');
  appendPage();
  return [list, more];
}
