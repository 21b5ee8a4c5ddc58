// A panel: a title, a chart or table, and a line that explains it. Panels without data are hidden.
import { maxBy } from '../../../base/lists.ts';
import type { Run } from '../reading/run.ts';
import { h, createTableRow, setStyles, createTable, type Child } from '../../../base/page/dom.ts';

export type NamedRun = {
  readonly name: string;
  readonly run: Run;
};

export type Panel = {
  readonly element: HTMLElement;
  /** Draws a run. @returns whether there is anything to draw */
  update(run: Run): boolean;
};

type Frame = {
  readonly title: string;
  /** Spans two columns of the grid, if there is room. */
  readonly wide?: 2;
  /** Controls beside the title. */
  readonly controls?: HTMLElement;
};

/** The panel's element; `note` is rewritten with every update. */
export function createFrame({ title, wide, controls }: Frame, body: HTMLElement) {
  const note = h('p', { class: 'note' });
  const head = h('header', {}, h('h2', {}, title), ...(controls ? [controls] : []));
  const element = h('section', { class: `panel${wide ? ' wide' : ''}` }, head, body, note);
  element.setAttribute('aria-label', title);
  return { element, note };
}

/** `draw` fills `body` from a run, and returns the note below it; undefined if there is nothing to draw. */
export function createPanel(
  frame: Frame,
  body: HTMLElement,
  draw: (run: Run) => string | undefined,
): Panel {
  const { element, note } = createFrame(frame, body);
  return {
    element,
    update(run) {
      const text = draw(run);
      if (text !== undefined) note.textContent = text;
      return text !== undefined;
    },
  };
}

/** A dropdown. `onChange` is called when the selection changes. */
export function createDropdown<T extends string>(label: string, onChange: () => void) {
  const element = h('select', { 'aria-label': label });
  let picked = '';
  element.addEventListener('change', () => {
    picked = element.value;
    onChange();
  });
  return {
    element,
    /** Sets the options. Returns the value that the user has picked, or else the first. */
    setOptions(values: readonly T[], format: (value: T) => string): T | undefined {
      const chosen = values.find((value) => value === picked) ?? values[0];
      updateChildren(element, ...values.map((value) => h('option', { value }, format(value))));
      element.value = chosen ?? '';
      return chosen;
    },
  };
}

/** Replaces the children of an element only if they differ, so that selection and focus are kept. */
export function updateChildren(element: HTMLElement, ...children: readonly Child[]): void {
  const next = h('div', {}, ...children);
  if (next.innerHTML !== element.innerHTML) element.replaceChildren(...next.childNodes);
}

export type Bar = {
  readonly name: string;
  readonly value: number;
  readonly text: string;
  readonly warm?: boolean;
};

/** Values as bars: shares of `whole`, or relative to the largest. */
export function barList(bars: readonly Bar[], whole?: number): HTMLElement {
  const max = whole ?? maxBy(bars, ({ value }) => value, Number.MIN_VALUE);
  const rows = bars.map(({ name, value, text, warm }) => {
    const width = `${((100 * value) / max).toFixed(1)}%`;
    const bar = setStyles(h('span'), { width, background: `var(--${warm ? 'warm' : 'accent'})` });
    const track = h('span', { class: whole === undefined ? 'stack' : 'stack track' }, bar);
    return createTableRow(name, h('td', { class: 'long' }, track), text);
  });
  return createTable([], rows);
}
