// Decides where the training rows are stored: in memory if they fit alongside the model, else in a spill file that each
// pass reads.
//
// Models that scan rows in order lease them from the file in blocks (src/engine/dataset/rows/blocks.ts). Lasso reads columns
// (src/models/linear/shared/column-file.ts), and mf reads blocks of sorted ratings
// (src/models/factors/mf/array-store.ts).
//
//   sizes of the data ─▶ what the model's runs allocate ─▶ memory │ file │ an error that says what it would need
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { bytesText, secondsText } from '../../base/format.ts';
import { limits } from '../../base/limits.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { FilePlace, Housing, Sketch } from '../../data/load/housing.ts';
import {
  canReadFromDisk,
  checkDisk,
  diskFolder,
  freeOn,
  spillAlways,
  spillBeyond,
} from './disk.ts';
import { estimatedShare, measuredFrom, roomOf, uselessOptionError } from './room.ts';
import {
  type Need,
  needOf,
  type Training,
  parallelismOf,
  stateReason,
  rowsNoun,
  whyInMemory,
  ownShareOf,
} from './need.ts';
import { processesFor, refuse } from './lack.ts';

/** Rows may fill this fraction of the memory that the model leaves free. The rest covers estimation errors. */
const keptShare = 0.7;

/** Read speeds: the file cache's speed, which caps a measurement, and the default if measuring is impossible. */
const cachedBytesPerSecond = 3e9;
const usualBytesPerSecond = 5e8;

/** Bytes of a file that are read to measure its speed. */
const triedBytes = 1 << 25;

/** Measures the read speed in the middle of a file, in bytes per second. */
function readSpeed(path: string): number {
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return usualBytesPerSecond;
  const file = openSync(path, 'r');
  try {
    const buffer = Buffer.allocUnsafe(limits.chunkBytes);
    const begin = Math.max(0, (statSync(path).size - triedBytes) / 2);
    const begun = performance.now();
    let read = 0;
    for (let got = 1; got > 0 && read < triedBytes; read += got) {
      got = readSync(file, buffer, 0, buffer.length, Math.floor(begin) + read);
    }
    const seconds = (performance.now() - begun) / 1000;
    return Math.min(cachedBytesPerSecond, read / Math.max(seconds, 1e-6));
  } finally {
    closeSync(file);
  }
}

/**
 * Splits the data between memory and the spill file, for a training that has `room` bytes. In the result, `bytes` is
 * the size of the file, and `passBytes` is how much of it a pass reads.
 */
function splitStorage(
  { model, world, job }: Training,
  { numbers, written, onDisk }: Need,
  room: number,
) {
  // The process itself counts towards the user's limit. Without this reserve, sorting would exceed the limit.
  const reserve = job.memory === undefined ? 0 : limits.processBytes;
  const left = keptShare * Math.max(0, room - onDisk - reserve);
  const reading = keptShare * room;
  if (model.input === 'ratings') {
    // Ratings are sorted once, and then read in that order.
    const passBytes = Math.max(0, written - left);
    return { kept: 0, room: reading, arrayBytes: left, bytes: numbers + passBytes, passBytes };
  }
  // No rows stay in memory in two cases: the training rewrites them, so passes read only the rewritten form; or
  // there are several hosts, which may share one machine's memory.
  const kept = written > 0 || world.size > 1 ? 0 : Math.min(keptShare, left / numbers);
  const bytes = (1 - kept) * numbers + written;
  return { kept, room: reading, bytes, passBytes: bytes };
}

/**
 * True if a training is attempted although its estimate exceeds the memory. With --memory it never is. Several hosts
 * always try, because they may have more memory. One host tries if the rows cannot go to disk and might still fit.
 */
