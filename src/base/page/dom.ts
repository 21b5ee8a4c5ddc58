// Creates DOM elements. Text is set only through text nodes and attributes, so a run's data is never parsed as HTML.
type Attributes = Readonly<Record<string, string | number | boolean | undefined>>;

export type Child = Node | string;

/** An element of HTML; `false` and undefined leave an attribute out. */
export function h<K extends keyof HTMLElementTagNameMap>(
  name: K,
  attributes: Attributes = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[K] {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== false) element.setAttribute(key, String(value));
  }
  element.append(...children);
  return element;
}

/** Sets style properties: the page's policy refuses styles in markup. */
export function setStyles<E extends HTMLElement>(
  element: E,
  properties: Readonly<Record<string, string>>,
): E {
  for (const [name, value] of Object.entries(properties)) element.style.setProperty(name, value);
  return element;
}

/** A button that calls `onClick`. */
export function button(
  attributes: Attributes,
  onClick: () => void,
  ...children: readonly Child[]
): HTMLButtonElement {
  const element = h('button', { type: 'button', ...attributes }, ...children);
  element.addEventListener('click', onClick);
  return element;
}

export const byId = (id: string): HTMLElement => document.getElementById(id)!;

/** A table row with `name` as its header cell. Strings in `cells` are wrapped in `<td>`. */
export function createTableRow(
  name: Child,
  ...cells: readonly (HTMLElement | string)[]
): HTMLElement {
  const all = cells.map((cell) => (typeof cell === 'string' ? h('td', {}, cell) : cell));
  return h('tr', {}, h('th', { scope: 'row' }, name), ...all);
}

/** A table of rows from `createTableRow`. It has no header row if `headers` is empty. */
export function createTable(headers: readonly string[], rows: readonly HTMLElement[]): HTMLElement {
  const names = headers.map((name) => h('th', { scope: 'col' }, name));
  const head = names.length === 0 ? [] : [h('thead', {}, h('tr', {}, ...names))];
  return h('table', {}, ...head, h('tbody', {}, ...rows));
}
