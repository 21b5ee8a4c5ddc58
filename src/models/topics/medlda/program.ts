// Trains medlda by rotation. Each pass draws topics, augmenting variables and weights. Objective and output: model.ts.
//
//   sample    stratum t of a pass: part a of the documents draws the topics of its tokens in word block
//             (a + t) mod G; exact except for n_k, of which each part has a copy (as in lda)
//   lambda    each part draws λ for its documents, and checks that no count was lost
//   weights   draws η_t for each class, from a K × K system summed over all documents
//
// The first pass assigns topics at random, or from the trained model's counts in a warm start. With several hosts,
// documents stay where they are and word blocks rotate.
//
// Random numbers depend on (seed, round, part or class), the changes of n_k are integers, and systems are
// summed in a fixed tree over the parts: the result does not depend on threads or hosts.
//
// A run can resume after any pass: see checkpointBuffers.
import { assert } from '../../../base/assert.ts';
import { withReplicableSchedule } from '../../../engine/program/internals.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import { ranges } from '../../../engine/scheduler/rotation.ts';
import {
  balanceByCost,
  blockConflict,
  inFlight,
  rangeItems,
  onHosts,
  onParts,
  onStratum,
  onWorkers,
  definePhases,
  runPhase,
  type PhaseRunner,
  type Scheduler as Scheduling,
  type PhaseSteps as Walking,
} from '../../core/parallel/phases.ts';
import { defineTypedProgram } from '../../core/solver/typed-program.ts';
import { asCorpus, sumOverParts } from '../lda/layout.ts';
import { partDocumentRange } from '../lda/windows.ts';
import { partitionWords, computeWordLikelihood } from './counts.ts';
import {
  checkpointBuffers,
  classesPerGroup,
  medldaBuffers,
  writePlan,
  createState,
  resultFields,
  stateBytes,
  sumFields,
  tokenStart,
  type MedldaOptions,
  type MedldaState,
  type MedldaBuffers,
} from './layout.ts';
import { hostClasses, type WeightArgs } from './weights.ts';
import { type PhaseResult, phases } from './worker.ts';
import { checkTotals, mergeCopies } from '../shared/topic-totals.ts';

type Scheduler = Scheduling<MedldaOptions, MedldaBuffers, PhaseResult>;

type Walk<T> = Walking<T, PhaseResult>;

const run: PhaseRunner<typeof phases, PhaseResult> = runPhase;

/** Draws the weights of all classes, group by group. */
function* drawAllWeights(ctx: Scheduler, draw: Omit<WeightArgs, 'classes'>): Walk<void> {
  const { length } = asCorpus(ctx.data).classes;
  for (const classes of ranges(length, Math.ceil(length / classesPerGroup(ctx)))) {
    yield* run('sumSystems', onWorkers(ctx), classes);
    const owned = (host: number) => rangeItems(hostClasses(classes, ctx.hosts.length, host));
    yield* run('weights', balanceByCost(ctx, owned), { ...draw, classes });
  }
  ctx.shareArray(ctx.buffers.eta);
}

const total = (counts: readonly PhaseResult[]) =>
  counts.reduce<number>((sum, count) => sum + count!, 0);

/** Counts words, cuts them into blocks, and builds tokens; one worker of each host does it. */
function* prepare(ctx: Scheduler): Walk<void> {
  const tokens = yield* run('count', onHosts(ctx));
  assert(total(tokens) === asCorpus(ctx.data).tokens, 'a corpus has as many tokens as it says');
  yield* run('sumWordCounts', onWorkers(ctx));
  partitionWords(ctx);
  const tokenOffsets = tokens.map((_, host) => total(tokens.slice(0, host)));
  yield* run('place', onHosts(ctx), { tokenOffsets });
}

/** Samples one stratum; returns the sum of the parts' terms of the drift after the previous one. */
function* sampleStratum(ctx: Scheduler, t: number, pass: number): Walk<number> {
  const { partitions: grid } = ctx;
  const cost = (block: number) => {
    const { first, last } = partDocumentRange(ctx, Math.floor(block / grid));
    return tokenStart(ctx, last) - tokenStart(ctx, first);
  };
  const blocks = onStratum(ctx, { grid, t }, cost);
  const args = { isFirstPass: pass === 1, round: firstRound(ctx, pass) + t };
  return total(yield* inFlight(ctx, blocks, run('sample', blocks, args)));
}

/** Number of a pass's first round. A pass has G + 2 rounds: G strata, then λ and η. */
const firstRound = ({ partitions: grid }: Scheduler, pass: number): number =>
  (pass - 1) * (grid + 2);

