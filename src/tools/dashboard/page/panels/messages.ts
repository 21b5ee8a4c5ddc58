// Faults, warnings, and output of programs.
import { formatTimeSpan } from '../../reading/format.ts';
import { h, createTableRow, createTable } from '../../../../base/page/dom.ts';
import { updateChildren, createPanel, type Panel } from '../panel.ts';

const maxMessages = 50;
const names = { fault: 'fault', warning: 'warning', log: 'printed', facts: '' };

export function messagesPanel(): Panel {
  const about = { class: 'messages', tabindex: 0, role: 'group', 'aria-label': 'Messages' };
  const body = h('div', about);
  return createPanel({ title: 'Messages', wide: 2 }, body, (run) => {
    const notes = run.notes('fault', 'warning', 'log');
    if (notes.length === 0) return undefined;
    const latest = notes.slice(-maxMessages).reverse();
    const rows = latest.map(({ at, rank, kind, text }) => {
      const where = run.hosts.length > 1 && rank !== undefined ? ` host ${rank}` : '';
      const textCell = h('td', { class: 'text' }, text);
      return createTableRow(
        `${formatTimeSpan(at)}${where}`,
        h('td', { class: kind }, names[kind]),
        textCell,
      );
    });
    updateChildren(body, createTable([], rows));
    return notes.length > maxMessages ? `The latest ${maxMessages}.` : '';
  });
}
