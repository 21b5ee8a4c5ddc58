// The guard of all outputs. Before a command does any work, it finds the files that the outputs would replace, and
// refuses if one of them is an input, a model, a file of another kind, or one of the user's that was not named as the
// output. Local files are compared by inode, so links and redirections hide nothing. Which other files a folder of results
// may hold is decided by its writer.
import { fstatSync, type BigIntStats } from 'node:fs';
import { readdir, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join, posix, resolve, sep } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { isAddress, isS3, redactAddress, type RemoteFiles } from '../../base/files/address.ts';
import { isOwnResult } from '../../base/files/own-signatures.ts';
import { isProgramPath } from '../../base/program-path.ts';
import { hasModelName, identifyModelFile } from '../../models/store/model-signatures.ts';
import { groupJobPaths } from '../read/job-files.ts';
import type { Job } from '../job.ts';
import {
  listJobOutputs,
  namesByFolder,
  stdoutPath,
  type FileUse,
  type Output,
} from './own-files.ts';

export type FileUses = { readonly inputs: readonly FileUse[]; readonly outputs: readonly Output[] };

type WithPath<T> = T & { readonly path: string };

/** An existing file that an output would replace. `path` has no links. */
type Replaced = {
  readonly path: string;
  readonly stats: BigIntStats;
  readonly output: WithPath<Output>;
};

const hasPath = <T extends FileUse>(use: T): use is WithPath<T> => typeof use.path === 'string';

function refuse(
  { option, path }: WithPath<Output>,
  problem: Message,
  remedy = 'choose another name',
): never {
  throw new SystemError('ERR_CONFIG', msg`${option} ${redactAddress(path)} ${problem}\n${remedy}`);
}

const refuseModel = (output: WithPath<Output>) =>
  refuse(output, 'would overwrite a model', 'choose another name, or remove that file first');

const statStream = (file: number) => attempt(() => fstatSync(file, { bigint: true }));

const statPath = async (path: string) =>
  path === stdoutPath ? statStream(1) : await stat(path, { bigint: true }).catch(() => undefined);

/** An absolute path without links, with forward slashes. Its last steps need not exist. */
async function locate(path: string): Promise<string> {
  if (isAddress(path))
    return posix.normalize(`${redactAddress(path).replace(/^s3/i, 's3')}/`).slice(0, -1);
  const real = await realpath(path).catch(async () =>
    dirname(path) === path ? resolve(path) : join(await locate(dirname(path)), basename(path)),
  );
  return real.replaceAll(sep, '/');
}

/** The path itself, or the entries of its kind if it is such a folder. */
async function listEntries({ path, folder }: WithPath<FileUse>): Promise<readonly string[]> {
  const names = folder && (await readdir(path).catch(() => undefined));
  if (folder === undefined || names === undefined) return [path];
  return names.filter((name) => namesByFolder[folder].test(name)).map((name) => join(path, name));
}

type Walk = { readonly mayMatch: (name: string) => boolean; readonly visited: Set<string> };

/** The nonempty regular files at or below a path. In folders, only links and the names of `mayMatch` are examined. */
async function* walk(path: string, how: Walk): AsyncGenerator<Omit<Replaced, 'output'>> {
  const stats = path === '-' ? statStream(0) : await statPath(path);
  if (stats?.isFile() && stats.size > 0) yield { path, stats };
  if (!stats?.isDirectory() || how.visited.size === how.visited.add(await locate(path)).size)
    return;
  for (const entry of await readdir(path, { withFileTypes: true }).catch(() => []))
    if (!entry.isFile() || how.mayMatch(entry.name)) yield* walk(join(path, entry.name), how);
}

async function listReplaced(output: WithPath<Output>): Promise<Replaced[]> {
  const files: Replaced[] = [];
  // No file replaces a folder.
  const own = await statPath(output.path);
  if (output.folder === undefined && !own?.isFile()) return files;
  if (output.path === stdoutPath)
    return own?.size ? [{ path: await locate(stdoutPath), stats: own, output }] : files;
  for (const entry of await listEntries(output)) {
    for await (const { path, stats } of walk(await locate(entry), {
      mayMatch: () => true,
      visited: new Set(),
    }))
      files.push({ path: await locate(path), stats, output });
  }
  return files;
}

