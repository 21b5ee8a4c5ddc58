// Further ensembles in a model of trees, for its interval and for several quantiles. Each predicts a number.
// Its tensors have a prefix: spread.nodes, quantile0.nodes, …

/** What the metadata of a member has in place of the model's. */
export type MemberTrees = { readonly trees: number; readonly offset: number };
export type Member = MemberTrees & { readonly prefix: string };

type Named = { readonly name: string };
type Metadata = MemberTrees & Partial<Record<'interval' | 'quantiles' | 'exposure', unknown>>;

export const prefixTensors = <Tensor extends Named>(
  prefix: string,
  tensors: readonly Tensor[],
): Tensor[] => tensors.map((tensor) => ({ ...tensor, name: prefix + tensor.name }));

/** A member as a model of its own. The prefix '' selects the main ensemble. */
export function extractMember<
  Model extends { readonly facts: Metadata; readonly tensors: readonly Named[] },
>(model: Model, { prefix, trees, offset }: Member): Model {
  const { interval: _, quantiles: __, exposure: ___, ...facts } = model.facts;
  const tensors = model.tensors.flatMap((tensor) => {
    const name = tensor.name.slice(prefix.length);
    return tensor.name.startsWith(prefix) && !name.includes('.') ? [{ ...tensor, name }] : [];
  });
  return { ...model, facts: { ...facts, trees, offset, link: 'quantile' }, tensors };
}
