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
import { callKernel } from '../../core/solver/buffers.ts';
import { addClassNames } from '../../../data/cells/class-order.ts';
import type { WithBuffers } from '../../core/solver/typed-program.ts';
import { createDocumentTensors } from '../lda/count-tensors.ts';
import { reportTrainedTopics } from '../lda/gather.ts';
import { countLocalSizes } from '../lda/layout.ts';
import { SystemError } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import { collective } from '../../../base/collective.ts';
import { defaultPartitionCount } from '../../../base/world.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import type { Metrics } from '../../core/options/options.ts';
import type { ClassPredictions } from '../../core/predict/predictions.ts';
import { corpusFacts, listSavedTopics, prepareInference, type TopicFacts } from '../lda/saved.ts';
import { resolveThenTrain } from '../../core/settings/resolver.ts';
import { run } from '../../core/train/run.ts';
import { auditMetrics, type Session, type Tensor, type TrainedModel } from '../../core/model.ts';
import { withArenaScope } from '../shared/arena-topics.ts';
import { toPageRequest } from '../shared/report/report.ts';
import { countTensorNames } from '../shared/disk-counts.ts';
import { checkTopicSize, medldaState } from '../shared/stored.ts';
import { scoreHoldout, inferMixtures } from '../shared/run-inference.ts';
import { medldaChains } from '../shared/inference-settings.ts';
import { resultFields, sumFields, type MedldaBuffers, viewCountLists } from './layout.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { classMetadata, defineModel } from '../../core/define.ts';
import { chooseCorpusPartitions } from '../../core/parallel/single-host.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import {
  defaultMaxIter,
  options,
  resolveMedldaOptions,
  resolvePrior,
  type MedldaRequest,
  type MedldaFacts,
} from './options.ts';
import { medldaRotation } from './program.ts';
import { prepareWarmStart } from './warm-start.ts';
import { predictLabels, formatLabelSet } from './predict-labels.ts';
import { listLabels, getClassLabels, writeLabelSets, scoreLabelSets } from './sets.ts';
import { lockStepOnly } from '../../core/options/unused.ts';
import { takeSubset } from '../../core/holdout/subset.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';
import { countGridPartitions } from '../../core/parallel/partition-count.ts';
import { runToCompletion } from '../../../base/steps.ts';

function checkCorpus({ data }: MedldaRequest): void {
  const refuse = (text: Message): never => {
    throw new SystemError('ERR_DATA', msg`medlda ${text}`);
  };
  if (data.tokens === 0) refuse('needs documents with words; found none');
  if (data.classes.length > 1) return;
  const actual = `found ${data.classes.length === 0 ? 'no labels' : 'one class'}`;
  refuse(
    msg`needs documents of at least two classes; ${actual}: choose the target with --label, or use lda for unlabeled documents`,
  );
}

/** Adapts a request to multi-label documents: each label becomes a class, and the label sets go into the arena. */
function expandLabelSets({ host }: Session, request: MedldaRequest) {
  const { data } = request;
  if (data.sets === undefined) return { request, sets: 0 };
  const savedClasses = request.from?.facts.classes ?? [];
  const added = new Set(listLabels(data)).difference(new Set(savedClasses));
  const classes = addClassNames(savedClasses, [...added]);
  const sets = writeLabelSets(host.arena, data, classes);
  return { request: { ...request, data: { ...data, classes } }, sets };
}

