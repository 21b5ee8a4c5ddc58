// lda by rotation: model-parallel, schedule and push (STRADS, Xing et al. 2015). Objective and output are in
// model.ts.
//
//   schedule   stratum t: part a of the documents samples the words of block (a + t) mod G
//   push       collapsed Gibbs sampling, exact except for n_k: each part has a copy from the beginning of the stratum
//   pull       adds the changes of all copies to n_k; Δ_t = (1/(G·M)) Σ_p ‖s̃_p − s‖₁, in [0, 2], measures how
//              far the copies differed from n_k
//
// The first pass assigns a topic to every token, from the counts of earlier tokens and a larger β; a warm start adds
// the counts of its model, and for new documents in all later passes too (../shared/first-topics.ts).
//
// The seed determines the result: random numbers depend on (seed, pass, stratum, part), a part's copy does not see
// changes of other parts, and copies are added in the order of parts. So the result is the same for any number of
// workers and hosts; it depends on G, the run's partitions.
//
// A run can resume after any pass, except with --spill, whose files change during a pass. A checkpoint has the tokens'
// topics and the topic lists of documents and words, in their exact order, since draws depend on it. Piece p of
// `documents` has part p's documents, window after window; piece p of `docTopics` has the topics of their tokens.
import { assert } from '../../../base/assert.ts';
import { createPrng } from '../../../base/prng.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import type { Parts, Spread } from '../../../engine/program/pass-state.ts';
import { defineProgram, type Context } from '../../../engine/program/program.ts';
import { ranges } from '../../../engine/scheduler/rotation.ts';
import { addCounts, openCounts, sumCounts } from '../../core/parallel/host-counts.ts';
import {
  blockConflict,
  inFlight,
  onParts,
  onStratum,
  phased,
  runPhase,
  workerNear,
  type Run,
  type Scheduler as Scheduling,
  type Walk as Walking,
} from '../../core/parallel/parts.ts';
import {
  blockStart,
  corpusOf,
  ldaBuffers,
  ldaShape,
  lineBytes,
  result,
  resultsBytes,
  resultsOf,
  sumCells,
  type LdaContext,
  type LdaOptions,
  type LdaState,
} from './layout.ts';
import {
  documentSlopes,
  exportDocuments,
  likelihood,
  measureBlock,
  measureDocuments,
  stepPriors,
  wordSlopes,
} from './measure.ts';
import { aimPlan, openPlan, samplerBytes, samplerOf, withCounts } from './sampler.ts';
import {
  buildPart,
  enterWindow,
  leaveWindow,
  listedOf,
  partBytes,
  sizePart,
  stagingBytes,
} from './windows.ts';
import {
  buildBlock,
  countBytes,
  cutWords,
  passBlock,
  placeTokens,
  receiveBlock,
  sendTokens,
  tableOf,
  tableSizes,
  wordPieces,
} from './words.ts';

/** Result of a phase: false if its check finds that token counts were lost. */
type Sound = boolean | void;
type Scheduler = Scheduling<LdaOptions, Sound>;
type Walk<T> = Walking<T, Sound>;

/** Approximate number of tokens in one call of the sampler: a few milliseconds. */
const callTokens = 65_536;

/**
 * Samples one block, and sends its words to the host that samples them next. `round`: number of strata sampled so far in
 * all windows, which selects the random numbers.
 */
function sampleBlock(ctx: LdaContext, block: number, { round }: { readonly round: number }): Sound {
  const { arena, seed, partitions: grid } = ctx;
  const { topics } = ctx.state.shape;
  const [row, column] = [Math.floor(block / grid), block % grid];
  receiveBlock(ctx, column);
  const copy = ctx.buffer('copies') + row * topics * 4;
  arena.copy(copy, ctx.buffer('totals'), topics * 4);
  const opens = round < ctx.options.windows * grid;
  const { from } = ctx.options;
  const given = opens || from?.isPrior === true ? from : undefined;
  if (given !== undefined) ctx.kernels.i32_add(topics, given.totals, copy);
  const plan = aimPlan(ctx, row, {
    totals: copy,
    table: tableOf(ctx, column),
    opens: opens && given === undefined,
  });
  const sampler = samplerOf(ctx);
  sampler.begin(plan);
  const prng = createPrng(seed, round * grid + row);
  const [first, last] = [blockStart(ctx, column), blockStart(ctx, column + 1)];
  const tokens = arena.i32[ctx.buffer('blockTokens') / 4 + block]!;
  const calls = ranges(last - first, Math.max(1, Math.ceil(tokens / callTokens)));
  let sound = true;
  for (const call of calls) {
    ctx.poll();
    const [low, high] = [prng.uint32(), prng.uint32()];
    const words = { first: first + call.first, last: first + call.last };
    const listed = listedOf(ctx, row, words);
    const sample = () => sampler.sample(listed.first, listed.last, low, high, plan);
    const changed =
      given === undefined
        ? sample()
        : withCounts(ctx, { ...given, ...words, block: column }, sample);
    sound &&= changed >= 0;
  }
  if (given !== undefined) ctx.kernels.lda_gain(topics, given.totals, copy, copy);
  ctx.share('copies', row * topics * 4, topics * 4);
  passBlock(ctx, column, workerNear(ctx, grid, (row + grid - 1) % grid));
  return sound;
}

