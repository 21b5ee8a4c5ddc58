// An ensemble contains an ordinary model for each member, and says how their outputs are combined:
//
//   facts     { …the columns that all members share, combiner, members: [{ name, model, facts, weight, inputs }, …] }
//   tensors   0.nodes, 1.weights, …: the prefix is the member's index
//
//   row ─▶ shared columns ─┬─▶ member 0 ─┬──────────────┬─▶ combiner
//                          ├─▶ member 1 ─┤              │
//                          └─────────────┴─▶ member 2 ──┘      a stacked member has earlier outputs as inputs
//
// A member may be an ensemble. A pipeline is one: its transformer is the input of its final model.
import type { AnyFacts, SampleFacts } from '../core/model/facts.ts';
import { explainUncalibrated } from '../linear/svm/calibrated.ts';
import { isInFamily } from '../traits/families.ts';

/**
 * `prediction`: the number, or the index of the class. `probabilities`, `log-odds` and `scores` (the decision function)
 * have a column for each class, or only for the second of two. `codes`: the output of a transformer.
 */
export type OutputKind = 'prediction' | 'probabilities' | 'log-odds' | 'scores' | 'codes';

/** The output of an earlier member, as columns of a later one. `offset` is subtracted before they are rounded to f32. */
export type MemberInput = {
  readonly member: number;
  readonly output: OutputKind;
  readonly offset?: number;
  /** For `log-odds`: each probability is first clipped to this distance from 0 and 1. */
  readonly minProbability?: number;
};

/** Maps a score to a probability: by a sigmoid of slope · score + intercept, or linearly between points. */
export type CalibrationCurve =
  | Readonly<Record<'slope' | 'intercept', number>>
  | Readonly<Record<'x' | 'y', readonly number[]>>;

/** A curve for each class of a member, or only for the second of two. */
export type Calibration = {
  readonly output: 'scores' | 'probabilities';
  readonly curves: readonly CalibrationCurve[];
};

/** How a model takes part in an ensemble. */
export type MemberRole = {
  readonly name: string;
  /** Default 1. A member of weight 0 is only the input of others. */
  readonly weight?: number;
  readonly inputs?: readonly MemberInput[];
  /** The member's column for each column of `inputs`, or −1 if it has none. Default: its last columns. */
  readonly inputColumns?: readonly number[];
  readonly calibration?: Calibration;
  /** The ensemble's names of the member's classes, if they differ. */
  readonly classes?: readonly string[];
};

export type StoredMember = MemberRole & {
  readonly model: string;
  readonly facts: SampleFacts & AnyFacts;
};

/**
 * The weighted mean of probabilities or numbers, the weighted vote of classes, or the output of the last member.
 * `log-pool`: the product of the probabilities, each to the power of its member's weight, normalized.
 */
export type Combiner = 'mean' | 'vote' | 'final' | 'log-pool';

export type EnsembleFacts = SampleFacts & {
  readonly combiner: Combiner;
  readonly members: readonly StoredMember[];
};

/** A model with any representation of tensors: in a host's memory, or as read from files. */
export type ModelWith<T> = {
  readonly model: string;
  readonly facts: AnyFacts;
  readonly tensors: readonly T[];
};

export const ensembleName = 'ensemble';

export const isEnsemble = ({ model, facts }: Omit<ModelWith<never>, 'tensors'>): boolean =>
  model === ensembleName && !('program' in facts);

/** The model of each member. */
export function splitMembers<T extends { readonly name: string }>({
  facts,
  tensors,
}: ModelWith<T>): readonly ModelWith<T>[] {
  return (facts as EnsembleFacts).members.map((member, m) => {
    const prefix = `${m}.`;
    const own = tensors.filter(({ name }) => name.startsWith(prefix));
    return {
      model: member.model,
      facts: member.facts,
      tensors: own.map((tensor) => ({ ...tensor, name: tensor.name.slice(prefix.length) })),
    };
  });
}

/** The classes of a member, by the names that they have in its ensemble. */
export const listMemberClasses = ({ classes, facts }: StoredMember): readonly string[] =>
  classes ?? facts.classes;

/** True if a classifier has this output. */
export function hasOutput(
  saved: Omit<ModelWith<never>, 'tensors'>,
  output: Calibration['output'],
): boolean {
  if (isEnsemble(saved)) {
    const { combiner, members } = saved.facts as EnsembleFacts;
    if (combiner === 'final') return hasOutput(members.at(-1)!, output);
    return combiner !== 'vote' && output === 'probabilities';
  }
  if (output === 'scores')
    return isInFamily(saved, 'linear', 'boosting', 'factorization', 'bayes', 'network');
  return explainUncalibrated(saved) === undefined;
}

/** Why an ensemble of classifiers has no probabilities; undefined if it has them. */
export function explainNoProbabilities(facts: AnyFacts): string | undefined {
  if (hasOutput({ model: ensembleName, facts }, 'probabilities')) return undefined;
  return facts['combiner'] === 'vote'
    ? "it counts votes; fit it with voting: 'soft'"
    : 'its final model has none';
}

/** The outputs of each member that a prediction needs; none for a member that has no effect. */
export function listNeededOutputs(
  { combiner, members, classes }: EnsembleFacts,
  wantsScores: boolean,
): readonly ReadonlySet<OutputKind>[] {
  const needs = members.map(() => new Set<OutputKind>());
  for (const [m, member] of [...members.entries()].reverse()) {
    const { weight = 1, calibration, inputs = [] } = member;
    const own = needs[m]!;
    if (combiner === 'final' ? m === members.length - 1 : weight > 0) {
      own.add(calibration?.output ?? 'prediction');
      const takesProbabilities = classes.length > 0 && combiner !== 'vote' && !calibration;
      if (takesProbabilities && hasOutput(member, 'probabilities')) own.add('probabilities');
      if (combiner === 'final' && wantsScores && hasOutput(member, 'scores')) own.add('scores');
    }
    for (const { member: source, output } of own.size > 0 ? inputs : [])
      needs[source]!.add(output === 'log-odds' ? 'probabilities' : output);
  }
  return needs;
}
