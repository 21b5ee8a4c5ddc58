// An all-pairs sample of model × option × execution. Each cell must reach the quality of the plain run on one host.
import { test } from 'uvu';
import { checkExecution, nameCell, samplePairwise } from './executions.ts';
import { registerCells } from './table.ts';
import { variants } from './variants.ts';

registerCells(
  samplePairwise(variants).map(({ variant, execution }) => ({
    name: nameCell(variant, execution),
    variant,
    check: () => checkExecution(variant, execution),
  })),
);

test.run();
