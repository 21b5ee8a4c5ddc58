// medlda: topics that separate classes, max-margin by Gibbs sampling (Zhu, Chen, Perkins and Zhang 2014, "Gibbs
// max-margin topic models with data augmentation", JMLR 15).
//
//   θ_d, φ_k, z, w as in lda, and a classifier for each class on z̄_d, the shares of d's tokens by topic:
//   η_t ~ N(0, I)      p(y_d | z, η) ∝ Π_t exp(−2c max(0, ζ_dt)),   ζ_dt = ℓ − y_dt η_t·z̄_d
//   y_dt = 1 if t is d's class, else −1; documents without a class contribute only their words
//
//   objective   `formula` below, for the saved counts and weights
//   trained     φ, θ as in lda; η, the mean over the last passes of E[η | z, λ]
//   warm start  topics as in lda; η starts at the model's weights, and absent classes keep theirs
//   predicted   argmax_t η_t·z̄. For an unseen document, z̄ is the mean over sweeps of several
//               Gibbs chains, with φ from the summed counts of the last passes
//
// A document may have several labels: then y_dt = 1 for each of them (sets.ts).
//
// The variables λ_dt turn the hinge loss into a mixture of Gaussians (Polson and Scott 2011), so that every draw is
// from a known distribution: program.ts, assembly/medlda.
import { gridMin, sizesHere } from '../lda/layout.ts';
import { SystemError } from '../../../base/errors.ts';
import { together } from '../../../base/together.ts';
import { partitionsFor } from '../../../base/world.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import type { Metrics } from '../../core/options.ts';
import type { ClassPredictions } from '../../core/predictions.ts';
import {
  dataFacts,
  documentsOf,
  savedTopics,
  placedTopics,
  readingOf,
  type TopicFacts,
} from '../lda/saved.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import { bufferOf, run } from '../../core/run.ts';
import { auditMetrics, type Session, type Tensor, type TrainedModel } from '../../core/model.ts';
import { borrowed } from '../shared/placed.ts';
import { pageOf, reportTopics } from '../shared/report/report.ts';
import { countNames } from '../shared/filed-counts.ts';
import { medldaState } from '../shared/stored.ts';
import { heldOut, placeMixtures } from '../shared/run.ts';
import { chains } from '../shared/unseen.ts';
import { result, resultsOf } from './layout.ts';
import { tensorAt } from '../../core/begin.ts';
import { classFacts, defineModel } from '../../core/define.ts';
import type { Learnt } from '../../core/learnt.ts';
import { defaultPasses, options, programOptions, type MedldaRequest } from './options.ts';
import { medldaRotation } from './program.ts';
import { openUpdate } from './update.ts';
import { saidOf, setText } from './said.ts';
import { labelsIn, labelsOf, placeSets, scoreSets } from './sets.ts';
import { truthOf } from '../../core/evaluate.ts';
import { lockStepOnly } from '../../core/unused.ts';
import { call } from '../../core/parallel/call.ts';
import { takePart } from '../../core/subset.ts';

/** `samples`: number of averaged passes. */
type MedldaFacts = TopicFacts & {
  readonly samples: number;
  /** Documents have several labels: see sets.ts. */
  readonly sets?: true;
};

function check({ data }: MedldaRequest): void {
  const refuse = (text: string): never => {
    throw new SystemError('ERR_DATA', `medlda ${text}`);
  };
  if (data.tokens === 0) refuse('needs documents with words; found none');
  if (data.classes.length > 1) return;
  const found = `found ${data.classes.length === 0 ? 'no labels' : 'one class'}`;
  refuse(`needs documents of at least two classes; ${found}: lda needs none`);
}

/** Adapts a request to multi-label documents: each label becomes a class, and the label sets go into the arena. */
function labelledRequest({ host }: Session, request: MedldaRequest) {
  const { data } = request;
  if (data.sets === undefined) return { request, sets: 0 };
  const known = (request.from?.facts['classes'] ?? []) as readonly string[];
  const classes = [...new Set([...known, ...labelsIn(data)])];
  const sets = placeSets(host.arena, data, classes);
  return { request: { ...request, data: { ...data, classes } }, sets };
}

