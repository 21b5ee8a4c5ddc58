// Thresholds of the linear models.
import { columnsMin } from '../../../src/models/core/non-empty-columns.ts';
import { maxAutoCvCells, minRowsPerColumn } from '../../../src/models/linear/lasso/options.ts';
import { maxCopiedValues } from '../../../src/models/linear/shared/scaled-rows.ts';
import {
  maxBlockSolutionRows,
  minWideDenseHosts,
} from '../../../src/models/linear/shared/sharding-policy.ts';
import {
  minRowsPerColumn as minTallRowsPerColumn,
  secondOrderLimits,
} from '../../../src/models/linear/solvers/dual-svm/layout.ts';
import {
  maxNarrowColumns,
  minShardedColumns,
  sweepLimits,
} from '../../../src/models/linear/solvers/newton/layout.ts';
import {
  maxAscentClasses,
  maxCorrelatedFeatures,
  maxPerClassFeatures,
  minAscentFeatures,
} from '../../../src/models/linear/solvers/softmax-batch/layout.ts';
import { maxClasses } from '../../../src/models/linear/svm/couple.ts';
import { tuningSizes } from '../../../src/models/linear/svm/kernel/machine.ts';
import { drawDense, drawSparse, drawWide } from './problems.ts';
import { measureLoss, readKernelConstant, type Threshold } from './threshold.ts';

export const linearThresholds: readonly Threshold[] = [
  {
    name: 'mlr with SGD, batch size: row by row or a matrix product',
    limit: readKernelConstant('models/softmax', 'MIN_GEMM_ROWS'),
    measure: (size) =>
      measureLoss(
        `mlr --solver sgd --partitions 1 --batch-size ${size}`,
        'logLoss',
        drawDense({ rows: 1000, columns: 32, classes: 16 }),
      ),
  },
  {
    name: 'logistic, columns: full or diagonal preconditioner',
    limit: maxNarrowColumns,
    measure: (columns) => measureLoss('logistic', 'logLoss', drawDense({ columns })),
  },
  {
    name: 'logistic, sparse columns: Newton steps or dual ascent',
    limit: maxNarrowColumns,
    measure: (columns) => measureLoss('logistic', 'logLoss', drawSparse({ columns })),
  },
  {
    name: 'logistic with L1, columns: Gram blocks or sweeps',
    limit: sweepLimits.minNonzeros,
    measure: (columns) => measureLoss('logistic --l1-ratio 1', 'logLoss', drawSparse({ columns })),
  },
  {
    name: 'logistic, columns: all or only the non-empty ones',
    limit: columnsMin,
    measure: (columns) => measureLoss('logistic', 'logLoss', drawSparse({ columns })),
  },
  {
    name: 'logistic on two hosts, columns: whole or sharded vectors',
    limit: minShardedColumns,
    measure: (columns) =>
      measureLoss('logistic --partitions 4', 'logLoss', drawWide({ columns }), 2),
  },
  {
    name: 'logistic on wide dense rows, hosts: rank 0 or all',
    limit: minWideDenseHosts,
    measure: (hosts) =>
      measureLoss(
        'logistic',
        'logLoss',
        drawDense({ rows: 33_000, columns: maxNarrowColumns + 1 }),
        hosts,
      ),
    isLong: true,
  },
  {
    name: 'logistic, rows of 64 values: standardized in a copy or not',
    limit: maxCopiedValues / 64,
    measure: (rows) =>
      measureLoss('logistic --standardize', 'logLoss', drawDense({ rows, columns: 64 })),
    isLong: true,
  },
  {
    name: 'lasso, rows of 30 columns: λ by cross-validation or from the training error',
    limit: minRowsPerColumn * 30,
    measure: (rows) => measureLoss('lasso', 'rmse', drawDense({ rows, columns: 30, classes: 0 })),
  },
  {
    name: 'lasso, columns of 400 rows: λ by cross-validation or a fixed ratio',
    limit: maxAutoCvCells / 400,
    measure: (columns) => measureLoss('lasso', 'rmse', drawWide({ columns, classes: 0 })),
  },
  {
    name: 'lasso on two hosts, rows: sharded Newton steps or a working set',
    limit: maxBlockSolutionRows,
    measure: (rows) =>
      measureLoss(
        'lasso --lambda 0.01 --partitions 4',
        'rmse',
        drawWide({ rows, columns: 2 * minShardedColumns, classes: 0 }),
        2,
      ),
  },
  {
    name: 'mlr, columns: a preconditioner per class or a shared one',
    limit: maxPerClassFeatures,
    measure: (columns) => measureLoss('mlr', 'logLoss', drawDense({ columns, classes: 4 })),
    step: 2,
  },
  {
    name: 'mlr, columns: L-BFGS or dual ascent',
    limit: minAscentFeatures,
    measure: (columns) => measureLoss('mlr', 'logLoss', drawSparse({ columns, classes: 4 })),
    step: 2,
  },
  {
    name: 'mlr, columns: full or diagonal preconditioner',
    limit: maxCorrelatedFeatures,
    measure: (columns) => measureLoss('mlr', 'logLoss', drawSparse({ columns, classes: 4 })),
    step: 2,
  },
  {
    name: 'mlr, classes: dual ascent or L-BFGS',
    limit: maxAscentClasses,
    measure: (size) =>
      measureLoss(
        'mlr',
        'logLoss',
        drawSparse({ rows: 2500, columns: 600, classes: 4, rareClasses: size - 4 }),
      ),
    isLong: true,
  },
  {
    name: 'svr, columns: second-order steps or dual ascent alone',
    limit: secondOrderLimits.columns,
    measure: (columns) => measureLoss('svr', 'rmse', drawSparse({ columns, classes: 0 })),
  },
  {
    name: 'svr, rows of 600 columns: wide or tall',
    limit: minTallRowsPerColumn * 600,
    measure: (rows) => measureLoss('svr', 'rmse', drawSparse({ rows, columns: 600, classes: 0 })),
  },
  {
    name: 'svm, columns of 4 joint classes: second-order steps or dual ascent alone',
    limit: secondOrderLimits.weights / 4,
    measure: (columns) =>
      measureLoss(
        'svm --multi-class crammer-singer',
        'accuracy',
        drawSparse({ columns, classes: 4 }),
      ),
    step: 2,
  },
  {
    name: 'svm, classes: coupled or one-vs-rest scores',
    limit: maxClasses,
    knownJump: 'coupling improves accuracy, but is too slow for many classes',
    measure: (size) =>
      measureLoss(
        'svm',
        'accuracy',
        drawDense({
          rows: 3000,
          testRows: 3000,
          classes: maxClasses - 1,
          rareClasses: size - maxClasses + 1,
        }),
      ),
  },
  {
    name: 'svm with an RBF kernel, rows: tuned on all or on a sample',
    limit: tuningSizes.rows,
    measure: (rows) => measureLoss('svm --kernel rbf', 'accuracy', drawDense({ rows })),
    isLong: true,
  },
];
