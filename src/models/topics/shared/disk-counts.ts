// Reads topic counts from a saved model's files on demand, because they may not fit into memory. Callers read a range
// of words or documents, or iterate over all of them in parts.
import { lastItem } from '../../../base/assert.ts';
import { limits } from '../../../base/limits.ts';
import type { Range } from '../../../base/ranges.ts';
import { getTensorReader, type OnDiskTensor } from '#node/models/store/on-disk-rows';
import type { TrainedModel } from '../../core/model.ts';
import type { TopicCounts, DiskCounts } from './trained-topics.ts';

/** Names of the tensors with the topic counts of `word`, `doc` and the like. */
export const countTensorNames = (...names: readonly string[]): readonly string[] =>
  names.flatMap((name) => [`${name}_starts`, `${name}_topics`, `${name}_counts`]);

/** Maximum size of a part, both in entries and in words or documents. */
const maxPartSize = () => limits.saveBatchBytes / 4;

type Reader = (rows: Range) => Int32Array;

/** Reads rows of an i32 tensor. */
function createReader(tensor: OnDiskTensor): Reader {
  const { readRows } = getTensorReader(tensor);
  return (rows) => new Int32Array(readRows(rows).buffer);
}

export function openDiskCounts(
  { tensors }: Pick<TrainedModel, 'tensors'>,
  name: 'word' | 'doc',
): DiskCounts {
  const countTensors = countTensorNames(name).map((tensorName) =>
    tensors.find((tensor) => tensor.name === tensorName)!,
  );
  const [starts, topics, counts] = countTensors.map((tensor) =>
    createReader(tensor as OnDiskTensor),
  ) as [Reader, Reader, Reader];
  const lists = countTensors[0]!.shape[0]! - 1;
  const readStarts = ({ first, last }: Range) => starts({ first, last: last + 1 });
  const entries = (rows: Range) => ({ topic: topics(rows), count: counts(rows) });
  /** Reads the counts of consecutive words or documents, starting at `first`. `offsets` are their entry offsets. */
  const readCounts = (first: number, offsets: Int32Array): TopicCounts => {
    const before = offsets[0]!;
    const rows = { first: before, last: lastItem(offsets) };
    return { first, starts: offsets.map((offset) => offset - before), ...entries(rows) };
  };
  return {
    lists,
    starts: readStarts,
    entries,
    read: (range) => readCounts(range.first, readStarts(range)),
    *parts() {
      for (let first = 0; first < lists;) {
        const offsets = readStarts({ first, last: Math.min(lists, first + maxPartSize()) });
        const over = offsets.findIndex((offset) => offset - offsets[0]! > maxPartSize());
        const count = over < 0 ? offsets.length - 1 : Math.max(1, over - 1);
        yield readCounts(first, offsets.subarray(0, count + 1));
        first += count;
      }
    },
  };
}
