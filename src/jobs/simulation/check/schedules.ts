// Trains a scheduled program with each kind of schedule, and compares their objectives over the updates.
import { maxBy } from '../../../base/lists.ts';
import type { AnyProgram } from '../../../engine/program/program.ts';
import { interceptSchedules } from '../../../engine/program/saved-schedules.ts';
import type { ScheduleKind } from '../../../engine/scheduler/schedule.ts';
import type { CheckDone, CurvePoint, ScheduleComparison } from './result.ts';
import type { Scenario } from './run.ts';

const comparedKinds: readonly ScheduleKind[] = ['random', 'cyclic', 'dynamic'];

/** The target lacks this share of the way from the first objective to the best. */
const targetShare = 0.001;

/** About this many points of a curve are kept: several for each column of a plot. */
const sampledPoints = 200;

export type Trace = {
  /** The kinds of the schedules that the program has got. */
  readonly kinds: Set<ScheduleKind>;
  readonly points: CurvePoint[];
  readonly scenario: Scenario;
};

/** Records a run on one thread. With `kind`, the program gets such a schedule, whichever it asks for. */
export function createTrace(kind?: ScheduleKind): Trace {
  const [kinds, points] = [new Set<ScheduleKind>(), [] as CurvePoint[]];
  let updates = 0;
  const intercept = <T>(action: () => T): T =>
    interceptSchedules((options, create) => {
      const schedule = create({ ...options, kind: kind ?? options.kind });
      kinds.add(kind ?? options.kind);
      const done = (phase: number, changes: Float64Array) => {
        updates += changes.length;
        schedule.done(phase, changes);
      };
      return { ...schedule, done };
    }, action);
  const wrap = (program: AnyProgram): AnyProgram =>
    program.schedule === undefined
      ? program
      : {
          ...program,
          startSchedule: (ctx): unknown => intercept((): unknown => program.startSchedule?.(ctx)),
          schedule: (ctx) => intercept(() => program.schedule!(ctx)),
          pull: (ctx, partials) => intercept(() => program.pull?.(ctx, partials)),
        };
  const onEvent: Scenario['onEvent'] = (event) => {
    const objective = event.kind === 'progress' ? event.values['objective'] : undefined;
    if (event.kind === 'progress' && Number.isFinite(objective))
      points.push({ updates, clock: event.clock, objective: objective! });
  };
  return { kinds, points, scenario: { threads: [1], wrap, onEvent } };
}

function samplePoints(points: readonly CurvePoint[]): readonly CurvePoint[] {
  const step = Math.ceil(points.length / sampledPoints);
  return points.filter((_, i) => i % step === 0 || i === points.length - 1);
}

type Run = {
  readonly kind: ScheduleKind;
  readonly points: readonly CurvePoint[];
  readonly error?: string;
};

/** An objective that grows in every run, such as a likelihood, is taken to be maximized. */
function compareRuns(runs: readonly Run[]): ScheduleComparison {
  const reported = runs
    .map(({ points }) => points.map(({ objective }) => objective))
    .filter(({ length }) => length > 0);
  const sign = reported.every((values) => values.at(-1)! > values[0]!) ? -1 : 1;
  const least = reported.flat().reduce((min, value) => Math.min(min, sign * value), Infinity);
  const start = maxBy(reported, ([first]) => sign * first!);
  const target = least + targetShare * (start - least);
  const curves = runs.map(({ points, ...run }) => ({
    ...run,
    points: samplePoints(points),
    reached: points.find(({ objective }) => sign * objective <= target) ?? null,
  }));
  return { best: sign * least, target: sign * target, curves };
}

/** `own`: the trace of the program as it is. `train` returns the error of a run, if it has failed. */
export async function compareSchedules(
  own: Trace,
  train: (kind: ScheduleKind, scenario: Scenario) => Promise<string | undefined>,
): Promise<Pick<CheckDone, 'schedules' | 'notCompared'>> {
  if (own.kinds.size === 0) return { notCompared: 'its scheduler does not call createSchedule' };
  if (own.points.length === 0)
    return {
      notCompared:
        'it reports no objective: call ctx.report({ objective }), or give defineCoordinates a loss',
    };
  const runs: Run[] = [];
  for (const kind of comparedKinds) {
    const isOwn = own.kinds.size === 1 && own.kinds.has(kind);
    const { points, scenario } = isOwn ? own : createTrace(kind);
    const error = isOwn ? undefined : await train(kind, scenario);
    runs.push({ kind, points, ...(error !== undefined && { error }) });
  }
  return { schedules: compareRuns(runs) };
}
