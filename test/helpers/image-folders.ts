// Folders of small images, and what the loader makes of them.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pngFile } from './images.ts';
import { loadPlainSamples, type PlainLoad } from './loading.ts';
import { getTestHost } from './shares.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

let folders = 0;

/** A folder with these files. */
export function createFolder(files: Readonly<Record<string, string | Uint8Array>>): string {
  const folder = join(getTestHost().folder, `images${folders++}`);
  for (const [name, content] of Object.entries(files)) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
  }
  return folder;
}

export const load = (path: string, options: SamplesOptions = { labels: 'none' }) =>
  loadPlainSamples(getTestHost(), [path], options);

/** Names of the rows. */
export const listNames = ({ ids }: Pick<PlainLoad, 'ids'>) =>
  ids?.parts.map(({ lines }) => lines) ?? [];

/** Bytes of the first image. */
export const pixels = ({ data }: PlainLoad) =>
  data[0]!.values.map((value) => Math.round(value * 255));

export const grey = (value: number, width = 2, height = 2) =>
  pngFile(
    Array.from({ length: height }, () => new Array<number>(width).fill(value)),
    { colours: 'grey', depth: 8 },
  );

export const dot = (value: number) => pngFile([[value, 0]], { colours: 'grey', depth: 8 });
export const dots = [0, 1, 2, 3, 4, 5];
