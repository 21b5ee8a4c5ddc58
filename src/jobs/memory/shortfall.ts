// Out-of-memory errors of trainings. They suggest what would fit: more processes, or other models.
import { statSync } from 'node:fs';
import { editMessage, SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { formatBytes } from '../../base/format.ts';
import { limits } from '../../base/limits.ts';
import { getMemoryLimit } from '../../base/resource-limits.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { SizeEstimate } from '../../data/load/spill-policy.ts';
import { isPipe } from '#node/data/convert/pipe';
import { listDefaults } from '../../models/core/options/options.ts';
import { formatFlagList } from '../../models/core/options/unused.ts';
import { loadModels } from '../../models/registry.ts';
import {
  estimatedShare,
  computeDefaultMemory,
  computeMemoryBudget,
  computeEmptyCapacity,
} from './budget.ts';
import { canReadFromDisk } from './disk.ts';
import {
  estimateMemory,
  type PlannedTraining,
  computeParallelism,
  describeModelState,
  findNoSpillReason,
  estimateLocalShare,
} from './estimate.ts';
import type { LooseModel } from '../../models/core/model.ts';

/** True if `other` solves the same task as the requested model, from the same labels. */
function isAlternative(
  other: LooseModel,
  { model }: PlannedTraining,
  estimate: SizeEstimate,
): boolean {
  if (other.name === model.name || other.input !== model.input) return false;
  if (other.purpose !== model.purpose) return false;
  if (estimate.kind === 'ratings' || model.purpose !== 'column') return true;
  const { labels = 'class' } = estimate;
  return other.labelsBy !== undefined || (other.labels ?? 'class') === labels;
}

/** Advice if the rows do not fit. Models that read rows from disk need memory only for their own state. */
async function suggestRemedy(
  training: PlannedTraining,
  estimate: SizeEstimate,
  capacity: number,
): Promise<string> {
  const { model, job } = training;
  const fits = (other: LooseModel) => {
    const defaults = listDefaults(other.options);
    return (
      canReadFromDisk(other, defaults) &&
      estimateMemory(other, defaults, estimate, computeParallelism(training)).onDisk <= capacity
    );
  };
  const isCausedByOption = model.mustNotSpill?.(job.options) !== undefined;
  if (isCausedByOption && fits(model))
    return `without that option ${model.name} reads them from disk`;
  const models = (await loadModels()) as unknown as readonly LooseModel[];
  const alternatives = models.filter(
    (other) => isAlternative(other, training, estimate) && fits(other),
  );
  if (alternatives.length === 0) return 'use less data, or more memory';
  const names = alternatives.map(({ name }) => name).join(', ');
  return `${names} can train out of core, reading rows from disk`;
}

/** A pipe can be read only once. */
export const isPiped = (path: string): boolean =>
  isPipe(path, statSync(path, { throwIfNoEntry: false }));

/** True if the training can restart in several processes: not with piped input, or if it needs a single host. */
function canRestart({ job, model }: PlannedTraining): boolean {
  return model.findSingleHostOption?.(job.options) === undefined && !job.data.some(isPiped);
}

/**
 * The smallest number of processes that fit a training, if the machine has the memory but one process lacks the address
 * space. Undefined if no number fits, or if the training needs all rows in one process.
 */
export function countRequiredProcesses(
  training: PlannedTraining,
  estimate: SizeEstimate,
): number | undefined {
  const { job, model, host, world } = training;
  const { allowed } = computeMemoryBudget(host, job);
  const addresses = computeEmptyCapacity(host);
  if (world.size > 1 || !canRestart(training)) return undefined;
  for (let size = 2; size <= limits.hostsMax; size++) {
    const threads = Array.from({ length: size }, () => host.threads);
    const shared = { ...training, world: { ...world, size, threads } };
    const { inMemory, onDisk } = estimateMemory(
      model,
      job.options,
      estimateLocalShare(shared, estimate),
      computeParallelism(shared),
    );
    // Rows on disk need dense vectors over all columns, which may take more memory than the rows.
    const bytes = findNoSpillReason(shared) === undefined ? Math.min(inMemory, onDisk) : inMemory;
    if (size * (bytes + limits.processBytes) > allowed) return undefined;
    if (bytes <= addresses) return size;
  }
  return undefined;
}

/**
 * The number of local processes for the next attempt, if the memory need cannot be computed in advance: at least twice
 * as many, up to what the machine's memory allows. Undefined if it allows no more.
 */
function chooseNextProcessCount(
  training: PlannedTraining,
  wantedBytes: number,
): number | undefined {
  const { job, host, world } = training;
  const { size } = world;
  if ((job.cluster?.hostsHere ?? 1) < size || !canRestart(training)) return undefined;
  // `--memory` is a limit per host.
  const allowed = job.memory
    ? job.memory * size
    : computeDefaultMemory(getMemoryLimit(), host.threads);
  const max = Math.floor(allowed / (host.arena.layout.bytes + limits.processBytes));
  const enough = Math.max(2 * size, Math.ceil((size * wantedBytes) / computeEmptyCapacity(host)));
  return max > size ? Math.min(max, enough, limits.hostsMax) : undefined;
}

/** A memory shortfall: bytes needed, bytes available, and why the data must be in memory. */
type Shortfall = {
  readonly neededBytes: number;
  readonly availableBytes: number;
  readonly reason: Message;
};

const nameData = ({ data: [path = 'the data'] }: PlannedTraining['job']) => path;

const formatShortfall = (
  { model, job }: PlannedTraining,
  { neededBytes, availableBytes: capacity, reason }: Shortfall,
) =>
  msg`${nameData(job)}: ${model.name} would need at least ${formatBytes(neededBytes)} of memory, and has ${formatBytes(capacity)}: ${reason} in memory`;

/** The error for a training that would fit into several processes; undefined if it would not. */
function createShardingError(
  training: PlannedTraining,
  estimate: SizeEstimate,
  shortfall: Shortfall,
): SystemError | undefined {
  const hosts = countRequiredProcesses(training, estimate);
  if (hosts === undefined) return undefined;
  const remedy = `it fits in ${hosts} processes: perpetuum launch --local ${hosts}`;
  return new SystemError('ERR_LIMIT', msg`${formatShortfall(training, shortfall)}\n${remedy}`, {
    hosts,
  });
}

/** The error for a training that keeps its rows in memory, and would fit with smaller numbers in its options; else undefined. */
function blameOptions(training: PlannedTraining, estimate: SizeEstimate, shortfall: Shortfall) {
  const { model, job } = training;
  const defaults = listDefaults(model.options);
  const given = Object.keys(job.options).filter(
    (name) => typeof job.options[name] === 'number' && job.options[name] !== defaults[name],
  );
  const estimateWith = (kept: readonly string[]) => {
    const isKept = ([name]: [string, unknown]) => kept.includes(name) || !given.includes(name);
    const own = Object.fromEntries(Object.entries(job.options).filter(isKept));
    const options = { ...defaults, ...own };
    return estimateMemory(model, options, estimate, computeParallelism(training)).inMemory;
  };
  const usual = estimateWith([]);
  const costly = given.filter((name) => estimateWith([name]) > usual);
  if (
    findNoSpillReason(training) === undefined ||
    usual > shortfall.availableBytes ||
    costly.length === 0
  )
    return undefined;
  const reason = msg`what ${formatFlagList(costly)} asks for must be`;
  const remedy = msg`lower ${formatFlagList(costly)}: by default it needs ${formatBytes(usual)}`;
  return new SystemError(
    'ERR_LIMIT',
    addAdvice(training, msg`${formatShortfall(training, { ...shortfall, reason })}\n${remedy}`),
  );
}

const addAdvice = ({ model: { memoryAdvice } }: PlannedTraining, message: Message): Message =>
  memoryAdvice === undefined ? message : msg`${message}\n${memoryAdvice}`;

/** @throws ERR_LIMIT that suggests what would fit: more processes, or other models */
export async function throwOutOfMemory(
  training: PlannedTraining,
  estimate: SizeEstimate,
  shortfall: Shortfall,
): Promise<never> {
  const shardingError = createShardingError(training, estimate, shortfall);
  if (shardingError !== undefined) throw shardingError;
  const costly = blameOptions(training, estimate, shortfall);
  if (costly !== undefined) throw costly;
  const { total } = computeMemoryBudget(training.host, training.job);
  const isShared = training.job.memory === undefined && Math.ceil(total) < getMemoryLimit();
  const sharing = `\nthe hosts of a machine or container divide its memory: this one has ${formatBytes(total)}`;
  const remedy = await suggestRemedy(training, estimate, shortfall.availableBytes);
  throw new SystemError(
    'ERR_LIMIT',
    addAdvice(
      training,
      msg`${formatShortfall(training, shortfall)}\n${remedy}${isShared ? sharing : ''}`,
    ),
  );
}

/** The error for a training whose estimate exceeds the memory of one process, but would fit into several. */
function createEstimatedError(training: PlannedTraining, data: Dataset): SystemError | undefined {
  if (data.kind === 'corpus') return undefined;
  const { inMemory: neededBytes } = estimateMemory(
    training.model,
    training.job.options,
    data,
    computeParallelism(training),
  );
  const capacity = computeEmptyCapacity(training.host);
  const shortfall = {
    neededBytes,
    availableBytes: capacity,
    reason: describeModelState(training.model),
  };
  return neededBytes < estimatedShare * capacity
    ? undefined
    : createShardingError(training, data, shortfall);
}

/** The error for a model that is sharded across hosts and ran out of memory, if the machine can hold more hosts. */
function createRuntimeError(
  training: PlannedTraining,
  data: Dataset,
  wantedBytes: number,
): SystemError | undefined {
  const { job, model, world } = training;
  // TypeScript cannot know that the data has the kind that the model reads.
  const isSharded = model.spreads?.(data as Samples, job.options) === true;
  const hosts = isSharded ? chooseNextProcessCount(training, wantedBytes) : undefined;
  if (hosts === undefined) return undefined;
  const have = world.size === 1 ? 'one process has' : `${world.size} processes have`;
  const rule = `${nameData(job)}: ${model.name} needs more memory than ${have}`;
  const remedy = `${hosts} processes have more memory: perpetuum launch --local ${hosts}`;
  return new SystemError('ERR_LIMIT', `${rule}\n${remedy}`, { hosts });
}

/**
 * The error for a training that failed after its data was read. If it ran out of memory and would fit into several
 * processes, the error says so. Small files are not measured in advance, but can have large models.
 */
export function explainMemoryFailure(
  thrown: unknown,
  training: PlannedTraining,
  data: Dataset,
): unknown {
  if (!(thrown instanceof SystemError) || thrown.wantedBytes === undefined) return thrown;
  return (
    createEstimatedError(training, data) ??
    createRuntimeError(training, data, thrown.wantedBytes) ??
    editMessage(thrown, (message) => addAdvice(training, message))
  );
}
