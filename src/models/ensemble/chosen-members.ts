// The members of the ensemble that auto has chosen, as results and messages name them.
import type { ScalarOptions } from '../core/options/options.ts';

export type ChosenMember = {
  readonly model: string;
  readonly options: ScalarOptions;
  readonly weight: number;
};

/** Such as `0.70 logistic + 0.30 dnn`. */
export const formatMembers = (members: readonly Omit<ChosenMember, 'options'>[]): string =>
  members.map(({ model, weight }) => `${weight.toFixed(2)} ${model}`).join(' + ');
