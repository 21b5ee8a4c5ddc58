// Gives frames their source names, and marks those of the user's code. A bundled file's frames get their location from
// the source map beside it. The installed package has no such maps, but its names are still restored.
import { existsSync, readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Frame } from '../../engine/runtime/meter/thread-profile.ts';
import { anonymous } from './tracks.ts';

/** The local copy of a file of the library: remote hosts may have the package in another folder. */
function findLibraryFile(url: string): URL | undefined {
  const local = new URL(url.slice(url.lastIndexOf('/') + 1), import.meta.url);
  return /\/build\/(dist|test)\/[^/]+$/.test(url) && existsSync(local) ? local : undefined;
}

function readSourceMap(file: URL): SourceMap | undefined {
  try {
    const text = readFileSync(new URL(`${file.href}.map`), 'utf8');
    return new SourceMap(JSON.parse(text) as SourceMapPayload);
  } catch {
    return undefined;
  }
}

/** A frame's source location. Undefined if its line has no mapping; Node.js would return the preceding mapping. */
function mapFrame([name, , line, column]: Frame, map: SourceMap | undefined): Frame | undefined {
  const entry = map?.findEntry(line - 1, column - 1);
  if (!entry || !('originalLine' in entry) || entry.generatedLine !== line - 1) return undefined;
  const { originalSource: source, originalLine, originalColumn } = entry;
  // Code that a bundler has added has no source.
  if (typeof originalLine !== 'number') return undefined;
  return [name, source.replace(/^(\.\.\/)+/, ''), originalLine + 1, originalColumn + 1];
}

/**
 * The source name of a function of the library. Where names collide, esbuild numbers them: `push`, `push2`, `push3`.
 * The library's own names end in digits only for widths, formats and versions.
 */
export const restoreLibraryName = (name: string): string =>
  name.replace(/(16|32|64|96|256|^u8|Utf8|Bzip2|Format\d|[A-Z]\d$)?\d*$/, '$1');

/** The source name of a function in a user's bundle, whose map lists the names that were numbered. */
function restoreMappedName(name: string, map: SourceMap | undefined): string {
  const stem = name.replace(/\d+$/, '');
  return map?.payload.names?.includes(stem) ? stem : name;
}

/** Names an anonymous function after its file and line. */
function nameAnonymous([name, file, line, column]: Frame): Frame {
  if (name !== '') return [name, file, line, column];
  const short = file.slice(file.lastIndexOf('/') + 1);
  return [`function at ${short}:${line}`, file, line, column];
}

function createFileResolver(url: string, folder: string): (frame: Frame) => Frame {
  const library = findLibraryFile(url);
  const file = library ?? new URL(url);
  const [map, path] = [readSourceMap(file), relative(folder, fileURLToPath(file))];
  return ([bundledName, , line, column]) => {
    const name = library ? restoreLibraryName(bundledName) : restoreMappedName(bundledName, map);
    const mapped = mapFrame([name, path, line, column], map);
    // A line of the library's bundle tells the user nothing.
    if (library) return mapped ? nameAnonymous(mapped) : [name || anonymous, path, line, column];
    const [sourceName, source, sourceLine, sourceColumn] = nameAnonymous(
      mapped ?? [name, path, line, column],
    );
    return [sourceName, source, sourceLine, sourceColumn, true];
  };
}

/** Finds the source of frames; `folder`: base of relative paths. */
export function createFrameResolver(folder: string): (frame: Frame) => Frame {
  const resolvers = new Map<string, (frame: Frame) => Frame>();
  return (frame) => {
    const [, url] = frame;
    if (!url.startsWith('file://')) return nameAnonymous(frame);
    if (!resolvers.has(url)) resolvers.set(url, createFileResolver(url, folder));
    return resolvers.get(url)!(frame);
  };
}
