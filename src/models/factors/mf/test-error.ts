// The test error of matrix factorization during training.
import {
  onParts,
  runPhase,
  type PhaseRunner,
  type PhaseSteps,
} from '../../core/parallel/phases.ts';
import { viewRecord } from '../../core/solver/buffers.ts';
import { countChunks, readResult, writeResults } from './layout.ts';
import {
  findHostRatings,
  forEachSegment,
  getChunkBlock,
  onChunks,
  viewChunkEnds,
} from './chunks.ts';
import { shareChunkEnds } from './redistribute.ts';
import { redistributeRatings } from '#node/models/factors/mf/redistribute';
import type { MfContext, MfScheduler } from './context.ts';
import { predictRatings } from './predict.ts';
import { virtualUserBase, contiguousRowsAddress, gatherItemRows, gatherPhases } from './shards.ts';

/** Sorts a chunk of the test set by user part, in place. Ratings of unknown users go to part 0. */
function sortTest(ctx: MfContext, index: number): void {
  const { i32 } = ctx.arena;
  const { readers, host } = ctx.state;
  const test = ctx.options.test!;
  const { userRank, userPart } = ctx.buffers;
  const findPart = (user: number) => (user < 0 ? 0 : userPart[userRank[user]!]!);
  const block = getChunkBlock(ctx, test, index);
  const chunk = readers.test.read(block);
  const { count, user, item, value } = chunk;
  const ends = viewChunkEnds(ctx, 'test', index).fill(0);
  const columns = [user, item, value].map((at) => ({
    at: at / 4,
    cells: i32.slice(at / 4, at / 4 + count),
  }));
  const owners = Int32Array.from(columns[0]!.cells, findPart);
  for (const part of owners) ends[part]! += 1;
  let sum = 0;
  const next = ends.map((size) => (sum += size) - size);
  ends.forEach((size, part) => (ends[part] = next[part]! + size));
  owners.forEach((part, j) => {
    const position = next[part]!++;
    for (const { at, cells } of columns) i32[at + position] = cells[j]!;
  });
  const kept = test.countsByHost ? undefined : findHostRatings(ctx, 'test', index, host);
  readers.test.write(block, chunk, kept);
  shareChunkEnds(ctx, 'test', index);
}

/**
 * Computes Σ e² and Σ |e| of user part a's test ratings, in the units of the ratings. Only sgd needs rescaling: the
 * rows of als and ccd are already in these units.
 */
function measureTest(ctx: MfContext, a: number): void {
  const { buffers, state, options } = ctx;
  const { rowBytes } = state.shape;
  const sums = viewRecord(buffers.testSums, a, countChunks(options.test!) * 2).fill(0);
  const scorer = {
    rowBytes,
    bias: options.bias,
    mean: readResult(ctx, 'mean'),
    scale: options.byRow === true ? 1 : readResult(ctx, 'scale'),
    low: -Infinity,
    high: Infinity,
    users: virtualUserBase(ctx, a),
    items: contiguousRowsAddress(ctx, 'items'),
    userRows: buffers.userRank.byteOffset,
    itemRows: buffers.itemRank.byteOffset,
  };
  forEachSegment(ctx, 'test', a, (segment) => {
    predictRatings(ctx, scorer, segment, { out: 0, sums: sums.byteOffset + segment.chunk * 16 });
  });
  ctx.shareArray(sums);
}

/** Phases of trainings with a test set. */
export const testPhases = { ...gatherPhases, sortTest, test: measureTest };
const run: PhaseRunner<typeof testPhases> = runPhase;

/** Sorts the test ratings by user part, and gives each host those of its parts. */
export function* sortTestRatings(ctx: MfScheduler): PhaseSteps<void> {
  const { test } = ctx.options;
  if (test === undefined) return;
  yield* run('sortTest', onChunks(ctx, test));
  yield* redistributeRatings(ctx, 'test');
}

/** Computes the error of the test set, from the sums of the parts. */
export function* computeTestError(ctx: MfScheduler, grid: number): PhaseSteps<number> {
  const { count } = ctx.options.test!;
  const { testSums } = ctx.buffers;
  yield* gatherItemRows(ctx);
  yield* run('test', onParts(ctx, grid));
  let squares = 0;
  for (let cell = 0; cell < testSums.length; cell += 2) squares += testSums[cell]!;
  const testRmse = Math.sqrt(squares / count);
  writeResults(ctx, { testRmse });
  return testRmse;
}
