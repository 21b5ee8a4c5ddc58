// A host with a loader pool for the tests of src/data, files in a temporary folder, and blocks read
// back as plain rows.
import { closeSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { gzipSync } from 'node:zlib';
import { createLoaderPool, type LoaderPool } from '../../src/data/loader-pool.ts';
import { loadRatings, type LoadedRatings } from '../../src/data/load-ratings.ts';
import { loadSamples } from '../../src/data/load-samples.ts';
import { createRatingReader, readerBytes } from '../../src/engine/dataset/rows/rating-reader.ts';
import { createMemory, openArena, type Arena } from '../../src/engine/memory/arena.ts';
import { chooseVariant, compileKernels } from '../../src/engine/memory/kernels.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import type { LoadedSamples, SamplesOptions } from '../../src/data/load/sample-options.ts';
import type { RatingsOptions } from '../../src/data/load/rating-options.ts';
import { listOffsets } from '../../src/data/offsets/saved.ts';
import { toTexts } from './messages.ts';

export type TestHost = {
  readonly arena: Arena;
  readonly pool: LoaderPool;
  readonly folder: string;
  readonly close: () => Promise<void>;
};

export function startHost(threads: number, bytes = 768 * 2 ** 20): TestHost {
  const layout = planLayout(threads, bytes);
  const memory = createMemory(layout.bytes);
  const arena = openArena(memory, layout, true);
  const module = compileKernels(chooseVariant({ reproducible: true }));
  const pool = createLoaderPool({ arena, module, threads });
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-data-'));
  return {
    arena,
    pool,
    folder,
    async close() {
      await pool.close();
      rmSync(folder, { recursive: true });
    },
  };
}

/** The host with chunks of another size. */
export function withChunks(host: TestHost, chunkBytes: number): TestHost {
  return { ...host, pool: { ...host.pool, chunkBytes } };
}

let files = 0;

/** Writes a file and returns its path. */
export function put(host: TestHost, content: string | Uint8Array, name = `file${files++}`): string {
  const path = join(host.folder, name);
  writeFileSync(path, content);
  return path;
}

/** The same bytes as several gzip members. */
export function gzipMembers(content: string | Uint8Array, members: number): Buffer {
  const bytes = Buffer.from(content);
  const size = Math.ceil(bytes.length / members);
  const parts = Array.from({ length: members }, (_, i) => bytes.subarray(i * size, (i + 1) * size));
  return Buffer.concat(parts.map((part) => gzipSync(part)));
}

export type Row = { readonly label: string | number | null; readonly values: readonly number[] };
/** All results of a load as plain values: equal loads are deeply equal. */
export type PlainLoad = Omit<LoadedSamples, 'blocks' | 'notes' | 'warnings'> &
  PlainMessages & {
    readonly blockRows: readonly number[];
    readonly data: readonly Row[];
  };

type Sample = { readonly target: number; readonly values: readonly number[] };

function denseRow({ arena }: TestHost, samples: LoadedSamples, x: number, r: number): number[] {
  const { storage, stride, columns, scale } = samples;
  const from = storage === 'u8' ? x + r * stride : x / 4 + r * stride;
  const row = [...(storage === 'u8' ? arena.u8 : arena.f32).subarray(from, from + stride)];
  if (row.slice(columns).some((padding) => padding !== 0)) throw new Error('padding is not zero');
  // Tests compare with the numbers of the file.
  for (const { column, offset } of listOffsets(samples))
    row[column] = Math.fround(row[column]! + offset);
  return row.slice(0, columns).map((value) => value * scale);
}

function sparseRow(
  { arena }: TestHost,
  block: LoadedSamples['blocks'][number],
  r: number,
): number[] {
  const [from = 0, to = 0] = arena.i32.subarray(block.rowStart / 4 + r, block.rowStart / 4 + r + 2);
  const index = arena.i32.subarray(block.index / 4 + from, block.index / 4 + to);
  const value = arena.f32.subarray(block.value / 4 + from, block.value / 4 + to);
  return [...index].flatMap((column, i) => [column, value[i] ?? NaN]);
}

type PlainMessages = { readonly notes?: readonly string[]; readonly warnings: readonly string[] };

function toPlainMessages({
  notes,
  warnings,
}: Pick<LoadedSamples, 'notes' | 'warnings'>): PlainMessages {
  return { ...(notes && { notes: toTexts(notes) }), warnings: toTexts(warnings) };
}

/** Dense rows are their values, sparse ones `column, value, column, value, …`. */
export function plainSamples(host: TestHost, loaded: LoadedSamples): PlainLoad {
  // The address of the weights differs from host to host.
  const { blocks, ...facts } = loaded.weights
    ? { ...loaded, weights: { ...loaded.weights, at: 0 } }
    : loaded;
  const { arena } = host;
  for (const { rowStart, rows, nonzeros } of blocks) {
    const [first = 0, end = 0] = [0, rows].map((row) => arena.i32[rowStart / 4 + row]);
    const entries = rowStart === 0 ? 0 : end - first;
    if (nonzeros !== entries) throw new Error(`${entries} entries, said to be ${nonzeros}`);
  }
  const data = blocks.flatMap((block) =>
    Array.from({ length: block.rows }, (_, r): Row => {
      const sample: Sample = {
        target: (loaded.labels === 'number' ? arena.f32 : arena.i32)[block.target / 4 + r] ?? NaN,
        values:
          loaded.storage === 'csr' ? sparseRow(host, block, r) : denseRow(host, loaded, block.x, r),
      };
      const label =
        loaded.labels === 'number' ? sample.target : (loaded.classes[sample.target] ?? null);
      return { label, values: sample.values };
    }),
  );
  return { ...facts, ...toPlainMessages(facts), blockRows: blocks.map(({ rows }) => rows), data };
}

/** All numbers of each row, also of sparse ones. */
export const toDenseRows = ({ data, storage, columns }: PlainLoad): number[][] =>
  data.map(({ values }) => {
    if (storage !== 'csr') return [...values];
    const row = new Array<number>(columns).fill(0);
    for (let i = 0; i < values.length; i += 2) row[values[i]!] = values[i + 1]!;
    return row;
  });

/** Loads samples, reads them back and frees them. */
export async function loadPlainSamples(
  host: TestHost,
  paths: readonly string[],
  options: SamplesOptions = {},
) {
  const mark = host.arena.mark();
  try {
    return plainSamples(host, await loadSamples(paths, options, host));
  } finally {
    host.arena.release(mark);
  }
}

export type PlainRatings = Omit<
  LoadedRatings,
  'blocks' | 'userIds' | 'itemIds' | 'spill' | 'notes' | 'warnings'
> &
  PlainMessages & {
    /** Texts of ids in order; empty where they are integers. */
    readonly userNames: readonly string[];
    readonly itemNames: readonly string[];
    readonly blockCounts: readonly number[];
    readonly data: readonly (readonly [user: number, item: number, value: number])[];
  };

/** Loads ratings, reads them back and frees them. */
export async function loadPlainRatings(
  host: TestHost,
  paths: readonly string[],
  options: RatingsOptions = {},
): Promise<PlainRatings> {
  const { arena } = host;
  const mark = arena.mark();
  try {
    const ratings = await loadRatings(paths, options, host);
    const { blocks, userIds, itemIds, spill, ...facts } = ratings;
    const reader = createRatingReader(arena, ratings, arena.allocate(readerBytes(ratings)));
    const data = blocks.flatMap((block) => {
      const { count, user, item, value } = reader.read(block);
      return Array.from({ length: count }, (_, i) => {
        const triple = [arena.i32[user / 4 + i] ?? NaN, arena.i32[item / 4 + i] ?? NaN] as const;
        return [...triple, arena.f32[value / 4 + i] ?? NaN] as const;
      });
    });
    if (spill?.descriptor !== undefined) closeSync(spill.descriptor);
    const names = (ids: LoadedRatings['userIds']) => (ids ? readNames(host, ids) : []);
    const [userNames, itemNames] = [names(userIds), names(itemIds)];
    const blockCounts = blocks.map(({ count }) => count);
    return { ...facts, ...toPlainMessages(facts), userNames, itemNames, blockCounts, data };
  } finally {
    arena.release(mark);
  }
}

/** Ids by number. */
function readNames(
  { arena }: TestHost,
  { at, bytes }: NonNullable<LoadedRatings['userIds']>,
): string[] {
  const text = Buffer.from(arena.u8.slice(at, at + bytes)).toString();
  if (!text.endsWith('\n')) throw new Error('the last id has no line feed');
  return text.slice(0, -1).split('\n');
}

/** The error's code and message, without the folder. */
export async function captureLoadError(host: TestHost, load: () => Promise<unknown>) {
  try {
    await load();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const code = 'code' in error ? String(error.code) : error.name;
    const prefix = host.folder + sep;
    const message = error.message
      .replaceAll(prefix, '')
      .replaceAll(JSON.stringify(prefix).slice(1, -1), '');
    const withSlashes = sep === '/' ? message : message.replace(/(?<=[\w*])\\(?=[\w*])/g, '/');
    return { code, message: withSlashes, stack: error.stack };
  }
  return { code: 'none', message: 'the file was accepted', stack: '' };
}