async function train(session: Session, given: MedldaRequest): Promise<Learnt> {
  const { host, world } = session;
  const { request, sets } = labelledRequest(session, given);
  check(request);
  const { data, seed, audit } = request;
  const { from } = request;
  const asked = programOptions(request);
  const warm = from && (await openUpdate(session, from, { data, given: given.data, ...asked }));
  const program = { ...asked, sets, ...(warm && { from: warm.first }) };
  const { partitions = partitionsFor(world, gridMin) } = request;
  const done = await run(session, medldaRotation, {
    data,
    seed,
    audit,
    partitions,
    stepNs: (150 * data.tokens) / partitions,
    options: program,
  });
  const buffer = (name: string) => bufferOf(done, name);
  const results = resultsOf({ arena: host.arena, buffer });
  const { topics, beta } = program;
  const facts: MedldaFacts = {
    samples: results[result.summed]!,
    topics,
    alpha: new Array<number>(topics).fill(program.alpha),
    beta,
    ...dataFacts(data),
    ...classFacts(data),
    ...(data.sets && { sets: data.sets }),
  };
  const shape = [data.classes.length, topics];
  const weights: Tensor = { name: 'class_weights', shape, at: buffer('weights') };
  const batch = { model: 'medlda', facts, tensors: [...countTensors(done, host, data), weights] };
  const trained: TrainedModel = warm?.merge(batch) ?? batch;
  const objective = results[result.objective]!;
  const others = { drift: results[result.drift]!, ...auditMetrics(done) };
  return {
    run: done,
    facts: trained.facts,
    tensors: trained.tensors,
    passes: program.passes,
    async judge() {
      const counts = { placed: placedTopics(session, trained), data };
      const documents = documentsOf(session, trained);
      const page = pageOf(request.options);
      const reported = await reportTopics(session, { ...counts, documents }, page);
      const trainAccuracy = await trainAccuracyOf(session, trained, given.data);
      const metrics = { trainAccuracy, ...others };
      return { objective, metrics, ...(reported && { topics: reported }) };
    },
  };
}

/** A run's counts as tensors, on every host. Inference uses `mean_*`, the word counts summed over the last passes. */
function countTensors({ plan }: RunResult, { arena }: Session['host'], data: Corpus): Tensor[] {
  const { topics } = plan.options as { readonly topics: number };
  const tensor = (name: string, count: number, buffer: string): Tensor => {
    return { name, shape: [count], at: plan.buffers[buffer] ?? 0, type: 'I32' };
  };
  const sparse = (name: 'word' | 'doc' | 'mean', lists: number) => {
    const entries = arena.i32[plan.buffers[`${name}Starts`]! / 4 + lists] ?? 0;
    return [
      tensor(`${name}_starts`, lists + 1, `${name}Starts`),
      tensor(`${name}_topics`, entries, `${name}Topics`),
      tensor(`${name}_counts`, entries, `${name}Counts`),
    ];
  };
  return [
    ...sparse('word', data.words),
    tensor('topic_totals', topics, 'totals'),
    ...sparse('doc', data.documents),
    ...sparse('mean', data.words),
    tensor('mean_totals', topics, 'meanTotals'),
  ];
}

/** The model with φ averaged over the last S passes. Its counts are sums over S passes, so β is multiplied by S. */
function meanOf({ model, facts: own, tensors }: TrainedModel): TrainedModel {
  const { samples, ...facts } = own as MedldaFacts;
  const means: Readonly<Record<string, string>> = {
    mean_starts: 'word_starts',
    mean_topics: 'word_topics',
    mean_counts: 'word_counts',
    mean_totals: 'topic_totals',
  };
  const renamed = tensors.flatMap((tensor) => {
    const name = means[tensor.name];
    return name === undefined ? [] : [{ ...tensor, name }];
  });
  return { model, facts: { ...facts, beta: facts.beta * samples }, tensors: renamed };
}

/**
 * Returns the predicted class index of each document on this host, and the accuracy over all hosts. A document counts
 * as wrong if the model does not know its class.
 */
async function classify(session: Session, trained: TrainedModel, data: Corpus) {
  const { arena } = session.host;
  const { topics, words, alpha, classes } = trained.facts as TopicFacts;
  const weights = tensorAt(trained, 'class_weights');
  const scoresBytes = classes.length * 4;
  const found = arena.allocate(data.documents * 4);
  const scores = arena.allocate(data.documents * scoresBytes);
  arena.wipe(scores, data.documents * scoresBytes);
  const reading = await readingOf(session, meanOf(trained), data);
  let right = 0;
  const { count: most, sweeps } = chains;
  for (let chain = 0; chain < most; chain++) {
    const seed = reading.seed + chain;
    const { mixtures } = await placeMixtures({ ...reading, seed }, { dense: true, sweeps });
    let document = 0;
    right = 0;
    for (const { documents, rowStart, index, count, target } of data.blocks) {
      right += call(session.host, 'medlda_classes', {
        documents,
        T: classes.length,
        k: topics,
        V: words,
        alpha: alpha[0]!,
        rowStart,
        index,
        count,
        targets: target,
        mixtures: mixtures + document * topics * 8,
        eta: weights,
        classes: found + document * 4,
        scores: scores + document * scoresBytes,
      });
      document += documents;
    }
  }
  const labelled = truthOf(arena, data).filter((target) => target >= 0).length;
  const own = { right, labelled, documents: sizesHere(data).documents };
  const hosts = await together(session.world, 'classes', (talk) => talk.exchange(own));
  const total = (of: keyof typeof own) => hosts.reduce((sum, host) => sum + host[of], 0);
  const best = arena.i32.subarray(found / 4, found / 4 + data.documents);
  const scoresOf = (document: number) => {
    const at = scores / 4 + document * classes.length;
    return arena.f32.subarray(at, at + classes.length);
  };
  const accuracy = total('right') / total('documents');
  return { best, scoresOf, accuracy, accuracyOfLabelled: total('right') / total('labelled') };
}

