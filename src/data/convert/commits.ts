// Selects the parts that their writer has committed, and finds unfinished folders. The same rules hold on disk
// (part-files.ts) and in buckets (remote/parts.ts), for folders and for the matches of a wildcard.
//
//   _committed_ID, _spark_metadata   commit logs: see commit-logs.ts
//   _temporary/ and the like         the staging folder of a Hadoop, Spark, Hive or Beam job that has not ended
//   _started-perpetuum-ID            predict and recommend, until they write _SUCCESS
//   _committed_perpetuum             their commit log, while they replace an earlier result
import { basename, dirname } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { formatTruncatedList, mapConcurrently } from '../../base/lists.ts';
import { readJobCommits, readStreamCommits, type Folder, type Store } from './commit-logs.ts';
import { describeLeftovers, findFinalName, isIncompleteCopy, isLeftover } from './leftovers.ts';
import { isOwnPart, isPartFolder, isStaged, toStem } from './part-names.ts';

const OWN_LOG = '_committed_perpetuum';

/** True if a folder of predictions has a complete result. */
const hasOwnResult = (names: ReadonlySet<string>) => names.has('_SUCCESS') || names.has(OWN_LOG);

/** Why a folder is unfinished, if its names show that. */
function explainUnfinished({ names }: Folder): string | undefined {
  for (const name of names) {
    if (isStaged(name)) return `a job is still writing to ${name}, or has failed`;
    if (isOwnPart(name) && !hasOwnResult(names)) return 'it has predictions, but no _SUCCESS';
  }
  return undefined;
}

/** A folder and its ancestors, up to the root of its table. */
const listTableFolders = (folder: string): readonly string[] =>
  isPartFolder(folder) ? [folder, ...listTableFolders(dirname(folder))] : [folder];

async function examineFolder(path: string, store: Store) {
  const listed = await store.list(path);
  const refusal = 'refusal' in listed ? listed.refusal : undefined;
  const folder = { path, names: new Set('refusal' in listed ? [] : listed) };
  const jobs = await readJobCommits(folder, store);
  return { ...folder, refusal, jobs, stream: await readStreamCommits(folder, store) };
}

type Examined = Awaited<ReturnType<typeof examineFolder>>;

/** Examines `paths`, and all partitions below `root`: one may have markers, but no part yet. */
async function examineFolders(paths: readonly string[], store: Store, root: string | undefined) {
  const folders = new Map<string, Examined>();
  const examine = async (wanted: readonly string[]) => {
    const fresh = [...new Set(wanted)].filter((path) => !folders.has(path));
    const examined = await mapConcurrently(fresh, limits.concurrentFiles, (path) =>
      examineFolder(path, store),
    );
    for (const folder of examined) folders.set(folder.path, folder);
  };
  await examine(paths);
  const listPartitions = (path: string) =>
    [...folders.get(path)!.names]
      // A bucket may have an object with the name of its folder.
      .filter((name) => name !== '')
      .map((name) => (path === '.' ? name : `${path.replace(/[/\\]$/, '')}/${name}`))
      .filter(isPartFolder);
  for (let level = root ? [root] : []; level.length > 0; await examine(level))
    level = level.flatMap(listPartitions);
  return folders;
}

/** The folder that was named, or a test of the paths that a wildcard asks for. Undefined for files that were named. */
type Request = string | ((path: string) => boolean) | undefined;

/** Rows that a folder is known to lack: `names` are their parts, or the staging folder that has them. */
type Loss = { readonly path: string; readonly names: readonly string[]; readonly reason: string };

/** `stems`: those of the table's parts. */
function listLosses(
  folders: ReadonlyMap<string, Examined>,
  stems: ReadonlySet<string>,
  request: Request,
): Loss[] {
  const everyName = new Set([...folders.values()].flatMap(({ names }) => [...names]));
  const isFinished = (path: string) =>
    listTableFolders(path).some((folder) => {
      const { names, stream } = folders.get(folder) ?? {};
      return stream ?? [...(names ?? [])].some((name) => /^_(SUCCESS$|committed_)/.test(name));
    });
  return [...folders.values()].flatMap(({ path, names, jobs, stream }) => {
    const all = [...names];
    // A stream's log also covers its partitions, which are all known only below the named folder.
    const isWhole = path === request || (typeof request === 'function' && !all.some(isPartFolder));
    const streamed = (isWhole && stream?.live) || [];
    const lost = [
      ...jobs.live.filter((name) => !names.has(name)),
      ...streamed.filter((name) => !everyName.has(name)),
    ];
    const isPart = (name: string) => stems.size === 0 || stems.has(toStem({ name }));
    const copies = all.filter(
      (name) =>
        isIncompleteCopy(name) && !names.has(findFinalName(name)!) && isPart(findFinalName(name)!),
    );
    // Hadoop moves the parts out of this folder one by one, and then writes _SUCCESS.
    const staged = names.has('_temporary') && !isFinished(path) ? ['_temporary'] : [];
    return [
      { path, names: lost, reason: `committed parts are missing: ${formatTruncatedList(lost)}` },
      {
        path,
        names: copies.map((name) => findFinalName(name)!),
        reason: `${copies[0]} is an incomplete part`,
      },
      { path, names: staged, reason: 'it has _temporary, but no _SUCCESS' },
    ].filter((loss) => loss.names.length > 0);
  });
}