async function train(session: Session, original: MedldaRequest): Promise<FitResult<MedldaFacts>> {
  const { world } = session;
  const { request, sets } = expandLabelSets(session, original);
  checkCorpus(request);
  checkTopicSize(request.data, request.options.nComponents);
  const { data, randomState, audit } = request;
  const { from } = request;
  const baseOptions = resolveMedldaOptions(request);
  const warmStart =
    from && (await prepareWarmStart(session, from, { data, given: original.data, ...baseOptions }));
  const program = { ...baseOptions, sets, ...(warmStart && { from: warmStart.first }) };
  const { partitions = defaultPartitionCount(world) } = request;
  const runResult = await run(session, medldaRotation, {
    data,
    randomState,
    audit,
    partitions,
    stepNs: (150 * data.tokens) / partitions,
    steps: program.maxIter * partitions,
    tasks: partitions,
    options: program,
  });
  const { results, weights: classWeights } = runResult.buffers;
  const { nComponents, beta } = program;
  const facts: MedldaFacts = {
    samples: results[resultFields.summed]!,
    nComponents,
    alpha: new Array<number>(nComponents).fill(program.alpha),
    beta,
    ...corpusFacts(data),
    ...classMetadata(data),
    ...(data.sets && { sets: data.sets }),
  };
  const shape = [data.classes.length, nComponents];
  const weights: Tensor = { name: 'class_weights', shape, at: classWeights.byteOffset };
  const documents = createDocumentTensors(session, runResult, { data, cell: sumFields.entries });
  const batch = {
    model: 'medlda',
    facts,
    tensors: [...countTensors(runResult, documents), weights],
  };
  const trained: TrainedModel<MedldaFacts> = warmStart?.merge(batch) ?? batch;
  const objective = results[resultFields.objective]!;
  const others = { drift: results[resultFields.drift]!, ...auditMetrics(runResult) };
  return {
    run: runResult,
    facts: trained.facts,
    tensors: trained.tensors,
    nIter: program.maxIter,
    async evaluate() {
      const page = toPageRequest(request.options);
      const reported = await reportTrainedTopics(session, trained, { data, page });
      const trainAccuracy = await computeTrainAccuracy(session, trained, original.data);
      const metrics = { trainAccuracy, ...others };
      return { objective, metrics, ...(reported && { topics: reported }) };
    },
  };
}

/** A run's counts as tensors. Inference uses `mean_*`, the word counts summed over the last passes. */
function countTensors(trained: WithBuffers<MedldaBuffers>, documents: readonly Tensor[]): Tensor[] {
  const tensor = (name: string, { length, byteOffset }: Int32Array): Tensor => {
    return { name, shape: [length], at: byteOffset, type: 'I32' };
  };
  const sparse = (name: 'word' | 'mean') =>
    Object.entries(viewCountLists(trained, name)).map(([part, array]) =>
      tensor(`${name}_${part}`, array),
    );
  return [
    ...sparse('word'),
    tensor('topic_totals', trained.buffers.totals),
    ...documents,
    ...sparse('mean'),
    tensor('mean_totals', trained.buffers.meanTotals),
  ];
}