/** Samples all tokens once; returns the greatest Δ_t of the strata. */
function* sweep(ctx: Scheduler, pass: number): Walk<number> {
  const { partitions: grid } = ctx;
  const { tokens } = asCorpus(ctx.data);
  let distance = 0;
  for (let t = 0; t < grid; t++) {
    distance = Math.max(distance, yield* sampleStratum(ctx, t, pass));
    mergeCopies(ctx, pass > 1 || t === grid - 1 ? tokens : undefined);
  }
  return Math.max(distance, total(yield* run('drift', onParts(ctx, grid)))) / (grid * tokens);
}

/** Draws λ of all documents, and checks that no count was lost. */
function* drawAllLambdas(ctx: Scheduler, round: number, addsToMean: boolean): Walk<void> {
  const lost = yield* run('lambda', onParts(ctx, ctx.partitions), { round, addsToMean });
  assert(total(lost) === 0, 'medlda: Σ_k n_dk = N_d and Σ_k n_kw = N_w');
  checkTotals(ctx);
}

/** Adds up one entry of `sums` over all parts. */
const sumField = (ctx: Scheduler, cell: number) => sumOverParts(ctx, ctx.partitions, cell);

/** Number of the next pass. Buffers hold the rest of the state. */
type State = { pass: number };

/** Draws topics, λ and η once; returns true after the last pass. */
function* runPass(ctx: Scheduler, state: State): Walk<boolean> {
  const { kernels } = ctx;
  const { maxIter, samples, nComponents } = ctx.options;
  const { results, totals, meanTotals } = ctx.buffers;
  const pass = state.pass++;
  const drift = yield* sweep(ctx, pass);
  results[resultFields.drift] = drift;
  const round = firstRound(ctx, pass) + ctx.partitions;
  const isLast = pass === maxIter || ctx.ending;
  const addsToMean = isLast || pass > maxIter - samples;
  if (addsToMean) results[resultFields.summed]! += 1;
  yield* drawAllLambdas(ctx, round, addsToMean);
  if (addsToMean) kernels.i32_add(nComponents, totals.byteOffset, meanTotals.byteOffset);
  const labelled = sumField(ctx, sumFields.labelled);
  // This accuracy is far above the accuracy on new documents: topics are drawn with the labels, and reveal them.
  const fit = {
    loss: sumField(ctx, sumFields.hinge) / labelled,
    accuracy: sumField(ctx, sumFields.correct) / labelled,
  };
  ctx.report({ iteration: pass, maxIter, drift, ...(pass > 1 && fit) });
  yield* drawAllWeights(ctx, { round: round + 1, addsToMean });
  return isLast;
}

/** Writes the result. Every host gets the counts of all words, which inference needs. */
function* finish(ctx: Scheduler): Walk<void> {
  const { options, kernels } = ctx;
  const { maxIter, cost } = options;
  const { tokens } = asCorpus(ctx.data);
  const { eta, etaSums, weights, meanTotals, sums, results } = ctx.buffers;
  const { plan } = writePlan(ctx);
  const summed = results[resultFields.summed]!;
  const squares = kernels.medlda_mean(summed, etaSums.byteOffset, weights.byteOffset, plan);
  ctx.shareArray(eta);
  ctx.shareArray(weights);
  yield* drawAllLambdas(ctx, firstRound(ctx, maxIter + 1), false);
  yield* run('countEntries', onParts(ctx, ctx.partitions));
  ctx.shareArray(sums);
  const documentLikelihood = total(yield* run('exportDocuments', onParts(ctx, ctx.partitions)));
  yield* run('gatherWords', onWorkers(ctx));
  yield* run('exportWords', onHosts(ctx));
  const loss = 2 * cost * sumField(ctx, sumFields.hinge) + squares / 2;
  results[resultFields.objective] =
    (computeWordLikelihood(ctx) + documentLikelihood - loss) / tokens;
  ctx.shareArray(results);
  ctx.shareArray(meanTotals);
}

function* steps(ctx: Scheduler): Walk<void> {
  yield* prepare(ctx);
  yield* walkPasses(ctx, {
    // oxlint-disable-next-line require-yield
    *begin(): Walk<State> {
      return { pass: 1 };
    },
    pass: (state: State) => runPass(ctx, state),
    checkpoint: () => checkpointBuffers(ctx),
    gather: () => run('gather', onParts(ctx, ctx.partitions)),
  });
  yield* finish(ctx);
}

export const medldaRotation = defineTypedProgram({
  name: 'medlda-rotation',
  buffers: medldaBuffers,
  summedBuffer: 'topicSums',
  scratchBytes: stateBytes,
  start: createState,
  conflict: ({ partitions: grid }, a, b) =>
    blockConflict([a, b], { grid, rows: 'document', columns: 'word' }),
  ...withReplicableSchedule(() => true),
  ...definePhases<MedldaOptions, MedldaState, MedldaBuffers, PhaseResult>(phases, steps),
});
