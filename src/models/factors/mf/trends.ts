// The trends of a model that was trained with times. An item's scores are multiplied by a power of the share of its
// sales that is recent, so items that are selling now rise, and those that have stopped selling drop out:
//
//   recent_i = Σ_sales 2^(−age / halfLife)      trend_i = ((recent_i + k m) / (all_i + k))^¾      m = Σ recent / Σ all
//
// A sale is an event with a positive count, or a rating of at least the mean. The trend is part of the stored rows that
// rank items, so it costs nothing in a request. The tensor `itemSales` has a row [recent, all, trend] for each item.
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Tensor, TrainedModel } from '../../core/model.ts';
import { storeFloats } from '../../core/prepare/row-columns.ts';
import { loadTensor } from './initial-rows.ts';
import { rankingFactors, type MfFacts, type Recency } from './packed.ts';

/** The exponent and k. They ranked best on the purchases of a shop, in a backtest on three dates (bench/recommend). */
const [trendPower, priorSales] = [0.75, 3];

/** With fewer recent sales, trends are noise, and a half-life could only win by chance. */
export const minRecentSales = 200;

export const roundHalfLife = (halfLife: number) => Number(halfLife.toPrecision(2));

export type Sales = Readonly<Record<'recent' | 'all', Float64Array>>;
type Mf = TrainedModel<MfFacts>;

function viewSales(arena: Arena, trained: Mf): Float32Array {
  const at = loadTensor(arena, trained, 'itemSales') / 4;
  return arena.f32.subarray(at, at + 3 * trained.facts.items);
}

export function readSales(arena: Arena, trained: Mf): Sales {
  const cells = viewSales(arena, trained);
  const readColumn = (column: number) =>
    new Float64Array(trained.facts.items).map((_, item) => cells[3 * item + column]!);
  return { recent: readColumn(0), all: readColumn(1) };
}

/** The tensors, with each row that ranks an item multiplied by its factor. */
function scaleItems(arena: Arena, trained: Mf, getFactor: (item: number) => number): Tensor[] {
  const { nComponents: width, items, tensors: names } = rankingFactors(trained);
  const scale = (from: number, to: number, count: number, getItem: (row: number) => number) => {
    for (let row = 0, at = 0; row < count; row++) {
      const factor = getFactor(getItem(row));
      for (const end = at + width; at < end; at++)
        arena.f32[to / 4 + at] = arena.f32[from / 4 + at]! * factor;
    }
  };
  return trained.tensors.map((tensor): Tensor => {
    const { name, shape, lay } = tensor;
    if (name !== names.item) return tensor;
    if (lay === undefined) {
      const at = arena.allocate(items * width * 4 + 16);
      scale(loadTensor(arena, trained, name), at, items, (row) => row);
      return { name, shape, at };
    }
    return {
      ...tensor,
      lay(range) {
        const laid = lay(range);
        const { at, list } = laid;
        scale(
          at,
          at,
          list?.length ?? range.last - range.first,
          (row) => list?.[row] ?? range.first + row,
        );
        return laid;
      },
    };
  });
}

export function applyTrends(
  arena: Arena,
  trained: Mf,
  { recent, all }: Sales,
  recency: Recency,
): Mf {
  const sum = (counts: Float64Array) => counts.reduce((total, count) => total + count, 0);
  const share = sum(recent) / sum(all);
  const cells = new Float32Array(3 * all.length);
  all.forEach((count, item) => {
    cells[3 * item] = recent[item]!;
    cells[3 * item + 1] = count;
    cells[3 * item + 2] =
      share > 0 ? ((recent[item]! + priorSales * share) / (count + priorSales)) ** trendPower : 1;
  });
  const sales = { name: 'itemSales', shape: [all.length, 3], at: storeFloats(arena, cells) };
  const tensors = [...scaleItems(arena, trained, (item) => cells[3 * item + 2]!), sales];
  return { ...trained, facts: { ...trained.facts, recency }, tensors };
}

/** The model as the solver has left it, to which new users and batches are fitted. */
export function removeTrends(arena: Arena, trained: Mf): Mf {
  const { recency, ...facts } = trained.facts;
  if (recency === undefined) return trained;
  const cells = viewSales(arena, trained);
  return {
    ...trained,
    facts,
    tensors: scaleItems(arena, trained, (item) => 1 / cells[3 * item + 2]!),
  };
}