/** Maximum sample size for `trainAccuracy`, in documents: inference on them takes as long as several passes. */
const judgedMax = 1000;

/**
 * Accuracy on a sample of labelled training documents, with their topics inferred as for unseen documents. The topics
 * from training were drawn given the labels, and would leak them. The sample depends only on the documents' indices
 * in the corpus, not on the hosts.
 */
async function trainAccuracyOf(session: Session, trained: TrainedModel, data: Corpus) {
  const step = Math.ceil(data.documents / judgedMax);
  const first = Math.ceil(data.first / step);
  const length = Math.ceil((data.first + sizesHere(data).documents) / step) - first;
  const places = Array.from({ length }, (_, i) => (first + i) * step - data.first);
  const some = { ...takePart(session.host.arena, data, places), first };
  if (data.sets === undefined) return (await classify(session, trained, some)).accuracyOfLabelled;
  return (await judge(session, trained, some))['accuracy'] ?? 0;
}

/** Quality of predicted labels: accuracy if documents have one label, `scoreSets` if they have several. */
async function judge(session: Session, trained: TrainedModel, data: Corpus): Promise<Metrics> {
  const { accuracy, scoresOf } = await classify(session, trained, data);
  const { classes, sets } = trained.facts as MedldaFacts;
  if (sets === undefined) return { accuracy };
  const targets = Array.from(truthOf(session.host.arena, data));
  const judged = targets.flatMap((target, document) => {
    const truth = labelsOf(data, target);
    return truth.length === 0 ? [] : [{ truth, said: saidOf(scoresOf(document)) }];
  });
  return scoreSets(session, classes, judged);
}

async function evaluate(session: Session, trained: TrainedModel, data: Corpus): Promise<Metrics> {
  const found = await borrowed(session.host, () => judge(session, trained, data));
  const { perplexity, tokens } = await heldOut(await readingOf(session, meanOf(trained), data));
  return { ...found, perplexity, tokens };
}

async function predict(
  session: Session,
  trained: TrainedModel,
  data: Corpus,
): Promise<ClassPredictions> {
  const { classes, sets } = trained.facts as MedldaFacts;
  const { best, scoresOf } = await classify(session, trained, data);
  if (sets === undefined) return { kind: 'classes', classes, best };
  const said = Array.from(best, (_, document) => setText(classes, scoresOf(document)));
  const texts = [...new Set(said)];
  const places = new Map(texts.map((text, i) => [text, i]));
  return {
    kind: 'classes',
    classes: texts,
    best: Int32Array.from(said, (text) => places.get(text)!),
  };
}

export const medlda = defineModel({
  name: 'medlda',
  summary: 'topics that tell classes of texts apart',
  formula: [
    '(1/M) [ log p(w, z) − 2c Σ_d Σ_t max(0, ℓ − y_dt η_t·z̄_d) − Σ_t ‖η_t‖² / 2 ]',
    'maximized; log p(w, z) as for lda; M tokens; y_dt = 1 if t is the class of d, else −1',
  ].join('\n'),
  purpose: 'media',
  everyday: ['topics', 'passes', 'page'],
  input: 'corpus',
  labels: 'class',
  noProbabilities: 'its class scores are not probabilities',
  defaultPasses,
  options,
  unused: ({ page }) => ({
    ...lockStepOnly,
    tolerance: 'because it ends after its passes',
    title: page === undefined && 'without --page',
  }),
  train,
  evaluate,
  predict,
  predictsByRows: countNames('word', 'doc', 'mean'),
  topics: savedTopics,
  state: medldaState,
  several: true,
  partitions: gridMin,
  test: judge,
});
