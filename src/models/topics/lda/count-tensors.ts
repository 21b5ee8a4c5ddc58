// The counts of a finished run as tensors, without a copy where possible. With several hosts, each has the words and
// documents of its own parts.
import type { Range } from '../../../base/ranges.ts';
import { hostPartitionRange } from '../../../base/world.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import { openPieces } from '../../../engine/memory/pieces.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { Session, Tensor } from '../../core/model.ts';
import type { TypedRun } from '../../core/train/run.ts';
import { callKernel, type Layout } from '../../core/solver/buffers.ts';
import {
  blockStart,
  countLocalSizes,
  sumFields,
  sumOverParts,
  type LdaOptions,
  type LdaBuffers,
} from './layout.ts';
import { getWordBlock } from './words.ts';

/** Gives access to a finished run's buffers and pieces, like a program's context. `parts`: the parts on this host. */
function viewRunMemory<L extends Layout>(
  { host: { arena, kernels }, world }: Session,
  run: TypedRun<L>,
) {
  const { plan } = run;
  return {
    arena,
    kernels,
    grid: plan.partitions,
    parts: hostPartitionRange(world, plan.partitions, world.rank),
    isSharded: world.size > 1,
    buffers: run.buffers,
    pieces: (name: string) => openPieces(arena, plan.pieces[name]!),
  };
}

/** The buffers that medlda has too. */
type DocumentBuffers = Pick<LdaBuffers, 'sums' | 'docStarts' | 'docTopics' | 'docCounts'>;
type RunMemory<L extends Layout = DocumentBuffers> = ReturnType<typeof viewRunMemory<L>>;

/** Addresses of the three arrays that src/models/topics/shared/trained-topics.ts describes. */
type CountAddresses = { readonly starts: number; readonly topics: number; readonly counts: number };

/** Range of this host's entries among the entries of all words or documents. */
const localEntryRange = (memory: RunMemory, cell: number): Range => ({
  first: sumOverParts(memory, memory.parts.first, cell),
  last: sumOverParts(memory, memory.parts.last, cell),
});

/** Writes the topics of this host's words, one word after the other. */
function* exportWords(memory: RunMemory<LdaBuffers>): Generator<void, CountAddresses> {
  const { arena, parts } = memory;
  const { first, last } = localEntryRange(memory, sumFields.wordEntries);
  const firstWord = blockStart(memory, parts.first);
  const words = blockStart(memory, parts.last) - firstWord;
  const starts = arena.allocate((words + 1) * 4);
  const topics = arena.allocate((last - first) * 4);
  const counts = arena.allocate((last - first) * 4);
  let end = first;
  arena.i32[starts / 4] = end;
  for (let part = parts.first; part < parts.last; part++) {
    const block = getWordBlock(memory, part);
    // Subtracting `first` may give an address before the array, or below 0. That is safe: kernels wrap modulo 2^32.
    end = callKernel(memory, 'lda_export_words', {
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

type CountLists = {
  readonly name: 'word' | 'doc';
  /** Number of words or documents on all hosts, and the range on this host. */
  readonly count: number;
  readonly localRange: Range;
  /** Index into a part's sums: the cell with the number of entries of its words or documents. */
  readonly cell: number;
};

function createListTensors(
  memory: RunMemory,
  { name, count, localRange, cell }: CountLists,
  addresses: CountAddresses,
): Tensor[] {
  const { grid, parts, isSharded } = memory;
  const entries = localEntryRange(memory, cell);
  const totalEntries = sumOverParts(memory, grid, cell);
  // `starts` ends with an extra row, the end offset. The host with the last part holds that row.
  const end = parts.first < grid && parts.last === grid ? 1 : 0;
  const tensor = (suffix: keyof CountAddresses, rows: number, own: Range): Tensor => ({
    name: `${name}_${suffix}`,
    shape: [rows],
    at: addresses[suffix],
    type: 'I32',
    ...(isSharded && { own }),
  });
  return [
    tensor('starts', count + 1, { first: localRange.first, last: localRange.last + end }),
    tensor('topics', totalEntries, entries),
    tensor('counts', totalEntries, entries),
  ];
}

/** `cell`: the index of the number of entries in a part's sums. */
export function createDocumentTensors(
  session: Session,
  run: TypedRun<DocumentBuffers>,
  { data, cell }: { readonly data: Corpus; readonly cell: number },
): readonly Tensor[] {
  const memory = viewRunMemory(session, run);
  const { buffers } = memory;
  const addresses: CountAddresses = {
    starts: buffers.docStarts.byteOffset,
    topics: buffers.docTopics.byteOffset,
    counts: buffers.docCounts.byteOffset,
  };
  if (data.spill !== undefined) {
    // Topics of documents in files are not saved.
    const tensor = (suffix: keyof CountAddresses, rows: number): Tensor => {
      return { name: `doc_${suffix}`, shape: [rows], at: addresses[suffix], type: 'I32' };
    };
    return [tensor('starts', 1), tensor('topics', 0), tensor('counts', 0)];
  }
  const { documents: count, first } = data;
  const localRange = { first, last: first + countLocalSizes(data).documents };
  return createListTensors(memory, { name: 'doc', count, localRange, cell }, addresses);
}

export async function createCountTensors(
  session: Session,
  run: TypedRun<LdaBuffers>,
  data: Corpus,
): Promise<readonly Tensor[]> {
  const memory = viewRunMemory(session, run);
  const { buffers, parts } = memory;
  const [first, last] = [blockStart(memory, parts.first), blockStart(memory, parts.last)];
  const words: CountLists = {
    name: 'word',
    count: data.words,
    localRange: { first, last },
    cell: sumFields.wordEntries,
  };
  const { nComponents } = run.plan.options as LdaOptions;
  return [
    ...createListTensors(
      memory,
      words,
      await runCooperatively(exportWords(memory), session.signal),
    ),
    { name: 'topic_totals', shape: [nComponents], at: buffers.totals.byteOffset, type: 'I32' },
    ...createDocumentTensors(session, run, { data, cell: sumFields.documentEntries }),
  ];
}
