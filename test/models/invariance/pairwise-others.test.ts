// An all-pairs sample of model × option × execution, for the models of patterns, ratings, texts and images.
// Each cell must reach the quality of the plain run on one host.
import { test } from 'uvu';
import { listPairwiseCells } from './executions.ts';
import { registerCells } from './table.ts';
import { variants } from './variants.ts';

registerCells(
  'all pairs',
  listPairwiseCells(variants.filter(({ model }) => model.purpose !== 'column')),
  45,
);

test.run();
