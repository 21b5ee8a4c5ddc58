// lda: latent Dirichlet allocation (Blei, Ng and Jordan 2003) by collapsed Gibbs sampling.
//
//   θ_d ~ Dirichlet(α)    φ_k ~ Dirichlet(β)    z ~ θ_d, w ~ φ_z for each of the M tokens
//
//   objective   log p(w, z) / M, the joint log-likelihood per token: `formula` below
//   trained     φ_kw = (n_kw + β) / (n_k + Vβ)      θ_dk = (n_dk + α_k) / (N_d + Σα)
//   warm start  the model's word counts guide the topics, and are kept: ../shared/warm-start.ts
//
// The program is in program.ts, its two samplers in sampler.ts.
import { SystemError } from '../../../base/errors.ts';
import { roundToDigits } from '../../../base/decimal.ts';
import { sumBy } from '../../../base/lists.ts';
import { msg } from '../../../base/message.ts';
import { defaultPartitionCount } from '../../../base/world.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import { defineModel } from '../../core/define.ts';
import { chooseCorpusPartitions } from '../../core/parallel/single-host.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import { auditMetrics, type Session, type Tensor, type TrainedModel } from '../../core/model.ts';
import type { Metrics, OptionSearch } from '../../core/options/options.ts';
import type { Predictions } from '../../core/predict/predictions.ts';
import { resolveThenTrain, type Resolver } from '../../core/settings/resolver.ts';
import { runTrial } from '../../core/settings/trial.ts';
import type { Score } from '../../core/settings/winner.ts';
import { run } from '../../core/train/run.ts';
import { lockStepOnly } from '../../core/options/unused.ts';
import { computeCoherence } from '../shared/coherence.ts';
import { countTensorNames } from '../shared/disk-counts.ts';
import { addSavedCounts, loadWarmStartTopics } from '../shared/warm-start.ts';
import { withArenaScope } from '../shared/arena-topics.ts';
import { toPageRequest } from '../shared/report/report.ts';
import {
  scoreHoldout,
  predictTopics,
  type HoldoutScore,
  type InferenceInput,
} from '../shared/run-inference.ts';
import { checkTopicSize, ldaState } from '../shared/stored.ts';
import { fitsOnAllHosts, gatherModel, reportTrainedTopics } from './gather.ts';
import { resultFields } from './layout.ts';
import {
  chooseWindow,
  computeMinWindow,
  defaultAlphaSum,
  defaultBeta,
  defaultMaxIter,
  fittedPriors,
  minFixedPriorTokens,
  options,
  resolveLdaOptions,
  type UnresolvedLdaRequest,
  type LdaRequest,
  type LdaSettings,
} from './options.ts';
import { ldaRotation } from './program.ts';
import { corpusFacts, prepareInference, listSavedTopics, type LdaFacts } from './saved.ts';
import { createCountTensors } from './count-tensors.ts';
import { countGridPartitions } from '../../core/parallel/partition-count.ts';

const candidateTopicCounts = [5, 10, 15, 20, 30, 40, 60, 80, 120, 200];
const minDocumentsPerTopic = 5;
const minTopics = 2;
/** Each candidate runs this fraction of the passes. */
const trialPassShare = 0.5;

/**
 * For --n-components auto: takes the number whose topics are the most coherent: words of a topic occur together in
 * documents (NPMI, see ../shared/coherence.ts).
 */
async function chooseTopicCount(
  session: Session,
  withTopics: (nComponents: number) => LdaRequest,
  tol = 0,
): Promise<OptionSearch> {
  const { data, maxIter = defaultMaxIter } = withTopics(minTopics);
  const limit = Math.max(minTopics, Math.floor(data.documents / minDocumentsPerTopic));
  const candidates = [...new Set(candidateTopicCounts.map((count) => Math.min(count, limit)))];
  const { best, scored } = await runTrial<number, Score>(session, {
    name: 'topic-count',
    candidates: () => [candidates],
    forkedData: data,
    async score(own, nComponents) {
      const trial = { ...withTopics(nComponents), maxIter: Math.ceil(trialPassShare * maxIter) };
      const trained = { model: 'lda', ...(await trainTopics(own, trial)) };
      const { meanNpmi } = await computeCoherence(await prepareInference(own, trained, data));
      // Coherence is NaN if the topics have no word pairs to score: treat that as the worst value.
      return { loss: Number.isNaN(meanNpmi) ? 1 : -meanNpmi };
    },
    checkpointKey: (index) => ({ name: `topics ${index}`, isInSeries: true }),
  });
  const values = scored.map(({ candidate, score }) => ({ value: candidate, score: -score.loss }));
  const bestValue = scored.find(({ score }) => score.loss <= best!.score.loss + tol)!.candidate;
  return { option: 'n-components', metric: 'coherence (NPMI)', values, bestValue };
}

