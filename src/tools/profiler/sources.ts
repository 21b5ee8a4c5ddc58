// Maps frames from bundled files to their sources, by the source map beside each file.
import { existsSync, readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Frame } from '../../engine/runtime/meter/thread-profile.ts';

/** Maps a frame's URL to the local copy of the file: remote hosts may have the package in another folder. */
function toLocalUrl(url: string): URL {
  const local = new URL(url.slice(url.lastIndexOf('/') + 1), import.meta.url);
  return /\/build\/(dist|test)\/[^/]+$/.test(url) && existsSync(local) ? local : new URL(url);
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
  // A bundler may have changed the name.
  const { name: original = name } = entry as { readonly name?: string };
  return [original, source.replace(/^(\.\.\/)+/, ''), originalLine + 1, originalColumn + 1];
}

/** Names an anonymous function after its file and line. */
function nameAnonymous([name, file, line, column]: Frame): Frame {
  if (name !== '') return [name, file, line, column];
  const short = file.slice(file.lastIndexOf('/') + 1);
  return [`function at ${short}:${line}`, file, line, column];
}

/** Finds the source of frames; `folder`: base of relative paths. */
export function createFrameResolver(folder: string): (frame: Frame) => Frame {
  const maps = new Map<string, SourceMap | undefined>();
  return (frame) => {
    const [name, url, line, column] = frame;
    if (!url.startsWith('file://')) return nameAnonymous(frame);
    const file = toLocalUrl(url);
    if (!maps.has(url)) maps.set(url, readSourceMap(file));
    const path = relative(folder, fileURLToPath(file));
    return nameAnonymous(mapFrame(frame, maps.get(url)) ?? [name, path, line, column]);
  };
}
