// lda by rotation: model-parallel, schedule and push (STRADS, Xing et al. 2015). Objective and output are in
// model.ts.
//
//   schedule   stratum t: part a of the documents samples the words of block (a + t) mod G
//   push       collapsed Gibbs sampling, exact except for n_k: each part works on a copy
//   pull       adds the changes of all copies to n_k; the drift Δ_t, in [0, 2], measures how far the copies differed
//              from it (../shared/topic-totals.ts)
//
// The copies are merged after every stratum. Once Δ_t shows that n_k of a large corpus changes little, they are
// merged once for each window instead, and hosts need no barrier between strata.
//
// The first pass assigns a topic to every token, from the counts of earlier tokens and a larger β; a warm start adds
// the counts of its model, and for new documents in all later passes too (../shared/warm-start.ts).
//
// The seed determines the result: random numbers depend on (seed, pass, stratum, part), a part's copy does not see
// changes of other parts, and the changes are integers. So the result is the same for any number of
// workers and hosts; it depends on G, the run's partitions.
//
// A run can resume after any pass, except with --spill, whose files change during a pass. A checkpoint has the tokens'
// topics and the topic lists of documents and words, in their exact order, since draws depend on it. Piece p of
// `documents` has part p's documents, window after window; piece p of `docTopics` has the topics of their tokens.
import { assert } from '../../../base/assert.ts';
import { sumBy } from '../../../base/lists.ts';
import { createPrng } from '../../../base/prng.ts';
import { withReplicableSchedule } from '../../../engine/program/internals.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import type { Parts, ShardedState } from '../../../engine/program/pass-state.ts';
import { ranges } from '../../../engine/scheduler/rotation.ts';
import type { Context } from '../../../engine/program/program.ts';
import {
  blockConflict,
  inFlight,
  onParts,
  onRound,
  runRound,
  onWorkers,
  definePhases,
  runPhase,
  firstWorkerOfPart,
  type PhaseRunner,
  type Scheduler as Scheduling,
  type PhaseSteps as Walking,
} from '../../core/parallel/phases.ts';
import {
  findStratum,
  listUnorderedBlocks,
  listRounds,
  type Round,
} from '../../core/parallel/rotation.ts';
import { allocateArray, i32, viewRecord } from '../../core/solver/buffers.ts';
import { toParts, defineTypedProgram } from '../../core/solver/typed-program.ts';
import { measureDrift, mergeCopies, submitCopy, viewCopy } from '../shared/topic-totals.ts';
import { allocateWorkerCounts, sumWordCounts } from '../shared/word-counts.ts';
import {
  blockStart,
  asCorpus,
  ldaBuffers,
  ldaShape,
  resultFields,
  type LdaContext,
  type LdaOptions,
  type LdaState,
  descriptorWords,
  type LdaBuffers,
} from './layout.ts';
import {
  addDocumentGradients,
  exportDocuments,
  computeLikelihood,
  measureBlock,
  measureDocuments,
  updatePriors,
  computeWordGradient,
} from './measure.ts';
import {
  allocateBoxes,
  createBlockSender,
  planRotation,
  receiveBlock,
  type RotationPlan,
} from './rotation.ts';
import { bindPlan, writePlan, samplerBytes, getSampler, withPriorCounts } from './sampler.ts';
import {
  buildPart,
  enterWindow,
  leaveWindow,
  findWordListRange,
  partBytes,
  computeWindowSizes,
  stagingBytes,
} from './windows.ts';
import { buildBlock, partitionWords, getWordTable, tableSizes, wordPieces } from './words.ts';

/** Result of a phase: a part's term of the drift, or false if a check finds that token counts were lost. */
type PhaseResult = number | boolean | void;
type Scheduler = Scheduling<LdaOptions, LdaBuffers, PhaseResult>;
type Walk<T> = Walking<T, PhaseResult>;

/** Approximate number of tokens in one call of the sampler: a few milliseconds. */
const tokensPerCall = 65_536;

/** The G strata of one window in one pass. */
type Sweep = {
  /** Number of strata sampled before, in all windows. */
  readonly firstStep: number;
  /** Number of strata between two merges of the copies of n_k. */
  readonly mergeInterval: number;
  readonly depth: number;
};

/** Minimum tokens, in all and for each topic, of a corpus whose n_k is merged once for each window. */
const [stableTokens, stableTopicTokens] = [1_000_000, 5000];