/** True if the topics of documents are in memory, and not in files. */
const isKept = ({ data }: Pick<Context<unknown>, 'data'>) => corpusOf(data).spill === undefined;

/** Phases that run on one part of the documents, or on the block of words with the same index. */
const partPhases = {
  /** Computes the sizes of the windows, and adds to this worker's word counts. */
  count(ctx: LdaContext, part: number) {
    sizePart(ctx, part);
    const bytes = ctx.options.windows * lineBytes;
    ctx.share('windows', part * bytes, bytes);
  },
  place: placeTokens,
  build(ctx: LdaContext, part: number) {
    buildPart(ctx, part);
    buildBlock(ctx, part);
  },
  enter: enterWindow,
  documents: measureDocuments,
  documentSlopes,
  leave: leaveWindow,
  receive: receiveBlock,
  words: measureBlock,
  wordSlopes,
  export(ctx: LdaContext, part: number) {
    // Topics of documents in files are not saved.
    if (isKept(ctx)) exportDocuments(ctx, part);
    else ctx.arena.i32[ctx.buffer('docStarts') / 4] = 0;
  },
};
type PartPhase = keyof typeof partPhases;

const phases = {
  ...partPhases,
  addCounts: (ctx: LdaContext, host: number) => addCounts(ctx, host, countBytes(ctx)),
  sample: sampleBlock,
};
const run: Run<typeof phases, Sound> = runPhase;

/** Carries out a phase for a window of all parts. */
function* forParts(ctx: Scheduler, phase: PartPhase, window = 0): Walk<void> {
  const sound = yield* runPhase<Sound>(phase, onParts(ctx, ctx.partitions), window);
  assert(!sound.includes(false), `lda: Σ_k n_dk = N_d and Σ_k n_wk = N_w (${phase})`);
}

/** True if each pass must enter the windows again. A single window in memory stays current. */
const takesTurns = (ctx: Scheduler) => ctx.options.windows > 1 || !isKept(ctx);

/** Clears the topic totals, and sets the initial α and β. */
function openPriors(ctx: Scheduler): void {
  const { arena, options } = ctx;
  const { topics, padded } = ldaShape(ctx);
  const [totals, alpha32] = [ctx.buffer('totals') / 4, ctx.buffer('alpha32') / 4];
  const alpha = ctx.buffer('alpha') / 8;
  arena.i32.fill(0, totals, totals + topics);
  arena.f32.fill(0, alpha32, alpha32 + padded);
  arena.f32.fill(options.alpha, alpha32, alpha32 + topics);
  arena.f64.fill(options.alpha, alpha, alpha + topics);
  const results = resultsOf(ctx).fill(0);
  results[result.beta] = options.beta;
  results[result.alphaSum] = options.alpha * topics;
  ctx.share('totals', 0, topics * 4);
  sharePriors(ctx);
}

function sharePriors(ctx: Scheduler): void {
  const { topics, padded } = ldaShape(ctx);
  ctx.share('alpha', 0, topics * 8);
  ctx.share('alpha32', 0, padded * 4);
  ctx.share('results', 0, resultsBytes);
}

/** Counts words and cuts them into blocks, and builds the documents. */
function* prepare(ctx: Scheduler): Walk<void> {
  yield* forParts(ctx, 'count');
  yield* sumCounts(ctx);
  cutWords(ctx);
  openPriors(ctx);
  yield* forParts(ctx, 'place');
  sendTokens(ctx);
  yield* forParts(ctx, 'build');
  if (!takesTurns(ctx)) yield* forParts(ctx, 'enter');
}

/** Samples stratum `t` of a window and returns Δ_t. `round`: number of strata sampled so far. */
function* rotate(ctx: Scheduler, t: number, round: number): Walk<number> {
  const { kernels, arena, partitions: grid } = ctx;
  const { topics } = ldaShape(ctx);
  const { tokens } = corpusOf(ctx.data);
  const cost = (block: number) => arena.i32[ctx.buffer('blockTokens') / 4 + block]!;
  const blocks = onStratum(ctx, { grid, t }, cost);
  const sound = yield* inFlight(ctx, blocks, run('sample', blocks, { round }));
  assert(!sound.includes(false), 'lda: Σ_k n_wk = N_w after a stratum');
  const results = resultsOf(ctx);
  const sampled = blocks.flat().reduce((all, block) => all + cost(block), 0);
  results[result.sampled] = Math.min(tokens, results[result.sampled]! + sampled);
  const [totals, copies] = [ctx.buffer('totals'), ctx.buffer('copies')];
  const distance = kernels.lda_fold(topics, grid, results[result.sampled]!, totals, copies);
  assert(distance >= 0, 'lda: Σ_k n_k is the tokens that have a topic');
  ctx.share('totals', 0, topics * 4);
  return distance / (grid * tokens);
}

