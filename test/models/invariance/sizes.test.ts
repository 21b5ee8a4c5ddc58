// The other files train models of a few components, classes and columns. A buffer that is too small for them still fits
// into its padding, so this file trains the same variants with dozens of each.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { drawRows, type Row } from './datasets.ts';
import { execute, plainExecution } from './executions.ts';
import { formatWarmStart, predict, takesWarmStart } from './jobs.ts';
import { registerCells } from './table.ts';
import { hasOption, mergeOptions, variants, type Variant } from './variants.ts';

/** Primes, so that vector loops have a remainder. The smaller one is for classes, and for the 40 columns of sparse files. */
const [size, smallSize] = [67, 37];

const sizeOptions = ['n-components', 'n-clusters', 'n-neighbors', 'hidden-layer-sizes'];

/** Beside the size of `cnn`, these skip tuning and rounds, which only repeat the same kernels. */
const modelOptions = {
  cnn: `--layers "conv ${size}, pool, ${size}"`,
  boosting: '--n-estimators 2',
  fm: '--lambda 1',
  logistic: '--C 1',
  mlr: '--C 1',
  svm: '--C 1',
  svr: '--C 1',
  lasso: '--path 3',
  'elastic-net': '--path 3',
};

function enlarge(variant: Variant): Variant {
  const sizes = sizeOptions.filter((name) => hasOption(variant, name));
  const options = mergeOptions(
    variant.options,
    ...sizes.map((name) => `--${name} ${variant.layout === 'sparse' ? smallSize : size}`),
    /--path|--alpha/.test(variant.options) ? '' : (modelOptions[variant.model.name] ?? ''),
    variant.options.includes('--eval-metric') ? '' : '--partitions 3',
    '--max-iter 2 --consistency bsp',
  );
  return { ...variant, options };
}

/** Adds columns to a table, and classes to a multiclass task. */
function drawWideRows(variant: Variant, seed: number): readonly Row[] {
  const prng = createPrng(seed, 65);
  const length = variant.layout === 'table' || variant.layout === 'mixed' ? size : 0;
  return drawRows(variant, { seed }).map((row, i) => ({
    ...Object.fromEntries(Array.from({ length }, (_, j) => [`x${j}`, prng.below(256) / 64])),
    ...row,
    ...(variant.task === 'multiclass' &&
      variant.layout !== 'sparse' && { y: `class${i % smallSize}` }),
  }));
}

/** Each worker has its own scratch space, so what an overrun reads there depends on their number. */
async function checkTraining(variant: Variant, seed: number, options = '') {
  const rows = drawWideRows(variant, seed);
  const one = await execute(variant, { rows, options }, plainExecution);
  const three = await execute(variant, { rows, options }, { ...plainExecution, threads: 3 });
  assert.is(three.result.modelHash, one.result.modelHash, `three threads ${options}`);
  const values = (await predict(one, rows.slice(0, 9))).flatMap(Object.values);
  assert.ok(values.length >= 9 && values.every(Number.isFinite), `predicts ${values.join()}`);
  return one;
}

const title = 'a large model and its update do not depend on the threads';

const cells = variants.map((variant) => ({
  name: `${variant.name}: ${title}`,
  variant,
  async check() {
    const large = enlarge(variant);
    const first = await checkTraining(large, 1);
    if (takesWarmStart(large)) await checkTraining(large, 3, formatWarmStart(first));
  },
}));

registerCells(title, cells, 15);

test.run();
