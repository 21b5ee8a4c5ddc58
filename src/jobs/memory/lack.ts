// Errors of trainings that lack memory. They name what could train: more processes, or other models.
import { statSync } from 'node:fs';
import { SystemError } from '../../base/errors.ts';
import { bytesText } from '../../base/format.ts';
import { limits } from '../../base/limits.ts';
import type { Dataset, Samples } from '../../data/dataset.ts';
import type { Sketch } from '../../data/load/housing.ts';
import { isPipe } from '../../data/open/pipe.ts';
import { defaultsOf } from '../../models/contract/options.ts';
import { loadModels } from '../../models/registry.ts';
import { toldShare, roomOf, emptyRoom, readsFile } from './room.ts';
import { needOf, type Asked, castOf, keepsOthers, whyInMemory, ownShareOf } from './need.ts';
import type { LooseModel } from '../../models/contract/model.ts';

/** True if a model learns what another one does, from the same labels. */
function isAlternative(other: LooseModel, { model }: Asked, sketch: Sketch): boolean {
  if (other.name === model.name || other.input !== model.input) return false;
  if (other.purpose !== model.purpose) return false;
  if (sketch.kind === 'ratings' || model.purpose !== 'column') return true;
  const { labels = 'class' } = sketch;
  return other.labelsBy !== undefined || (other.labels ?? 'class') === labels;
}

/** The remedy for rows that do not fit: models that read rows from disk need room for their own state only. */
async function remedyFor(asked: Asked, sketch: Sketch, room: number): Promise<string> {
  const { model, job } = asked;
  const fits = (other: LooseModel) => {
    const usual = defaultsOf(other.options);
    return readsFile(other, usual) && needOf(other, usual, sketch, castOf(asked)).onDisk <= room;
  };
  const isOption = model.mustNotSpill?.(job.options) !== undefined;
  if (isOption && fits(model)) return `without that option ${model.name} reads them from disk`;
  const models = (await loadModels()) as unknown as readonly LooseModel[];
  const can = models.filter((other) => isAlternative(other, asked, sketch) && fits(other));
  if (can.length === 0) return 'use less data, or more memory';
  const names = can.map(({ name }) => name).join(', ');
  return `${names} ${can.length === 1 ? 'has' : 'have'} room: rows are read from disk`;
}

/** True if other processes can begin the training again. A model that is tried on rows held back needs them in one. */
function canBeginAgain({ job }: Asked): boolean {
  const isRead = (path: string) => isPipe(path, statSync(path, { throwIfNoEntry: false }));
  return job.heldBack?.asked !== true && !job.data.some(isRead);
}

/**
 * Least number of processes that have room together, where the machine has the memory and one process lacks addresses;
 * undefined if no number has, or the training needs all rows in one place.
 */
export function processesFor(asked: Asked, sketch: Sketch): number | undefined {
  const { job, model, host, world } = asked;
  const { allowed } = roomOf(host, job);
  const addresses = emptyRoom(host);
  if (world.size > 1 || !canBeginAgain(asked)) return undefined;
  for (let size = 2; size <= limits.hostsMax; size++) {
    const threads = Array.from({ length: size }, () => host.threads);
    const shared = { ...asked, world: { ...world, size, threads } };
    const { inMemory, onDisk } = needOf(
      model,
      job.options,
      ownShareOf(shared, sketch),
      castOf(shared),
    );
    // Rows on disk need whole vectors over their columns, which may take more than the rows.
    const bytes = whyInMemory(shared) === undefined ? Math.min(inMemory, onDisk) : inMemory;
    if (size * (bytes + limits.processBytes) > allowed) return undefined;
    if (bytes <= addresses) return size;
  }
  return undefined;
}

/**
 * Processes of this machine for the next attempt of a training whose need is not known before: at least twice as many,
 * as far as the machine has all of their memory. Undefined: it has no more.
 */
function moreProcesses(asked: Asked, wantedBytes: number): number | undefined {
  const { job, host, world } = asked;
  const { size } = world;
  if ((job.cluster?.hostsHere ?? 1) < size || !canBeginAgain(asked)) return undefined;
  // `--memory` is for each of several hosts.
  const { allowed } = roomOf(host, { memory: job.memory && job.memory * size });
  const most = Math.floor(allowed / (host.arena.layout.bytes + limits.processBytes));
  const enough = Math.max(2 * size, Math.ceil((size * wantedBytes) / emptyRoom(host)));
  return most > size ? Math.min(most, enough, limits.hostsMax) : undefined;
}

type Lack = { readonly need: number; readonly room: number; readonly why: string };

const lackText = ({ model, job }: Asked, { need, room, why }: Lack) =>
  `${job.data[0]}: ${model.name} would need at least ${bytesText(need)} of memory, and has ${bytesText(room)}: ${why} in memory`;

/** Error of a training that several processes have room for; undefined if they have not. */
function spreadError(asked: Asked, sketch: Sketch, lack: Lack): SystemError | undefined {
  const hosts = processesFor(asked, sketch);
  if (hosts === undefined) return undefined;
  const remedy = `${hosts} processes have room: perpetuum launch --local ${hosts}`;
  return new SystemError('ERR_LIMIT', `${lackText(asked, lack)}\n${remedy}`, { hosts });
}

/** @throws ERR_LIMIT that names what could train: more processes, or other models */
export async function refuse(asked: Asked, sketch: Sketch, lack: Lack): Promise<never> {
  const spread = spreadError(asked, sketch, lack);
  if (spread !== undefined) throw spread;
  const remedy = await remedyFor(asked, sketch, lack.room);
  throw new SystemError('ERR_LIMIT', `${lackText(asked, lack)}\n${remedy}`);
}

/** The error of a training on one host whose computed need is above its room, if several processes have room. */
function toldLack(asked: Asked, data: Dataset): SystemError | undefined {
  if (data.kind === 'corpus') return undefined;
  const { inMemory: need } = needOf(asked.model, asked.job.options, data, castOf(asked));
  const room = emptyRoom(asked.host);
  const lack = { need, room, why: keepsOthers(asked.model) };
  return need < toldShare * room ? undefined : spreadError(asked, data, lack);
}

/** The error of a training that spreads over hosts and has filled one, if the machine has memory for more of them. */
function metLack(asked: Asked, data: Dataset, wantedBytes: number): SystemError | undefined {
  const { job, model, world } = asked;
  // TypeScript cannot know that the data has the kind that the model reads.
  const spreads = model.spreads?.(data as Samples, job.options) === true;
  const hosts = spreads ? moreProcesses(asked, wantedBytes) : undefined;
  if (hosts === undefined) return undefined;
  const have = world.size === 1 ? 'one process has' : `${world.size} processes have`;
  const rule = `${job.data[0]}: ${model.name} needs more memory than ${have}`;
  const remedy = `${hosts} processes have more: perpetuum launch --local ${hosts}`;
  return new SystemError('ERR_LIMIT', `${rule}\n${remedy}`, { hosts });
}

/**
 * The error of a training that has failed after its data was read. If it had no room, and several processes have, the error
 * says so: small files may have large models, and are not measured before.
 */
export function failureOf(thrown: unknown, asked: Asked, data: Dataset): unknown {
  if (!(thrown instanceof SystemError) || thrown.wantedBytes === undefined) return thrown;
  return toldLack(asked, data) ?? metLack(asked, data, thrown.wantedBytes) ?? thrown;
}