const describeLoss = ({ path, reason }: Loss) => `${path} is unfinished: ${reason}`;

/** @throws ERR_DATA if the request includes rows that are known to be missing */
function requireAllRows(losses: readonly Loss[], request: Request): void {
  const loss = losses.find(({ path, names }) =>
    typeof request === 'function' ? names.some((name) => request(`${path}/${name}`)) : request,
  );
  if (loss === undefined) return;
  const remedy =
    'wait for the job or the copy that writes it, or repeat that; to read the other parts, name them';
  throw new SystemError('ERR_DATA', `${describeLoss(loss)}\n${remedy}`);
}

/** Says why the first unfinished folder is unfinished. */
function findProblem(folders: Iterable<Examined>) {
  for (const folder of folders) {
    const { path, jobs, stream } = folder;
    const reason = jobs.unfinished ?? stream?.unfinished ?? explainUnfinished(folder);
    if (reason !== undefined) return `${path} is unfinished: ${reason}`;
  }
  return undefined;
}

/** True if a run of ours has no result yet, or has committed one after the files in `listed` were found. */
const isOwnRun = ({ names, jobs }: Examined, listed: ReadonlySet<string>) =>
  hasOwnResult(names)
    ? names.has(OWN_LOG) && !jobs.live.every((name) => listed.has(name))
    : [...names].some((name) => name.startsWith('_started-perpetuum-'));

/**
 * Drops the leftovers and the uncommitted parts among `candidates`. Unless a folder was named, a list of nothing but
 * such files is kept, since it was asked for.
 * @throws ERR_DATA if a commit log cannot be read; if a requested part is gone or incomplete; if the named folder has no
 *   finished part, or is the output of a run of ours that has not ended
 */
export async function selectCommitted<F extends { readonly path: string }>(
  candidates: readonly F[],
  store: Store,
  request?: Request,
): Promise<{ readonly files: readonly F[]; readonly warning: string | undefined }> {
  const root = typeof request === 'string' ? request : undefined;
  const isTemporary = ({ path }: F) => isLeftover(path) || (root === undefined && isStaged(path));
  const temporary = new Set(candidates.filter(isTemporary));
  const whole = candidates.filter((file) => !temporary.has(file));
  const stems = new Set(whole.map(({ path }) => toStem({ name: path })));
  const parents = new Set([
    ...(root ? [root] : []),
    ...candidates.map(({ path }) => dirname(path)),
  ]);
  const folders = await examineFolders([...parents].flatMap(listTableFolders), store, root);
  const isUncommitted = ({ path }: F) =>
    listTableFolders(dirname(path)).some((folder) => {
      const { jobs, stream } = folders.get(folder)!;
      return jobs.excludes(basename(path)) || stream?.excludes(basename(path));
    });
  const uncommitted = new Set(whole.filter(isUncommitted));
  const files = whole.filter((file) => !uncommitted.has(file));
  const losses = listLosses(folders, stems, request);
  requireAllRows(losses, request);
  const problem = losses.map(describeLoss)[0] ?? findProblem(folders.values());
  const isAbandoned = files.length === 0 && (problem !== undefined || candidates.length > 0);
  const listed = new Set(files.map(({ path }) => basename(path)));
  const isRunning = [...folders.values()].some((folder) => isOwnRun(folder, listed));
  if (root !== undefined && (isAbandoned || isRunning)) {
    const rule = problem ?? `${root} is unfinished: it has no committed part`;
    throw new SystemError(
      'ERR_DATA',
      `${rule}\nwait for the job that writes it, or run that job again`,
    );
  }
  // Permissions may end at the folder of the parts, so a refusal further up is normal.
  const hidden = [...parents].map((path) => folders.get(path)!).find(({ refusal }) => refusal);
  const listPaths = (skipped: ReadonlySet<F>) => [...skipped].map(({ path }) => path);
  const isKept = files.length === 0;
  const lines = [
    problem && `${problem}; rows may be missing`,
    hidden && `${hidden.path} cannot be searched for a commit log: ${hidden.refusal}`,
    !isKept && temporary.size > 0 && describeLeftovers(listPaths(temporary)),
    uncommitted.size > 0 &&
      `${isKept ? 'reading only' : 'skipping'} uncommitted or replaced parts: ${formatTruncatedList(listPaths(uncommitted))}`,
  ];
  return {
    files: isKept ? candidates : files,
    warning: lines.filter(Boolean).join('\n') || undefined,
  };
}
