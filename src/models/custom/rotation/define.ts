// `defineRotation`: a user's update of one block, on the rotation of mf and lda (src/models/core/parallel/rotation.ts).
//
//   cut the matrix ─▶ build the blocks ─▶ epoch: G strata of G blocks ─▶ sums, stop, checkpoint ─▶ … ─▶ gather the tables
import { throwConfigError } from '../../../base/errors.ts';
import { sumBy } from '../../../base/lists.ts';
import { msg } from '../../../base/message.ts';
import { checkFunctions } from '../../../engine/program/module.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import type { LocalState, Setup } from '../../../engine/program/program.ts';
import { createCosts, type Costs } from '../../../engine/scheduler/costs.ts';
import { countGridPartitions } from '../../core/parallel/partition-count.ts';
import {
  blockConflict,
  definePhases,
  firstWorkerOfPart,
  onParts,
  onWorkers,
  runPhase,
  updateRound,
  type PhaseRunner,
  type PhaseSteps,
  type Scheduler,
} from '../../core/parallel/phases.ts';
import { chooseDepth, listRounds, maxBlocks } from '../../core/parallel/rotation.ts';
import { defineTypedProgram } from '../../core/solver/typed-program.ts';
import { computeMeanLoss, type CustomProgram } from '../define.ts';
import type { Declarations } from '../options.ts';
import { writeRunRecord } from '../run-record.ts';
import { toCustomProgram } from '../scheduled.ts';
import { checkChoice } from '../unused-fields.ts';
import { addToSums, checkSumNames, type Sums } from '../sums.ts';
import { countBlockEntries, cutMatrix } from './grid.ts';
import { countCopyBytes, mergeCopies, publishTable, type PlacedTable } from './tables.ts';
import type { Rotation, RotationInput, RotationTable } from './types.ts';
import { layOutBuffers, listTables, localPieces, phases, startWorker } from './worker.ts';
import type { AnyRotation, BlockSums, Buffers, Options, WorkerState } from './worker.ts';

type Answer = BlockSums | void;
type Driver = Scheduler<Options, Buffers, Answer>;
const run: PhaseRunner<typeof phases, Answer> = runPhase;

const countTableBytes = ({ spec, rowBytes }: PlacedTable) => spec.rows * rowBytes;

/** Updates each block once. Returns their sums, added in the order of the blocks. */
function* runEpoch(
  ctx: Driver,
  { tables, costs }: { readonly tables: readonly PlacedTable[]; readonly costs: Costs },
  epoch: number,
): PhaseSteps<Sums, Answer> {
  const { partitions: grid } = ctx;
  const moved = tables.filter(({ axis }) => axis === 'column');
  // Shared tables are merged after each stratum, on any number of hosts.
  // On one host, single strata let workers share blocks of uneven cost.
  const hasBarriers = countCopyBytes(tables) > 0 || ctx.hosts.length === 1;
  const depth = hasBarriers ? 1 : chooseDepth(ctx, grid, sumBy(moved, countTableBytes) / grid);
  const byBlock: Sums[] = [];
  for (const round of listRounds(grid, depth)) {
    const task = { phase: 'update', argument: epoch, round };
    const answers = (yield* updateRound<Answer>(ctx, task, costs)) as readonly BlockSums[];
    for (const { block, sums } of answers) byBlock[block] = sums;
    mergeCopies(ctx, tables);
  }
  const totals = {};
  for (const sums of byBlock) addToSums(totals, sums);
  checkSumNames(Object.keys(totals));
  return totals;
}

type State = { nIter: number; now: Sums; before: Sums | undefined };

