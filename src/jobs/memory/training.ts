// Decides where the training rows are stored: in memory if they fit alongside the model, else in a spill file that each
// pass reads.
//
// Models that scan rows in order lease them from the file in blocks (src/engine/dataset/rows/blocks.ts). Lasso reads columns
// (src/models/linear/shared/column-file.ts), and mf reads blocks of sorted ratings
// (src/models/factors/mf/array-store.ts).
//
//   sizes of the data ─▶ what the model's runs allocate ─▶ memory │ file │ an error that says what it would need
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { formatBytes, formatSeconds } from '../../base/format.ts';
import { limits } from '../../base/limits.ts';
import { countFittingThreads } from '../../base/threads.ts';
import { msg } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { SpillLocation, SpillPolicy, SizeEstimate } from '../../data/load/spill-policy.ts';
import {
  canReadFromDisk,
  checkDisk,
  findDiskFolder,
  readFreeBytes,
  spillAlways,
  spillBeyond,
} from './disk.ts';
import {
  estimatedShare,
  computePrescanThreshold,
  computeMemoryBudget,
  computeTrainingBudget,
  uselessOptionError,
} from './budget.ts';
import {
  type MemoryEstimate,
  estimateMemory,
  type Training,
  computeParallelism,
  describeModelState,
  rowsNoun,
  findNoSpillReason,
  estimateLocalShare,
} from './estimate.ts';
import { countRequiredProcesses, throwOutOfMemory } from './shortfall.ts';

/** Rows may fill this fraction of the memory that the model leaves free. The rest covers estimation errors. */
const residentShare = 0.7;

/** Read speeds: the file cache's speed, which caps a measurement, and the default if measuring is impossible. */
const cachedBytesPerSecond = 3e9;
const defaultBytesPerSecond = 5e8;

/** Bytes of a file that are read to measure its speed. */
const probeBytes = 1 << 25;

/** Measures the read speed in the middle of a file, in bytes per second. */
function measureReadSpeed(path: string): number {
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return defaultBytesPerSecond;
  const file = openSync(path, 'r');
  try {
    const buffer = Buffer.allocUnsafe(limits.chunkBytes);
    const begin = Math.max(0, (statSync(path).size - probeBytes) / 2);
    const startMs = performance.now();
    let read = 0;
    for (let got = 1; got > 0 && read < probeBytes; read += got) {
      got = readSync(file, buffer, 0, buffer.length, Math.floor(begin) + read);
    }
    const seconds = (performance.now() - startMs) / 1000;
    return Math.min(cachedBytesPerSecond, read / Math.max(seconds, 1e-6));
  } finally {
    closeSync(file);
  }
}

/**
 * Splits the data between memory and the spill file, for a training that has `capacity` bytes. In the result, `bytes` is
 * the size of the file, and `passBytes` is how much of it a pass reads.
 */
function splitStorage(
  { model, world, job }: Training,
  { numbers, spillBytes, onDisk }: MemoryEstimate,
  capacity: number,
) {
  // The process itself counts towards the user's limit. Without this reserve, sorting would exceed the limit.
  const reserve = job.memory === undefined ? 0 : limits.processBytes;
  const free = residentShare * Math.max(0, capacity - onDisk - reserve);
  const reading = residentShare * capacity;
  if (model.input === 'ratings') {
    // Ratings are sorted once, and then read in that order.
    const passBytes = Math.max(0, spillBytes - free);
    return {
      kept: 0,
      budgetBytes: reading,
      arrayBytes: free,
      bytes: numbers + passBytes,
      passBytes,
    };
  }
  // No rows stay in memory in two cases: the training rewrites them, so passes read only the rewritten form; or
  // there are several hosts, which need room for what they exchange.
  const resident = spillBytes > 0 || world.size > 1 ? 0 : Math.min(residentShare, free / numbers);
  const bytes = (1 - resident) * numbers + spillBytes;
  return { kept: resident, budgetBytes: reading, bytes, passBytes: bytes };
}

/**
 * True if a training is attempted although its estimate exceeds the memory. With --memory it never is. A host among
 * others tries unless even one thread would exceed its whole share. One host tries if the rows cannot go to disk and
 * might still fit.
 */
function shouldTryAnyway(
  training: Training,
  sizes: SizeEstimate,
  { numbers, inMemory }: MemoryEstimate,
): boolean {
  const { job, model, host, world } = training;
  if (job.memory !== undefined) return false;
  const { addresses, total, most } = computeMemoryBudget(host, job);
  const canSpill = findNoSpillReason(training) === undefined;
  if (world.size > 1 || host.world.size > 1) {
    const parallelism = { ...computeParallelism(training), threads: 1 };
    const least = estimateMemory(model, job.options, sizes, parallelism);
    const onDisk = canSpill ? least.onDisk : Infinity;
    return Math.min(least.inMemory, onDisk, host.arena.layout.bytes) <= total;
  }
  if (canSpill || numbers > addresses || inMemory > most) return false;
  const isTooLarge = estimatedShare * inMemory > addresses;
  return !(isTooLarge && countRequiredProcesses(training, sizes) !== undefined);
}

