// Reads topic counts from a saved model's files on demand, because they may not fit into memory. Callers read a range
// of words or documents, or iterate over all of them in parts.
import { lastItem } from '../../../base/assert.ts';
import { limits } from '../../../base/limits.ts';
import type { Range } from '../../../base/ranges.ts';
import { openRows, type FiledTensor } from '../../store/filed-rows.ts';
import type { TrainedModel } from '../../core/model.ts';
import type { TopicCounts, FiledCounts } from './trained-topics.ts';

/** Names of the tensors with the topic counts of `word`, `doc` and the like. */
export const countNames = (...names: readonly string[]): readonly string[] =>
  names.flatMap((name) => [`${name}_starts`, `${name}_topics`, `${name}_counts`]);

/** Maximum size of a part, both in entries and in words or documents. */
const partMost = () => limits.savedBytes / 4;

type Reader = (rows: Range) => Int32Array;

/** Reads rows of an i32 tensor. */
function readerOf(tensor: FiledTensor): Reader {
  const { readRows } = openRows(tensor);
  return (rows) => new Int32Array(readRows(rows).buffer);
}

export function openCounts(
  { tensors }: Pick<TrainedModel, 'tensors'>,
  name: 'word' | 'doc',
): FiledCounts {
  const own = countNames(name).map((wanted) => tensors.find((tensor) => tensor.name === wanted)!);
  const [starts, topics, counts] = own.map((tensor) => readerOf(tensor as FiledTensor)) as [
    Reader,
    Reader,
    Reader,
  ];
  const lists = own[0]!.shape[0]! - 1;
  const startsOf = ({ first, last }: Range) => starts({ first, last: last + 1 });
  const entries = (rows: Range) => ({ topic: topics(rows), count: counts(rows) });
  /** Reads the counts of consecutive words or documents, starting at `first`. `places` are their entry offsets. */
  const countsAt = (first: number, places: Int32Array): TopicCounts => {
    const before = places[0]!;
    const rows = { first: before, last: lastItem(places) };
    return { first, starts: places.map((place) => place - before), ...entries(rows) };
  };
  return {
    lists,
    starts: startsOf,
    entries,
    read: (some) => countsAt(some.first, startsOf(some)),
    *parts() {
      for (let first = 0; first < lists;) {
        const places = startsOf({ first, last: Math.min(lists, first + partMost()) });
        const over = places.findIndex((place) => place - places[0]! > partMost());
        const count = over < 0 ? places.length - 1 : Math.max(1, over - 1);
        yield countsAt(first, places.subarray(0, count + 1));
        first += count;
      }
    },
  };
}
