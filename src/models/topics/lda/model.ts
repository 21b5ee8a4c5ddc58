// lda: latent Dirichlet allocation (Blei, Ng and Jordan 2003) by collapsed Gibbs sampling.
//
//   θ_d ~ Dirichlet(α)    φ_k ~ Dirichlet(β)    z ~ θ_d, w ~ φ_z for each of the M tokens
//
//   objective   log p(w, z) / M, the joint log-likelihood per token: `formula` below
//   trained     φ_kw = (n_kw + β) / (n_k + Vβ)      θ_dk = (n_dk + α_k) / (N_d + Σα)
//   warm start  the model's word counts guide the topics, and are kept: ../shared/first-topics.ts
//
// The program is in program.ts, its two samplers in sampler.ts.
import { SystemError } from '../../../base/errors.ts';
import { together } from '../../../base/together.ts';
import { partitionsFor } from '../../../base/world.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import { bytesOf } from '../../store/tensors.ts';
import { arenaEnd } from '../../../engine/memory/layout.ts';
import { defineModel } from '../../core/define.ts';
import type { Learnt } from '../../core/learnt.ts';
import type { PageRequest } from '../../core/listings.ts';
import { auditMetrics, type Session, type Tensor, type TrainedModel } from '../../core/model.ts';
import type { Metrics, Tried } from '../../core/options.ts';
import type { Predictions } from '../../core/predictions.ts';
import { bufferOf, hasEndedEarly, run } from '../../core/run.ts';
import { lockStepOnly } from '../../core/unused.ts';
import { isShared, isSpread } from '../../store/windows.ts';
import { coherence } from '../shared/coherence.ts';
import { countNames } from '../shared/filed-counts.ts';
import { addSavedCounts, firstTopicsOf } from '../shared/first-topics.ts';
import { borrowed } from '../shared/placed.ts';
import { pageOf, reportTopics } from '../shared/report/report.ts';
import { heldOut, predictTopics, type HeldOut, type Reading } from '../shared/run.ts';
import { ldaState } from '../shared/stored.ts';
import { gridMin, result, resultsOf } from './layout.ts';
import {
  defaultBeta,
  defaultPasses,
  options,
  programOptions,
  type GivenRequest,
  type LdaRequest,
} from './options.ts';
import { ldaRotation } from './program.ts';
import {
  dataFacts,
  documentsOf,
  placedTopics,
  readingOf,
  savedTopics,
  type TopicFacts,
} from './saved.ts';
import { countTensors } from './trained.ts';

const numbers = [5, 10, 15, 20, 30, 40, 60, 80, 120, 200];
/** Minimum number of documents per topic. */
const documentsMin = 5;
const fewest = 2;
/** Smaller differences in coherence are noise. The smallest topic count within this distance of the best wins. */
const chance = 0.01;

/**
 * For --topics auto: tries several numbers of topics, and takes the number whose topics are the most coherent: words of
 * a topic occur together in documents (NPMI, see ../shared/coherence.ts). `coherenceOf` trains `topics` topics and
 * measures them; undefined if the training was asked to end.
 */
async function chooseTopics(
  documents: number,
  coherenceOf: (topics: number) => Promise<number | undefined>,
): Promise<Tried> {
  const limit = Math.max(fewest, Math.floor(documents / documentsMin));
  const tried = [...new Set(numbers.map((topics) => Math.min(topics, limit)))];
  const values: { value: number; score: number }[] = [];
  for (const value of tried) {
    const score = await coherenceOf(value);
    if (score === undefined) break;
    // Coherence is NaN if the topics have no word pairs to score: treat that as the worst value.
    values.push({ value, score: Number.isNaN(score) ? -1 : score });
  }
  const most = Math.max(...values.map(({ score }) => score));
  const chosen = values.find(({ score }) => score >= most - chance)?.value ?? fewest;
  return { option: 'topics', measure: 'coherence (NPMI)', values, chosen };
}

/** Facts of a trained model besides its counts. */
type Facts = TopicFacts & {
  /** Number of particles for left-to-right scores of held-out documents; 0: document completion. */
  readonly particles: number;
};

function check({ data }: Pick<LdaRequest, 'data'>): void {
  if (data.tokens > 0) return;
  throw new SystemError('ERR_DATA', 'the documents have no words: topics need some');
}

/** Each trial of --topics auto runs this fraction of the passes. */
const triedShare = 0.5;

