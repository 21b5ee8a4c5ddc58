// The schedule's side of the histograms of growing nodes: assigns their places in a pool, and has them searched.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { createHistogramExchange } from './exchange.ts';
import { runPhases, type PhaseSteps, type RoundParams } from './phases.ts';
import type { Schedule, Search } from './phases.ts';
import { createSplitSearch, pickBestSplit, type SplitResult, type SplitSearch } from './search.ts';
import type { Node } from './tree.ts';
import { planHistograms, searchesOnWorkers, type GroupContext } from './worker-group.ts';

/** A search of all columns on the schedule's own thread. There must be a single host. */
function createInlineSearch(group: GroupContext): SplitSearch {
  const ctx = { ...group, worker: 0 };
  const all = { first: 0, last: (ctx.data as Samples).columns };
  return createSplitSearch(ctx, createHistogramExchange(ctx), all);
}

export function createHistogramPool(ctx: Schedule) {
  const budget = planHistograms(ctx);
  const free = Array.from({ length: budget.poolSize }, (_, i) => i);
  const signsByColumn = new Map(ctx.options.signs);
  let searchInline: SplitSearch | undefined;
  return {
    budget,
    free,
    monotoneSign: (column: number) => signsByColumn.get(column) ?? 0,
    take: (): number => free.pop()!,
    release(node: Node): void {
      if (node.histogram >= 0) free.push(node.histogram);
      node.histogram = -1;
    },
    /** Merges the histograms that the workers have filled, one for each search. Returns a result for each query. */
    *search(round: RoundParams, searches: readonly Search[]): PhaseSteps<readonly SplitResult[]> {
      const answers = searchesOnWorkers(ctx, 2 * searches.length)
        ? yield* runPhases(ctx, { kind: 'search', round, searches })
        : [(searchInline ??= createInlineSearch(ctx))(round, searches)];
      return answers[0]!.map((_, i) => pickBestSplit(answers.map((answer) => answer![i]!)));
    },
  };
}

export type HistogramPool = ReturnType<typeof createHistogramPool>;