function checkHasTokens({ data }: Pick<LdaRequest, 'data'>): void {
  if (data.tokens > 0) return;
  throw new SystemError('ERR_DATA', 'the documents have no words');
}

async function resolveTopics(
  session: Session,
  request: UnresolvedLdaRequest,
  resolver: Resolver<LdaSettings>,
) {
  const { data, options: values, from } = request;
  const { partitions = defaultPartitionCount(session.world) } = request;
  const { fixed } = resolver;
  const minWindow = computeMinWindow(data.words, partitions);
  const { window } = resolver.applyRule('lda-window', {
    window: Math.max(minWindow, chooseWindow(data.words)),
  });
  if (window < minWindow) {
    const raised = msg`lda raises --window from ${window} to ${roundToDigits(minWindow, 3)} MiB`;
    session.warn(
      msg`${raised}: the indexes of smaller windows would take more memory than they save`,
    );
  }
  if (from !== undefined)
    resolver.applyRule('topic-prior', { keepsSavedAlpha: fixed.docTopicPrior === undefined });
  const fitsPriors =
    (from ?? fixed.docTopicPrior ?? fixed.topicWordPrior ?? fixed.optimizeInterval) === undefined &&
    data.tokens <
      Math.max(minFixedPriorTokens.ofText * data.documents, minFixedPriorTokens.ofCorpus);
  const { optimizeInterval } = resolver.applyRule('topic-prior', {
    optimizeInterval: fitsPriors ? fittedPriors.optimizeInterval : 0,
  });
  const usualSum = fitsPriors ? fittedPriors.alphaSum : defaultAlphaSum;
  // Rounding restores the sum of equal priors.
  const alphaSum = from ? roundToDigits(sumBy(from.facts.alpha), 12) : usualSum;
  const savedBeta = optimizeInterval === 0 ? from?.facts.beta : undefined;
  const { topicWordPrior } = resolver.applyRule('topic-prior', {
    topicWordPrior: savedBeta ?? (fitsPriors ? fittedPriors.beta : defaultBeta),
  });
  const withTopics = (nComponents: number): LdaRequest => {
    const { docTopicPrior = alphaSum / nComponents } = fixed;
    const chosen = { nComponents, docTopicPrior, topicWordPrior, optimizeInterval, window };
    return { ...request, options: { ...values, ...chosen } };
  };
  const optionSearch =
    fixed.nComponents === undefined
      ? await chooseTopicCount(session, withTopics, fixed.coherenceTolerance)
      : undefined;
  const nComponents = fixed.nComponents ?? optionSearch!.bestValue;
  if (optionSearch) resolver.acceptTrial('topic-count', { nComponents });
  resolver.applyRule('topic-prior', { docTopicPrior: alphaSum / nComponents });
  const raised = { window: { value: minWindow, source: 'rule', by: 'lda-window' } } as const;
  return {
    ...(optionSearch && { optionSearch }),
    ...(window < minWindow && { settings: { options: raised } }),
  };
}

type TopicsFit = FitResult<LdaFacts> & { readonly tensors: readonly Tensor[] };

async function trainTopics(
  session: Session,
  request: LdaRequest,
  searched: Pick<FitResult, 'optionSearch' | 'settings'> = {},
): Promise<TopicsFit> {
  checkHasTokens(request);
  checkTopicSize(request.data, request.options.nComponents);
  const { data, randomState, audit } = request;
  const { from, partitions = defaultPartitionCount(session.world) } = request;
  const baseOptions = resolveLdaOptions(request, partitions);
  const warmStart =
    from &&
    (await loadWarmStartTopics(session, from, { data, nComponents: baseOptions.nComponents }));
  const ldaOptions = { ...baseOptions, ...(warmStart && { from: warmStart }) };
  // Estimated single-thread time of a stratum, at 65 ns per token.
  const stepNs = (65 * data.tokens) / partitions;
  const runRequest = { data, randomState, audit, partitions, options: ldaOptions, stepNs };
  const steps = ldaOptions.maxIter * partitions;
  const runResult = await run(session, ldaRotation, { ...runRequest, steps, tasks: partitions });
  const { results, alpha } = runResult.buffers;
  const [likelihood, drift] = [results[resultFields.likelihood]!, results[resultFields.drift]!];
  const facts: LdaFacts = {
    nComponents: ldaOptions.nComponents,
    alpha: [...alpha.subarray(0, ldaOptions.nComponents)],
    beta: results[resultFields.beta]!,
    particles: request.options.particles,
    ...corpusFacts(data),
  };
  const batch = {
    model: 'lda',
    facts,
    tensors: await createCountTensors(session, runResult, data),
  };
  const trained =
    warmStart?.isPrior === true ? await mergeWithSaved(session, batch, request) : batch;
  return {
    run: runResult,
    facts: trained.facts,
    tensors: trained.tensors,
    nIter: ldaOptions.maxIter,
    ...searched,
    evaluate: () =>
      withArenaScope(session.host, async () => {
        const page = toPageRequest(request.options);
        const topics = await reportTrainedTopics(session, trained, { data, page });
        return {
          objective: likelihood,
          metrics: { drift, ...auditMetrics(runResult) },
          ...(topics && { topics }),
        };
      }),
  };
}