/** Trains a model; with --topics auto it first finds the number of topics. */
async function train(session: Session, request: GivenRequest): Promise<Learnt> {
  const { data, options, passes = defaultPasses } = request;
  const asked = (topics: number): LdaRequest => ({ ...request, options: { ...options, topics } });
  if (options.topics !== 'auto') return trainTopics(session, asked(options.topics));
  const { arena } = session.host;
  const tried = await chooseTopics(data.documents, async (topics) => {
    if (await hasEndedEarly(session)) return undefined;
    const mark = arena.mark();
    const own = { ...asked(topics), passes: Math.ceil(triedShare * passes) };
    const { facts, tensors } = await trainTopics(session, own);
    const trained = { model: 'lda', facts, tensors };
    const { meanNpmi } = await coherence(await readingBy(session, trained, data));
    arena.release(mark);
    return meanNpmi;
  });
  return { ...(await trainTopics(session, asked(tried.chosen))), tried };
}

type Topics = Learnt & { readonly tensors: readonly Tensor[] };

async function trainTopics(session: Session, request: LdaRequest): Promise<Topics> {
  check(request);
  const { data, seed, audit } = request;
  const { from, partitions = partitionsFor(session.world, gridMin) } = request;
  const asked = programOptions(request, partitions);
  const first = from && (await firstTopicsOf(session, from, { data, topics: asked.topics }));
  const ldaOptions = { ...asked, ...(first && { from: first }) };
  // Estimated single-thread time of a stratum, at 65 ns per token.
  const stepNs = (65 * data.tokens) / partitions;
  const ask = { data, seed, audit, partitions, options: ldaOptions, stepNs };
  const done = await run(session, ldaRotation, ask);
  const { arena } = session.host;
  const buffer = (name: string) => bufferOf(done, name);
  const results = resultsOf({ arena, buffer });
  const [likelihood, drift] = [results[result.likelihood]!, results[result.drift]!];
  const alpha = arena.f64.subarray(buffer('alpha') / 8, buffer('alpha') / 8 + ldaOptions.topics);
  const facts: Facts = {
    topics: ldaOptions.topics,
    alpha: [...alpha],
    beta: results[result.beta]!,
    particles: request.options.particles,
    ...dataFacts(data),
  };
  const batch = { model: 'lda', facts, tensors: await countTensors(session, done, data) };
  const trained = first?.isPrior === true ? await addSaved(session, batch, request) : batch;
  return {
    run: done,
    facts: trained.facts,
    tensors: trained.tensors,
    passes: ldaOptions.passes,
    judge: () =>
      borrowed(session.host, async () => {
        const asked = { data, page: pageOf(request.options) };
        const { shown, page, ...own } = await shownBy(session, trained, asked);
        const counts = { placed: placedTopics(session, shown), ...own };
        const documents = documentsOf(session, shown);
        const topics = await reportTopics(session, { ...counts, documents }, page);
        return {
          objective: likelihood,
          metrics: { drift, ...auditMetrics(done) },
          ...(topics && { topics }),
        };
      }),
  };
}

/** Adds the counts of a warm start's model. Its α and β stay too, unless the options set or fit them. */
async function addSaved(session: Session, batch: TrainedModel, { from, options }: LdaRequest) {
  const { tensors } = await wholeOf(session, batch, isOfWords);
  const { alpha, beta, tokens } = from!.facts as Facts;
  const isKept = options.optimizeInterval === 0;
  const facts = {
    ...batch.facts,
    tokens: tokens + (batch.facts as Facts).tokens,
    ...(isKept && options.alpha === undefined && { alpha }),
    ...(isKept && options.beta === defaultBeta && { beta }),
  };
  const merged = addSavedCounts(session.host.arena, { from: from!, tensors }, 'word');
  return { ...batch, facts, tensors: merged };
}

/** Copies a model that is spread over the hosts to every host. `isRead` selects the tensors to copy. */
async function wholeOf(
  session: Session,
  trained: TrainedModel,
  isRead: (name: string) => boolean = () => true,
): Promise<TrainedModel> {
  if (session.world.size === 1 || !isSpread(trained)) return trained;
  const { onAllHosts } = await import('../../core/exchange.ts');
  return onAllHosts(session, trained, isRead);
}

/** Share of a host's free memory that a copy of the topics may take. */
const copiedShare = 0.8;

