// A corpus in memory, put into a file as a loader that spills would.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { limits } from '../../src/base/limits.ts';
import type { Corpus } from '../../src/engine/dataset/dataset.ts';
import type { Arena } from '../../src/engine/memory/arena.ts';

/** The corpus with its words and counts in a file of `folder`. */
export function spillCorpus(arena: Arena, corpus: Corpus, folder: string): Corpus {
  const path = join(folder, 'documents');
  const pieces: Uint8Array[] = [];
  let end = 0;
  const move = (from: number, cells: number) => {
    pieces.push(arena.u8.slice(from, from + cells * 4));
    // Code that still reads memory gets nonsense.
    arena.i32.fill(-7, from / 4, from / 4 + cells);
    end += cells * 4;
    return limits.memoryBytes + end - cells * 4;
  };
  const blocks = corpus.blocks.map(({ index, count, ...block }) => {
    const { nonzeros } = block;
    return { ...block, index: move(index, nonzeros), count: move(count, nonzeros) };
  });
  writeFileSync(path, Buffer.concat(pieces));
  return { ...corpus, names: [], blocks, spill: { path, bytes: end } };
}

/** Runs `body` with a folder that is removed afterwards. */
export async function withFolder<T>(body: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-spill-'));
  try {
    return await body(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
