// Row order and hosts do not matter: on a file sorted by label, several hosts reach the quality of one.
import { test } from 'uvu';
import { checkExecution, plainExecution } from './executions.ts';
import { registerProperties } from './table.ts';

registerProperties(
  [
    {
      name: 'sorted rows on three hosts',
      check: (variant) => checkExecution(variant, { ...plainExecution, hosts: 3, sorted: true }),
    },
  ],
  30,
);

test.run();
