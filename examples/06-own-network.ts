// A neural network for handwritten digits, with a custom layer (slope.kernel.ts). The library
// computes the gradients of all other layers.
// Prints "digits: accuracy over 95%".
import { fileURLToPath } from 'node:url';
import { train } from 'perpetuum';

const root = import.meta.resolve('perpetuum/package.json');
const { metrics } = await train({
  model: 'cnn',
  data: fileURLToPath(new URL('examples/data/digits.csv.gz', root)),
  maxIter: 6,
  options: {
    layers: 'conv 16 none, own slope weights 1, pool, residual 32, mean, 32',
    kernels: fileURLToPath(new URL('build/wasm/slope.kernel.wasm', root)),
  },
});
const share = 100 * (metrics['trainAccuracy'] ?? 0);
console.log(`digits: accuracy ${share > 95 ? 'over 95' : share.toFixed(1)}%`);
