// The top of the page for several runs: the best one, the differences between their settings, and their results.
// Selecting a run shows it below.
import { traits } from '../../../models/traits/by-model.ts';
import { commonScore, describeComparison, findDifferences } from '../reading/compare.ts';
import { metricName } from '../../../models/metrics/progress.ts';
import { listScores, formatScore } from '../reading/result.ts';
import type { Run } from '../reading/run.ts';
import { formatByteSize, formatTimeSpan, formatNumber, formatInteger } from '../reading/format.ts';
import { lineKey } from '../../../base/chart/frame.ts';
import { h, createTableRow, createTable } from '../../../base/page/dom.ts';
import { runLineStyle } from './chart.ts';
import { renderSentence } from './header.ts';
import type { NamedRun } from './panel.ts';
import { readIteration } from '../../../engine/program/progress.ts';

type Column = { readonly name: string; readonly format: (run: Run) => string };

/** The result columns of the table. A run without a result shows its last reported values. */
function listColumns(runs: readonly NamedRun[]): readonly Column[] {
  const score = commonScore(runs);
  const sent = runs.some(({ run }) => (run.end?.done?.bytesSent ?? 0) > 0);
  const passes = ({ end, steps }: Run) =>
    end?.done?.nIter ?? readIteration(steps.at(-1)?.values) ?? steps.at(-1)?.clock;
  const text = (value: number | undefined, form: (value: number) => string) =>
    value === undefined ? '–' : form(value);
  return [
    ...(score === undefined
      ? []
      : [
          {
            name: metricName(score),
            format: (run: Run) =>
              text(listScores(run)[score], (value) => formatScore(score, value)),
          },
        ]),
    {
      name: 'objective',
      format({ end }) {
        if (!end?.done) return 'unfinished';
        return traits[end.done.model]?.hasNoObjective ? 'none' : formatNumber(end.done.objective);
      },
    },
    { name: 'time', format: ({ at }) => formatTimeSpan(at) },
    { name: 'passes completed', format: (run) => text(passes(run), formatInteger) },
    ...(sent
      ? [
          {
            name: 'sent by host 0',
            format: ({ end }: Run) => text(end?.done?.bytesSent, formatByteSize),
          },
        ]
      : []),
  ];
}

export function renderComparison(
  runs: readonly NamedRun[],
  choose: (index: number) => void,
): HTMLElement {
  const differences = findDifferences(runs);
  const columns = listColumns(runs);
  const rows = runs.map(({ name, run }, index) => {
    const input = h('input', { type: 'radio', name: 'run', checked: index === 0 });
    input.addEventListener('change', () => choose(index));
    const swatch = h('span');
    swatch.innerHTML = lineKey(runLineStyle(index));
    const label = h('label', {}, input, swatch, h('span', {}, name));
    const cells = [
      ...differences.map(({ values }) => values[index]!),
      ...columns.map(({ format }) => format(run)),
    ];
    return createTableRow(label, ...cells);
  });
  const heads = ['run', ...[...differences, ...columns].map(({ name }) => name)];
  const title = h('h1', {}, ...renderSentence(describeComparison(runs)));
  const scroll = { class: 'scrolls runs', tabindex: 0, role: 'group', 'aria-label': 'Runs' };
  return h('header', { class: 'top' }, title, h('div', scroll, createTable(heads, rows)));
}
