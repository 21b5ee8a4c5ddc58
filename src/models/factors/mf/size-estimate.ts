// Memory and disk space of a training, computed from the sizes of its ratings. `choose` in
// src/jobs/memory/training.ts uses them to decide where the ratings are stored. The same sizes decide whether several
// hosts are worth their traffic.
import type { LinkedHosts } from '../../../base/link.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { overAllocation } from '../../../engine/dataset/rows/buffer-pool.ts';
import type { AnyProgram, Setup } from '../../../engine/program/program.ts';
import { estimateBufferBytes, type SizeEstimate } from '../../core/train/size-estimate.ts';
import { preferSingleHost } from '../../core/parallel/single-host.ts';
import { countBytes, mfShape, sides, countUsersOrItems, type MfOptions } from './layout.ts';
import {
  addDefaults,
  resolveSolverConfig,
  type MfOptionValues,
  type MfRequest,
} from './options.ts';
import { rowsShape, solveWorkBytes } from './rows/layout.ts';
import { rowCacheBytes } from './rows/row-cache.ts';
import { mfRows } from './rows/program.ts';
import { mfSgd } from './sgd.ts';
import { sgdPieceBytes, pieceRowBytes } from './shards.ts';

/** The trial of the half-life samples the users of larger data. */
export const maxTrialEvents = 2 ** 20;

/** Bytes of the sorted ratings, of one part of them, and of each worker's memory for sorting and solving. */
function sortedBytes(data: Ratings, config: ReturnType<typeof resolveSolverConfig>) {
  const { count, users, items } = data;
  if (config.solver === 'sgd') {
    const { grid } = mfShape({ data, options: config.options });
    const sorted = 6 * count + 8 * Math.min(count, users * grid);
    return { all: sorted, part: sorted / grid, room: overAllocation * 4 * users };
  }
  const { options } = config;
  const shape = rowsShape({ data, options });
  const { grid, rowBytes, lanes } = shape;
  const ratingBytes = 8 + (options.confidence > 0 ? 4 : 0) + (options.solver === 'ccd' ? 4 : 0);
  const sorted = 2 * ratingBytes * count + 8 * (users + items);
  const momentBytes = options.confidence > 0 ? (Math.log2(grid) + 1) * rowBytes * lanes : 0;
  const workBytes = solveWorkBytes(options, shape, Math.min(count / grid, Math.max(users, items)));
  return { all: sorted, part: sorted / 2 / grid, room: workBytes + momentBytes };
}

const resolveConfig = (data: Ratings, options: MfOptionValues) =>
  resolveSolverConfig({ data, options: addDefaults(options, data) } as unknown as MfRequest);

/** Bytes of the pieces that are distributed over the hosts, and of a host's temporary copies from other hosts. */
function shardedBytes(setup: Setup<MfOptions>, config: ReturnType<typeof resolveSolverConfig>) {
  if (config.solver === 'sgd') return { all: sgdPieceBytes(setup), copied: 0 };
  const { options } = config;
  const { rowBytes, b } = rowsShape({ ...setup, options });
  const extraRowBytes = 8 + (options.solver === 'ccd' ? 4 * b : 0);
  const all = sides.reduce(
    (sum, side) =>
      sum + countUsersOrItems(setup, side) * (pieceRowBytes(setup, side, rowBytes) + extraRowBytes),
    0,
  );
  return { all, copied: rowCacheBytes({ ...setup, options }) };
}

export function estimateMfMemory(
  sizeEstimate: SizeEstimate<Ratings>,
  modelOptions: MfOptionValues,
): number {
  const { data, threads, workers = threads } = sizeEstimate;
  const config = resolveConfig(data, modelOptions);
  const { options } = config;
  const program: AnyProgram = config.solver === 'sgd' ? mfSgd : mfRows;
  const hosts = Array.from({ length: Math.ceil(workers / threads) }, (_, host) => {
    return { first: host * threads, last: Math.min(workers, (host + 1) * threads) };
  });
  const setup = { options, data, workers, hosts, partitions: threads, seed: 1 };
  const { all, part, room: scratchBytes } = sortedBytes(data, config);
  const sharded = shardedBytes(setup, config);
  // A host sorts only the ratings of its own users.
  const sorted =
    data.spill === undefined ? (all * threads) / workers : overAllocation * threads * part;
  // Ratings with times are copied (events.ts). Of those on disk, only the trial copies and sorts some.
  const copied = data.spill ? 36 * Math.min(data.count, maxTrialEvents) : 12 * data.count;
  const factorBytes = (sharded.all * threads) / workers + sharded.copied;
  return (
    estimateBufferBytes(program, sizeEstimate, setup) +
    factorBytes +
    // Each worker has counts of its own, and several hosts also receive each other's.
    (threads + Number(hosts.length > 1)) * countBytes({ data }) +
    sorted +
    (data.hasTimes ? (copied * threads) / workers : 0) +
    threads * scratchBytes
  );
}

/** For `choosePartitions`. An epoch of sgd rotates all item rows. */
export function chooseMfPartitions(
  data: Ratings,
  modelOptions: MfOptionValues,
  hosts: LinkedHosts,
) {
  if (hosts.size === 1) return undefined;
  const { solver, options } = resolveConfig(data, modelOptions);
  if (solver !== 'sgd') return undefined;
  const { rowBytes } = mfShape({ data, options });
  return preferSingleHost(data, hosts, {
    steps: 20,
    computeNs: (data.count * rowBytes) / 3,
    roundTrips: 1,
    linkTrips: 1 + hosts.size,
    bytes: data.items * rowBytes,
  });
}

export const estimateMfDiskBytes = (data: Ratings, modelOptions: MfOptionValues): number =>
  sortedBytes(data, resolveConfig(data, modelOptions)).all;