/**
 * The estimate for the threads that the training will use: see models/core/train/fit-threads.ts. Rows go to disk to make room for
 * threads only if that more than doubles their number.
 */
function estimateForFittingThreads(
  training: Training,
  sizes: SizeEstimate,
  capacity: number,
): MemoryEstimate {
  const { job, model, host, world } = training;
  const estimate = (threads: number) =>
    estimateMemory(model, job.options, sizes, { ...computeParallelism(training), threads });
  if (world.size > 1) return estimate(host.threads);
  const count = (place: 'inMemory' | 'onDisk') =>
    countFittingThreads(host.threads, (threads) => estimate(threads)[place] <= capacity);
  const inMemory = count('inMemory');
  const onDisk = findNoSpillReason(training) === undefined ? count('onDisk') : 0;
  return estimate(onDisk > 2 * inMemory ? onDisk : Math.max(1, inMemory));
}

/** Chooses memory or disk once the sizes of the data are known. */
async function chooseStorage(
  training: Training,
  totalSizes: SizeEstimate,
): Promise<SpillLocation | undefined> {
  const { job, model, host, hooks, world } = training;
  hooks.onSizes?.(totalSizes);
  const sizes = estimateLocalShare(training, totalSizes);
  const { budgetBytes: capacity, allowed } = computeTrainingBudget(host, job, sizes);
  const need = estimateForFittingThreads(training, sizes, capacity);
  const { inMemory, onDisk } = need;
  const fits = inMemory <= capacity;
  // A host needs the ratings that it has parsed or received only until its own are sorted.
  const isSorted = world.size > 1 && model.input === 'ratings';
  if (fits && !isSorted) return undefined;
  const reason = findNoSpillReason(training);
  if (reason !== undefined || onDisk > capacity) {
    if (fits) return undefined;
    const minimum = reason === undefined ? onDisk : inMemory;
    if (!shouldTryAnyway(training, sizes, need))
      return throwOutOfMemory(training, sizes, {
        neededBytes: minimum,
        availableBytes: capacity,
        reason: reason ?? describeModelState(model),
      });
    // An attempt that is short of memory, not of addresses, has the best chance with the rows on disk.
    if (minimum >= inMemory || capacity < allowed) return undefined;
  }
  const directory = await findDiskFolder();
  const { bytes, passBytes, ...split } = splitStorage(training, need, capacity);
  if (fits && (await readFreeBytes(directory)) <= bytes) return undefined;
  await checkDisk(directory, bytes);
  const [path = ''] = job.data;
  const shortfall = fits
    ? ''
    : `${formatBytes(inMemory)} do not fit into ${formatBytes(capacity)} of memory: `;
  const disk = `${formatBytes(bytes)} of ${rowsNoun(model)} are kept in ${directory} during training`;
  const seconds = formatSeconds(passBytes / measureReadSpeed(path));
  const text = `${path}: ${shortfall}${disk}, and a pass reads them in about ${seconds}`;
  hooks.onEvent({ kind: 'facts', text });
  return { directory, ...split };
}

/** The test set may take half of the memory that the training leaves. Called once the training data has been read. */
export function createTestSpillPolicy(training: Training, train: Dataset): SpillPolicy | undefined {
  const { model, job, host, world } = training;
  // With several hosts, test samples stay in memory.
  if (!canReadFromDisk(model, job.options) || (world.size > 1 && train.kind === 'samples'))
    return undefined;
  if (job.spill !== undefined) return spillAlways(job.spill);
  // TypeScript cannot know that the data has the kind that the model reads.
  const needs =
    model.needs?.({ data: train as Samples, ...computeParallelism(training) }, job.options) ?? 0;
  const used = host.arena.mark() - host.arena.layout.arenaAt;
  const { addresses, allowed } = computeMemoryBudget(host, job);
  const free = Math.min(addresses, allowed - used) - needs;
  return spillBeyond(computePrescanThreshold(host, job), free / 2);
}

/** The rule that puts a job's rows in memory or on disk. Undefined if the model leaves no choice. */
export function createSpillPolicy(training: Training): SpillPolicy | undefined {
  const { job, model, world, host } = training;
  const { spill, memory } = job;
  const canChoose = model.input === 'samples' || canReadFromDisk(model, job.options);
  if (!canChoose) {
    if (memory === undefined) return undefined;
    throw uselessOptionError(msg`--memory`, `${model.name} keeps all of its data in memory`);
  }
  const option = memory !== undefined ? msg`--memory` : spill ? msg`--spill` : undefined;
  const requestedBy = option && { option };
  if (spill !== undefined) return { ...requestedBy, ...spillAlways(spill) };
  const minBytes = computePrescanThreshold(host, job) * (model.whole ? 1 : world.size);
  return { ...requestedBy, minBytes, choose: (sizes) => chooseStorage(training, sizes) };
}
