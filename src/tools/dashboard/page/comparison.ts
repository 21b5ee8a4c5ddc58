// The top of the page for several runs: the best one, the differences between their settings, and their results.
// Selecting a run shows it below.
import { commonScore, comparisonOf, differencesOf } from '../reading/compare.ts';
import { metricName } from '../reading/progress.ts';
import { scoresOf, scoreText } from '../reading/result.ts';
import type { Run } from '../reading/run.ts';
import { bytes, duration, short, whole } from '../reading/words.ts';
import { lineKey } from '../../../base/chart/frame.ts';
import { h, rowOf, tableOf } from '../../../base/page/dom.ts';
import { lookOf } from './chart.ts';
import { written } from './head.ts';
import type { Shown } from './panel.ts';

type Column = { readonly name: string; readonly of: (run: Run) => string };

/** The result columns of the table. A run without a result shows its last reported values. */
function columnsOf(shown: readonly Shown[]): readonly Column[] {
  const score = commonScore(shown);
  const sent = shown.some(({ run }) => (run.end?.done?.bytesSent ?? 0) > 0);
  const passes = ({ end, steps }: Run) =>
    end?.done?.passes ?? steps.at(-1)?.values['pass'] ?? steps.at(-1)?.clock;
  const text = (value: number | undefined, form: (value: number) => string) =>
    value === undefined ? '–' : form(value);
  return [
    ...(score === undefined
      ? []
      : [
          {
            name: metricName(score),
            of: (run: Run) => text(scoresOf(run)[score], (value) => scoreText(score, value)),
          },
        ]),
    { name: 'objective', of: ({ end }) => (end?.done ? short(end.done.objective) : 'no end') },
    { name: 'time', of: ({ at }) => duration(at) },
    { name: 'passes made', of: (run) => text(passes(run), whole) },
    ...(sent ? [{ name: 'sent', of: ({ end }: Run) => text(end?.done?.bytesSent, bytes) }] : []),
  ];
}

export function comparison(shown: readonly Shown[], choose: (place: number) => void): HTMLElement {
  const differences = differencesOf(shown);
  const columns = columnsOf(shown);
  const rows = shown.map(({ name, run }, place) => {
    const input = h('input', { type: 'radio', name: 'run', checked: place === 0 });
    input.addEventListener('change', () => choose(place));
    const swatch = h('span');
    swatch.innerHTML = lineKey(lookOf(place));
    const label = h('label', {}, input, swatch, h('span', {}, name));
    const own = [
      ...differences.map(({ values }) => values[place]!),
      ...columns.map(({ of }) => of(run)),
    ];
    return rowOf(label, ...own);
  });
  const heads = ['run', ...[...differences, ...columns].map(({ name }) => name)];
  const title = h('h1', {}, ...written(comparisonOf(shown)));
  const scroll = { class: 'scrolls runs', tabindex: 0, role: 'group', 'aria-label': 'Runs' };
  return h('header', { class: 'top' }, title, h('div', scroll, tableOf(heads, rows)));
}
