// Thresholds of k-means, neighbours, factor models and networks.
import { upTo } from '../../../src/base/lists.ts';
import { minPartitions } from '../../../src/base/world.ts';
import { sparseBytes } from '../../../src/models/clusters/assignment.ts';
import { minTextColumns } from '../../../src/models/clusters/kmeans.ts';
import {
  wideGridEntries,
  partitionEntries,
} from '../../../src/models/core/parallel/partition-count.ts';
import { chooseRowPartitions } from '../../../src/models/core/parallel/single-host.ts';
import { minFmHoldoutRows } from '../../../src/models/factors/fm/options.ts';
import { minPilotRatings } from '../../../src/models/factors/mf/rows/layout.ts';
import {
  maxColumnsPerDirection,
  maxFloatColumns,
  minDirections,
  minRows,
  refinedColumnsPerDirection,
} from '../../../src/models/factors/pca/covariance.ts';
import { copyShare } from '../../../src/models/factors/pca/lanczos/ritz.ts';
import { minSampledRows } from '../../../src/models/factors/pca/lanczos/solver.ts';
import { maxFloatConditioning } from '../../../src/models/mixture/program.ts';
import { maxTreeColumns } from '../../../src/models/neighbours/scan.ts';
import {
  maxGramRowsPerDirection,
  minColumnsPerRow,
} from '../../../src/models/factors/pca/lanczos/solver.ts';
import { minHoldoutRows } from '../../../src/models/nets/options.ts';
import { minTrialRows } from '../../../src/models/nets/resolve.ts';
import { maxDenseColumns } from '../../../src/models/nets/train.ts';
import {
  drawBytes,
  drawCollinear,
  drawDense,
  drawPadded,
  drawRatings,
  drawSparse,
} from './problems.ts';
import { measureLoss, readKernelConstant, type Threshold } from './threshold.ts';

