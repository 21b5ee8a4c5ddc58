// auto --ensemble: cross-validates all candidates on the same folds, fits their weights to the out-of-fold predictions
// (blend.ts), and trains those with a weight on all rows.
import { collective } from '../../base/collective.ts';
import { minBy, sumBy, upTo } from '../../base/lists.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { columnMetadata } from '../core/define.ts';
import { withSharedMetrics } from '../core/evaluate/shared-metrics.ts';
import type { Model, SampleFacts, Session, TrainOutcome, TrainRequest } from '../core/model.ts';
import { attachSchema } from '../core/save/attach-schema.ts';
import { keepOnly } from '../core/train/keep-tensors.ts';
import { hasEndedEarly } from '../core/train/run.ts';
import { assembleEnsemble, type Member } from '../ensemble/assemble.ts';
import { deriveMemberSamples } from '../ensemble/stacked-rows.ts';
import { ensembleName } from '../ensemble/stored.ts';
import { findModel } from '../registry.ts';
import { chooseBlend, type Blend } from './blend.ts';
import { applyCandidate, type Candidate } from './candidates.ts';
import { joinHeldOutRows } from './held-out.ts';
import { formatMembers } from '../ensemble/chosen-members.ts';
import {
  crossValidate,
  enterCandidates,
  limitFinalRows,
  logProgress,
  pickBestOnSamples,
  type Entry,
  type Search,
} from './search.ts';

/** `weights` has one for each candidate. `rows`: the number to train on, if not all. */
export type EnsembleDecision = Blend & { readonly rows: number | undefined };

/** If the time allows no fold, the best candidate on the samples is the only member. */
async function blendEntries(search: Search, entries: readonly Entry[]): Promise<Blend> {
  const scored = entries.filter(({ scores }) => scores.length > 0);
  if (scored.length === 0) {
    const best = pickBestOnSamples(search, entries);
    const weights = entries.map((entry) => Number(entry === best));
    return { combiner: 'mean', weights, metrics: best.trial ?? {} };
  }
  const folds = minBy(scored, ({ scores }) => scores.length);
  const members = scored.map(({ heldOut }) => joinHeldOutRows(heldOut.slice(0, folds)));
  const blend = await chooseBlend(members, { by: search.by, target: search.plan.data });
  return { ...blend, weights: entries.map((entry) => blend.weights[scored.indexOf(entry)] ?? 0) };
}

export async function selectEnsemble(search: Search): Promise<EnsembleDecision> {
  const entries = await enterCandidates(search);
  const estimateSeconds = (members: readonly Entry[]) =>
    sumBy(members, (each) => each.seconds * (search.plan.candidates[each.candidate]!.seeds ?? 1));
  await crossValidate(search, entries, {
    isByFold: true,
    estimateFinalSeconds: (entry) =>
      estimateSeconds(entries.filter((each) => each === entry || each.startedFolds > 0)),
  });
  const blend = await blendEntries(search, entries);
  const members = entries.filter(({ candidate }) => blend.weights[candidate]! > 0);
  const named = members.map(({ candidate }) => ({
    model: search.plan.candidates[candidate]!.model.name,
    weight: blend.weights[candidate]!,
  }));
  logProgress(search, `selected: ${formatMembers(named)}`);
  return { ...blend, rows: limitFinalRows(search, estimateSeconds(members)) };
}

export const describeColumns = (data: Samples): SampleFacts => ({
  ...columnMetadata(data),
  ...(data.schema && { schema: data.schema }),
});

type Recipe = Pick<Blend, 'combiner'> & {
  readonly members: readonly (Candidate & { readonly weight: number })[];
  /** The columns of the members that need categories one-hot encoded, and missing cells imputed. */
  readonly encoded: SampleFacts;
  /** What the weights have achieved in the metric. */
  readonly objective: number;
};

/** The rows of a member. `data` has categories and missing cells as trees take them. */
async function encodeRows(
  { host, world, signal }: Session,
  data: Samples,
  { model, encoded }: Pick<Candidate, 'model'> & Pick<Recipe, 'encoded'>,
): Promise<Samples> {
  if (model.coded === true || data.schema === undefined) return data;
  const member = { name: model.name, model: model.name, facts: encoded };
  const steps = deriveMemberSamples(host.arena, data, { shared: describeColumns(data), member });
  const rows = await runCooperatively(steps, signal);
  const counts = await collective(world, 'nonzeros', (comm) => comm.allGather(rows.nonzeros));
  return { ...rows, nonzeros: sumBy(counts) };
}

async function trainEnsemble(
  session: Session,
  request: TrainRequest<Samples>,
  { members: planned, combiner, encoded, objective }: Recipe,
): Promise<TrainOutcome> {
  const { arena } = session.host;
  const { data } = request;
  // A member's advice is about options that auto does not have.
  const memberSession = { ...session, arrived: undefined, warn: () => undefined };
  const [members, outcomes]: [Member[], TrainOutcome[]] = [[], []];
  const trainings = planned.flatMap(({ weight, seeds = 1, ...candidate }) =>
    upTo(seeds).map((i) => ({
      candidate,
      weight: weight / seeds,
      randomState: (request.randomState + i) >>> 0,
    })),
  );
  for (const { candidate, weight, randomState } of trainings) {
    const { model } = candidate;
    const mark = arena.mark();
    const rows = await encodeRows(session, data, { model, encoded });
    const own = applyCandidate(candidate, { ...request, data: rows, randomState }, rows.rows);
    const outcome = await model.train(memberSession, own);
    const tensors = keepOnly(arena, mark, outcome.trained.tensors);
    const earlier = members.filter(({ trained }) => trained.model === model.name).length;
    const name = earlier === 0 ? model.name : `${model.name}-${earlier + 1}`;
    members.push({ name, weight, trained: attachSchema({ ...outcome.trained, tensors }, rows) });
    outcomes.push(outcome);
    if (await hasEndedEarly(session)) break;
  }
  // After an early end, the members that there are take the weight of the others.
  const factor = sumBy(planned, ({ weight }) => weight) / sumBy(members, ({ weight }) => weight!);
  const { stalenessHistogram, policy, workers } = outcomes.at(-1)!;
  return {
    trained: assembleEnsemble({
      members: members.map((member) => ({ ...member, weight: factor * member.weight! })),
      combiner,
      classes: data.classes,
      positiveClass: data.wanted,
      columns: describeColumns(data),
    }),
    objective,
    metrics: {},
    converged: null,
    gap: null,
    tol: null,
    stalenessHistogram,
    policy,
    workers,
    nIter: sumBy(outcomes, ({ nIter }) => nIter),
    clocks: sumBy(outcomes, ({ clocks }) => clocks),
  };
}

/** The model whose training is that of the recipe's members, on any rows of the table. */
export async function createEnsembleTrainer(recipe: Recipe): Promise<Model<Samples>> {
  const stored = (await findModel(ensembleName)) as Model<Samples>;
  return withSharedMetrics<Model<Samples>>({
    ...stored,
    labelsBy: () => (recipe.encoded.classes.length > 0 ? 'class' : 'number'),
    noProbabilities: () => undefined,
    train: (session, request) => trainEnsemble(session, request, recipe),
  });
}
