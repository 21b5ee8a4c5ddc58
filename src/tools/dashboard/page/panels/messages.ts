// Faults, warnings, and output of programs.
import { duration } from '../../reading/words.ts';
import { h, rowOf, tableOf } from '../../../../base/page/dom.ts';
import { fill, panelOf, type Panel } from '../panel.ts';

const shownMost = 50;
const names = { fault: 'fault', warning: 'warning', log: 'printed', facts: '' };

export function messagesPanel(): Panel {
  const about = { class: 'messages', tabindex: 0, role: 'group', 'aria-label': 'Messages' };
  const body = h('div', about);
  return panelOf({ title: 'Messages', wide: 2 }, body, (run) => {
    const notes = run.notes('fault', 'warning', 'log');
    if (notes.length === 0) return undefined;
    const latest = notes.slice(-shownMost).reverse();
    const rows = latest.map(({ at, rank, kind, text }) => {
      const where = run.hosts.length > 1 && rank !== undefined ? ` host ${rank}` : '';
      const said = h('td', { class: 'text' }, text);
      return rowOf(`${duration(at)}${where}`, h('td', { class: kind }, names[kind]), said);
    });
    fill(body, tableOf([], rows));
    return notes.length > shownMost ? `The latest ${shownMost}.` : '';
  });
}
