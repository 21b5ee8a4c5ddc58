// Thresholds of the linear models.
import { maxSharedTrialValues } from '../../../src/jobs/resolve/hosts.ts';
import { columnsMin } from '../../../src/models/core/prepare/non-empty-columns.ts';
import { maxAutoCvCells, minRowsPerColumn } from '../../../src/models/linear/lasso/options.ts';
import { safeRowsPerColumn } from '../../../src/models/linear/shared/default-penalty.ts';
import { maxCopiedValues } from '../../../src/models/linear/shared/scaled-rows.ts';
import { sampleRowsPerFeature } from '../../../src/models/linear/solvers/primal/direct.ts';
import { shardedColumns } from '../../../src/models/linear/solvers/primal/solve.ts';
import { maxClasses } from '../../../src/models/linear/svm/couple.ts';
import { tuningSizes } from '../../../src/models/linear/svm/kernel/tuning.ts';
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
    name: 'logistic, columns: all or only the non-empty ones',
    limit: columnsMin,
    measure: (columns) => measureLoss('logistic', 'logLoss', drawSparse({ columns })),
  },
  {
    name: 'logistic on two hosts, columns: whole or sharded vectors',
    limit: shardedColumns.min,
    measure: (columns) =>
      measureLoss('logistic --partitions 4', 'logLoss', drawWide({ columns }), 2),
  },
  {
    name: 'logistic, rows of 64 values: standardized in a copy or not',
    limit: maxCopiedValues / 64,
    measure: (rows) =>
      measureLoss('logistic --standardize', 'logLoss', drawDense({ rows, columns: 64 })),
    isLong: true,
  },
  {
    name: 'logistic, rows of 128 columns: a Gram matrix of all rows or of a sample',
    limit: sampleRowsPerFeature * 128,
    measure: (rows) =>
      measureLoss('logistic --lambda 1e-5', 'logLoss', drawDense({ rows, columns: 128 })),
  },
  {
    name: 'logistic, rows of 30 columns: λ by a trial or fixed',
    limit: safeRowsPerColumn * 30,
    measure: (rows) => measureLoss('logistic', 'logLoss', drawDense({ rows, columns: 30 })),
  },
  ...[1, 2].map((hosts) => ({
    name: `logistic with --hosts ${hosts}, rows of 400 columns: λ by a trial on both sides`,
    limit: maxSharedTrialValues / 400,
    measure: (rows: number) =>
      measureLoss('logistic', 'logLoss', drawDense({ rows, columns: 400 }), hosts),
    isLong: true,
  })),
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
