// What a reader finds in an output, by its documented layout and without the code under test.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../src/base/attempt.ts';
import type { RouteOutput } from './output-routes.ts';

export const broken = 'broken';

export const hashFile = (path: string) =>
  createHash('sha256').update(readFileSync(path)).digest('hex');

/** The path itself, and all files and folders below it. */
export function listTree(path: string): readonly string[] {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (!stats?.isDirectory()) return stats ? [path] : [];
  return [path, ...readdirSync(path).flatMap((name) => listTree(join(path, name)))];
}

/** The visible entries of a folder. Once its card has left, those that wait in the staging folder count instead. */
function locateEntries(folder: string): ReadonlyMap<string, string> {
  const names = readdirSync(folder);
  const staging = names.find((name) => name.endsWith('.partial'));
  const card = staging?.replace(/^\.|\.partial$/g, '').replace(/^pipeline$/, '$&.json') ?? '';
  const isSwapping = staging && !names.includes(card) && existsSync(join(folder, staging, card));
  const places = [folder, ...(isSwapping ? [join(folder, staging)] : [])];
  const entries = places.flatMap((place) =>
    readdirSync(place).map((name) => [name, join(place, name)] as const),
  );
  return new Map(entries.filter(([name]) => !/^\.|^old-|\.lock$|\.new-|^unfinished$/.test(name)));
}

function describeModel(folder: string): string {
  const card = join(folder, 'model.json');
  const { modelHash } = JSON.parse(readFileSync(card, 'utf8')) as { modelHash: string };
  const names = [`weights-${modelHash.slice(0, 16)}.safetensors`, 'weights.safetensors'];
  const weights = names.map((name) => join(folder, name)).find((path) => existsSync(path));
  if (hashFile(weights!) !== modelHash) throw new Error(broken);
  return hashFile(card);
}

function describeParts(folder: string): string {
  const names = readdirSync(folder);
  const readLog = () => JSON.parse(readFileSync(join(folder, '_committed_perpetuum'), 'utf8'));
  const parts: string[] = names.includes('_SUCCESS')
    ? names.filter((name) => name.startsWith('part-'))
    : readLog().added;
  return parts.map((name) => `${name} ${hashFile(join(folder, name))}`).join();
}

function describeEntries(folder: string): string {
  const describeEntry = (path: string) => {
    if (!statSync(path).isDirectory()) return hashFile(path);
    return existsSync(join(path, 'model.json')) ? describeModel(path) : describeEntries(path);
  };
  const entries = [...locateEntries(folder)].sort(([a], [b]) => a.localeCompare(b));
  return entries.map(([name, path]) => `${name} ${describeEntry(path)}`).join();
}

const readers: Readonly<Record<RouteOutput['kind'], (path: string) => string>> = {
  file: hashFile,
  model: describeModel,
  parts: describeParts,
  pipeline: describeEntries,
  profile: describeEntries,
  record: describeEntries,
  project: describeEntries,
  // These grow, and replace no result.
  log: () => '',
  checkpoint: () => '',
};

/** A text that changes with the result in `output`; `broken` if there is no whole one. */
export const describeOutput = ({ path, kind }: RouteOutput): string =>
  attempt(() => readers[kind](path)) ?? broken;
