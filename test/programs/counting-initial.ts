// A table whose `initial` keeps state between its calls. With the option `fails`, `push` throws.
import { defineSamples } from '../../src/models/custom/define.ts';

export const program = defineSamples({
  labels: 'number',
  maxIter: 1,
  options: { fails: { default: false, help: 'throw in push' } },
  tables() {
    let calls = 0;
    return [
      {
        name: 'counts',
        rows: 8,
        columns: 2,
        access: 'rows',
        initial: (_, prng) => [calls++, prng.uniform()],
      },
    ];
  },
  reads: () => ({ counts: [0] }),
  push(ctx) {
    if (ctx.options.fails) throw new Error('push failed');
  },
});