/** Bound on Δ_t times the strata of a window. Merging less often at a larger drift lowers the likelihood. */
const maxWindowDrift = 0.015;

const hasStableTotals = ({ data, options, partitions }: Scheduler, drift: number): boolean =>
  drift * partitions <= maxWindowDrift &&
  asCorpus(data).tokens >= Math.max(stableTokens, stableTopicTokens * options.nComponents);

/**
 * Samples one block, and sends its words to the host that samples them next. Returns the part's term of the drift, if the
 * previous stratum of the pass has ended with a merge.
 */
function sampleBlock(
  ctx: LdaContext,
  block: number,
  { firstStep, mergeInterval, depth }: Sweep,
): number {
  const { arena, buffers, seed, partitions: grid } = ctx;
  const { nComponents } = ctx.state.shape;
  const [row, column] = [Math.floor(block / grid), block % grid];
  const step = firstStep + findStratum(block, grid);
  receiveBlock(ctx, column, { step, depth });
  const sender = createBlockSender(ctx, { part: row, block: column }, { step, depth });
  const copy = viewCopy(ctx, row).byteOffset;
  let drift = 0;
  if (step % mergeInterval === 0) {
    if (step % (ctx.options.windows * grid) > 0) drift = measureDrift(ctx, row);
    arena.copy(copy, buffers.totals.byteOffset, nComponents * 4);
  }
  const isFirstPass = step < ctx.options.windows * grid;
  const { from } = ctx.options;
  const prior = isFirstPass || from?.isPrior === true ? from : undefined;
  if (prior !== undefined) ctx.kernels.i32_add(nComponents, prior.totals, copy);
  const plan = bindPlan(ctx, row, {
    totals: copy,
    table: getWordTable(ctx, column),
    isFirstPass: isFirstPass && prior === undefined,
  });
  const sampler = getSampler(ctx);
  sampler.begin(plan);
  const prng = createPrng(seed, step * grid + row);
  const [first, last] = [blockStart(ctx, column), blockStart(ctx, column + 1)];
  const tokens = buffers.blockTokens[block]!;
  const calls = ranges(last - first, Math.max(1, Math.ceil(tokens / tokensPerCall)));
  for (const call of calls) {
    ctx.poll();
    const [low, high] = [prng.uint32(), prng.uint32()];
    const words = { first: first + call.first, last: first + call.last };
    const listed = findWordListRange(ctx, row, words);
    const sample = () => sampler.sample(listed.first, listed.last, low, high, plan);
    const changed =
      prior === undefined
        ? sample()
        : withPriorCounts(ctx, { ...prior, ...words, block: column }, sample);
    assert(changed >= 0, 'lda: Σ_k n_wk = N_w after a stratum');
    sender?.send(call);
  }
  sender?.close();
  if (prior !== undefined) ctx.kernels.lda_gain(nComponents, prior.totals, copy, copy);
  if ((step + 1) % mergeInterval === 0) submitCopy(ctx, row);
  return drift;
}

/** True if the topics of documents are in memory, and not in files. */
const isInMemory = ({ data }: Pick<Context<unknown>, 'data'>) => asCorpus(data).spill === undefined;

/** Phases that run on one part of the documents, or on the block of words with the same index. */
const partPhases = {
  /** Computes the sizes of the windows, and adds to this worker's word counts. */
  count(ctx: LdaContext, part: number) {
    computeWindowSizes(ctx, part);
    ctx.shareArray(viewRecord(ctx.buffers.windows, part, ctx.options.windows * descriptorWords));
  },
  enter: enterWindow,
  documents: measureDocuments,
  documentSlopes: addDocumentGradients,
  leave: leaveWindow,
  words: measureBlock,
  wordSlopes: computeWordGradient,
  export(ctx: LdaContext, part: number) {
    // Topics of documents in files are not saved.
    if (isInMemory(ctx)) exportDocuments(ctx, part);
    else ctx.buffers.docStarts[0] = 0;
  },
};
type PartPhase = keyof typeof partPhases;

const phases = {
  ...partPhases,
  sumWordCounts,
  build(ctx: LdaContext, part: number, rotation: RotationPlan) {
    buildPart(ctx, part);
    buildBlock(ctx, part);
    allocateBoxes(ctx, part, rotation);
  },
  sample: sampleBlock,
  drift: measureDrift,
  receive: receiveBlock,
};
const run: PhaseRunner<typeof phases, PhaseResult> = runPhase;

