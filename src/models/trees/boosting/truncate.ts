// Cuts a model of boosting after a round.
import { maxBy } from '../../../base/lists.ts';
import type { NamedTensor } from '../../store/tensors.ts';
import { prefixTensors } from '../members.ts';
import { listQuantileMembers } from '../quantiles.ts';
import type { TreesMetadata } from '../stored.ts';

type Tensor = Pick<NamedTensor, 'name' | 'shape' | 'values'>;

/** The rounds of the longest ensemble. */
export const countRounds = (facts: TreesMetadata): number =>
  maxBy(listQuantileMembers(facts), ({ trees }) => trees, facts.trees) / facts.outputs;

/** The interval stays around the prediction of all trees, since it was calibrated on their errors. */
function keepInterval<T extends Tensor>(
  { interval, trees, offset }: TreesMetadata,
  tensors: readonly T[],
) {
  if (interval === undefined || !('low' in interval) || interval.center) return undefined;
  const main = tensors.filter(({ name }) => !name.includes('.'));
  return {
    facts: { interval: { ...interval, center: { trees, offset } } },
    tensors: prefixTensors('center.', main),
  };
}

/** The model of the first `rounds` rounds. */
export function truncateTrees<Facts extends TreesMetadata, T extends Tensor>(
  { facts, tensors }: { readonly facts: Facts; readonly tensors: readonly T[] },
  rounds: number,
) {
  const limit = (trees: number) => Math.min(trees, rounds * facts.outputs);
  const lengths = new Map<string, number>();
  for (const { prefix, trees } of [
    { prefix: '', trees: facts.trees },
    ...listQuantileMembers(facts),
  ]) {
    const { values } = tensors.find(({ name }) => name === `${prefix}starts`)!;
    const [nodes = 0, words = 0] = values.subarray(2 * limit(trees));
    const own = { nodes, notes: nodes, words, starts: limit(trees) + 1 };
    for (const [name, length] of Object.entries(own)) lengths.set(prefix + name, length);
  }
  const quantiles = facts.quantiles?.map((each) =>
    each.trees === undefined ? each : { ...each, trees: limit(each.trees) },
  );
  const kept = keepInterval(facts, tensors);
  return {
    facts: { ...facts, ...kept?.facts, trees: limit(facts.trees), ...(quantiles && { quantiles }) },
    tensors: [...tensors, ...(kept?.tensors ?? [])].map((tensor): T => {
      const length = lengths.get(tensor.name);
      if (length === undefined) return tensor;
      const shape = tensor.shape.with(0, length);
      return { ...tensor, shape, values: tensor.values.slice(0, length * (shape[1] ?? 1)) };
    }),
  };
}
