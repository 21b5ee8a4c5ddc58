// Panels with one chart: overfitting, lag and memory of hosts, and the priorities of a dynamic schedule.
import { maxBy, minBy } from '../../../../base/lists.ts';
import { computeLags } from '../../reading/lag.ts';
import type { HostTrack, Run } from '../../reading/run.ts';
import { smoothCurve } from '../../reading/smooth.ts';
import { findStraggler } from '../../reading/straggler.ts';
import { formatByteSize, formatPercent, formatInteger } from '../../reading/format.ts';
import { createLineChart, type Curve, type Scales } from '../chart.ts';
import { createPanel, type Panel } from '../panel.ts';
import { readValidationCurve, zoomToRise } from '../../reading/validation.ts';
import { readIteration } from '../../../../engine/program/progress.ts';

type Drawing = {
  readonly curves: readonly Curve[];
  readonly scales: Partial<Scales>;
  readonly note: string;
};

/** `label` describes the chart for screen readers. `getDrawing` returns undefined if there is nothing to draw. */
function curvesPanel(
  title: string,
  label: string,
  getDrawing: (run: Run) => Drawing | undefined,
): Panel {
  const chart = createLineChart(`${label}, arrow keys read values`);
  return createPanel({ title }, chart.element, (run) => {
    const drawing = getDrawing(run);
    if (drawing) chart.draw(drawing.curves, { x: 'seconds', ...drawing.scales });
    return drawing?.note;
  });
}

/** Beside the training loss and the first rounds, a rise of a few percent looks flat. Here it has its own axis. */
export const overfittingPanel = () =>
  curvesPanel('Validation loss', 'Validation loss around its best round', ({ steps }) => {
    const curve = readValidationCurve(steps);
    if (!curve?.isOverfitting) return undefined;
    const pass = readIteration(curve.best.values)!;
    return {
      curves: [{ name: 'validation loss', ink: 'warm', points: zoomToRise(curve) }],
      scales: { x: 'pass', marks: [{ x: pass, label: `best: ${formatInteger(pass)}` }] },
      note: 'To overfit less, stop at the best round, regularize more, or train on more rows.',
    };
  });

/** Hosts that have reported more than once. Empty if there are fewer than two such hosts. */
function listReportingHosts({ hosts }: Run): readonly HostTrack[] {
  const reporting = hosts.filter(({ samples }) => samples.items.length > 1);
  return reporting.length < 2 ? [] : reporting;
}

export const lagPanel = () =>
  curvesPanel('Lag', 'Clocks behind the fastest host', (run) => {
    const slow = findStraggler(run.accounts.all)?.participant;
    const lags = computeLags(listReportingHosts(run));
    if (lags.every(({ points }) => points.every(([, lag]) => lag === 0))) return undefined;
    return {
      curves: lags.map(({ rank, points }): Curve => {
        const ink = rank === slow ? 'warm' : 'accent';
        return { name: `host ${rank}`, ink, points: smoothCurve(points) ?? points };
      }),
      scales: { fromZero: true, y: (lag) => String(Number(lag.toFixed(2))) },
      note: 'Clocks behind the fastest host.',
    };
  });

/** Memory of every host process. A single host's memory is shown in the header instead. */
export const memoryPanel = () =>
  curvesPanel('Memory', 'Memory of host processes', (run) => {
    const reporting = listReportingHosts(run);
    if (reporting.length === 0) return undefined;
    const sum = reporting.reduce((all, { status }) => all + (status?.memoryBytes ?? 0), 0);
    return {
      curves: reporting.map(({ rank, samples }): Curve => {
        const points = samples.items.map(({ at, memoryBytes }) => [at, memoryBytes] as const);
        return { name: `host ${rank}`, ink: 'accent', points };
      }),
      scales: { fromZero: true, y: (count) => formatByteSize(count).replace('.0', '') },
      note: `${formatByteSize(sum)} in total.`,
    };
  });

/** A dynamic schedule over time: the priorities of the picked variables, and the share of rejected candidates. */
export const schedulePanel = () =>
  curvesPanel('Schedule', 'Priorities of scheduled variables', ({ phases }) => {
    const withPriorities = phases.filter(({ priorities }) => priorities.length > 0);
    if (withPriorities.length < 2) return undefined;
    const toPoints = (aggregate: (values: readonly number[]) => number) =>
      withPriorities
        .map(({ at, priorities }) => [at, aggregate(priorities)] as const)
        .filter(([, value]) => value > 0);
    const picked = withPriorities.reduce((sum, { size }) => sum + size, 0);
    const rejected = withPriorities.reduce((sum, { rejectedCount }) => sum + rejectedCount, 0);
    const size = `${formatInteger(picked / withPriorities.length)} variables per phase`;
    const because = `${formatPercent(rejected / (picked + rejected))} rejected by the dependency filter`;
    return {
      curves: [
        { name: 'highest', ink: 'accent', points: toPoints(maxBy) },
        { name: 'lowest', ink: 'soft', points: toPoints(minBy) },
      ],
      scales: { log: true },
      note: `Priorities of the scheduled variables. ${size}; ${because}.`,
    };
  });
