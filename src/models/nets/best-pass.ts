// Finds the best pass of a finished run, and its weights.
import { broadcast } from '../../base/collective.ts';
import { limits } from '../../base/limits.ts';
import type { RunResult } from '../../engine/supervisor/host.ts';
import type { Session } from '../core/model.ts';
import type { TypedRun } from '../core/train/run.ts';
import { tableBytes } from './network.ts';
import { findBestPass, lossTable, meanLoss } from './pass-loss.ts';
import { passClocks } from './program.ts';
import { layerTableName, type NetOptions, type NetBuffers } from './state.ts';

/** Returns a function that reads the recorded losses of a pass; undefined if passes were not evaluated. */
export function createLossReader({ host }: Session, { plan }: RunResult) {
  const scores = plan.tables.find(({ name }) => name === lossTable);
  if (scores === undefined) return undefined;
  return (pass: number) => {
    const from = (scores.at + pass * scores.rowBytes) / 4;
    return host.arena.i32.subarray(from, from + scores.columns);
  };
}

export const countPasses = ({ clocks, plan: { data } }: RunResult, options: NetOptions): number =>
  Math.floor(clocks / passClocks({ data, options }));

/** The mean loss of a run's validation rows in its best pass, and their number. */
export function readValidationLoss(session: Session, runResult: RunResult, options: NetOptions) {
  const losses = createLossReader(session, runResult);
  if (losses === undefined || options.held === 0) return { loss: NaN, rows: 0 };
  const best = findBestPass(losses, countPasses(runResult, options), options);
  return { loss: meanLoss(losses, best), rows: losses(best)[2]! };
}

/** Under staleness, each host has copied its own view of the tables. All must score the copy that rank 0 saves. */
async function broadcastCopy({ host, world }: Session, at: number, bytes: number): Promise<void> {
  const copy = host.arena.u8.subarray(at, at + bytes);
  for (let first = 0; first < bytes; first += limits.saveBatchBytes) {
    const batch = copy.subarray(first, first + limits.saveBatchBytes);
    batch.set(await broadcast(world, () => Promise.resolve(batch)));
  }
}

/** Addresses of the best pass's weights: in the tables if it was the last one, else in the copy. All hosts must call this. */
export async function locateBestWeights(
  session: Session,
  runResult: TypedRun<NetBuffers>,
  options: NetOptions,
): Promise<readonly number[]> {
  const { tables } = runResult.plan;
  const layers = options.net.layers.map((_, l) => {
    return tables.find(({ name }) => name === layerTableName(l))?.at ?? 0;
  });
  const losses = createLossReader(session, runResult);
  const passes = countPasses(runResult, options);
  if (losses === undefined || findBestPass(losses, passes, options) === passes - 1) return layers;
  const best = runResult.buffers.best.byteOffset;
  if (session.world.size > 1) await broadcastCopy(session, best, tableBytes(options.net));
  return layers.map((_, l) => best + tableBytes(options.net, l));
}
