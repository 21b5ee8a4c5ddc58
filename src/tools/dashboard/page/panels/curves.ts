// Panels with a chart over time: lag and memory of hosts, and the priorities of a dynamic schedule.
import { computeLags } from '../../reading/lag.ts';
import type { HostTrack, Run } from '../../reading/run.ts';
import { smoothed } from '../../reading/smooth.ts';
import { suspectOf } from '../../reading/suspect.ts';
import { bytes, share, whole } from '../../reading/words.ts';
import { lineChart, type Curve, type Scales } from '../chart.ts';
import { panelOf, type Panel } from '../panel.ts';

type Drawing = {
  readonly curves: readonly Curve[];
  readonly scales: Omit<Scales, 'x'>;
  readonly note: string;
};

/** `label` describes the chart for screen readers. `drawingOf` returns undefined if there is nothing to draw. */
function curvesPanel(
  title: string,
  label: string,
  drawingOf: (run: Run) => Drawing | undefined,
): Panel {
  const chart = lineChart(`${label}, arrow keys read values`);
  return panelOf({ title }, chart.element, (run) => {
    const drawing = drawingOf(run);
    if (drawing) chart.draw(drawing.curves, { x: 'seconds', ...drawing.scales });
    return drawing?.note;
  });
}

/** Hosts that have reported more than once. Empty if there are fewer than two such hosts. */
function toldBy({ hosts }: Run): readonly HostTrack[] {
  const told = hosts.filter(({ moments }) => moments.items.length > 1);
  return told.length < 2 ? [] : told;
}

export const lagPanel = () =>
  curvesPanel('Lag', 'Clocks behind the fastest host', (run) => {
    const slow = suspectOf(run.accounts.all)?.party;
    const lags = computeLags(toldBy(run));
    if (lags.every(({ points }) => points.every(([, lag]) => lag === 0))) return undefined;
    return {
      curves: lags.map(({ rank, points }): Curve => {
        const ink = rank === slow ? 'warm' : 'accent';
        return { name: `host ${rank}`, ink, points: smoothed(points) ?? points };
      }),
      scales: { fromZero: true, y: (lag) => String(Number(lag.toFixed(2))) },
      note: 'Clocks behind the fastest host.',
    };
  });

/** Memory of every host process. A single host's memory is shown in the header instead. */
export const memoryPanel = () =>
  curvesPanel('Memory', 'Memory of host processes', (run) => {
    const told = toldBy(run);
    if (told.length === 0) return undefined;
    const sum = told.reduce((all, { status }) => all + (status?.memoryBytes ?? 0), 0);
    return {
      curves: told.map(({ rank, moments }): Curve => {
        const points = moments.items.map(({ at, memoryBytes }) => [at, memoryBytes] as const);
        return { name: `host ${rank}`, ink: 'accent', points };
      }),
      scales: { fromZero: true, y: (count) => bytes(count).replace('.0', '') },
      note: `${bytes(sum)} in all.`,
    };
  });

/** A dynamic schedule over time: the priorities of the picked variables, and the share of rejected candidates. */
export const schedulePanel = () =>
  curvesPanel('Schedule', 'Priorities of picked variables', ({ phases }) => {
    const told = phases.filter(({ priorities }) => priorities.length > 0);
    if (told.length < 2) return undefined;
    const pointsOf = (of: (...all: number[]) => number) =>
      told
        .map(({ at, priorities }) => [at, of(...priorities)] as const)
        .filter(([, value]) => value > 0);
    const picked = told.reduce((sum, { size }) => sum + size, 0);
    const turned = told.reduce((sum, { turnedDown }) => sum + turnedDown, 0);
    const size = `${whole(picked / told.length)} variables a phase`;
    const because = `${share(turned / (picked + turned))} turned down: they depend on another one`;
    return {
      curves: [
        { name: 'highest', ink: 'accent', points: pointsOf(Math.max) },
        { name: 'lowest', ink: 'soft', points: pointsOf(Math.min) },
      ],
      scales: { log: true },
      note: `Priorities of what is picked. ${size}; ${because}.`,
    };
  });
