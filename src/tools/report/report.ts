// perpetuum report: carries out the runs of all figures, draws them, and reports progress.
import type { ReportSettings, Figure, FigureName } from './figure.ts';
import { convergenceInClocks, convergenceInTime } from './figures/convergence.ts';
import { speedByHosts } from './figures/hosts.ts';
import { killedHosts } from './figures/kills.ts';
import { latencyMap } from './figures/map.ts';
import { realHosts } from './figures/real.ts';
import { updatesBySchedule } from './figures/schedules.ts';
import { stalenessOfReads } from './figures/staleness.ts';
import { speedByThreads } from './figures/threads.ts';
import { topicsByRotation } from './figures/topics.ts';
import type { FigureResult } from './page.ts';
import { runKey, type Results } from './run.ts';
import { executeRuns } from './runner.ts';

/** Figures in the order of the page. */
export const listFigures = (settings: ReportSettings): readonly Figure[] =>
  [
    latencyMap,
    convergenceInTime,
    convergenceInClocks,
    stalenessOfReads,
    speedByHosts,
    updatesBySchedule,
    topicsByRotation,
    speedByThreads,
    realHosts,
    killedHosts,
  ].map((figure) => figure(settings));

export type Progress = {
  /** Finished share of the work, from 0 to 1. */
  readonly share: number;
  readonly done: number;
  readonly runs: number;
  /** The run that began last. */
  readonly label: string;
};

type ReportOptions = ReportSettings & {
  readonly only: readonly FigureName[];
  readonly signal: AbortSignal;
  onProgress(progress: Progress): void;
};

function draw(figure: Figure, results: Results): FigureResult {
  try {
    return { figure, drawn: figure.draw(results) };
  } catch (thrown) {
    return { figure, drawn: thrown as Error };
  }
}

/** Makes all figures; a figure whose runs failed or were stopped has the reason instead. */
export async function makeReport(options: ReportOptions): Promise<{
  readonly shown: readonly FigureResult[];
  /** Number of finished runs, out of `runs`. */
  readonly done: number;
  readonly runs: number;
}> {
  const { signal, onProgress, threads, only } = options;
  const all = listFigures(options).filter(({ id }) => only.includes(id));
  const runs = [
    ...new Map(all.flatMap((figure) => figure.runs).map((run) => [runKey(run), run])).values(),
  ];
  // Untimed runs execute in parallel, so they count for less in the progress.
  const progressWeight = (cost: number, timed: unknown) =>
    timed === undefined ? cost / threads : cost;
  const total = runs.reduce((sum, { cost, timed }) => sum + progressWeight(cost, timed), 0);
  let [done, work] = [0, 0];
  const results = await executeRuns(runs, {
    concurrency: threads,
    signal,
    onRun({ cost, timed, label }, isOver) {
      // After a stop, the remaining runs end at once.
      if (signal.aborted) return;
      done += isOver ? 1 : 0;
      work += isOver ? progressWeight(cost, timed) : 0;
      onProgress({ share: work / total, done, runs: runs.length, label });
    },
  });
  return { shown: all.map((figure) => draw(figure, results)), done, runs: runs.length };
}
