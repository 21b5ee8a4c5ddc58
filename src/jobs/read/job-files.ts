// The files that a job reads, local or at URLs. Remote files are read like local ones. They get names without
// credentials, which are safe to show in messages, logs and models.
import { basename, resolve } from 'node:path';
import { throwConfigError } from '../../base/errors.ts';
import { quoteForShell } from '../../base/format.ts';
import { codeOptions, isProgramPath, mapStoredCode } from '../../base/program-path.ts';
import { isStopWordFile } from '../../data/corpus/stop-words.ts';
import {
  absolutePath,
  isAddress,
  requireLocalPath,
  redactAddress,
} from '../../base/files/address.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import type { InputOptions, Job, JobHooks, TrainJob } from '../job.ts';
import { parsePoints } from '../../base/option-text.ts';
import { withExitStack, type ExitStack } from '../../base/exit-stack.ts';
import { msg } from '../../base/message.ts';

/** `option`: the option that holds the path; undefined for data and ratings. */
type Rename = (path: string, option?: string) => string;

/** The file of validation rows for early stopping, if there is one. */
export const listValidationFiles = ({ validation }: ModelOptions): readonly string[] =>
  typeof validation === 'string' ? [validation] : [];

/** Options of models that name a file of rows. */
const fileOptions = ['validation', 'centers'];

/** Applies `rename` to the file paths in a model's options. */
export function mapOptionPaths<O extends ModelOptions>(options: O, rename: Rename): O {
  const named = Object.entries(options).map(([name, value]) => {
    const isFile =
      typeof value === 'string' &&
      (codeOptions.includes(name)
        ? isProgramPath(value)
        : fileOptions.includes(name) && !parsePoints(value));
    return [name, isFile ? rename(value, name) : value];
  });
  return Object.fromEntries(named) as O;
}

function mapInputPaths(input: InputOptions, rename: Rename): InputOptions {
  const { corpus } = input;
  if (corpus === undefined) return input;
  const { vocabulary, stopWords } = corpus;
  const files = {
    ...(vocabulary !== undefined && { vocabulary: rename(vocabulary, 'vocabulary') }),
    ...(isStopWordFile(stopWords) && { stopWords: rename(stopWords, 'stopWords') }),
  };
  return { ...input, corpus: { ...corpus, ...files } };
}

/** Applies `rename` to the path of every file that the job reads, or `list` to the lists of such paths. */
export function mapJobPaths<J extends Job>(
  job: J,
  rename: Rename,
  list = (paths: readonly string[]): readonly string[] => paths.map((path) => rename(path)),
): J {
  return {
    ...job,
    ...('data' in job && { data: list(job.data) }),
    ...('test' in job && { test: list(job.test) }),
    ...('ratings' in job && job.ratings && { ratings: list(job.ratings) }),
    ...('usersFile' in job &&
      job.usersFile !== undefined && { usersFile: rename(job.usersFile, 'users') }),
    ...('filterFile' in job &&
      job.filterFile !== undefined && { filterFile: rename(job.filterFile, 'filter') }),
    ...('ranking' in job &&
      job.ranking && { ranking: { ...job.ranking, seen: list(job.ranking.seen) } }),
    ...('input' in job && { input: mapInputPaths(job.input, rename) }),
    ...('options' in job && { options: mapOptionPaths(job.options, rename) }),
  };
}

/** Paths of the files that a job reads, besides a saved model. */
export function listJobPaths(job: Job): readonly string[] {
  const paths: string[] = [];
  mapJobPaths(job, (path) => {
    paths.push(path);
    return path;
  });
  return paths;
}

/** Paths of the files that options name, by option. */
export function listOptionPaths(job: Job): ReadonlyMap<string, string> {
  const paths = new Map<string, string>();
  mapJobPaths(job, (path, option) => {
    if (option !== undefined) paths.set(option, path);
    return path;
  });
  return paths;
}

/** Local files that a built-in model opens itself. */
export function listModelFiles(job: Job): readonly string[] {
  if (job.command !== 'train' || isProgramPath(job.model)) return [];
  const select = (...names: readonly string[]) =>
    names.map((name) => job.options[name]).filter((value) => typeof value === 'string');
  const layers = select('layers', 'hidden-layer-sizes').filter((value) => value.endsWith('.txt'));
  return [...select('similar', 'dissimilar', 'kernels'), ...layers];
}

/** All paths that a job reads, besides a saved model and a program. Those of a group are loaded together. */
export function groupJobPaths(job: Job): readonly (readonly string[])[] {
  return [
    'data' in job ? job.data : [],
    'test' in job ? job.test : [],
    ('ratings' in job && job.ratings) || [],
    ('ranking' in job && job.ranking?.seen) || [],
    ...[...listOptionPaths(job).values(), ...listModelFiles(job)].map((path) => [path]),
  ];
}

