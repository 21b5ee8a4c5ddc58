// The heap of a host's loader on more hosts, with more files.
import { test } from 'uvu';
import { assertBoundedHeap } from '../../helpers/loader-heap.ts';
import { longTest } from '../../helpers/long.ts';

for (const job of ['loader', 'loader-categories'])
  longTest(`loader's heap: it grows only by the list of files (${job})`, () =>
    assertBoundedHeap(job),
  );

test.run();
