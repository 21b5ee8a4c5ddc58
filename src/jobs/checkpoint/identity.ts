// Identity of a training: options, data and kernels. A state fits only a training with the same identity.
import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { dropSystemPaths } from '../../base/files/system-files.ts';
import {
  downgradeJob,
  toStoredOptions,
  upgradeJob,
  upgradeOptions,
} from '../../base/stored-names/options.ts';
import { collective } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import { forgetStoredCode, isProgramPath } from '../../base/program-path.ts';
import { fingerprintFiles, type DataFile, type HashScope } from '../../data/data-files.ts';
import { redactStrings, toLocalPath } from '../../base/files/address.ts';
import { msg, type Message } from '../../base/message.ts';
import { catalogue } from '../../models/catalogue.ts';
import { listDefaults, kebabCase, type ModelOptions } from '../../models/core/options/options.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import {
  toPortableJob,
  listOptionPaths,
  mapJobPaths,
  listValidationFiles,
} from '../read/job-files.ts';
import { hashAllFiles, hashData, type DataHash } from './data-hash.ts';
import { camelCase } from '../../base/name-case.ts';

/** Identifies files by content, not by path. */
type Content = readonly Pick<DataFile, 'bytes' | 'sha256'>[];
/** Hashes of files, by a name that does not depend on their location. */
type Hashes = Readonly<Record<string, DataFile['sha256']>>;

export type Identity = {
  /** The job without options that do not affect the result: threads, output paths, watchers. */
  readonly job: Readonly<Record<string, unknown>>;
  /** Names of the options that were given; the others had their defaults. */
  readonly given?: readonly string[];
  /** The kernel variant. Other variants round differently, which changes the last bits of a model. */
  readonly kernels: string;
  /** States of earlier versions have the SHA-256 of whole files. */
  readonly data: readonly DataHash[] | Content;
  /** The main file of a user's own program; none for a built-in model. */
  readonly program: Content;
  /** Hashes of its local imports and kernels, by their names within the program. States of earlier versions lack this. */
  readonly imports?: Hashes;
  /** Hashes of the files that options name, except --validation, which is in `data`. States of earlier versions have only the file names. */
  readonly named?: Hashes;
  /** For a search and `auto`, whose trials depend on it: how rows are held out. */
  readonly testSplit?: string;
};

/** Fields that do not affect the result, such as output paths, watchers and the number of threads. */
const ignoredFields: ReadonlySet<string> = new Set<keyof TrainJob>([
  'checkpoint',
  'cluster',
  'data',
  'holdout',
  'memory',
  'out',
  'fallbackOut',
  'profiled',
  'pushTimeoutMs',
  'reading',
  'sending',
  'spill',
  'stalenessCap',
  'test',
  'threads',
  'byHosts',
  'byWork',
  'sources',
  'watched',
  'wish',
]);

/** A JSON round trip, so that a live job compares equal to a saved one. */
const normalizeJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value)) as unknown;

type Access = Pick<JobHooks, 'signal' | 'remote' | 'fileLists'>;

/** @throws the reason of `signal` if it stops the run meanwhile */
async function hashFiles(
  paths: readonly string[],
  { signal, remote }: Access,
  scope?: HashScope,
): Promise<Content> {
  for (const path of paths) {
    const file = remote?.get(path);
    await file?.fetchRange(0, file.bytes);
  }
  const localPaths = paths.map((path) => toLocalPath(remote, path));
  const files = await fingerprintFiles(localPaths, signal, scope);
  // After a stop the hashes may be incomplete, and the files would seem to have changed.
  signal.throwIfAborted();
  return files.map(({ bytes, sha256 }) => ({ bytes, sha256 }));
}

/** The part of an identity that does not depend on files. */
export function describeSettings(
  job: Pick<TrainJob, 'model' | 'options'> & Partial<TrainJob>,
  kernels: string,
): Omit<Identity, 'data' | 'program'> {
  const fields = Object.entries(job).filter(([name]) => !ignoredFields.has(name));
  const { typed, ...stored } = downgradeJob({
    ...(Object.fromEntries(fields) as TrainJob),
    sources: job.sources,
  });
  return {
    job: (isProgramPath(job.model) ? redactStrings : normalizeJson)(stored) as Identity['job'],
    ...(typed && { given: typed }),
    ...((job.search ?? job.model === 'auto') && { testSplit: JSON.stringify(job.holdout ?? {}) }),
    kernels,
  };
}

