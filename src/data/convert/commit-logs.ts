// Reads the commit logs of a folder, for commits.ts. An empty log commits nothing. One that cannot be read is an error,
// since it may add or remove any part.
//
//   _started_ID, _committed_ID   Databricks: the commit lists the parts that the job ID added and removed
//   _spark_metadata/N            Spark's streaming sink: the parts of batch N; N.compact has those of 0…N
import { basename } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { mapConcurrently } from '../../base/lists.ts';

/** What a disk or a server said instead of answering. */
export type Refusal = { readonly refusal: string };

/** A disk or a bucket. */
export type Store = {
  /** The names of a folder's entries, including hidden ones; none if there is no such folder. */
  list(folder: string): Promise<readonly string[] | Refusal>;
  read(path: string): Promise<string | Refusal>;
};

export type Folder = { readonly path: string; readonly names: ReadonlySet<string> };

export type CommitLog = {
  readonly excludes: (name: string) => boolean;
  /** The names of the parts that must exist. */
  readonly live: readonly string[];
  /** Why the log shows that its writer has not finished. */
  readonly unfinished: string | undefined;
};

const STREAM_LOG = '_spark_metadata';

function logError(path: string, problem: string, remedy: string): SystemError {
  const rule = `${path}: the commit log ${problem}`;
  return new SystemError('ERR_DATA', `${rule}\nonly it says which parts are valid: ${remedy}`);
}

const refusedError = (path: string, { refusal }: Refusal) =>
  logError(path, `cannot be read: ${refusal}`, 'check its permissions');

const damagedError = (path: string, problem: string) =>
  logError(path, problem, 'restore it, or copy the valid parts to another folder');

const malformedError = (path: string, expected: string, text: string) =>
  damagedError(path, `must have ${expected}, got ${JSON.stringify(text.slice(0, 60))}`);

async function readLog(store: Store, path: string): Promise<string> {
  const text = await store.read(path);
  if (typeof text !== 'string') throw refusedError(path, text);
  return text.trim();
}

function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  const value = attempt(() => JSON.parse(text) as unknown);
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? { ...value }
    : undefined;
}

const isNameList = (list: unknown): list is readonly string[] =>
  Array.isArray(list) && list.every((name) => typeof name === 'string');

/** Undefined if the commit is empty. */
function parseJobCommit(path: string, text: string) {
  const commit = text === '' ? {} : parseObject(text);
  if (commit !== undefined && Object.keys(commit).length === 0) return undefined;
  const { added = [], removed = [] } = commit ?? {};
  const hasList = commit !== undefined && ('added' in commit || 'removed' in commit);
  if (hasList && isNameList(added) && isNameList(removed)) return { added, removed };
  throw malformedError(path, 'the JSON lists "added" and "removed"', text);
}

/** @throws ERR_DATA if a commit cannot be read */
export async function readJobCommits({ path, names }: Folder, store: Store): Promise<CommitLog> {
  const markers = [...names].filter((name) => /^_committed_[\w-]+$/.test(name));
  const commits = await mapConcurrently(markers, limits.concurrentFiles, async (name) =>
    parseJobCommit(`${path}/${name}`, await readLog(store, `${path}/${name}`)),
  );
  const collect = (key: 'added' | 'removed') =>
    new Set(commits.flatMap((commit) => commit?.[key] ?? []));
  const [added, removed] = [collect('added'), collect('removed')];
  const empty = markers.find((_, i) => commits[i] === undefined);
  const open = [...names].find(
    (name) => /^_started_[\w-]+$/.test(name) && !names.has(name.replace('started', 'committed')),
  );
  return {
    excludes(name) {
      const id = /-tid-(\d+)-/.exec(name)?.[1];
      const isLogged = names.has(`_started_${id}`) || names.has(`_committed_${id}`);
      return removed.has(name) || (isLogged && !added.has(name));
    },
    live: [...added].filter((name) => !removed.has(name)),
    unfinished: (open && `${open} has no commit`) ?? (empty && `the commit ${empty} is empty`),
  };
}

/** The files of the last compaction and of all later batches, in order. */
function selectBatches(log: string, names: readonly string[]): readonly string[] {
  const toNumber = (name: string) => parseInt(name, 10);
  const all = names
    .filter((name) => /^\d+(\.compact)?$/.test(name))
    .sort((a, b) => toNumber(a) - toNumber(b) || a.length - b.length);
  const compaction = all.findLast((name) => name.endsWith('.compact'));
  const batches = compaction === undefined ? all : all.slice(all.indexOf(compaction));
  const first = toNumber(compaction ?? '0');
  const gap = batches.findIndex((name, i) => toNumber(name) !== first + i);
  if (gap >= 0) throw damagedError(log, `has batch ${batches[gap]}, but no batch ${first + gap}`);
  return batches;
}

/** The log has the paths that the writer saw, so only the names are compared. They contain a UUID. */
function parseBatch(path: string, text: string) {
  const [version = '', ...lines] = text.split(/(?<!\s)\s*\n/);
  if (text !== '' && version !== 'v1') throw malformedError(path, 'the version v1', version);
  return lines.map((line) => {
    const { path: part, action, size } = parseObject(line) ?? {};
    if (typeof part !== 'string') throw malformedError(path, 'a JSON "path" on each line', line);
    return { name: basename(part), isLive: action !== 'delete', isEmpty: size === 0 };
  });
}

/** Undefined if the folder is no streaming sink. @throws ERR_DATA if a batch is missing or cannot be read */
export async function readStreamCommits(
  { path, names }: Folder,
  store: Store,
): Promise<CommitLog | undefined> {
  // EMR marks an empty folder in a bucket with this suffix.
  if (!names.has(STREAM_LOG) && !names.has(`${STREAM_LOG}_$folder$`)) return undefined;
  const log = `${path}/${STREAM_LOG}`;
  const listed = await store.list(log);
  if ('refusal' in listed) throw refusedError(log, listed);
  const batches = selectBatches(log, listed);
  const texts = await mapConcurrently(batches, limits.concurrentFiles, (name) =>
    readLog(store, `${log}/${name}`),
  );
  const entries = texts.flatMap((text, i) => parseBatch(`${log}/${batches[i]}`, text));
  const parts = new Map(entries.map((entry) => [entry.name, entry]));
  const live = [...parts.values()].filter(({ isLive }) => isLive);
  const empty = batches[texts.indexOf('')];
  return {
    excludes: (name) => parts.get(name)?.isLive !== true,
    live: live.filter(({ isEmpty }) => !isEmpty).map(({ name }) => name),
    unfinished:
      live.length === 0
        ? `${STREAM_LOG} commits no part`
        : empty && `the commit ${STREAM_LOG}/${empty} is empty`,
  };
}
