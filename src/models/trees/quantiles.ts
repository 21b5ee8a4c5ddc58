// Several quantiles in one model. Each level has an ensemble (members.ts). The level that is nearest to the median is the
// main one: it is the model's prediction, which explanations and metrics describe.
import type { Member, MemberTrees } from './members.ts';

/** The main level has no trees of its own. */
export type Quantile = { readonly level: number } & Partial<MemberTrees>;

export const quantilePrefix = (index: number): string => `quantile${index}.`;

/** The ensemble of each level; empty for a model without several quantiles. */
export const listQuantileMembers = ({
  quantiles = [],
  trees,
  offset,
}: MemberTrees & { readonly quantiles?: readonly Quantile[] }): readonly Member[] =>
  quantiles.map((own, i) => ({
    trees,
    offset,
    ...own,
    prefix: 'trees' in own ? quantilePrefix(i) : '',
  }));

/**
 * Makes a row's quantiles ascend. The main one stays, since it is estimated best; the others are sorted on either side of
 * it, which never raises their pinball loss (Chernozhukov, Fernández-Val and Galichon 2010), and stop at it.
 */
export function orderQuantiles(members: readonly Member[], values: readonly number[]): number[] {
  const main = members.findIndex(({ prefix }) => prefix === '');
  const limited = values.map((value, i) => (i < main ? Math.min : Math.max)(value, values[main]!));
  return limited.sort((a, b) => a - b);
}
