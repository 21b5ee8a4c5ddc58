// Selects the parts that their writer has committed, and finds unfinished folders. The same rules hold on disk
// (part-files.ts) and in buckets (remote/parts.ts), for folders and for the matches of a wildcard.
//
//   _started_ID, _committed_ID   Databricks: the commit lists the parts that the job ID added and removed
//   _spark_metadata/N            Spark's streaming sink: the parts of batch N; N.compact has those of 0…N
//   _temporary/ and the like     the staging folder of a Hadoop, Spark or Hive job that has not ended
//   _started-perpetuum-ID        predict and recommend, until they write _SUCCESS
import { basename, dirname } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { formatTruncatedList, mapConcurrently } from '../../base/lists.ts';
import { describeLeftovers, findFinalName, isLeftover } from './leftovers.ts';
import { isOwnPart, isPartFolder, toStem } from './part-names.ts';

/** A disk or a bucket. What cannot be read is empty. */
export type Store = {
  /** The names of a folder's entries, including hidden ones. */
  list(folder: string): Promise<readonly string[]>;
  read(path: string): Promise<string>;
};

type Folder = { readonly path: string; readonly names: ReadonlySet<string> };

/** `lost`: committed parts that are not there. */
type CommitLog = { readonly excludes: (name: string) => boolean; readonly lost: readonly string[] };

const STAGING = /(^|[/\\])(_temporary|__magic|\.(spark|hive)-staging[^/\\]*)($|[/\\])/;

const parseObject = (text: string) =>
  (attempt(() => JSON.parse(text) as unknown) ?? {}) as Readonly<Record<string, unknown>>;

const toNames = (list: unknown) => (Array.isArray(list) ? list.map(String) : undefined);

async function readJobCommits({ path, names }: Folder, store: Store): Promise<CommitLog> {
  const markers = [...names].filter((name) => name.startsWith('_committed_'));
  const commits = await mapConcurrently(markers, limits.concurrentFiles, async (name) =>
    parseObject(await store.read(`${path}/${name}`)),
  );
  const listing = new Set(markers.filter((_, i) => toNames(commits[i]!['added'])));
  const collect = (key: string) => new Set(commits.flatMap((commit) => toNames(commit[key]) ?? []));
  const [added, removed] = [collect('added'), collect('removed')];
  return {
    excludes(name) {
      const id = /-tid-(\d+)-/.exec(name)?.[1];
      if (removed.has(name)) return true;
      if (listing.has(`_committed_${id}`)) return !added.has(name);
      return names.has(`_started_${id}`) && !names.has(`_committed_${id}`);
    },
    lost: [...added].filter((name) => !removed.has(name) && !names.has(name)),
  };
}

/** The log has the paths that the writer saw, so only the names are compared. They contain a UUID. */
async function readStreamCommits(
  { path, names }: Folder,
  store: Store,
): Promise<CommitLog['excludes']> {
  const log = `${path}/_spark_metadata`;
  const batches = (names.has('_spark_metadata') ? await store.list(log) : [])
    .filter((name) => /^\d+(\.compact)?$/.test(name))
    .sort((a, b) => parseInt(a, 10) - parseInt(b, 10));
  const first = Math.max(
    0,
    batches.findLastIndex((name) => name.endsWith('.compact')),
  );
  const texts = await mapConcurrently(batches.slice(first), limits.concurrentFiles, (name) =>
    store.read(`${log}/${name}`),
  );
  const entries = texts.flatMap((text) => text.split('\n').slice(1)).map(parseObject);
  const live = new Map<string, boolean>();
  for (const { path: part, action } of entries)
    if (typeof part === 'string') live.set(basename(part), action !== 'delete');
  const isKnown = live.size > 0 && texts.every((text) => text.startsWith('v1'));
  return (name) => isKnown && live.get(name) !== true;
}

