// Expands the wildcards in the inputs of a job. The shells of Windows leave that to the program, and so does a caller of
// `train`. Outputs are never expanded.
import { SystemError } from '../../base/errors.ts';
import { formatTruncatedList } from '../../base/lists.ts';
import { expandArguments } from '../../data/data-files.ts';
import type { Job } from '../job.ts';
import { listJobPaths, listModelFiles, mapJobPaths } from './job-files.ts';

/** Fields that name a saved model or a recording. */
const savedInputs = ['modelDirectory', 'warmStart', 'settings', 'from', 'directory'];

/** @throws ERR_CONFIG unless `matches` is one path */
function requireOneMatch(pattern: string, matches: readonly string[]): string {
  if (matches.length === 1) return matches[0]!;
  const rule = `${pattern} must match one path, got ${formatTruncatedList(matches)}`;
  throw new SystemError('ERR_CONFIG', `${rule}\nname one of them`);
}

/** The path that an argument for one input stands for. @throws ERR_CONFIG if it has several matches */
export const expandOneArgument = async (word: string) =>
  requireOneMatch(word, await expandArguments([word]));

/** @throws ERR_CONFIG if a pattern has several matches where one path is expected */
export async function expandJobWildcards<J extends Job>(job: J): Promise<J> {
  if (job.command === 'simulate') return { ...job, train: await expandJobWildcards(job.train) };
  const saved = savedInputs.flatMap((field) => {
    const path: unknown = Reflect.get(job, field);
    return typeof path === 'string' ? [[field, path] as const] : [];
  });
  const matches = new Map<string, readonly string[]>();
  for (const path of [
    ...listJobPaths(job),
    ...listModelFiles(job),
    ...saved.map(([, path]) => path),
  ])
    matches.set(path, await expandArguments([path]));
  const expandOne = (path: string) => requireOneMatch(path, matches.get(path)!);
  const expanded = mapJobPaths(job, expandOne, (paths) =>
    paths.flatMap((path) => matches.get(path)!),
  );
  const modelFiles = listModelFiles(job);
  const expandOption = ([name, value]: [string, unknown]) =>
    [
      name,
      typeof value === 'string' && modelFiles.includes(value) ? expandOne(value) : value,
    ] as const;
  return {
    ...expanded,
    ...Object.fromEntries(saved.map(([field, path]) => [field, expandOne(path)])),
    ...('options' in expanded && {
      options: Object.fromEntries(Object.entries(expanded.options).map(expandOption)),
    }),
  };
}
