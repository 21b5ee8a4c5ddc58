// The heap of a host that evaluates a held-out split, on more hosts. Other jobs in the process would disturb it.
import { test } from 'uvu';
import { assertBoundedHeap } from '../../helpers/loader-heap.ts';
import { longTest } from '../../helpers/long.ts';

// An exception to the factor of 1.2. The peak consists of rows in transit: to spread the earlier rows evenly, four hosts
// send about a third of their rows, and forty about three quarters.
longTest('heap of a split by time: it grows by the rows that change hosts', () =>
  assertBoundedHeap('holdout-names', { rows: 4096, phase: 'evaluate', factor: 1.6 }),
);

test.run();