/** Runs a phase for a window of all parts. */
function* runOnParts(ctx: Scheduler, phase: PartPhase, window = 0): Walk<void> {
  const checks = yield* runPhase<PhaseResult>(phase, onParts(ctx, ctx.partitions), window);
  assert(!checks.includes(false), `lda: Σ_k n_dk = N_d and Σ_k n_wk = N_w (${phase})`);
}

/** True if each pass must enter the windows again. A single window in memory stays current. */
const swapsWindows = (ctx: Scheduler) => ctx.options.windows > 1 || !isInMemory(ctx);

/** Clears the topic totals, and sets the initial α and β. */
function initializePriors(ctx: Scheduler): void {
  const { nComponents, alpha, beta } = ctx.options;
  const { buffers } = ctx;
  buffers.alpha32.fill(0).fill(alpha, 0, nComponents);
  buffers.alpha.fill(alpha, 0, nComponents);
  const results = buffers.results.fill(0);
  results[resultFields.beta] = beta;
  results[resultFields.alphaSum] = alpha * nComponents;
  ctx.shareArray(buffers.totals.fill(0));
  sharePriors(ctx);
}

function sharePriors(ctx: Scheduler): void {
  const { alpha, alpha32, results } = ctx.buffers;
  ctx.shareArray(alpha.subarray(0, ctx.options.nComponents));
  ctx.shareArray(alpha32);
  ctx.shareArray(results);
}

/** Counts words and cuts them into blocks, and builds the documents. */
function* prepare(ctx: Scheduler): Walk<void> {
  yield* runOnParts(ctx, 'count');
  yield* run('sumWordCounts', onWorkers(ctx));
  partitionWords(ctx);
  initializePriors(ctx);
  yield* run('build', onParts(ctx, ctx.partitions), planRotation(ctx));
  if (!swapsWindows(ctx)) yield* runOnParts(ctx, 'enter');
}

const sumDrift = ({ partitions, data }: Scheduler, terms: readonly PhaseResult[]): number =>
  sumBy(terms, Number) / (partitions * asCorpus(data).tokens);

/** Samples the strata of a round. Returns Δ_t of the merge before them, or 0 if the pass had none there. */
function* sampleRound(ctx: Scheduler, round: Round, position: Sweep): Walk<number> {
  const { tokens } = asCorpus(ctx.data);
  const { blockTokens, results } = ctx.buffers;
  const cost = (block: number) => blockTokens[block]!;
  const blocks = onRound(ctx, round, cost);
  const body = runRound<PhaseResult>('sample', { round, blocks }, position);
  const terms = yield* inFlight(ctx, [listUnorderedBlocks(blocks.flat(), round)], body);
  const sampled = Math.min(tokens, results[resultFields.sampled]! + sumBy(blocks.flat(), cost));
  results[resultFields.sampled] = sampled;
  if (round.last % position.mergeInterval === 0) mergeCopies(ctx, sampled);
  return sumDrift(ctx, terms);
}

/** Samples all windows once, then runs `extraPhases` on their documents. Returns the largest Δ_t. */
function* sweep(
  ctx: Scheduler,
  { pass, isStable }: State,
  extraPhases: readonly PartPhase[],
): Walk<number> {
  const { options, partitions: grid } = ctx;
  const { windows } = options;
  const { depth } = planRotation(ctx);
  const mergeInterval = isStable === true ? grid : 1;
  let drift = 0;
  for (let window = 0; window < windows; window++) {
    if (swapsWindows(ctx)) yield* runOnParts(ctx, 'enter', window);
    const position = { firstStep: ((pass - 1) * windows + window) * grid, mergeInterval, depth };
    for (const round of listRounds(grid, Math.min(depth, mergeInterval))) {
      drift = Math.max(drift, yield* sampleRound(ctx, round, position));
    }
    for (const phase of extraPhases) yield* runOnParts(ctx, phase, window);
    if (!isInMemory(ctx)) yield* runOnParts(ctx, 'leave', window);
  }
  return Math.max(drift, sumDrift(ctx, yield* run('drift', onParts(ctx, grid))));
}

/** Unpacks the blocks that have come back to their home hosts at the end of a pass. */
function* receiveBlocks(ctx: Scheduler, pass: number): Walk<void> {
  const { hosts, options, partitions: grid } = ctx;
  if (hosts.length === 1) return;
  const { depth } = planRotation(ctx);
  yield* run('receive', onParts(ctx, grid), { step: pass * options.windows * grid, depth });
}

