// Shell patterns, for keys in a bucket and for local paths that no shell has expanded.
import { existsSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { isAddress } from '../../base/files/address.ts';
import { isDataFile } from './part-names.ts';
import { compareText, expandPaths, isFolder, listFolder } from './paths.ts';

export const WILDCARD = /\*\*\/|\*+|\?|\[[^\]/]+\]|\{[^{}]*,[^{}]*\}/;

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

async function matchSegments(folder: string, segments: readonly string[]): Promise<string[]> {
  const [segment, ...rest] = segments;
  if (segment === undefined) return [folder];
  if (!(await isFolder(folder))) return [];
  const isDeep = segment.includes('**');
  const pattern = attempt(
    () => new RegExp(`^${translateWildcard(isDeep ? segments.join('/') : segment)}$`),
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

/** The sorted paths that a pattern matches. An existing path or a URL stands for itself. @throws ERR_DATA for no match */
export async function expandWildcard(path: string): Promise<readonly string[]> {
  if (isAddress(path) || !WILDCARD.test(path) || existsSync(path)) return [path];
  const pattern = path.replaceAll(sep, '/');
  const start = pattern.lastIndexOf('/', pattern.search(WILDCARD)) + 1;
  const folder = pattern.slice(0, start) || '.';
  const paths = await matchSegments(folder, pattern.slice(start).split('/').filter(Boolean));
  const data = paths.filter((match) =>
    isDataFile({ name: relative(folder, match).replaceAll(sep, '/') }),
  );
  if (paths.length > 0) return (data.length > 0 ? data : paths).sort(compareText);
  throw new SystemError('ERR_DATA', `${path}: no file matches this pattern`);
}