/** The model with φ averaged over the last S passes. Its counts are sums over S passes, so β is multiplied by S. */
function toMeanModel({
  model,
  facts: modelFacts,
  tensors,
}: TrainedModel<MedldaFacts>): TrainedModel<TopicFacts> {
  const { samples, ...facts } = modelFacts;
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
async function classify(session: Session, trained: TrainedModel<MedldaFacts>, data: Corpus) {
  const { arena } = session.host;
  const { nComponents, words, alpha, classes } = trained.facts;
  const weights = tensorAddress(trained, 'class_weights');
  const scoresBytes = classes.length * 4;
  const predictedClasses = arena.allocate(data.documents * 4);
  const scores = arena.allocate(data.documents * scoresBytes);
  arena.wipe(scores, data.documents * scoresBytes);
  const inference = await prepareInference(session, toMeanModel(trained), data);
  let correct = 0;
  const { count: chainCount, sweeps } = medldaChains;
  for (let chain = 0; chain < chainCount; chain++) {
    const seed = inference.seed + chain;
    const { mixtures } = await inferMixtures({ ...inference, seed }, { dense: true, sweeps });
    let document = 0;
    correct = 0;
    for (const { documents, rowStart, index, count, target } of data.blocks) {
      correct += callKernel(session.host, 'medlda_classes', {
        documents,
        T: classes.length,
        k: nComponents,
        V: words,
        alpha: alpha[0]!,
        rowStart,
        index,
        count,
        targets: target,
        mixtures: mixtures.byteOffset + document * nComponents * 8,
        eta: weights,
        classes: predictedClasses + document * 4,
        scores: scores + document * scoresBytes,
      });
      document += documents;
    }
  }
  const labelled = readLabels(arena, data).filter((target) => target >= 0).length;
  const localCounts = { right: correct, labelled, documents: countLocalSizes(data).documents };
  const hosts = await collective(session.world, 'classes', (comm) => comm.allGather(localCounts));
  const total = (field: keyof typeof localCounts) =>
    hosts.reduce((sum, host) => sum + host[field], 0);
  const best = arena.i32.subarray(predictedClasses / 4, predictedClasses / 4 + data.documents);
  const getScores = (document: number) => {
    const at = scores / 4 + document * classes.length;
    return arena.f32.subarray(at, at + classes.length);
  };
  const accuracy = total('right') / total('documents');
  return { best, getScores, accuracy, accuracyOfLabelled: total('right') / total('labelled') };
}

/** Maximum sample size for `trainAccuracy`, in documents: inference on them takes as long as several passes. */
const maxAccuracySample = 1000;

/**
 * Accuracy on a sample of labelled training documents, with their topics inferred as for unseen documents. The topics
 * from training were drawn given the labels, and would leak them. The sample depends only on the documents' indices
 * in the corpus, not on the hosts.
 */
async function computeTrainAccuracy(
  session: Session,
  trained: TrainedModel<MedldaFacts>,
  data: Corpus,
) {
  const step = Math.ceil(data.documents / maxAccuracySample);
  const first = Math.ceil(data.first / step);
  const length = Math.ceil((data.first + countLocalSizes(data).documents) / step) - first;
  const indices = Array.from({ length }, (_, i) => (first + i) * step - data.first);
  const sample = { ...runToCompletion(takeSubset(session.host.arena, data, indices)), first };
  if (data.sets === undefined) return (await classify(session, trained, sample)).accuracyOfLabelled;
  return (await scoreLabels(session, trained, sample))['accuracy'] ?? 0;
}

/** Quality of predicted labels: accuracy if documents have one label, `scoreLabelSets` if they have several. */
async function scoreLabels(
  session: Session,
  trained: TrainedModel<MedldaFacts>,
  data: Corpus,
): Promise<Metrics> {
  const { accuracy, getScores } = await classify(session, trained, data);
  const { classes, sets } = trained.facts;
  if (sets === undefined) return { accuracy };
  const targets = Array.from(readLabels(session.host.arena, data));
  const predictions = targets.flatMap((target, document) => {
    const truth = getClassLabels(data, target);
    return truth.length === 0 ? [] : [{ truth, predicted: predictLabels(getScores(document)) }];
  });
  return scoreLabelSets(session, classes, predictions);
}

async function evaluate(
  session: Session,
  trained: TrainedModel<MedldaFacts>,
  data: Corpus,
): Promise<Metrics> {
  const metrics = await withArenaScope(session.host, () => scoreLabels(session, trained, data));
  const { perplexity, tokens } = await scoreHoldout(
    await prepareInference(session, toMeanModel(trained), data),
  );
  return { ...metrics, perplexity, tokens };
}

async function predict(
  session: Session,
  trained: TrainedModel<MedldaFacts>,
  data: Corpus,
): Promise<ClassPredictions> {
  const { classes, sets } = trained.facts;
  const { best, getScores } = await classify(session, trained, data);
  if (sets === undefined) return { kind: 'classes', classes, best };
  const predicted = Array.from(best, (_, document) => formatLabelSet(classes, getScores(document)));
  const texts = [...new Set(predicted)];
  const indexByText = new Map(texts.map((text, i) => [text, i]));
  return {
    kind: 'classes',
    classes: texts,
    best: Int32Array.from(predicted, (text) => indexByText.get(text)!),
  };
}

export const medlda = defineModel<'corpus', typeof options, MedldaFacts>({
  name: 'medlda',
  summary: 'supervised topic modeling (max-margin LDA)',
  traits: { duration: 'long' },
  nextSteps: [
    ['topics', '', 'top words of each topic'],
    ['predict', 'FILE', 'predict new documents'],
  ],
  formula: [
    '(1/M) [ log p(w, z) − 2c Σ_d Σ_t max(0, ℓ − y_dt η_t·z̄_d) − Σ_t ‖η_t‖² / 2 ]',
    'maximized; log p(w, z) as for lda; M tokens; y_dt = 1 if t is the class of d, else −1',
  ].join('\n'),
  purpose: 'media',
  everyday: ['nComponents', 'maxIter', 'page'],
  input: 'corpus',
  rebalancing: 'portable',
  labels: 'class',
  noProbabilities: 'its class scores are not probabilities',
  defaultMaxIter,
  options,
  unused: ({ page }) => ({
    ...lockStepOnly,
    tol: 'because it runs a fixed number of iterations',
    title: page === undefined && msg`without --page`,
  }),
  train: resolveThenTrain(resolvePrior, train),
  evaluate,
  predict,
  predictsByRows: countTensorNames('word', 'doc', 'mean'),
  topics: listSavedTopics,
  state: medldaState,
  several: true,
  choosePartitions: chooseCorpusPartitions,
  countPartitions: countGridPartitions,
  test: scoreLabels,
});
