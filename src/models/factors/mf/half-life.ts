// Chooses the half-life of a training with times. The factors are trained once, briefly, on the earlier events. Each
// candidate then only changes the trends, and is scored by the NDCG of the latest events.
import { formatNumber } from '../../../base/format.ts';
import { upTo } from '../../../base/lists.ts';
import { mix } from '../../../base/mix.ts';
import { muteSession } from '../../core/holdout/fold-model.ts';
import type { Session } from '../../core/model.ts';
import type { Resolver } from '../../core/settings/resolver.ts';
import { runTrial } from '../../core/settings/trial.ts';
import { localizeModel, scoreTestUsers } from './evaluate-ranking.ts';
import { copyEvents, countSales, createDecay, findQuantile, type Timeline } from './events.ts';
import { chooseCandidate, updateCandidates, type Candidates } from './half-life-update.ts';
import { maxTrialEvents } from './size-estimate.ts';
import type { Chosen, MfRequest } from './options.ts';
import { likedThreshold, rankingTopK } from './ranking.ts';
import { sampleTestUsers } from './test-users.ts';
import { trainBatch } from './train-batch.ts';
import { applyTrends, minRecentSales, roundHalfLife } from './trends.ts';

/** The first candidate, as a multiple of the events' span. With it, time hardly matters. */
const longestShare = 16;
/** The others are the span, a quarter of it, and so on, down to about this share of the recent span. */
const shortestShare = 1 / 256;
const maxQuarterings = 16;
/** The half-life that weighs the events of the trial's factors, as a multiple of the shortest candidate. */
const trialFactor = 16;
const validationShare = 0.1;
const [trialUsers, trialEpochs] = [2000, 4];

/** In descending order. Old events do not decide how short the last one is. */
function listHalfLives({ span, recentSpan }: Timeline): number[] {
  const ratio = span / (shortestShare * Math.min(span, recentSpan));
  const quarterings = Math.min(maxQuarterings, Math.round(Math.log2(ratio) / 2));
  return [longestShare * span, ...upTo(quarterings + 1).map((k) => span / 4 ** k)];
}

/** The winner; undefined if nothing can be compared. */
async function compareHalfLives(session: Session, request: MfRequest, timeline: Timeline) {
  const { data, options } = request;
  const { arena } = session.host;
  const { sample: times, span } = timeline;
  const earlier = times.filter((time) => time < times.at(-1)!);
  if (earlier.length === 0 || span === 0) return undefined;
  const latest = Math.min(findQuantile(times, 1 - validationShare), earlier.at(-1)!);
  const halfLives = listHalfLives(timeline);
  const isSampled = (user: number) => mix(3, user) < (maxTrialEvents / data.count) * 2 ** 32;
  const past = times.filter((time) => time <= latest);
  const seen = await copyEvents(session, data, {
    select: (user, time) => time <= latest && isSampled(user),
    weigh: options.implicit
      ? createDecay({ halfLife: trialFactor * halfLives.at(-1)!, latest }, past)
      : undefined,
  });
  const later = await copyEvents(session, data, {
    select: (user, time) => time > latest && isSampled(user),
  });
  if (seen.count === 0) return undefined;
  const minRating = likedThreshold(data, options.implicit);
  const users = await sampleTestUsers(
    session,
    { data: later, seen },
    { minRating, limit: trialUsers },
  );
  const quiet = { ...muteSession(session), runProgram: undefined };
  // The factors that rank by ratings do not depend on the epochs.
  const maxIter = options.implicit ? trialEpochs : 1;
  const { from: _, ...cold } = request;
  const brief = { ...cold, data: seen, test: undefined, maxIter };
  const { facts, tensors } = await trainBatch(quiet, brief);
  const { trained, sample } = await localizeModel(quiet, { model: 'mf', facts, tensors }, users);
  const { best } = await runTrial(session, {
    name: 'mf-half-life',
    candidates: () => halfLives.map(roundHalfLife),
    async score(__, halfLife: number) {
      const recency = { halfLife, latest };
      const sales = await countSales(quiet, data, { ...recency, minRating, until: latest });
      if (sales.recent.reduce((sum, count) => sum + count, 0) < minRecentSales) return undefined;
      const model = applyTrends(arena, trained, sales, recency);
      const ndcg = (await scoreTestUsers(quiet, model, { sample, k: rankingTopK }))[
        `ndcg${rankingTopK}`
      ];
      return ndcg === undefined ? undefined : { loss: 1 - ndcg };
    },
  });
  return best?.candidate;
}

/** All hosts must call this. For an update, it returns the half-lives that it has compared. */
export async function resolveHalfLife(
  session: Session,
  request: MfRequest,
  { resolver, timeline }: { readonly resolver: Resolver<Chosen>; readonly timeline: Timeline },
): Promise<Candidates | undefined> {
  if (resolver.fixed.halfLife !== undefined) return undefined;
  const { data, from } = request;
  if (from?.facts.recency !== undefined) {
    const candidates = await updateCandidates(session, { data, from }, timeline);
    const halfLife = candidates.halfLives[chooseCandidate(candidates)]!;
    resolver.applyRule('mf-trends', { halfLife });
    if (halfLife !== from.facts.recency.halfLife)
      session.say?.(`a half-life of ${formatNumber(halfLife)} now predicts the latest events best`);
    return candidates;
  }
  resolver.applyRule('mf-trends', { halfLife: roundHalfLife(longestShare * timeline.span) || 1 });
  const mark = session.host.arena.mark();
  const halfLife = await compareHalfLives(session, request, timeline);
  session.host.arena.release(mark);
  if (halfLife === undefined) return undefined;
  resolver.acceptTrial('mf-half-life', { halfLife });
  session.say?.(
    `a half-life of ${formatNumber(halfLife)} ranks the latest events best; the baseline is the recent best sellers`,
  );
  return undefined;
}
