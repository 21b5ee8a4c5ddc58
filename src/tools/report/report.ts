// perpetuum report: carries out the runs of all figures, draws them, and reports progress.
import type { Extent, Figure, FigureName } from './figure.ts';
import { convergenceInClocks, convergenceInTime } from './figures/convergence.ts';
import { speedByHosts } from './figures/hosts.ts';
import { killedHosts } from './figures/kills.ts';
import { mapOfPrices } from './figures/map.ts';
import { realHosts } from './figures/real.ts';
import { schedulesOfUpdates } from './figures/schedules.ts';
import { stalenessOfReads } from './figures/staleness.ts';
import { speedByThreads } from './figures/threads.ts';
import { topicsByRotation } from './figures/topics.ts';
import type { Shown } from './page.ts';
import { keyOf, type Results } from './run.ts';
import { carryOut } from './runner.ts';

/** Figures in the order of the page. */
export const figuresOf = (extent: Extent): readonly Figure[] =>
  [
    mapOfPrices,
    convergenceInTime,
    convergenceInClocks,
    stalenessOfReads,
    speedByHosts,
    schedulesOfUpdates,
    topicsByRotation,
    speedByThreads,
    realHosts,
    killedHosts,
  ].map((figure) => figure(extent));

export type Progress = {
  /** Finished share of the work, from 0 to 1. */
  readonly share: number;
  readonly done: number;
  readonly runs: number;
  /** The run that began last. */
  readonly label: string;
};

type ReportOptions = Extent & {
  readonly only: readonly FigureName[];
  readonly signal: AbortSignal;
  onProgress(progress: Progress): void;
};

function draw(figure: Figure, results: Results): Shown {
  try {
    return { figure, drawn: figure.draw(results) };
  } catch (thrown) {
    return { figure, drawn: thrown as Error };
  }
}

/** Makes all figures; a figure whose runs failed or were stopped has the reason instead. */
export async function makeReport(options: ReportOptions): Promise<{
  readonly shown: readonly Shown[];
  /** Number of finished runs, out of `runs`. */
  readonly done: number;
  readonly runs: number;
}> {
  const { signal, onProgress, threads, only } = options;
  const all = figuresOf(options).filter(({ id }) => only.includes(id));
  const runs = [
    ...new Map(all.flatMap((figure) => figure.runs).map((run) => [keyOf(run), run])).values(),
  ];
  // Untimed runs execute in parallel, so they count for less in the progress.
  const weightOf = (cost: number, timed: unknown) => (timed === undefined ? cost / threads : cost);
  const total = runs.reduce((sum, { cost, timed }) => sum + weightOf(cost, timed), 0);
  let [done, work] = [0, 0];
  const results = await carryOut(runs, {
    lanes: threads,
    signal,
    onRun({ cost, timed, label }, isOver) {
      // After a stop, the remaining runs end at once.
      if (signal.aborted) return;
      done += isOver ? 1 : 0;
      work += isOver ? weightOf(cost, timed) : 0;
      onProgress({ share: work / total, done, runs: runs.length, label });
    },
  });
  return { shown: all.map((figure) => draw(figure, results)), done, runs: runs.length };
}