/** Measures the documents of all windows, if the last pass has not done so. */
function* measureAll(ctx: Scheduler): Walk<void> {
  for (let window = 0; window < ctx.options.windows; window++) {
    if (swapsWindows(ctx)) yield* runOnParts(ctx, 'enter', window);
    yield* runOnParts(ctx, 'documents', window);
  }
}

/** Number of the next pass, and whether n_k has become stable. Buffers hold the rest of the state. */
type State = { pass: number; isStable?: true };

/** Samples all tokens once, with the measurements and updates due in this pass; returns true after the last pass. */
function* runPass(ctx: Scheduler, state: State): Walk<boolean> {
  const { maxIter, evaluateInterval, optimizeInterval } = ctx.options;
  const { results } = ctx.buffers;
  const pass = state.pass++;
  const isMeasured = pass % evaluateInterval === 0 || pass === maxIter;
  const fitsPriors = optimizeInterval > 0 && pass % optimizeInterval === 0 && pass < maxIter;
  const drift = yield* sweep(ctx, { ...state, pass }, [
    ...(isMeasured ? (['documents'] as const) : []),
    ...(fitsPriors ? (['documentSlopes'] as const) : []),
  ]);
  results[resultFields.drift] = drift;
  if (hasStableTotals(ctx, drift)) state.isStable = true;
  const endsEarly = pass < maxIter && ctx.ending;
  if (endsEarly && !isMeasured) yield* measureAll(ctx);
  if (isMeasured || endsEarly || fitsPriors) yield* receiveBlocks(ctx, pass);
  if (isMeasured || endsEarly) yield* runOnParts(ctx, 'words');
  const logLikelihood = isMeasured || endsEarly ? computeLikelihood(ctx) : undefined;
  if (fitsPriors && !endsEarly) {
    yield* runOnParts(ctx, 'wordSlopes');
    updatePriors(ctx);
    sharePriors(ctx);
  }
  const progress = { iteration: pass, maxIter, drift };
  ctx.report({ ...progress, ...(logLikelihood !== undefined && { logLikelihood }) });
  return endsEarly || pass === maxIter;
}

/** Buffers that the next pass needs. */
function checkpointBuffers(ctx: Scheduler): Parts | undefined {
  if (!isInMemory(ctx)) return undefined;
  const { totals, alpha, alpha32, results } = ctx.buffers;
  return toParts({ totals, alpha: alpha.subarray(0, ctx.options.nComponents), alpha32, results });
}

/** Pieces, distributed over the hosts, that the next pass needs. */
function checkpointPieces(ctx: Scheduler): ShardedState {
  const parts = Array.from({ length: ctx.partitions }, (_, part) => partBytes(ctx, part));
  return {
    sizes: {
      documents: parts.map(({ documents }) => documents),
      docTopics: parts.map(({ topics }) => topics),
      ...tableSizes(ctx),
    },
    home: (piece) => firstWorkerOfPart(ctx, ctx.partitions, piece),
  };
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
    gather: (state: State) => receiveBlocks(ctx, state.pass - 1),
    ...(isInMemory(ctx) && { sharded: checkpointPieces(ctx) }),
  });
  ctx.shareArray(ctx.buffers.sums);
  ctx.shareArray(ctx.buffers.results);
  yield* runOnParts(ctx, 'export');
}

export const ldaRotation = defineTypedProgram({
  name: 'lda-rotation',
  buffers: ldaBuffers,
  summedBuffer: 'topicSums',
  pieces({ partitions }) {
    const names = [...wordPieces, 'documents', 'docTopics', 'outbox'];
    return {
      ...Object.fromEntries(names.map((name) => [name, partitions])),
      inbox: partitions + 1,
    };
  },
  scratchBytes: (setup) => samplerBytes(ldaShape(setup)),
  start(ctx): LdaState {
    const shape = ldaShape(ctx);
    return {
      shape,
      plan: writePlan(ctx, shape),
      perWord: allocateWorkerCounts(ctx),
      perTopic: allocateArray(ctx, i32(shape.nComponents)),
      staging: ctx.arena.allocate(stagingBytes(asCorpus(ctx.data))),
      images: [],
    };
  },
  conflict: ({ partitions: grid }, a, b) =>
    blockConflict([a, b], { grid, rows: 'document', columns: 'word' }),
  ...withReplicableSchedule(() => true),
  ...definePhases<LdaOptions, LdaState, LdaBuffers, PhaseResult>(phases, steps),
});