/** Adds the counts of a warm start's model. Its α stays too, unless the options set or fit it. */
async function mergeWithSaved(
  session: Session,
  batch: TrainedModel<LdaFacts>,
  { from, options }: LdaRequest,
) {
  const { tensors } = await gatherModel(session, batch, isWordTensor);
  const { alpha, tokens } = from!.facts;
  const facts = {
    ...batch.facts,
    tokens: tokens + batch.facts.tokens,
    ...(options.optimizeInterval === 0 && options.keepsSavedAlpha && { alpha }),
  };
  const merged = addSavedCounts(session.host.arena, { from: from!, tensors }, 'word');
  return { ...batch, facts, tensors: merged };
}

const isWordTensor = (name: string) => name.startsWith('word_');

/** To infer the topics of documents, each host needs the counts of all words. */
const prepareInferenceOnAllHosts = async (
  session: Session,
  trained: TrainedModel<LdaFacts>,
  data: Corpus,
) => prepareInference(session, await gatherModel(session, trained, isWordTensor), data);

/** Perplexity by document completion, or by left-to-right scores if the model was trained with --particles. */
const scorePerplexity = (
  inference: InferenceInput,
  { facts }: TrainedModel<LdaFacts>,
): Promise<HoldoutScore> => scoreHoldout(inference, { particles: facts.particles });

async function evaluate(
  session: Session,
  trained: TrainedModel<LdaFacts>,
  data: Corpus,
): Promise<Metrics> {
  const inference = await prepareInferenceOnAllHosts(session, trained, data);
  const { perplexity, tokens } = await scorePerplexity(inference, trained);
  const { meanNpmi } = await computeCoherence(inference);
  return { perplexity, coherence: meanNpmi, tokens };
}

async function predict(
  session: Session,
  trained: TrainedModel<LdaFacts>,
  data: Corpus,
  { probabilities }: { readonly probabilities: boolean },
): Promise<Predictions> {
  return predictTopics(await prepareInferenceOnAllHosts(session, trained, data), probabilities);
}

export const lda = defineModel<'corpus', typeof options, LdaFacts>({
  name: 'lda',
  summary: 'topic modeling (latent Dirichlet allocation)',
  traits: { duration: 'long' },
  nextSteps: [
    ['topics', '', 'top words of each topic'],
    ['predict', 'FILE', 'predict new documents'],
  ],
  formula: [
    '(1/M) Σ_d [ lnΓ(Σα) − lnΓ(N_d + Σα) + Σ_k lnΓ(n_dk + α_k) − lnΓ(α_k) ]',
    '+ (1/M) Σ_k [ lnΓ(Vβ) − lnΓ(n_k + Vβ) + Σ_w lnΓ(n_kw + β) − lnΓ(β) ]',
    'maximized; n: tokens by document d, word w and topic k; M of them, V words',
  ].join('\n'),
  purpose: 'media',
  everyday: ['nComponents', 'maxIter', 'page'],
  input: 'corpus',
  rebalancing: 'portable',
  choosePartitions: chooseCorpusPartitions,
  countPartitions: countGridPartitions,
  spreads: () => true,
  mustNotSpill: ({ nComponents }) =>
    nComponents === 'auto' ? msg`--n-components auto keeps documents` : undefined,
  defaultMaxIter,
  refuseWarmStart: ({ nComponents }) =>
    nComponents === 'auto' ? 'the number of topics depends on the data' : undefined,
  options,
  unused: ({ page }) => ({
    ...lockStepOnly,
    title: page === undefined && msg`without --page`,
    tol: 'because it runs a fixed number of iterations',
    parallel: 'because words are always rotated between hosts',
  }),
  linkedSettings: [
    ['window', 'minWindow'],
    ['docTopicPrior', 'keepsSavedAlpha'],
  ],
  train: resolveThenTrain(resolveTopics, trainTopics),
  evaluate,
  predict,
  predictsByRows: countTensorNames('word', 'doc'),
  topics: listSavedTopics,
  state: ldaState,
  async test(session, trained, data): Promise<Metrics> {
    if (!(await fitsOnAllHosts(session, trained, isWordTensor))) {
      const reason = 'the topic-word table does not fit on each host';
      session.warn(msg`--test is not scored: ${reason}; use perpetuum evaluate`);
      return {};
    }
    const { perplexity } = await scorePerplexity(
      await prepareInferenceOnAllHosts(session, trained, data),
      trained,
    );
    return { perplexity };
  },
});
