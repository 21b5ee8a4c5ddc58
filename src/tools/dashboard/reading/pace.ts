// The speed of a run, and its remaining time.
import { selectCurrentSteps, type Step } from './progress.ts';
import type { Run } from './run.ts';
import { readIteration, readMaxIter } from '../../../engine/program/progress.ts';

/** Progress so far and the total, counted in passes or in values of λ. */
export function readProgress(
  step: Step | undefined,
): { done: number; all: number; noun: string } | undefined {
  const { pathStep = 0, pathLength = 0 } = step?.values ?? {};
  if (pathLength > 1) return { done: pathStep, all: pathLength, noun: 'value' };
  const [done = 0, all] = [readIteration(step?.values), readMaxIter(step?.values)];
  return all === undefined ? undefined : { done, all, noun: 'pass' };
}

/** The least that a rate is taken over. Reports arrive in bursts, so a few quick steps would seem far quicker than they are. */
const rateWindow = { steps: 10, seconds: 5 } as const;

/** Passes or clocks per second over the last steps. Steps before a restart are ignored, since it rewinds the count. */
export function computeRate({
  steps: all,
  restarts,
}: Run): { perSecond: number; unit: string } | undefined {
  const steps = selectCurrentSteps(all).filter(({ at }) => at >= restarts.at);
  const to = steps.at(-1);
  const spansWindow = ({ at }: Step, i: number) =>
    steps.length - i >= rateWindow.steps && to!.at - at >= rateWindow.seconds;
  const from = steps.findLast(spansWindow) ?? steps[0];
  if (from === undefined || to === undefined || to.at <= from.at) return undefined;
  const counted = readProgress(to)?.noun ?? 'pass';
  const readCount = ({ values }: Step) =>
    counted === 'pass' ? readIteration(values) : values['pathStep'];
  const [before, now] = [readCount(from), readCount(to)];
  if (before === undefined || now === undefined) {
    return { perSecond: (to.clock - from.clock) / (to.at - from.at), unit: 'clocks' };
  }
  const unit = counted === 'pass' ? 'passes' : 'values';
  return { perSecond: (now - before) / (to.at - from.at), unit };
}

/** Estimated seconds for the remaining passes, or values of λ. */
export function estimateSecondsLeft(run: Run): number | undefined {
  const share = readProgress(run.steps.at(-1));
  const { perSecond } = computeRate(run) ?? { perSecond: 0 };
  if (share === undefined || share.done >= share.all || perSecond <= 0) return undefined;
  return (share.all - share.done) / perSecond;
}
