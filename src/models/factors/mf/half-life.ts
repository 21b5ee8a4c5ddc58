// Chooses the half-life of a training with times. The factors are trained once, briefly, on the earlier events. Each
// candidate then only changes the trends, and is scored by the NDCG of the latest events.
import { formatNumber } from '../../../base/format.ts';
import { mix } from '../../../base/mix.ts';
import { muteSession } from '../../core/holdout/fold-model.ts';
import type { Session } from '../../core/model.ts';
import type { Resolver } from '../../core/settings/resolver.ts';
import { runTrial } from '../../core/settings/trial.ts';
import { localizeModel, scoreTestUsers } from './evaluate-ranking.ts';
import { copyEvents, countSales, createDecay, findQuantile, type Timeline } from './events.ts';
import { maxTrialEvents } from './size-estimate.ts';
import type { Chosen, MfRequest } from './options.ts';
import { likedThreshold, rankingTopK } from './ranking.ts';
import { sampleTestUsers } from './test-users.ts';
import { trainBatch } from './train-batch.ts';
import { applyTrends } from './trends.ts';

/** The candidates, as multiples of the events' span. With the first, time hardly matters. */
const spanShares = [16, 1, 1 / 4, 1 / 16, 1 / 64, 1 / 256] as const;
/** The half-life, as such a multiple, that weighs the events of the trial's factors. */
const trialShare = 1 / 16;
const validationShare = 0.1;
const [trialUsers, trialEpochs] = [2000, 4];
/** With fewer recent sales, trends are noise, and a candidate could only win by chance. */
const minRecentSales = 200;

const roundHalfLife = (halfLife: number) => Number(halfLife.toPrecision(2));

/** The winner; undefined if nothing can be compared. */
async function compareHalfLives(session: Session, request: MfRequest, timeline: Timeline) {
  const { data, options } = request;
  const { arena } = session.host;
  const { sample: times, span } = timeline;
  const earlier = times.filter((time) => time < times.at(-1)!);
  if (earlier.length === 0 || span === 0) return undefined;
  const latest = Math.min(findQuantile(times, 1 - validationShare), earlier.at(-1)!);
  const isSampled = (user: number) => mix(3, user) < (maxTrialEvents / data.count) * 2 ** 32;
  const past = times.filter((time) => time <= latest);
  const seen = await copyEvents(session, data, {
    select: (user, time) => time <= latest && isSampled(user),
    weigh: options.implicit
      ? createDecay({ halfLife: span * trialShare, latest }, past)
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
    candidates: () => spanShares.map((share) => roundHalfLife(share * span)),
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

/** All hosts must call this. An update keeps the half-life of its model. */
export async function resolveHalfLife(
  session: Session,
  request: MfRequest,
  { resolver, timeline }: { readonly resolver: Resolver<Chosen>; readonly timeline: Timeline },
): Promise<void> {
  if (resolver.fixed.halfLife !== undefined) return;
  const saved = request.from?.facts.recency?.halfLife;
  const longest = roundHalfLife(spanShares[0] * timeline.span) || 1;
  resolver.applyRule('mf-trends', { halfLife: saved ?? longest });
  if (saved !== undefined) return;
  const mark = session.host.arena.mark();
  const halfLife = await compareHalfLives(session, request, timeline);
  session.host.arena.release(mark);
  if (halfLife === undefined) return;
  resolver.acceptTrial('mf-half-life', { halfLife });
  session.say?.(
    `a half-life of ${formatNumber(halfLife)} ranks the latest events best; the baseline is the recent best sellers`,
  );
}
