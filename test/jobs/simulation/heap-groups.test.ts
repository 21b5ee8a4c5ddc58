// The heap of a host's loader on more hosts, with --group and --time. Other jobs in the process would disturb it.
import { test } from 'uvu';
import { assertBoundedHeap } from '../../helpers/loader-heap.ts';
import { longTest } from '../../helpers/long.ts';

for (const job of ['holdout-both', 'holdout-names'])
  longTest(
    `loader's heap: it does not grow with the groups and times of other hosts (${job})`,
    () => assertBoundedHeap(job, { rows: 4096 }),
  );

test.run();