/**
 * The job in a form that can be saved and rerun from any folder: paths are absolute, URLs have no credentials, and the
 * host's place in the cluster is left out.
 */
export function toPortableJob(original: TrainJob): TrainJob {
  const job = mapJobPaths(original, (path) => absolutePath(redactAddress(path)));
  const {
    cluster: _,
    record: __,
    checkpoint: ___,
    launch: ____,
    model,
    spill,
    warmStart,
    settings,
    ...rest
  } = job;
  return {
    ...rest,
    model: isProgramPath(model) ? resolve(model) : model,
    ...(spill !== undefined && { spill: resolve(spill) }),
    ...(warmStart !== undefined && { warmStart: absolutePath(warmStart) }),
    ...(settings !== undefined && { settings: absolutePath(settings) }),
  };
}

/**
 * A job from a log or a recording, with the modules that the user has named in place of its own.
 * `named`: the values of --program, each of which replaces the module of the same file name. `source`: for messages.
 * @throws ERR_CONFIG if the job has a module that is not among them
 */
export function nameStoredCode(job: TrainJob, named: readonly string[], source: string): TrainJob {
  const replace = (stored: string) =>
    named.find((path) => resolve(path) === resolve(stored)) ??
    named.find((path) => basename(path) === basename(stored)) ??
    throwConfigError(
      msg`${source} is a run of ${stored}, whose code runs only if you name it\nif you trust it, add --program ${quoteForShell(stored)}`,
    );
  return isProgramPath(job.model)
    ? { ...job, model: replace(job.model) }
    : mapStoredCode(job, replace);
}

/** True if the job's program reads its files itself. It then gets the URLs unchanged. */
async function readsOwnFiles(job: Job): Promise<boolean> {
  if (job.command !== 'train' || !isProgramPath(job.model)) return false;
  const { loadUserModel } = await import('#node-lazy/jobs/custom/user-program');
  const model = await loadUserModel(job.model).catch(() => undefined);
  return model?.readsFiles === true;
}

/** The files that all hosts must have alike, if they have them. A program that reads its own may give each host others. */
export async function groupSharedPaths(job: Job): Promise<readonly (readonly string[])[]> {
  const program = job.command === 'train' && isProgramPath(job.model) ? [[job.model]] : [];
  return [...program, ...((await readsOwnFiles(job)) ? [] : groupJobPaths(job))];
}

type RemoteHooks = Pick<JobHooks, 'signal' | 'remote'>;

/** Opens the URLs among `paths`. `rename` maps each URL to the name to use for its file. @throws ERR_DATA, ERR_CONFIG if a file cannot be read */
async function openRemote<H extends RemoteHooks>(
  exits: ExitStack,
  paths: readonly string[],
  hooks: H,
): Promise<[rename: Rename, hooks: H]> {
  const addresses = paths.filter((path) => isAddress(path) && hooks.remote?.has(path) !== true);
  if (addresses.length === 0) return [(path) => path, hooks];
  const { openRemoteFiles } = await import('#node-lazy/data/remote/files');
  const { files, names, close } = await openRemoteFiles(addresses, hooks.signal);
  exits.defer(() => close());
  const remote = new Map([...(hooks.remote ?? []), ...files]);
  return [(path) => names.get(path) ?? path, { ...hooks, remote }];
}

export const withRemote = <H extends RemoteHooks, T>(
  paths: readonly string[],
  hooks: H,
  body: (rename: Rename, hooks: H) => Promise<T>,
): Promise<T> => withExitStack(async (exits) => body(...(await openRemote(exits, paths, hooks))));

/** Opens the job's remote files. Returns the job with their names, and hooks with one list of files. @throws ERR_DATA, ERR_CONFIG if a file cannot be read */
export async function openJobFiles<J extends Job>(
  exits: ExitStack,
  job: J,
  given: JobHooks,
): Promise<[job: J, hooks: JobHooks]> {
  const hooks: JobHooks = { fileLists: new Map(), ...given };
  const paths = listJobPaths(job);
  const address = paths.find(isAddress);
  if (address === undefined || (await readsOwnFiles(job))) return [job, hooks];
  if ('record' in job && job.record !== undefined) {
    requireLocalPath(
      address,
      msg`--record: ${address}`,
      'replay has to read it again: download it first',
    );
  }
  const [rename, remoteHooks] = await openRemote(exits, paths, hooks);
  return [mapJobPaths(job, rename), remoteHooks];
}
