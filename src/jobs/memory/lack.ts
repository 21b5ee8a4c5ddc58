// Out-of-memory errors of trainings. They suggest what would fit: more processes, or other models.
import { statSync } from 'node:fs';
import { SystemError } from '../../base/errors.ts';
import { bytesText } from '../../base/format.ts';
import { limits } from '../../base/limits.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { Sketch } from '../../data/load/housing.ts';
import { isPipe } from '../../data/open/pipe.ts';
import { defaultsOf } from '../../models/core/options.ts';
import { loadModels } from '../../models/registry.ts';
import { estimatedShare, roomOf, emptyRoom } from './room.ts';
import { canReadFromDisk } from './disk.ts';
import {
  needOf,
  type Training,
  parallelismOf,
  stateReason,
  whyInMemory,
  ownShareOf,
} from './need.ts';
import type { LooseModel } from '../../models/core/model.ts';

/** True if `other` solves the same task as the requested model, from the same labels. */
function isAlternative(other: LooseModel, { model }: Training, sketch: Sketch): boolean {
  if (other.name === model.name || other.input !== model.input) return false;
  if (other.purpose !== model.purpose) return false;
  if (sketch.kind === 'ratings' || model.purpose !== 'column') return true;
  const { labels = 'class' } = sketch;
  return other.labelsBy !== undefined || (other.labels ?? 'class') === labels;
}

/** Advice if the rows do not fit. Models that read rows from disk need memory only for their own state. */
async function remedyFor(training: Training, sketch: Sketch, room: number): Promise<string> {
  const { model, job } = training;
  const fits = (other: LooseModel) => {
    const usual = defaultsOf(other.options);
    return (
      canReadFromDisk(other, usual) &&
      needOf(other, usual, sketch, parallelismOf(training)).onDisk <= room
    );
  };
  const isOption = model.mustNotSpill?.(job.options) !== undefined;
  if (isOption && fits(model)) return `without that option ${model.name} reads them from disk`;
  const models = (await loadModels()) as unknown as readonly LooseModel[];
  const can = models.filter((other) => isAlternative(other, training, sketch) && fits(other));
  if (can.length === 0) return 'use less data, or more memory';
  const names = can.map(({ name }) => name).join(', ');
  return `${names} ${can.length === 1 ? 'has' : 'have'} room: rows are read from disk`;
}

/** True if the training can restart in several processes: not with piped input, or with requested held-out rows. */
function canRestart({ job }: Training): boolean {
  const isPiped = (path: string) => isPipe(path, statSync(path, { throwIfNoEntry: false }));
  return job.heldBack?.asked !== true && !job.data.some(isPiped);
}

/**
 * The smallest number of processes that fit a training, if the machine has the memory but one process lacks the address
 * space. Undefined if no number fits, or if the training needs all rows in one process.
 */
export function processesFor(training: Training, sketch: Sketch): number | undefined {
  const { job, model, host, world } = training;
  const { allowed } = roomOf(host, job);
  const addresses = emptyRoom(host);
  if (world.size > 1 || !canRestart(training)) return undefined;
  for (let size = 2; size <= limits.hostsMax; size++) {
    const threads = Array.from({ length: size }, () => host.threads);
    const shared = { ...training, world: { ...world, size, threads } };
    const { inMemory, onDisk } = needOf(
      model,
      job.options,
      ownShareOf(shared, sketch),
      parallelismOf(shared),
    );
    // Rows on disk need dense vectors over all columns, which may take more memory than the rows.
    const bytes = whyInMemory(shared) === undefined ? Math.min(inMemory, onDisk) : inMemory;
    if (size * (bytes + limits.processBytes) > allowed) return undefined;
    if (bytes <= addresses) return size;
  }
  return undefined;
}

/**
 * The number of local processes for the next attempt, if the memory need cannot be computed in advance: at least twice
 * as many, up to what the machine's memory allows. Undefined if it allows no more.
 */
function moreProcesses(training: Training, wantedBytes: number): number | undefined {
  const { job, host, world } = training;
  const { size } = world;
  if ((job.cluster?.hostsHere ?? 1) < size || !canRestart(training)) return undefined;
  // `--memory` is a limit per host.
  const { allowed } = roomOf(host, { memory: job.memory && job.memory * size });
  const most = Math.floor(allowed / (host.arena.layout.bytes + limits.processBytes));
  const enough = Math.max(2 * size, Math.ceil((size * wantedBytes) / emptyRoom(host)));
  return most > size ? Math.min(most, enough, limits.hostsMax) : undefined;
}

/** A memory shortfall: bytes needed, bytes available, and why the data must be in memory. */
type Lack = { readonly need: number; readonly room: number; readonly why: string };

const lackText = ({ model, job }: Training, { need, room, why }: Lack) =>
  `${job.data[0]}: ${model.name} would need at least ${bytesText(need)} of memory, and has ${bytesText(room)}: ${why} in memory`;

/** The error for a training that would fit into several processes; undefined if it would not. */
function spreadError(training: Training, sketch: Sketch, lack: Lack): SystemError | undefined {
  const hosts = processesFor(training, sketch);
  if (hosts === undefined) return undefined;
  const remedy = `${hosts} processes have room: perpetuum launch --local ${hosts}`;
  return new SystemError('ERR_LIMIT', `${lackText(training, lack)}\n${remedy}`, { hosts });
}

/** @throws ERR_LIMIT that suggests what would fit: more processes, or other models */
export async function refuse(training: Training, sketch: Sketch, lack: Lack): Promise<never> {
  const spread = spreadError(training, sketch, lack);
  if (spread !== undefined) throw spread;
  const remedy = await remedyFor(training, sketch, lack.room);
  throw new SystemError('ERR_LIMIT', `${lackText(training, lack)}\n${remedy}`);
}

/** The error for a training whose estimate exceeds the memory of one process, but would fit into several. */
function estimatedLackError(training: Training, data: Dataset): SystemError | undefined {
  if (data.kind === 'corpus') return undefined;
  const { inMemory: need } = needOf(
    training.model,
    training.job.options,
    data,
    parallelismOf(training),
  );
  const room = emptyRoom(training.host);
  const lack = { need, room, why: stateReason(training.model) };
  return need < estimatedShare * room ? undefined : spreadError(training, data, lack);
}

/** The error for a model that spreads over hosts and ran out of memory, if the machine can hold more hosts. */
function runtimeLackError(
  training: Training,
  data: Dataset,
  wantedBytes: number,
): SystemError | undefined {
  const { job, model, world } = training;
  // TypeScript cannot know that the data has the kind that the model reads.
  const spreads = model.spreads?.(data as Samples, job.options) === true;
  const hosts = spreads ? moreProcesses(training, wantedBytes) : undefined;
  if (hosts === undefined) return undefined;
  const have = world.size === 1 ? 'one process has' : `${world.size} processes have`;
  const rule = `${job.data[0]}: ${model.name} needs more memory than ${have}`;
  const remedy = `${hosts} processes have more: perpetuum launch --local ${hosts}`;
  return new SystemError('ERR_LIMIT', `${rule}\n${remedy}`, { hosts });
}

/**
 * The error for a training that failed after its data was read. If it ran out of memory and would fit into several
 * processes, the error says so. Small files are not measured in advance, but can have large models.
 */
export function failureOf(thrown: unknown, training: Training, data: Dataset): unknown {
  if (!(thrown instanceof SystemError) || thrown.wantedBytes === undefined) return thrown;
  return (
    estimatedLackError(training, data) ??
    runtimeLackError(training, data, thrown.wantedBytes) ??
    thrown
  );
}