export const otherThresholds: readonly Threshold[] = [
  {
    name: 'kmeans, byte columns of which 8 are nonzero: the dense or the sparse kernel',
    limit: (8 * (16 + sparseBytes.overhead)) / sparseBytes.limit,
    measure: (columns) =>
      measureLoss('kmeans --n-clusters 16 --no-standardize', 'inertia', drawBytes(columns)),
  },
  {
    name: 'dnn, units: dense products or skipped zeros',
    limit: readKernelConstant('linalg/gemm-sparse', 'MIN_COLUMNS'),
    seeds: 3,
    measure: (units, seed) =>
      measureLoss(
        `dnn --hidden-layer-sizes 32,${units} --max-iter 10 --random-state ${seed}`,
        'rmse',
        drawDense({ rows: 2000, classes: 0 }),
      ),
  },
  {
    name: 'kmeans, sparse columns: one run or several',
    limit: minTextColumns,
    measure: (columns) =>
      measureLoss('kmeans --n-clusters 4', 'inertia', drawSparse({ columns, classes: 4 })),
  },
  {
    name: 'kmeans on two hosts, columns: all hosts or rank 0',
    limit: upTo(20_000).find((columns) =>
      chooseRowPartitions(
        { kind: 'samples', storage: 'csr', rows: 400, nonzeros: 3600, columns } as never,
        {},
        { size: 2 },
      ),
    )!,
    measure: (columns) =>
      measureLoss('kmeans --n-clusters 4', 'inertia', drawSparse({ columns, classes: 4 }), 2),
  },
  {
    name: 'neighbours, columns: a k-d tree or quantized products',
    limit: maxTreeColumns,
    measure: (columns) => measureLoss('neighbours', 'rmse', drawPadded(columns)),
  },
  {
    name: 'neighbours, columns: quantized or sparse products',
    limit: readKernelConstant('models/neighbours', 'MIN_SPARSE_COLUMNS'),
    measure: (columns) => measureLoss('neighbours', 'rmse', drawPadded(columns)),
  },
  {
    name: 'pca, rows: Lanczos or the covariance matrix',
    limit: minRows,
    measure: (rows) =>
      measureLoss('pca --n-components 3', 'explained', drawDense({ rows, classes: 4 })),
  },
  {
    name: 'pca, columns: the covariance matrix or Lanczos',
    limit: maxColumnsPerDirection * minDirections,
    measure: (columns) =>
      measureLoss(
        'pca --n-components 3',
        'explained',
        drawDense({ rows: minRows, columns, classes: 4 }),
      ),
    isLong: true,
  },
  {
    name: 'pca, columns: a covariance matrix from floats or from integers',
    limit: maxFloatColumns,
    measure: (columns) =>
      measureLoss(
        'pca --n-components 3',
        'explained',
        drawDense({ rows: minRows, columns, classes: 4 }),
      ),
    isLong: true,
  },
  {
    name: 'pca, components of 400 columns: integers and a refinement, or floats',
    limit: 400 / refinedColumnsPerDirection,
    measure: (components) =>
      measureLoss(
        `pca --label y --n-components ${components}`,
        'explained',
        drawDense({ rows: minRows, columns: 400, classes: 4 }),
      ),
    isLong: true,
  },
  {
    name: 'pca, rows: Lanczos without or with a sample',
    limit: minSampledRows,
    measure: (rows) =>
      measureLoss(
        'pca --n-components 3 --tol 0 --max-iter 4',
        'explained',
        drawDense({ rows, columns: 24, classes: 4 }),
      ),
    isLong: true,
  },
  {
    name: 'pca, tolerance: copies of an eigenvalue by the tolerance or by their errors',
    limit: copyShare,
    step: copyShare / 2,
    measure: (tolerance) =>
      measureLoss(
        `pca --n-components 30 --tol ${tolerance}`,
        'distance',
        drawDense({ columns: 200, classes: 4 }),
      ),
  },
  {
    name: 'gaussian-mixture, conditioning: moments from f32 or f64 products',
    limit: maxFloatConditioning,
    step: maxFloatConditioning / 2,
    // The density grows with the square root of the conditioning.
    measure: async (conditioning) =>
      Math.log(conditioning) / 2 -
      (await measureLoss('gaussian-mixture', 'logLikelihood', drawCollinear(conditioning))),
  },
  {
    name: 'pca, columns: Lanczos on the columns or on the rows',
    limit: 100 * minColumnsPerRow,
    measure: (columns) =>
      measureLoss(
        'pca --n-components 3',
        'distance',
        drawDense({ rows: 100, columns, classes: 4 }),
      ),
  },
  {
    name: 'pca, rows of wide data: with or without a Gram matrix',
    limit: maxGramRowsPerDirection * minDirections,
    measure: (rows) =>
      measureLoss(
        'pca --n-components 3',
        'distance',
        drawDense({ rows, columns: 400, classes: 4 }),
      ),
  },
  {
    name: 'mf with ALS, ratings: without or with a pilot run',
    limit: minPilotRatings,
    measure: (rows) => measureLoss('mf --solver als --n-components 4', 'rmse', drawRatings(rows)),
  },
  {
    name: 'mf, ratings: a grid of 8 or of 16 blocks a side',
    limit: wideGridEntries,
    measure: (rows) =>
      measureLoss('mf --solver sgd --n-components 4 --max-iter 5', 'rmse', drawRatings(rows)),
    isLong: true,
  },
  {
    name: 'kmeans, rows of 64 values: the fewest partitions or twice as many',
    limit: (2 * minPartitions * partitionEntries.min) / 64,
    measure: (rows) =>
      measureLoss(
        'kmeans --n-clusters 4 --label y',
        'inertia',
        drawDense({ rows, columns: 64, classes: 4 }),
      ),
    isLong: true,
  },
  {
    name: 'fm, rows: a fixed number of epochs or a trial run',
    limit: minFmHoldoutRows,
    measure: (rows) => measureLoss('fm', 'rmse', drawDense({ rows, classes: 0 })),
  },
  {
    name: 'dnn, rows: a fixed number of epochs or a trial run',
    limit: minTrialRows,
    knownJump: 'without a trial run, nothing stops overfitting',
    seeds: 5,
    measure: (rows, seed) =>
      measureLoss(`dnn --random-state ${seed}`, 'rmse', drawDense({ rows, classes: 0 })),
  },
  {
    name: 'dnn, rows: a trial run or early stopping',
    limit: minHoldoutRows,
    // Early stopping trains on a tenth fewer rows.
    tolerance: 0.05,
    seeds: 5,
    measure: (rows, seed) =>
      measureLoss(`dnn --random-state ${seed}`, 'rmse', drawDense({ rows, classes: 0 })),
  },
  {
    name: 'dnn, sparse columns: a dense or a sparse first layer',
    limit: maxDenseColumns,
    knownJump: 'only a dense layer centres its inputs, and updates all weights in each step',
    isLong: true,
    seeds: 5,
    measure: (columns, seed) =>
      measureLoss(
        `dnn --hidden-layer-sizes 16 --random-state ${seed}`,
        'rmse',
        drawSparse({ rows: 1200, columns, classes: 0 }),
      ),
  },
];
