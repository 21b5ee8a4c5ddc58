// A worker that fills a boosted tree's histograms takes over the rows that a slower one has not begun.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { chunkRows, openSegmentLists } from '../../../src/models/trees/boosting/segments.ts';
import type { GroupContext } from '../../../src/models/trees/boosting/worker-group.ts';

/** The lists of two workers, in memory that holds garbage. */
function openTwoLists() {
  const group = {
    arena: { i32: new Int32Array(256).fill(7) },
    options: { outputs: 1, depth: 4, leaves: 16, offsets: [0, 64] },
    hosts: [{ first: 0, last: 2 }],
    workers: 2,
    partitions: 2,
    buffer: () => 0,
  } as unknown as GroupContext;
  return [0, 1].map((worker) => openSegmentLists({ ...group, worker }));
}

test('every chunk goes to one worker, and the faster worker takes those of the slower', () => {
  const [fast, slow] = openTwoLists();
  const taken: string[] = [];
  const take = (name: string, lists = fast!, meanwhile = () => {}) =>
    lists.takeChunks((part, { k, first, last }) => {
      taken.push(`${name} ${part} ${k} ${first / chunkRows}-${last / chunkRows}`);
      meanwhile();
    });
  const rows = (k: number, first: number, last: number) => ({
    k,
    first: first * chunkRows,
    last: last * chunkRows,
  });

  fast!.publish([rows(0, 0, 1)]);
  take('fast');
  slow!.publish([rows(0, 1, 2)]);
  take('slow', slow);
  assert.equal(taken.splice(0), ['fast 0 0 0-1', 'slow 0 0 1-2']);

  fast!.publish([rows(0, 0, 0.5), rows(0, 1, 1), rows(1, 1, 1)]);
  slow!.publish([rows(0, 2, 3.5), rows(0, 4, 4), rows(1, 4, 6)]);
  take('slow', slow, () => take('fast'));
  assert.equal(taken, [
    'slow 0 0 2-3',
    'fast 0 0 0-0.5',
    'fast 0 0 3-3.5',
    'fast 2 1 4-5',
    'fast 2 1 5-6',
  ]);
});

test.run();
