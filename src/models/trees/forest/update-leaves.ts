// The default update of a forest on a batch that is smaller than the earlier data. Trees of a few rows are weak, and a series
// of them would outvote the first trees. So the rows pass down the saved trees instead, and join the leaves that they reach.
import { sumBy } from '../../../base/lists.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { resolveOptions } from '../../core/options/options.ts';
import { concatHosts } from '../../core/parallel/host-scan.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { listClassWeights } from '../../core/prepare/class-weights.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';
import { balancedWeights } from '../../core/prepare/row-columns.ts';
import { countWeights, weightOf } from '../../core/prepare/sample-weights.ts';
import { findTensor, type WarmBatch } from '../../core/warm-start/axes.ts';
import { countUpdatedTrees, maxTrees } from '../added-trees.ts';
import { sampleMetadata } from '../interval.ts';
import { asFloats } from '../one-row.ts';
import { forEachTreeSum } from '../predict.ts';
import { nodeFlags, treeTensorNames, type TreeTensorName } from '../stored.ts';
import { addRowsToTree, type BatchRows } from './add-rows.ts';
import { randomForestOptions } from './options.ts';
import { sumClassTotals, type ForestFacts } from './train.ts';

type Forest = TrainedModel<ForestFacts>;
type Cells = Readonly<Record<TreeTensorName, Int32Array>>;

/** The leaves of all rows are held for so many rows × trees at a time. It limits the memory, and changes no result. */
const maxVisits = 2 ** 24;

/**
 * A batch of r < 1 times the earlier rows adds r² times as many trees, for the splits that only it can teach. The rest of its
 * share goes to the leaves.
 */
export const chooseForestUpdate: typeof countUpdatedTrees = (from, batch) => {
  const { trees, seenWeight = 0 } = from.facts;
  const ratio = weightOf(batch.data) / seenWeight;
  if (!(Math.fround(ratio) < 1)) return countUpdatedTrees(from, batch);
  const added = Math.round(Number(trees) * ratio ** 2);
  return {
    'n-estimators': Math.min(maxTrees, Number(trees) + added),
    'update-share': Math.fround(ratio / (1 + ratio)),
  };
};

/** The rows of all hosts. Their weights are shares of a tree's weight, and are expected to sum to `growth`. */
async function gatherRows(
  session: Session,
  from: Forest,
  { data, options, growth }: WarmBatch & { readonly growth: number },
): Promise<BatchRows> {
  const [{ arena }, { world }] = [session.host, session];
  const own = countWeights(arena, data) ?? new Float64Array(countLocalRows(data)).fill(1);
  const labels = await concatHosts(world, readLabels(arena, data));
  const weights = (await concatHosts(world, own)).map((x) => (growth * x) / weightOf(data));
  const { classWeight } = resolveOptions(randomForestOptions, options);
  // A small batch has chance shares of the classes, so those of the earlier rows count too.
  const { classTotals: totals } = await sumClassTotals(session, { data, from, classWeight });
  if (totals === undefined) return { labels, weights };
  const factors =
    classWeight === 'balanced'
      ? balancedWeights(totals)
      : listClassWeights(classWeight, data.classes);
  const mean = sumBy([...totals.keys()], (k) => totals[k]! * factors[k]!) / sumBy(totals, Number);
  return { labels, weights: weights.map((x, row) => (x * factors[labels[row]!]!) / mean) };
}

const replaceTensors = (from: Forest, changes: Readonly<Record<string, Partial<Tensor>>>) =>
  from.tensors.map((tensor) => ({ ...tensor, ...changes[tensor.name] }));

/** A copy of the nodes in which each leaf returns its number in its tree. */
function numberLeaves({ nodes, starts }: Cells): Int32Array {
  const copy = nodes.slice();
  const values = asFloats(copy);
  for (let node = 0, tree = 0; 4 * node < nodes.length; node++) {
    if (node === starts[2 * tree + 2]) tree++;
    if (nodes[4 * node]! >= 0) continue;
    values[4 * node + 1] = node - starts[2 * tree]!;
    copy[4 * node + 3]! &= ~(nodeFlags.class | nodeFlags.mixture);
  }
  return copy;
}

/** For the rows of all hosts, the leaf in each of `count` trees from `first`. `nodes`: the address of `numberLeaves`. */
async function findLeaves(
  session: Session,
  from: Forest,
  { data, nodes, first, count }: Record<'nodes' | 'first' | 'count', number> & { data: Samples },
): Promise<Float32Array> {
  const starts = { at: findTensor(from, 'starts')!.at + 8 * first };
  const facts = sampleMetadata({ ...from.facts, trees: count, classes: [] });
  const part = { ...from, facts, tensors: replaceTensors(from, { nodes: { at: nodes }, starts }) };
  const leaves = new Float32Array(countLocalRows(data) * count);
  await forEachTreeSum(session, part, { data }, (row, own) => leaves.set(own, row * count));
  return concatHosts(session.world, leaves);
}

/** All hosts must call this. */
export async function updateLeaves(session: Session, from: Forest, batch: WarmBatch) {
  const [{ arena }, { data, options }, { trees }] = [session.host, batch, from.facts];
  const share = Number(options['update-share'] ?? 0);
  if (share === 0) return from;
  const savedShare = Math.min(1, trees / Number(options['n-estimators']));
  const growth = savedShare / (1 - share) - 1;
  if (growth <= 0) return from;
  const rows = await gatherRows(session, from, { ...batch, growth });
  const cells = Object.fromEntries(
    treeTensorNames.map((name) => {
      const { at, shape } = findTensor(from, name)!;
      return [name, arena.i32.slice(at / 4, at / 4 + shape[0]! * (shape[1] ?? 1))];
    }),
  ) as Cells;
  const [starts, words] = [cells.starts.slice(), [] as number[]];
  const mark = arena.mark();
  const nodes = allocateIntegers(arena, numberLeaves(cells));
  const size = Math.max(1, Math.floor(maxVisits / data.rows));
  for (let first = 0; first < trees; first += size) {
    const count = Math.min(size, trees - first);
    const leaves = await findLeaves(session, from, { data, nodes, first, count });
    const addRows = (i: number) => {
      const at = 2 * (first + i);
      const [begin = 0, list = 0, end = 0, listEnd = 0] = cells.starts.subarray(at, at + 4);
      const tree = {
        nodes: cells.nodes.subarray(4 * begin, 4 * end),
        notes: asFloats(cells.notes.subarray(2 * begin, 2 * end)),
        words: cells.words.subarray(list, listEnd),
      };
      for (const word of addRowsToTree(tree, rows, (row) => leaves[row * count + i]!))
        words.push(word);
      starts[at + 3] = words.length;
    };
    const cost = cellCost * (data.rows + cells.nodes.length / trees);
    await runCooperatively(forEachInSteps(count, cost, addRows), session.signal);
  }
  arena.release(mark);
  const tensors = replaceTensors(from, {
    nodes: { at: allocateIntegers(arena, cells.nodes) },
    notes: { at: allocateIntegers(arena, cells.notes) },
    starts: { at: allocateIntegers(arena, starts) },
    words: { at: allocateIntegers(arena, words), shape: [words.length] },
  });
  return { ...from, facts: { ...from.facts, hasUpdatedLeaves: true }, tensors };
}