function isTriedAnyway(training: Training, sketch: Sketch, { numbers, inMemory }: Need): boolean {
  const { job, host, world } = training;
  if (job.memory !== undefined) return false;
  if (world.size > 1) return true;
  const { addresses, most } = roomOf(host, job);
  if (whyInMemory(training) === undefined || numbers > addresses || inMemory > most) return false;
  const isTooLarge = estimatedShare * inMemory > addresses;
  return !(isTooLarge && processesFor(training, sketch) !== undefined);
}

/**
 * Chooses memory or disk once the sizes of the data are known. With several hosts, which may share a machine, only this
 * host's address space and the user's per-host limit count.
 */
async function choosePlace(training: Training, all: Sketch): Promise<FilePlace | undefined> {
  const { job, model, host, hooks, world } = training;
  const sketch = ownShareOf(training, all);
  const need = needOf(model, job.options, sketch, parallelismOf(training));
  const { inMemory, onDisk } = need;
  const available = roomOf(host, job);
  const room =
    world.size > 1 ? Math.min(available.addresses, job.memory ?? Infinity) : available.room;
  const fits = inMemory <= room;
  // Each host reads all ratings, but needs the ratings of other hosts only until its own are sorted.
  const isSorted = world.size > 1 && model.input === 'ratings';
  if (fits && !isSorted) return undefined;
  const why = whyInMemory(training);
  if (why !== undefined || onDisk > room) {
    if (fits || isTriedAnyway(training, sketch, need)) return undefined;
    const least = why === undefined ? onDisk : inMemory;
    return refuse(training, sketch, { need: least, room, why: why ?? stateReason(model) });
  }
  const directory = await diskFolder();
  const { bytes, passBytes, ...kept } = splitStorage(training, need, room);
  if (fits && (await freeOn(directory)) <= bytes) return undefined;
  await checkDisk(directory, bytes);
  const [path = ''] = job.data;
  const lack = fits ? '' : `${bytesText(inMemory)} do not fit into ${bytesText(room)} of memory: `;
  const disk = `${bytesText(bytes)} of ${rowsNoun(model)} are kept in ${directory} while it trains`;
  const seconds = secondsText(passBytes / readSpeed(path));
  const text = `${path}: ${lack}${disk}, and a pass reads them in about ${seconds}`;
  hooks.onEvent({ kind: 'facts', text });
  return { directory, ...kept };
}

/** The test set may take half of the memory that the training leaves. Called once the training data has been read. */
export function testHousing(training: Training, train: Dataset): Housing | undefined {
  const { model, job, host, world } = training;
  // With several hosts, test rows are divided among them, but each host has all test ratings.
  if (!canReadFromDisk(model, job.options) || (world.size > 1 && train.kind === 'samples'))
    return undefined;
  if (job.spill !== undefined) return spillAlways(job.spill);
  // TypeScript cannot know that the data has the kind that the model reads.
  const needs =
    model.needs?.({ data: train as Samples, ...parallelismOf(training) }, job.options) ?? 0;
  const used = host.arena.mark() - host.arena.layout.arenaAt;
  const { addresses, allowed } = roomOf(host, job);
  const left = Math.min(addresses, allowed - used) - needs;
  return spillBeyond(measuredFrom(host, job), left / 2);
}

/** The rule that puts a job's rows in memory or on disk. Undefined if the model leaves no choice. */
export function housingOf(training: Training): Housing | undefined {
  const { job, model, world, host } = training;
  const { spill, memory } = job;
  const isHoused = model.input === 'samples' || canReadFromDisk(model, job.options);
  if (!isHoused) {
    if (memory === undefined) return undefined;
    throw uselessOptionError('--memory', `${model.name} keeps all of its data in memory`);
  }
  const option = memory !== undefined ? '--memory' : spill ? '--spill' : undefined;
  const asks = option && { option };
  if (spill !== undefined) return { ...asks, ...spillAlways(spill) };
  const leastBytes = measuredFrom(host, job) * world.size;
  return { ...asks, leastBytes, choose: (sketch) => choosePlace(training, sketch) };
}