/** Why a folder is unfinished, if its names show that. `stems`: those of the table's parts. */
function explainUnfinished({ names }: Folder, stems: ReadonlySet<string>): string | undefined {
  for (const name of names) {
    if (STAGING.test(name)) return `a job is still writing to ${name}, or has failed`;
    if (name.startsWith('_started_') && !names.has(name.replace('started', 'committed')))
      return `${name} has no commit`;
    if (isOwnPart(name) && !names.has('_SUCCESS')) return 'it has predictions, but no _SUCCESS';
    const final = findFinalName(name);
    const isPart = final !== undefined && (stems.size === 0 || stems.has(toStem({ name: final })));
    if (isPart && !names.has(final)) return `${name} is an incomplete part`;
  }
  return undefined;
}

/** A folder and its ancestors, up to the root of its table. */
const listTableFolders = (folder: string): readonly string[] =>
  isPartFolder(folder) ? [folder, ...listTableFolders(dirname(folder))] : [folder];

async function examineFolder(path: string, store: Store, stems: ReadonlySet<string>) {
  const folder = { path, names: new Set(await store.list(path)) };
  const { excludes, lost } = await readJobCommits(folder, store);
  const isNotLogged = await readStreamCommits(folder, store);
  const reason =
    lost.length > 0
      ? `committed parts are missing: ${formatTruncatedList(lost)}`
      : explainUnfinished(folder, stems);
  return {
    excludes: (name: string) => excludes(name) || isNotLogged(name),
    problem: reason && `${path} is unfinished: ${reason}`,
    isOwnRun:
      !folder.names.has('_SUCCESS') &&
      [...folder.names].some((name) => name.startsWith('_started-perpetuum-')),
  };
}

/**
 * Drops the leftovers and the uncommitted parts among `candidates`. `root`: the folder that was named, if one was.
 * Without it, a list of nothing but such files is kept, since it was asked for.
 * @throws ERR_DATA if `root` has no finished part, or is the output of a run of ours that has not ended
 */
export async function selectCommitted<F extends { readonly path: string }>(
  candidates: readonly F[],
  store: Store,
  root?: string,
): Promise<{ readonly files: readonly F[]; readonly warning: string | undefined }> {
  const isTemporary = ({ path }: F) =>
    isLeftover(path) || (root === undefined && STAGING.test(path));
  const temporary = new Set(candidates.filter(isTemporary));
  const whole = candidates.filter((file) => !temporary.has(file));
  const stems = new Set(whole.map(({ path }) => toStem({ name: path })));
  const parents = new Set([
    ...(root ? [root] : []),
    ...candidates.map(({ path }) => dirname(path)),
  ]);
  const paths = [...new Set([...parents].flatMap(listTableFolders))];
  const examined = await mapConcurrently(paths, limits.concurrentFiles, (path) =>
    examineFolder(path, store, stems),
  );
  const folders = new Map(paths.map((path, i) => [path, examined[i]!]));
  const uncommitted = new Set(
    whole.filter(({ path }) =>
      listTableFolders(dirname(path)).some((folder) =>
        folders.get(folder)!.excludes(basename(path)),
      ),
    ),
  );
  const files = whole.filter((file) => !uncommitted.has(file));
  const problem = examined.find((folder) => folder.problem)?.problem;
  const isAbandoned = files.length === 0 && (problem !== undefined || candidates.length > 0);
  if (root !== undefined && (isAbandoned || examined.some(({ isOwnRun }) => isOwnRun))) {
    const rule = problem ?? `${root} is unfinished: it has no committed part`;
    throw new SystemError(
      'ERR_DATA',
      `${rule}\nwait for the job that writes it, or run that job again`,
    );
  }
  if (files.length === 0) return { files: candidates, warning: problem };
  const listPaths = (skipped: ReadonlySet<F>) => [...skipped].map(({ path }) => path);
  const lines = [
    problem && `${problem}; rows may be missing`,
    temporary.size > 0 && describeLeftovers(listPaths(temporary)),
    uncommitted.size > 0 &&
      `skipping uncommitted or replaced parts: ${formatTruncatedList(listPaths(uncommitted))}`,
  ];
  return { files, warning: lines.filter(Boolean).join('\n') || undefined };
}
