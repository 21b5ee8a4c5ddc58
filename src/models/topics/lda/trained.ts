// The counts of a finished run as tensors, without a copy where possible. With several hosts, each has the words and
// documents of its own parts.
import type { Range } from '../../../base/ranges.ts';
import { partitionsOf } from '../../../base/world.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import { openPieces } from '../../../engine/memory/pieces.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import { unhurried } from '../../../base/unhurried.ts';
import type { Session, Tensor } from '../../core/model.ts';
import { bufferOf } from '../../core/run.ts';
import { blockStart, sizesHere, sum, sumBefore, type LdaOptions } from './layout.ts';
import { openBlock } from './words.ts';
import { call } from '../../core/parallel/call.ts';

/** Gives access to a finished run's buffers and pieces, like a program's context. `parts`: the parts on this host. */
function memoryOf({ host: { arena, kernels }, world }: Session, run: RunResult) {
  const { plan } = run;
  return {
    arena,
    kernels,
    grid: plan.partitions,
    parts: partitionsOf(world, plan.partitions, world.rank),
    isSpread: world.size > 1,
    buffer: (name: string) => bufferOf(run, name),
    pieces: (name: string) => openPieces(arena, plan.pieces[name]!),
  };
}

type Memory = ReturnType<typeof memoryOf>;

/** Addresses of the three arrays that src/models/topics/shared/trained-topics.ts describes. */
type Places = { readonly starts: number; readonly topics: number; readonly counts: number };

/** Range of this host's entries among the entries of all words or documents. */
const entriesHere = (memory: Memory, cell: number): Range => ({
  first: sumBefore(memory, memory.parts.first, cell),
  last: sumBefore(memory, memory.parts.last, cell),
});

/** Writes the topics of this host's words, one word after the other. */
function* layWords(memory: Memory): Generator<void, Places> {
  const { arena, parts } = memory;
  const { first, last } = entriesHere(memory, sum.wordEntries);
  const firstWord = blockStart(memory, parts.first);
  const words = blockStart(memory, parts.last) - firstWord;
  const starts = arena.allocate((words + 1) * 4);
  const topics = arena.allocate((last - first) * 4);
  const counts = arena.allocate((last - first) * 4);
  let end = first;
  arena.i32[starts / 4] = end;
  for (let part = parts.first; part < parts.last; part++) {
    const block = openBlock(memory, part);
    // Subtracting `first` may give an address before the array, or below 0. That is safe: kernels wrap modulo 2^32.
    end = call(memory, 'lda_export_words', {
      count: block.count,
      place: end,
      rows: block.rows,
      lengths: block.lengths,
      entries: block.entries,
      starts: starts + (block.first - firstWord) * 4,
      topics: topics - first * 4,
      counts: counts - first * 4,
    });
    yield;
  }
  return { starts, topics, counts };
}

type Lists = {
  readonly name: 'word' | 'doc';
  /** Number of words or documents on all hosts, and the range on this host. */
  readonly count: number;
  readonly here: Range;
  /** Index into a part's sums: the cell with the number of entries of its words or documents. */
  readonly cell: number;
};

function tensorsOf(memory: Memory, { name, count, here, cell }: Lists, places: Places): Tensor[] {
  const { grid, parts, isSpread } = memory;
  const entries = entriesHere(memory, cell);
  const all = sumBefore(memory, grid, cell);
  // `starts` ends with an extra row, the end offset. The host with the last part holds that row.
  const end = parts.first < grid && parts.last === grid ? 1 : 0;
  const tensor = (of: keyof Places, rows: number, own: Range): Tensor => ({
    name: `${name}_${of}`,
    shape: [rows],
    at: places[of],
    type: 'I32',
    ...(isSpread && { own }),
  });
  return [
    tensor('starts', count + 1, { first: here.first, last: here.last + end }),
    tensor('topics', all, entries),
    tensor('counts', all, entries),
  ];
}

function documentTensors(memory: Memory, data: Corpus): readonly Tensor[] {
  const { buffer } = memory;
  const places: Places = {
    starts: buffer('docStarts'),
    topics: buffer('docTopics'),
    counts: buffer('docCounts'),
  };
  if (data.spill !== undefined) {
    // Topics of documents in files are not saved.
    const tensor = (of: keyof Places, rows: number): Tensor => {
      return { name: `doc_${of}`, shape: [rows], at: places[of], type: 'I32' };
    };
    return [tensor('starts', 1), tensor('topics', 0), tensor('counts', 0)];
  }
  const { documents: count, first } = data;
  const here = { first, last: first + sizesHere(data).documents };
  return tensorsOf(memory, { name: 'doc', count, here, cell: sum.documentEntries }, places);
}

export async function countTensors(
  session: Session,
  run: RunResult,
  data: Corpus,
): Promise<readonly Tensor[]> {
  const memory = memoryOf(session, run);
  const { buffer, parts } = memory;
  const [first, last] = [blockStart(memory, parts.first), blockStart(memory, parts.last)];
  const words: Lists = {
    name: 'word',
    count: data.words,
    here: { first, last },
    cell: sum.wordEntries,
  };
  const { topics } = run.plan.options as LdaOptions;
  return [
    ...tensorsOf(memory, words, await unhurried(layWords(memory), session.signal)),
    { name: 'topic_totals', shape: [topics], at: buffer('totals'), type: 'I32' },
    ...documentTensors(memory, data),
  ];
}
