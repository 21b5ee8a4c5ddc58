// Corpora for tests: loaded from files and read back as plain documents, or made in an arena.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { loadCorpus, type LoadedCorpus } from '../../src/data/load-corpus.ts';
import type { Corpus } from '../../src/engine/dataset/dataset.ts';
import type { LoadHost } from '../../src/data/load/session.ts';
import { closeSpill } from '../../src/engine/dataset/spill/file.ts';
import { toFileOffset } from '../../src/engine/dataset/spill/locations.ts';
import type { Arena } from '../../src/engine/memory/arena.ts';
import type { TestHost } from './loading.ts';
import type { CorpusOptions } from '../../src/data/corpus/options.ts';
import { toTexts } from './messages.ts';

/** `word, count, word, count, …`, words ascending. */
type Document = readonly number[];

export type PlainCorpus = Omit<LoadedCorpus, 'blocks' | 'dates' | 'spill' | 'warnings'> & {
  readonly warnings: readonly string[];
  /** Years; null where a document has none. */
  readonly dates?: readonly (number | null)[];
  readonly blockRows: readonly number[];
  readonly data: readonly { readonly label: string | null; readonly bag: Document }[];
};

type Cells = Pick<Arena, 'i32'>;

/** Reads words or counts where they lie; from a file with no help of a loader. */
function createNumberReader({ i32 }: Cells, { spill }: Pick<Corpus, 'spill'>) {
  const file = spill && readFileSync(spill.descriptor ?? spill.path);
  return (place: number, count: number): Int32Array => {
    if (file === undefined) return i32.subarray(place / 4, place / 4 + count);
    const at = toFileOffset(place);
    return new Int32Array(new Uint8Array(file.subarray(at, at + count * 4)).buffer);
  };
}

/** The documents of a corpus, block after block. */
function readDocuments(arena: Cells, corpus: Pick<Corpus, 'blocks' | 'classes' | 'spill'>) {
  const { i32 } = arena;
  const numbersAt = createNumberReader(arena, corpus);
  return corpus.blocks.flatMap((block) => {
    const { documents, nonzeros, tokens, rowStart, target } = block;
    const [words, counts] = [block.index, block.count].map((at) => numbersAt(at, nonzeros));
    const starts = [...i32.subarray(rowStart / 4, rowStart / 4 + documents + 1)];
    const total = counts!.reduce((sum, n) => sum + n, 0);
    if (starts[0] !== 0 || starts.at(-1) !== nonzeros) throw new Error(`starts ${starts.join()}`);
    if (total !== tokens) throw new Error(`${total} tokens, said to be ${tokens}`);
    return Array.from({ length: documents }, (_, d) => {
      const entries = Array.from(
        { length: starts[d + 1]! - starts[d]! },
        (__, i) => starts[d]! + i,
      );
      const bag = entries.flatMap((i) => [words![i]!, counts![i]!]);
      return { label: corpus.classes[i32[target / 4 + d] ?? -1] ?? null, bag };
    });
  });
}

/** Loads a corpus into a file, reads it back and removes it. The arena is restored. */
export async function loadSpilledCorpus(
  host: TestHost & Pick<LoadHost, 'world'>,
  paths: readonly string[],
  options: CorpusOptions = {},
): Promise<PlainCorpus> {
  const directory = mkdtempSync(join(host.folder, 'spill-'));
  try {
    const corpus = await loadPlainCorpus(host, paths, { ...options, spill: { directory } });
    if (corpus.dates !== undefined || corpus.names.length > 0) throw new Error('names in memory');
    return corpus;
  } finally {
    rmSync(directory, { recursive: true });
  }
}

const LEFT_OUT = /are dropped for documents kept on disk$/;

/** The common properties of both ways to store documents. */
export function comparable({
  blockRows: _,
  names: __,
  dates: ___,
  warnings,
  ...rest
}: PlainCorpus) {
  return { ...rest, warnings: warnings.filter((line) => !LEFT_OUT.test(line)) };
}

/** Loads a corpus, reads it back and frees it. */
export async function loadPlainCorpus(
  host: TestHost & Pick<LoadHost, 'world'>,
  paths: readonly string[],
  options: CorpusOptions = {},
): Promise<PlainCorpus> {
  const { arena } = host;
  const mark = arena.mark();
  try {
    const loaded = await loadCorpus(paths, options, host);
    const { blocks, dates, spill, ...facts } = loaded;
    const blockRows = blocks.map(({ documents }) => documents);
    const years = dates && { dates: [...dates].map((date) => (isNaN(date) ? null : date)) };
    const data = readDocuments(arena, loaded);
    if (spill !== undefined) await closeSpill(spill);
    return { ...facts, ...years, warnings: toTexts(facts.warnings), blockRows, data };
  } finally {
    arena.release(mark);
  }
}
