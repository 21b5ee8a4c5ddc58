// Shell patterns, for keys in a bucket and for local paths that no shell has expanded.
import { existsSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { isAddress } from '../../base/files/address.ts';
import { isDataFile } from './part-names.ts';
import { compareText, expandPaths, isFolder, listFolder, toPosixPath } from './paths.ts';

export const WILDCARD = /\*\*\/|\*+|\?|\[[^\]/]{1,255}\]|\{[^{},]*,[^{}]*\}/;

/** Translates a shell pattern to the source of a regular expression. */
export function translateWildcard(pattern: string): string {
  return pattern.replace(new RegExp(`${WILDCARD.source}|[^\\w/]`, 'g'), (token) => {
    if (token === '**/') return '(?:[^/]*/)*';
    if (token.startsWith('*')) return token === '*' ? '[^/]*' : '[^]*';
    if (token === '?') return '[^/]';
    if (token.length === 1) return `\\${token}`;
    if (token.startsWith('[')) return token.replace(/^\[!/, '[^');
    return `(?:${token.slice(1, -1).split(',').map(translateWildcard).join('|')})`;
  });
}

/** Names on Windows ignore case. */
const caseFlag = sep === '/' ? '' : 'i';

async function matchSegments(folder: string, segments: readonly string[]): Promise<string[]> {
  const [segment, ...rest] = segments;
  if (segment === undefined) return [folder];
  if (!(await isFolder(folder))) return [];
  // An existing name stands for itself, as for a folder `app/[tenant]`.
  if (existsSync(join(folder, segment))) return matchSegments(join(folder, segment), rest);
  if (!WILDCARD.test(segment)) return [];
  const isDeep = segment.includes('**');
  const pattern = attempt(
    () =>
      new RegExp(
        `^${translateWildcard(isDeep ? segments.filter(Boolean).join('/') : segment)}$`,
        caseFlag,
      ),
  );
  const entries: readonly { readonly name: string }[] = await (isDeep
    ? expandPaths([folder])
    : listFolder(folder));
  const paths = entries
    .filter(({ name }) => pattern?.test(name))
    .map(({ name }) => join(folder, name));
  return isDeep
    ? paths
    : (await Promise.all(paths.map((path) => matchSegments(path, rest)))).flat();
}

/** An existing path or a URL stands for itself. */
export const isPattern = (path: string) =>
  !isAddress(path) && WILDCARD.test(path) && !existsSync(path);

/** The sorted paths that a pattern matches, with forward slashes. @throws ERR_DATA if it would match a part that is gone */
async function listMatches(path: string): Promise<readonly string[]> {
  if (!isPattern(path)) return [path];
  const pattern = toPosixPath(path);
  const start = pattern.lastIndexOf('/', pattern.search(WILDCARD)) + 1;
  const folder = pattern.slice(0, start) || '.';
  const paths = await matchSegments(folder, pattern.slice(start).split(/\/+/));
  const data = paths.filter((match) => isDataFile({ name: toPosixPath(relative(folder, match)) }));
  const whole = attempt(() => new RegExp(`^${translateWildcard(pattern.slice(start))}$`, caseFlag));
  const { listNamedFiles } = await import('./part-files.ts');
  await listNamedFiles(data, (part) => whole?.test(toPosixPath(relative(folder, part))) === true);
  return (data.length > 0 ? data : paths).map(toPosixPath).sort(compareText);
}

export const formatNoMatch = (pattern: string) => `${pattern}: no file matches this pattern`;

/** The sorted paths that `path` stands for. @throws ERR_DATA for no match */
export async function expandWildcard(path: string): Promise<readonly string[]> {
  const paths = await listMatches(path);
  if (paths.length > 0) return paths;
  throw new SystemError('ERR_DATA', formatNoMatch(path));
}

/** Expands words as a shell does: the alternatives in braces in their order, and a pattern without a match stays. */
export async function expandArguments(words: readonly string[]): Promise<readonly string[]> {
  const lists: (readonly string[])[] = [];
  for (const word of words) {
    const braces = isPattern(word) ? /\{([^{},]*,[^{}]*)\}/.exec(word) : null;
    const matches = await (braces
      ? expandArguments(braces[1]!.split(',').map((text) => word.replace(braces[0], () => text)))
      : listMatches(word));
    lists.push(matches.length > 0 ? matches : [word]);
  }
  return lists.flat();
}