/** Hashes the files of a user's program: those that hosts compare when they join. */
async function describeProgram(
  path: string,
  access: Access,
): Promise<Pick<Identity, 'program' | 'imports'>> {
  if (!isProgramPath(path)) return { program: [] };
  const { openProgram } = await import('../custom/user-program.ts');
  const { listProgramFiles } = await import('../custom/program-files.ts');
  const { code } = await listProgramFiles((await openProgram(path)).origin, {});
  const hashes = await hashFiles(
    code.map((file) => file.path),
    access,
  );
  const imports = code.map(({ inner }, i) => [inner!, hashes[i]!.sha256] as const);
  // The main file comes first.
  return { program: hashes.slice(0, 1), imports: Object.fromEntries(imports.slice(1)) };
}

async function describeJob(
  job: TrainJob,
  kernels: string,
  access: Access,
): Promise<Omit<Identity, 'data' | 'program'>> {
  const validation = listValidationFiles(job.options);
  const named = [...listOptionPaths(job)].filter(([, path]) => !validation.includes(path));
  const hashes = await hashFiles(
    named.map(([, path]) => path),
    access,
  );
  return {
    ...describeSettings(toPortableJob(job), kernels),
    named: {
      ...Object.fromEntries(
        named.flatMap(([option], i) => (hashes[i] ? [[option, hashes[i].sha256]] : [])),
      ),
      ...(validation.length > 0 && { validation: 'in data' }),
    },
  };
}

/**
 * Hashes this host's share of the data. Returns a function that gives rank 0 the identity; given that of a saved state,
 * in a form that can be compared with it. All hosts must call this.
 */
export async function prepareIdentity(
  job: TrainJob,
  { world, kernels }: { readonly world: World; readonly kernels: string },
  access: Access,
): Promise<(saved?: Identity) => Promise<Identity>> {
  const validation = listValidationFiles(job.options);
  const [hashTraining, hashValidation, program] = await collective(
    world,
    'data hash',
    async (comm) =>
      [
        await hashData(dropSystemPaths(job.data), { world, comm }, access),
        await hashData(validation, { world, comm }, access),
        // Hashed at once, since the program may be edited before its first state is saved.
        world.rank === 0 ? await describeProgram(job.model, access) : { program: [] },
      ] as const,
  );
  const complete = async (data: Identity['data']) => ({
    ...(await describeJob(job, kernels, access)),
    ...program,
    data,
  });
  const compute = async () => complete([...(await hashTraining()), ...(await hashValidation())]);
  let identity: Promise<Identity> | undefined;
  return async (saved) => {
    const paths = [...job.data, ...validation];
    const hasWholeFiles = saved?.data.some((file) => 'sha256' in file);
    const now = await (hasWholeFiles
      ? complete(await hashFiles(paths, access))
      : (identity ??= compute()));
    if (saved === undefined || isDeepStrictEqual(saved.data, now.data)) return now;
    // The state may be of a release that also hashed files that are not read.
    for (const scope of hasWholeFiles ? (['all'] as const) : (['data', 'all'] as const)) {
      const data = await (hasWholeFiles ? hashFiles : hashAllFiles)(paths, access, scope);
      if (data && isDeepStrictEqual(saved.data, data)) return { ...now, data };
    }
    return now;
  };
}

const formatValue = (value: unknown) => (value === undefined ? 'not given' : JSON.stringify(value));

/** The differences between two records of named values, in words. */
function listChanges(before: object, now: object): readonly Message[] {
  const values = [before, now] as readonly Readonly<Record<string, unknown>>[];
  const names = new Set(values.flatMap((side) => Object.keys(side)));
  return [...names].flatMap((name) => {
    const [was, is] = values.map((side) => side[name]);
    if (isDeepStrictEqual(was, is)) return [];
    const nested = [was, is].every((side) => typeof side === 'object' && !Array.isArray(side));
    if (nested) return listChanges(was ?? {}, is ?? {});
    return [msg`--${kebabCase(name)} was ${formatValue(was)} and is now ${formatValue(is)}`];
  });
}