/** Hard links do not count for the entries of a folder, which are replaced by renaming: snapshots are made of them. */
async function isSameFile(file: Omit<Replaced, 'output'>, { path, stats, output }: Replaced) {
  if (file.stats.dev !== stats.dev) return false;
  // Some network file systems have no inodes.
  const isCertain = stats.ino !== 0n && (output.folder === undefined || stats.nlink === 1n);
  return isCertain || (await locate(file.path)) === path;
}

/** @throws ERR_CONFIG */
async function protectInputs(inputs: readonly WithPath<FileUse>[], replaced: readonly Replaced[]) {
  const names = new Set(replaced.map(({ path }) => basename(path).toLowerCase()));
  // Only Linux tells the name of the file behind standard output.
  const hasOtherNames = replaced.some(
    ({ stats, output }) => stats.nlink > 1 || output.path === stdoutPath,
  );
  const mayMatch = (name: string) => hasOtherNames || names.has(name.toLowerCase());
  const isRead = async (input: WithPath<FileUse>, path: string, { output }: Replaced) => {
    // A warm start may update its model.
    if (input.folder === 'model' && output.folder === 'model' && path !== input.path)
      return (await locate(input.path)) !== (await locate(output.path));
    if (input.folder !== undefined || path === input.path) return true;
    // Earlier results are not data, even if their folder lies in that of the data.
    if (output.folder && !['parts', 'profile'].includes(output.folder)) return false;
    return (await import('../../data/data-files.ts')).isReadFromFolder(input.path, path);
  };
  for (const input of inputs) {
    for (const entry of await listEntries(input)) {
      for await (const file of walk(entry, { mayMatch, visited: new Set() })) {
        for (const old of replaced.filter(({ stats }) => stats.ino === file.stats.ino)) {
          if (!(await isSameFile(file, old)) || !(await isRead(input, file.path, old))) continue;
          refuse(
            old.output,
            `would overwrite the input ${file.path === '-' ? old.path : file.path}`,
          );
        }
      }
    }
  }
}

/** True if the file at `location` is, or would be, one of `use`. */
async function covers(use: WithPath<FileUse>, location: string): Promise<boolean> {
  const root = await locate(use.path);
  if (use.folder === undefined || !location.startsWith(`${root}/`)) return location === root;
  return namesByFolder[use.folder].test(location.slice(root.length + 1).split('/')[0]!);
}

/** Compares by name what has no inode: objects in a bucket, and files that do not exist yet. @throws ERR_CONFIG */
async function checkNames(output: WithPath<Output>, uses: FileUses): Promise<void> {
  const location = await locate(output.path);
  const isRemote = isAddress(output.path);
  for (const input of isRemote || output.folder === 'parts' ? uses.inputs.filter(hasPath) : []) {
    const [own, other] = [`${location}/`, `${await locate(input.path)}/`];
    const name = redactAddress(input.path);
    // Such a job would read its own output when it is run again.
    if (
      output.folder === 'parts' &&
      !input.folder &&
      (own.startsWith(other) || other.startsWith(own))
    )
      refuse(output, `overlaps the input ${name}`, 'choose a separate folder');
    const isReplaced = input.folder
      ? !output.folder && (await covers(input, location))
      : await covers(output, other.slice(0, -1));
    if (isReplaced) refuse(output, `would overwrite the input ${name}`);
  }
  if (output.folder !== undefined || (await statPath(output.path))?.isFile() === false) return;
  for (const other of uses.outputs.filter(hasPath)) {
    if (other !== output && (await covers(other, location)))
      refuse(output, msg`would overwrite the result of ${other.option}`);
  }
  if (!isS3(output.path) || !hasModelName(output.path)) return;
  const { hasFile } = await import('../../data/remote/folder.ts');
  if (await hasFile(dirname(output.path), basename(output.path))) refuseModel(output);
}