/** Samples all windows once, then carries out the phases in `asked` on their documents. Returns the largest Δ_t. */
function* sweep(ctx: Scheduler, pass: number, asked: readonly PartPhase[]): Walk<number> {
  const { options, partitions: grid } = ctx;
  const { windows } = options;
  let drift = 0;
  for (let window = 0; window < windows; window++) {
    if (takesTurns(ctx)) yield* forParts(ctx, 'enter', window);
    const rounds = ((pass - 1) * windows + window) * grid;
    for (let t = 0; t < grid; t++) drift = Math.max(drift, yield* rotate(ctx, t, rounds + t));
    for (const phase of asked) yield* forParts(ctx, phase, window);
    if (!isKept(ctx)) yield* forParts(ctx, 'leave', window);
  }
  // All blocks are back on their home hosts.
  if (ctx.hosts.length > 1) yield* forParts(ctx, 'receive');
  return drift;
}

/** Measures the documents of all windows, if the last pass has not done so. */
function* measureAll(ctx: Scheduler): Walk<void> {
  for (let window = 0; window < ctx.options.windows; window++) {
    if (takesTurns(ctx)) yield* forParts(ctx, 'enter', window);
    yield* forParts(ctx, 'documents', window);
  }
}

/** Number of the next pass. Buffers hold the rest of the state. */
type State = { pass: number };

/** Samples all tokens once, with the measurements and updates due in this pass; returns true after the last pass. */
function* trainOnce(ctx: Scheduler, state: State): Walk<boolean> {
  const { passes, evaluateInterval, optimizeInterval } = ctx.options;
  const results = resultsOf(ctx);
  const pass = state.pass++;
  const measured = pass % evaluateInterval === 0 || pass === passes;
  const fitted = optimizeInterval > 0 && pass % optimizeInterval === 0 && pass < passes;
  const drift = yield* sweep(ctx, pass, [
    ...(measured ? (['documents'] as const) : []),
    ...(fitted ? (['documentSlopes'] as const) : []),
  ]);
  results[result.drift] = drift;
  const ends = pass < passes && ctx.ending;
  if (ends && !measured) yield* measureAll(ctx);
  if (measured || ends) yield* forParts(ctx, 'words');
  const logLikelihood = measured || ends ? likelihood(ctx) : undefined;
  if (fitted && !ends) {
    yield* forParts(ctx, 'wordSlopes');
    stepPriors(ctx);
    sharePriors(ctx);
  }
  const progress = { pass, passes, drift };
  ctx.report({ ...progress, ...(logLikelihood !== undefined && { logLikelihood }) });
  return ends || pass === passes;
}

/** Buffers that the next pass needs. */
function keptParts(ctx: Scheduler): Parts | undefined {
  if (!isKept(ctx)) return undefined;
  const { topics, padded } = ldaShape(ctx);
  return { totals: topics * 4, alpha: topics * 8, alpha32: padded * 4, results: resultsBytes };
}

/** Pieces, distributed over the hosts, that the next pass needs. */
function keptPieces(ctx: Scheduler): Spread {
  const parts = Array.from({ length: ctx.partitions }, (_, part) => partBytes(ctx, part));
  return {
    sizes: {
      documents: parts.map(({ documents }) => documents),
      docTopics: parts.map(({ topics }) => topics),
      ...tableSizes(ctx),
    },
    home: (piece) => workerNear(ctx, ctx.partitions, piece),
  };
}

function* steps(ctx: Scheduler): Walk<void> {
  yield* prepare(ctx);
  yield* walkPasses(ctx, {
    // oxlint-disable-next-line require-yield
    *begin(): Walk<State> {
      return { pass: 1 };
    },
    pass: (state: State) => trainOnce(ctx, state),
    keeps: () => keptParts(ctx),
    ...(isKept(ctx) && { spread: keptPieces(ctx) }),
  });
  ctx.share('sums', 0, ctx.partitions * sumCells * 8);
  ctx.share('results', 0, resultsBytes);
  yield* forParts(ctx, 'export');
}

export const ldaRotation = defineProgram({
  name: 'lda-rotation',
  buffers: ldaBuffers,
  pieces({ partitions }) {
    const names = [...wordPieces, 'documents', 'docTopics'];
    return { ...Object.fromEntries(names.map((name) => [name, partitions])), counts: 1 };
  },
  scratchBytes: (setup) => samplerBytes(ldaShape(setup)),
  start(ctx): LdaState {
    const shape = ldaShape(ctx);
    return {
      shape,
      plan: openPlan(ctx, shape),
      perWord: openCounts(ctx, countBytes(ctx)),
      staging: ctx.arena.allocate(stagingBytes(corpusOf(ctx.data))),
      images: [],
    };
  },
  conflict: ({ partitions: grid }, a, b) =>
    blockConflict([a, b], { grid, rows: 'document', columns: 'word' }),
  ...phased<LdaOptions, LdaState, Sound>(phases, steps),
});
