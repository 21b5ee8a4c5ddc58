// The objective against time, passes or clocks, for one run or several.
import { maxBy, minBy } from '../../../../base/lists.ts';
import { firstClockTime } from '../../reading/compare.ts';
import {
  isHigherBetter,
  isLowerBetter,
  listDrawnMetrics,
  listMetrics,
  listTrials,
  lossCurves,
  selectCurrentSteps,
  type Step,
} from '../../reading/progress.ts';
import { metricName } from '../../../../models/metrics/progress.ts';
import type { Run } from '../../reading/run.ts';
import { smoothCurve } from '../../reading/smooth.ts';
import {
  createLineChart,
  runLineStyle,
  type Curve,
  type Ink,
  type Mark,
  type Scales,
} from '../chart.ts';
import { h } from '../../../../base/page/dom.ts';
import { createFrame, createDropdown, type NamedRun } from '../panel.ts';
import { readValidationCurve } from '../../reading/validation.ts';
import { readIteration } from '../../../../engine/program/progress.ts';

const axes = ['time', 'pass', 'clock'] as const;
type Axis = (typeof axes)[number];

/** The scale is logarithmic if the largest value exceeds the smallest by more than this factor. */
const wideRange = 10;

/** `from`: number of seconds at the beginning of the run that are left out. */
function toPoints(
  steps: readonly Step[],
  metric: string,
  axis: Axis,
  from: number,
): Curve['points'] {
  return steps.flatMap(({ at, clock, values }) => {
    const y = values[metric];
    const x = axis === 'time' ? at - from : axis === 'clock' ? clock : readIteration(values);
    return y === undefined || x === undefined || !Number.isFinite(y) ? [] : [[x, y] as const];
  });
}

const listTrialCurves = (steps: readonly Step[], axis: Axis): readonly Curve[] =>
  listTrials(steps).map((trial, i) => ({
    name: `trial ${i + 1}`,
    ink: runLineStyle(i + 1),
    points: toPoints(trial, 'validationLoss', axis, 0),
  }));

/** The position of the round with the lowest validation loss. */
function markBestRound(steps: readonly Step[], axis: Axis): readonly Mark[] {
  const curve = readValidationCurve(steps);
  const [best] = curve ? toPoints([curve.best], curve.name, axis, 0) : [];
  return best ? [{ x: best[0], label: 'best' }] : [];
}

/** Marks restarts and other changes of the hosts, at the last step before each. */
function markHostChanges({ changes, steps }: Run, metric: string, axis: Axis): readonly Mark[] {
  return changes.flatMap(({ at, kind, hosts }) => {
    const before = toPoints(
      steps.filter((step) => step.at <= at),
      metric,
      axis,
      0,
    ).at(-1);
    const count = `${hosts} ${hosts === 1 ? 'host' : 'hosts'}`;
    return before
      ? { x: before[0], label: kind === 'restart' ? `restart on ${count}` : count }
      : [];
  });
}

function isWide(curves: readonly Curve[]): boolean {
  const ys = curves.flatMap(({ points }) => points.map(([, y]) => y));
  return ys.length > 0 && minBy(ys) > 0 && maxBy(ys) > wideRange * minBy(ys);
}

/** `onChange` is called when another axis or metric is selected. */
export function objectivePanel(onChange: () => void) {
  const chart = createLineChart('Progress, arrow keys read values');
  const metric = createDropdown<string>('Metric', onChange);
  const against = createDropdown<Axis>('X axis', onChange);
  const controls = h('div', {}, metric.element, ' ', against.element);
  const { element, note } = createFrame({ title: 'Progress', wide: 2, controls }, chart.element);

  return {
    element,
    update(runs: readonly NamedRun[], runInk: (index: number) => Ink): boolean {
      const steps = runs.flatMap(({ run }) => run.steps);
      const name = metric.setOptions(listMetrics(steps), metricName);
      if (name === undefined) return false;
      const hasPasses = steps.some(({ values }) => readIteration(values) !== undefined);
      const offered = axes.filter((one) => one !== 'pass' || hasPasses);
      const axis = against.setOptions(offered, (one) => `by ${one}`)!;
      const several = runs.length > 1;
      const trials = several || !lossCurves.includes(name) ? [] : listTrialCurves(steps, axis);
      const isInTrials = trials.length > 0 && name === 'validationLoss';
      const drawn = several ? [name] : isInTrials ? [] : listDrawnMetrics(steps, name);
      const rawCurves = runs.flatMap((one, i) =>
        drawn.map((each, j): Curve => {
          return {
            name: several ? one.name : metricName(each),
            ink: j === 0 ? runInk(i) : 'warm',
            points: toPoints(
              selectCurrentSteps(one.run.steps),
              each,
              axis,
              several ? firstClockTime(one.run) : 0,
            ),
          };
        }),
      );
      const means = drawn.length > 1 ? [] : rawCurves.map(({ points }) => smoothCurve(points));
      const isNoisy = means.some((points) => points !== undefined);
      const smooth = rawCurves.map((curve, i) => ({ ...curve, points: means[i] ?? curve.points }));
      const pale = rawCurves.map((curve): Curve => ({ ...curve, name: 'raw', ink: 'pale' }));
      const curves = [...(isNoisy && !several ? pale : []), ...smooth, ...trials];
      if (curves.every(({ points }) => points.length < 2)) return false;
      const log = isWide(curves);
      const x: Scales['x'] = axis === 'time' ? 'seconds' : axis;
      const best = several || trials.length > 0 ? [] : markBestRound(steps, axis);
      const marks = several ? [] : [...best, ...markHostChanges(runs[0]!.run, name, axis)];
      chart.draw(curves, { x, log, xFromZero: several, marks });
      const notes = [
        ...(isHigherBetter(name) ? ['Higher is better'] : []),
        ...(isLowerBetter(name) ? ['Lower is better'] : []),
        ...(trials.length > 0
          ? ['Trials show the validation loss of each candidate; the best is refitted on all rows']
          : []),
        ...(isNoisy ? ['Lines are moving averages'] : []),
        ...(several && axis === 'time' ? ['Time counts from the first clock'] : []),
        ...(log ? ['Log scale'] : []),
      ];
      note.textContent = notes.map((text) => `${text}.`).join(' ');
      return true;
    },
  };
}
