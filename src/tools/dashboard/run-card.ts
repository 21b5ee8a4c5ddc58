// run.json: the settings of a run, its machine and its files. `perpetuum rerun` repeats the run from it. The log's
// `begin` line is made from the same data.
import { readFile } from 'node:fs/promises';
import { availableParallelism, cpus } from 'node:os';
import { join } from 'node:path';
import { downgradeJob, isWeighting, upgradeJob } from '../../base/stored-names/options.ts';
import { verifyChecksum } from '../../base/checksum.ts';
import { SystemError } from '../../base/errors.ts';
import type { DataFile } from '../../data/data-files.ts';
import { redactStrings } from '../../base/files/address.ts';
import { toPortableJob } from '../../jobs/read/job-files.ts';
import type { TrainJob } from '../../jobs/job.ts';
import type { RunStartLine } from './log-line.ts';

declare const PERPETUUM_VERSION: string;

/** Format version of run.json. */
const cardFormat = 1;

/** Names of files in the folder of a run. */
export const cardName = 'run.json';
export const lockName = 'run.lock';

export type RunCard = {
  readonly format: typeof cardFormat;
  /** Version of Perpetuum. */
  readonly version: string;
  readonly node: string;
  /** Such as `linux x64`. */
  readonly platform: string;
  readonly processor: string;
  readonly cores: number;
  /** ISO 8601, UTC. */
  readonly startedAt: string;
  /** The command line; absent for a job started through the library. */
  readonly command?: readonly string[];
  readonly folder: string;
  /** The job, with absolute paths. The file has the stored names of options. */
  readonly job: TrainJob;
  readonly hosts: readonly { readonly rank: number; readonly host: string }[];
  /** Options of `launch`, if it started the hosts. */
  readonly launch?: unknown;
  /** Data, test data, and the module of a user's program. */
  readonly files: readonly DataFile[];
};

/** The fields of a card that has no checksum: one of an earlier release, or one that the user has edited. */
const cardKeys = [
  'format',
  'version',
  'node',
  'platform',
  'processor',
  'cores',
  'startedAt',
  'command',
  'folder',
  'job',
  'hosts',
  'launch',
  'files',
] satisfies readonly (keyof RunCard)[];

export type RunInfo = Pick<RunCard, 'hosts' | 'command' | 'launch' | 'startedAt'> & {
  readonly job: TrainJob;
};

export function createRunCard({ job, ...info }: RunInfo): RunCard {
  return redactStrings({
    format: cardFormat,
    version: PERPETUUM_VERSION,
    ...info,
    node: process.version,
    platform: `${process.platform} ${process.arch}`,
    processor: cpus()[0]?.model.trim() ?? 'unknown',
    cores: availableParallelism(),
    folder: process.cwd(),
    job: downgradeJob(toPortableJob(job)),
    files: [],
  });
}

export function createRunStartLine({ job, hosts, startedAt, command }: RunInfo): RunStartLine {
  const { model, data, options, randomState, threads, consistency, staleness } = job;
  return redactStrings({
    at: 0,
    kind: 'begin',
    version: PERPETUUM_VERSION,
    model,
    data,
    options,
    randomState,
    threads,
    hosts,
    startedAt,
    maxIter: job.maxIter ?? null,
    tol: job.tol ?? null,
    consistency,
    staleness,
    ...(command && { command }),
  });
}

/** Version 1.2 stored `neighbours --weights distance` as a weight column. If the data had none, its log says so. */
async function upgradeWeighting(job: TrainJob, directory: string): Promise<TrainJob> {
  const { 'sample-weight': weights = '', ...others } = job.options;
  if (!isWeighting(job.model, weights)) return job;
  const log = await readFile(join(directory, 'events.jsonl'), 'utf8').catch(() => '');
  if (!log.includes('"neighbour weighting: ')) return job;
  const { sampleWeight: source, ...sources } = job.sources ?? {};
  const renamed = source && { sources: { ...sources, weights: source } };
  return { ...job, options: { ...others, weights }, ...renamed };
}

/** Reads the card from the folder of a run. @throws ERR_DATA if it has none that this version can read */
export async function readCard(directory: string): Promise<RunCard> {
  const path = join(directory, cardName);
  const next = 'pass a log folder written by perpetuum train --log';
  const refuse = (why: string, cause?: unknown) =>
    new SystemError('ERR_DATA', `${path} ${why}\n${next}`, { cause });
  const text = await readFile(path, 'utf8').catch((cause: unknown) => {
    throw refuse('does not exist', cause);
  });
  let card: Partial<RunCard> | null;
  try {
    card = JSON.parse(text) as Partial<RunCard> | null;
  } catch (cause) {
    throw refuse('is corrupt: invalid JSON', cause);
  }
  if (card?.format !== cardFormat) {
    throw refuse(`must have format ${cardFormat}, got ${String(card?.format)}`);
  }
  if (verifyChecksum(card, cardKeys) === 'damaged') {
    const remedy = 'restore it; if you have edited it, remove its "checksum"';
    throw new SystemError('ERR_DATA', `${path} was changed after the run\n${remedy}`);
  }
  if (typeof card.job?.options !== 'object') throw refuse('is corrupt: it has no job');
  return { ...(card as RunCard), job: await upgradeWeighting(upgradeJob(card.job), directory) };
}