/** The name of a page or an export is easily typed where the user means an input. @throws ERR_CONFIG */
function protectOtherKinds({ path, output }: Replaced): void {
  if (output.folder !== undefined) return;
  const model = identifyModelFile(path);
  if (model === 'model' || (model === 'export' && output.kind !== 'export')) refuseModel(output);
  const remedy = 'choose another name, or remove that file first';
  if (output.kind === 'export' && model === undefined)
    refuse(output, 'would overwrite a file that is not an exported model', remedy);
  if (output.kind === 'page' && !/\.html?$/i.test(path) && !isOwnResult(path))
    refuse(output, 'would overwrite a file that is not a page', 'name an .html file to write');
}

/** The user names the folder of a profile, but not its files. @throws ERR_CONFIG */
async function protectForeignFiles(output: WithPath<Output>): Promise<void> {
  if (output.isDefault !== true && output.folder !== 'profile') return;
  for (const path of await listEntries(output)) {
    const stats = await statPath(path);
    if (stats === undefined || (output.folder !== undefined && path === output.path)) continue;
    if (stats.isDirectory() && /^host-\d+$/.test(basename(path)))
      await protectForeignFiles({ ...output, path });
    else if (!stats.isFile() || !isOwnResult(path)) {
      const problem = `would overwrite ${output.folder ? `${path}, which` : 'a file that'} is not from Perpetuum`;
      refuse(output, problem, 'choose another name, or move that file');
    }
  }
}

/** @throws ERR_CONFIG if an output would replace an input, a model, another output, a file of another kind, or one that it does not name */
export async function guardOutputs(uses: FileUses): Promise<void> {
  const isLocal = ({ path }: WithPath<FileUse>) => !isAddress(path);
  const outputs = uses.outputs.filter(hasPath);
  for (const output of outputs) await checkNames(output, uses);
  const replaced = (await Promise.all(outputs.filter(isLocal).map(listReplaced))).flat();
  const inputs = uses.inputs.filter(hasPath).filter(isLocal);
  if (replaced.length > 0) await protectInputs(inputs, replaced);
  replaced.forEach(protectOtherKinds);
  for (const output of outputs.filter(isLocal)) await protectForeignFiles(output);
}

function listJobInputs(job: Job): readonly FileUse[] {
  if (job.command === 'simulate') return listJobInputs(job.train);
  if (job.command === 'convert') return [{ path: job.from, folder: 'model' }];
  const isTraining = job.command === 'train';
  return [
    ...groupJobPaths(job)
      .flat()
      .map((path) => ({ path })),
    { path: isTraining && isProgramPath(job.model) ? job.model : undefined },
    { path: 'program' in job ? job.program : undefined },
    { path: isTraining ? job.warmStart : undefined, folder: 'model' },
    { path: isTraining ? job.settings : undefined, folder: 'model' },
    { path: 'modelDirectory' in job ? job.modelDirectory : undefined, folder: 'model' },
  ];
}

/** Guards a job where it runs. `remote` has the files that its prefixes and wildcards match. @throws ERR_CONFIG */
export function guardJob(job: Job, remote?: RemoteFiles): Promise<void> {
  const matches = [...(remote?.keys() ?? [])].map((path) => ({ path }));
  return guardOutputs({
    inputs: [...listJobInputs(job), ...matches],
    outputs: listJobOutputs(job),
  });
}

/** Guards a job where it is started, together with the files of its monitor. That machine may lack access to buckets. */
export function guardMonitoredJob(job: Job, monitor: FileUses): Promise<void> {
  const outputs = listJobOutputs(job).filter(({ path = '' }) => !isAddress(path));
  return guardOutputs({
    inputs: [...listJobInputs(job), ...monitor.inputs],
    outputs: [...outputs, ...monitor.outputs],
  });
}
