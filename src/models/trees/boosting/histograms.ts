// The schedule's side of the histograms of growing nodes: assigns their places in a pool, and has them searched.
import { runPhases, type PhaseSteps, type RoundParams } from './phases.ts';
import type { Schedule, Search } from './phases.ts';
import { pickBestSplit, type SplitResult } from './search.ts';
import type { Node } from './tree.ts';
import { planHistograms } from './worker-group.ts';

export function createHistogramPool(ctx: Schedule) {
  const budget = planHistograms(ctx);
  const free = Array.from({ length: budget.poolSize }, (_, i) => i);
  const signsByColumn = new Map(ctx.options.signs);
  return {
    budget,
    free,
    monotoneSign: (column: number) => signsByColumn.get(column) ?? 0,
    take: (): number => free.pop()!,
    release(node: Node): void {
      if (node.histogram >= 0) free.push(node.histogram);
      node.histogram = -1;
    },
    /** Merges the histograms that the deferred phases fill, one for each search. Returns a result for each query. */
    *search(round: RoundParams, searches: readonly Search[]): PhaseSteps<readonly SplitResult[]> {
      const answers = yield* runPhases(ctx, { kind: 'search', round, searches });
      return answers[0]!.map((_, i) => pickBestSplit(answers.map((answer) => answer![i]!)));
    },
  };
}

export type HistogramPool = ReturnType<typeof createHistogramPool>;