function* rotate(ctx: Driver, rotation: AnyRotation): PhaseSteps<void, Answer> {
  const { buffers, partitions: grid } = ctx;
  const { passes = 0 } = ctx.options;
  const tables = listTables(rotation, ctx);
  cutMatrix(ctx);
  ctx.shareArray(buffers['#rowStarts']);
  ctx.shareArray(buffers['#columnStarts']);
  yield* run('build', onWorkers(ctx));
  const costs = createCosts((block) => countBlockEntries(ctx, block));
  const gather = () => run('gather', onParts(ctx, grid));
  const sharded = {
    sizes: { [localPieces]: [...buffers['#localBytes']] },
    home: (block: number) => firstWorkerOfPart(ctx, grid, Math.floor(block / grid)),
  };
  const record = yield* walkPasses(ctx, {
    // oxlint-disable-next-line require-yield -- the workers have nothing to do
    *begin(): PhaseSteps<State, Answer> {
      for (const table of tables) if (table.spec !== table.saved) publishTable(ctx, table, 'spec');
      return { nIter: 0, now: {}, before: undefined };
    },
    *pass(state: State) {
      if (state.nIter >= passes) return true;
      const now = yield* runEpoch(ctx, { tables, costs }, state.nIter);
      const before = state.nIter > 0 ? state.now : undefined;
      Object.assign(state, { nIter: state.nIter + 1, now, before });
      const objective = computeMeanLoss(now);
      ctx.report({
        pass: state.nIter,
        passes,
        ...now,
        ...(objective !== undefined && { objective }),
      });
      return (
        state.nIter === passes || (before !== undefined && rotation.stop?.(now, before) === true)
      );
    },
    checkpoint: () => ({}),
    gather,
    ...(rotation.local !== undefined && { sharded }),
  });
  if (ctx.hosts.length > 1) yield* gather();
  for (const table of tables) publishTable(ctx, table, 'saved');
  writeRunRecord(ctx, record);
}

/** @throws ERR_CONFIG */
function checkGrid({ partitions }: Setup<unknown>): void {
  if (partitions <= maxBlocks) return;
  const rule = msg`a rotation has the square of --partitions blocks, so it must be at most ${maxBlocks}`;
  throwConfigError(msg`${rule}, got ${partitions}`);
}

/**
 * Defines a model-parallel algorithm over a matrix of ratings or tokens, such as matrix factorization or a Gibbs sampler.
 * The matrix is divided into a grid of blocks. Blocks that share no row and no column are updated at the same time, in
 * place. The result is bit-identical on any number of threads and hosts.
 *
 *     export const program = defineRotation({
 *       tables: () => [{ name: 'bias', per: 'item', columns: 1 }],
 *       update({ block, table }) {
 *         for (const { item, rating } of block) {
 *           const bias = table('bias').edit(item);
 *           bias[0] += 0.05 * (rating - bias[0]);
 *         }
 *       },
 *     });
 *
 * Manual: Model-parallel algorithms, in `perpetuum/docs/distributed/model-parallel.md`.
 */
export function defineRotation<
  const O extends Declarations = {},
  Input extends RotationInput = 'ratings',
  const T extends readonly RotationTable<Input>[] = readonly RotationTable<Input>[],
  Local extends LocalState = {},
  State = undefined,
>(definition: Rotation<O, Input, T, Local, State>): CustomProgram {
  checkFunctions(definition, ['tables', 'update', 'local', 'start', 'stop', 'predict'], 2);
  checkChoice('defineRotation: input', definition.input, ['ratings', 'tokens']);
  const rotation = definition as unknown as AnyRotation;
  const { input = 'ratings', options = {}, stop } = rotation;
  const { maxIter = stop === undefined ? 10 : 100 } = rotation;
  const program = defineTypedProgram({
    name: 'rotation',
    ...definePhases<Options, WorkerState, Buffers, Answer>(phases, (ctx) => rotate(ctx, rotation)),
    tables(setup: Setup<Options>) {
      checkGrid(setup);
      return listTables(rotation, setup).flatMap(({ saved, spec }) => [...new Set([saved, spec])]);
    },
    buffers: (setup) => layOutBuffers(rotation, setup),
    pieces: ({ partitions }) => ({ [localPieces]: partitions ** 2 }),
    start: (ctx) => startWorker(rotation, ctx),
    conflict: ({ partitions: grid }, a, b) =>
      blockConflict([a, b], { grid, rows: 'row', columns: 'column' }),
  });
  return toCustomProgram({ form: 'defineRotation', definition }, program, {
    input: input === 'ratings' ? 'ratings' : 'corpus',
    labels: input === 'ratings' ? 'number' : 'class',
    options,
    maxIter,
    stop,
    countPartitions: countGridPartitions,
    // A sampler would add its new assignments to the counts of the old ones.
    ...(rotation.local !== undefined && { unsavedState: 'this program keeps state in ctx.local' }),
  });
}