/**
 * Normalises a job for comparison. Options that are newer than the state get their defaults. Programs and files named
 * by options are compared by content, or by name if a state has no hash for them.
 */
function normalizeJob({ job }: Identity, isHashed: (option: string) => boolean): Identity['job'] {
  const specs = catalogue.find(({ name }) => name === job['model'])?.options ?? [];
  const model = isProgramPath(String(job['model'])) ? 'program' : job['model'];
  const options = {
    ...toStoredOptions(String(model), listDefaults(specs)),
    // Earlier releases recorded the secrets of a program's URLs.
    ...((model === 'program'
      ? redactStrings(job['options'] ?? {})
      : job['options']) as ModelOptions),
  };
  const normalized = {
    ...job,
    // Earlier releases recorded `alike`, whose effect, `standardize`, is in `options`.
    alike: undefined,
    // Earlier releases recorded --memory.
    memory: undefined,
    model,
    options,
  } as unknown as TrainJob;
  const upgraded = upgradeJob(normalized);
  // Searched options are compared by their space. `train()` also used to list searched run options here.
  const fixed = Object.entries(upgraded.options).filter(([name]) => !upgraded.search?.space[name]);
  return mapJobPaths({ ...upgraded, options: Object.fromEntries(fixed) }, (path, option = '') =>
    isHashed(option) ? '' : basename(path),
  );
}

/**
 * The options that had default values. A resumed training keeps these values, even if this release has other defaults.
 * States of 0.1.0 and of programs do not say which options were given. For them only the defaults that have become
 * rules are kept.
 */
export function extractDefaults({ job, given }: Identity): Readonly<Record<string, unknown>> {
  // The stored default of lda's window is only the least that its rule chooses.
  const options = Object.entries(forgetStoredCode(job['options'] ?? {})).filter(
    ([name]) => job['model'] !== 'lda' || name !== 'window',
  );
  const isOld = (name: string, value: unknown) =>
    name === 'standardize' ||
    (job['model'] === 'lda' && name === 'optimize-interval') ||
    (job['model'] === 'sparse-coding' && name === 'lambda') ||
    (job['model'] === 'boosting' &&
      (name === 'lambda' || (name === 'loss' && value === 'squared')));
  // Earlier releases implied this value by other options, too.
  const isImplied = (name: string, value: unknown) => name === 'early-stopping' && value === 'auto';
  const defaults = options.filter(
    ([name, value]) =>
      isImplied(name, value) ||
      (given ? !given.map(camelCase).includes(camelCase(name)) : isOld(name, value)),
  );
  return upgradeOptions(String(job['model']), Object.fromEntries(defaults));
}

/** The files that have a hash on both sides, but not the same. */
const listChangedFiles = (before: Hashes = {}, now: Hashes = {}) =>
  Object.keys(before).filter((name) => name in now && before[name] !== now[name]);

/** Describes the differences; empty if `now` can resume from a state of `before`. */
export function diffIdentities(before: Identity, now: Identity): readonly Message[] {
  const [old = {}, fresh = {}] = [before.named, now.named];
  const isHashed = (option: string) => option in old && option in fresh;
  return [
    ...listChanges(normalizeJob(before, isHashed), normalizeJob(now, isHashed)),
    ...listChangedFiles(old, fresh).map(
      (name) => msg`the file of --${kebabCase(name)} has changed`,
    ),
    ...((before.testSplit ?? now.testSplit) === now.testSplit
      ? []
      : ['the test rows have changed']),
    ...(isDeepStrictEqual(before.data, now.data) ? [] : ['the data has changed']),
    ...(isDeepStrictEqual(before.program, now.program) ? [] : ['the program has changed']),
    ...listChangedFiles(before.imports, now.imports).map(
      (name) => `the program has changed (${name})`,
    ),
  ];
}