/** True if every host has room for all rows of the tensors that `isRead` names. */
async function haveRoom(
  { host: { arena, loaders }, world }: Session,
  { tensors }: TrainedModel,
  isRead: (name: string) => boolean = () => true,
): Promise<boolean> {
  const copied = tensors.filter((tensor) => isShared(tensor) && isRead(tensor.name));
  const bytes = copied.reduce((sum, tensor) => sum + bytesOf(tensor), 0);
  const left = arenaEnd(arena.layout, loaders) - arena.mark();
  const fits = bytes === 0 || bytes <= copiedShare * left;
  return !(await together(world, 'room', (talk) => talk.exchange(fits))).includes(false);
}

const isOfWords = (name: string) => name.startsWith('word_');

type Shown = { readonly data: Corpus; readonly page: PageRequest | undefined };

/**
 * The model to show in the report. The table of topics works with a model that is spread over the hosts. The page and
 * the topics over time need all counts, so the model is then copied to each host.
 */
async function shownBy(
  session: Session,
  trained: TrainedModel,
  { data, page }: Shown,
): Promise<Shown & { readonly shown: TrainedModel }> {
  const dated = await together(session.world, 'dated', (talk) =>
    talk.exchange(data.dates !== undefined),
  );
  if (page === undefined && !dated.includes(true)) return { shown: trained, data, page };
  if (await haveRoom(session, trained)) {
    return { shown: await wholeOf(session, trained), data, page };
  }
  const lack = 'the whole model does not fit on each host';
  const left = page === undefined ? 'the table has no dates' : 'there is no page';
  session.warn(`${left}: ${lack}; use perpetuum topics`);
  const { dates: _, ...undated } = data;
  return { shown: trained, data: undated, page: undefined };
}

/** To infer the topics of documents, each host needs the counts of all words. */
const readingBy = async (session: Session, trained: TrainedModel, data: Corpus) =>
  readingOf(session, await wholeOf(session, trained, isOfWords), data);

/** Perplexity by document completion, or by left-to-right scores if the model was trained with --particles. */
const perplexityOf = (reading: Reading, { facts }: TrainedModel): Promise<HeldOut> =>
  heldOut(reading, { particles: (facts as Facts).particles });

async function evaluate(session: Session, trained: TrainedModel, data: Corpus): Promise<Metrics> {
  const reading = await readingBy(session, trained, data);
  const { perplexity, tokens } = await perplexityOf(reading, trained);
  const { meanNpmi } = await coherence(reading);
  return { perplexity, coherence: meanNpmi, tokens };
}

async function predict(
  session: Session,
  trained: TrainedModel,
  data: Corpus,
  { probabilities }: { readonly probabilities: boolean },
): Promise<Predictions> {
  return predictTopics(await readingBy(session, trained, data), probabilities);
}

export const lda = defineModel({
  name: 'lda',
  summary: 'what are texts about? (topics, latent Dirichlet allocation)',
  formula: [
    '(1/M) Σ_d [ lnΓ(Σα) − lnΓ(N_d + Σα) + Σ_k lnΓ(n_dk + α_k) − lnΓ(α_k) ]',
    '+ (1/M) Σ_k [ lnΓ(Vβ) − lnΓ(n_k + Vβ) + Σ_w lnΓ(n_kw + β) − lnΓ(β) ]',
    'maximized; n: tokens by document d, word w and topic k; M of them, V words',
  ].join('\n'),
  purpose: 'media',
  everyday: ['topics', 'passes', 'page'],
  input: 'corpus',
  partitions: gridMin,
  spreads: () => true,
  mustNotSpill: ({ topics }) => (topics === 'auto' ? '--topics auto keeps documents' : undefined),
  defaultPasses,
  startsAnew: ({ topics }) =>
    topics === 'auto' ? 'the number of topics follows from the data' : undefined,
  options,
  unused: ({ page }) => ({
    ...lockStepOnly,
    title: page === undefined && 'without --page',
    tolerance: 'because it ends after its passes',
    parallel: 'because words always go round from host to host',
  }),
  train,
  evaluate,
  predict,
  predictsByRows: countNames('word', 'doc'),
  topics: savedTopics,
  state: ldaState,
  async test(session, trained, data): Promise<Metrics> {
    if (!(await haveRoom(session, trained, isOfWords))) {
      const lack = 'the topics of all words do not fit on each host';
      session.warn(`--test is not scored: ${lack}; use perpetuum evaluate`);
      return {};
    }
    const { perplexity } = await perplexityOf(await readingBy(session, trained, data), trained);
    return { perplexity };
  },
});
