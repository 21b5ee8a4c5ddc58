// Prints the result of `simulate --check`: a line for each check, and a plot of the objective under each schedule.
import { maxBy } from '../../../base/lists.ts';
import { formatNumber, formatTable } from '../../../base/format.ts';
import type { CheckDone } from '../../../jobs/job.ts';
import { wrapLine } from './text-layout.ts';

type ScheduleComparison = NonNullable<CheckDone['schedules']>;
type CurvePoint = ScheduleComparison['curves'][number]['points'][number];

const outcomeLabels = { passed: 'ok', failed: 'FAILED', skipped: 'skipped' } as const;
const plotRows = 12;
/** The plot ends this close to the best objective, as a share of the way there. */
const finestShare = 1e-4;

const formatCount = (count: number) => count.toLocaleString('en-US');

function formatChecks({ checks, hosts, threads }: CheckDone, width: number): string {
  const labels = {
    threads: `${hosts * threads} threads`,
    hosts: `${hosts} hosts`,
    resume: 'kill and resume',
    writes: 'writes',
  };
  const textWidth = Math.max(30, width - labels.resume.length - outcomeLabels.skipped.length - 6);
  const rows = checks.flatMap(({ name, outcome, message }) =>
    message
      .split('\n')
      .flatMap((line) => wrapLine(line, textWidth))
      .map((line, i) => (i === 0 ? [labels[name], outcomeLabels[outcome], line] : ['', '', line])),
  );
  return formatTable(rows, new Set([0, 1, 2]));
}

/** The value of a curve at `updates`, by linear interpolation; undefined outside of it. */
function interpolate(
  points: readonly CurvePoint[],
  updates: number,
  scale: (objective: number) => number,
) {
  const next = points.findIndex((point) => point.updates >= updates);
  const [before, after] = [points[next - 1], points[next]];
  if (after?.updates === updates) return scale(after.objective);
  if (before === undefined || after === undefined) return undefined;
  const share = (updates - before.updates) / (after.updates - before.updates);
  return (1 - share) * scale(before.objective) + share * scale(after.objective);
}

/** The axis is logarithmic in the distance from the best objective, and labelled with objectives. */
function formatPlot({ best, target, curves }: ScheduleComparison, width: number): string {
  const direction = Math.sign(target - best);
  const span = maxBy(curves, ({ points }) => Math.abs((points[0]?.objective ?? best) - best));
  const lastUpdates = maxBy(curves, ({ points }) => points.at(-1)?.updates ?? 0);
  if (!(span > 0 && lastUpdates > 0)) return '';
  const toRow = (objective: number) =>
    ((plotRows - 1) *
      Math.log(Math.min(1, Math.max(finestShare, Math.abs(objective - best) / span)))) /
    Math.log(finestShare);
  const labels = Array.from({ length: plotRows }, (_, row) =>
    formatNumber(best + direction * span * finestShare ** (row / (plotRows - 1))),
  );
  const margin = maxBy(labels, ({ length }) => length);
  const columns = Math.max(20, Math.min(64, width - margin - 5));
  const grid = labels.map(() => new Array<string>(columns).fill(' '));
  for (const { kind, points } of curves) {
    for (let column = 0; column < columns; column++) {
      const row = interpolate(points, (column * lastUpdates) / (columns - 1), toRow);
      const cells = row === undefined ? undefined : grid[Math.round(row)]!;
      if (cells) cells[column] = cells[column] === ' ' ? kind[0]! : '*';
    }
  }
  const rows = grid.map((cells, row) => [labels[row]!, `|${cells.join('')}`]);
  const axis = `0${`${formatCount(lastUpdates)} updates`.padStart(columns)}`;
  return `${formatTable([...rows, ['', `+${'-'.repeat(columns)}`], ['', axis]], new Set([1]))}\n`;
}

function formatSchedules(schedules: ScheduleComparison, width: number): string {
  const { target, curves } = schedules;
  const rows = curves.map(({ kind, points, reached }) => {
    const last = points.at(-1);
    return [
      `${kind[0]} ${kind}`,
      ...(reached
        ? [formatCount(reached.updates), formatCount(reached.clock)]
        : ['not reached', '']),
      ...(last ? [formatNumber(last.objective), formatCount(last.updates)] : ['', '']),
    ];
  });
  const head = [
    'schedule',
    `updates to ${formatNumber(target)}`,
    'clocks',
    'last objective',
    'updates',
  ];
  const errors = curves.map(({ kind, error }) =>
    error === undefined ? '' : `  ${kind}: ${error.split('\n')[0]}\n`,
  );
  const title = 'Objective by schedule, on a log scale towards the best; *: several curves';
  return `\n${wrapLine(title, width).join('\n')}\n${formatPlot(schedules, width)}${formatTable([head, ...rows])}${errors.join('')}`;
}

export function formatCheck(done: CheckDone, width: number): string {
  const { model, partitions, checks, schedules, notCompared } = done;
  const failed = checks.filter(({ outcome }) => outcome === 'failed').length;
  const verdict = failed === 0 ? 'no check failed' : `${failed} of ${checks.length} checks failed`;
  return [
    `${model}, with ${partitions} ${partitions === 1 ? 'partition' : 'partitions'}: ${verdict}\n`,
    formatChecks(done, width),
    schedules ? formatSchedules(schedules, width) : '',
    notCompared
      ? `\n${wrapLine(`Schedules are not compared: ${notCompared}.`, width).join('\n')}\n`
      : '',
  ].join('');
}
