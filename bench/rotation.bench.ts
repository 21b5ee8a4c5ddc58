// A user's rotation with its kernel (examples/14-rotation.ts) against the built-in mf, at equal epochs and equally wide rows,
// on drawn ratings. Fits take turns on one thread, and times are the least processor time of all turns. An epoch's time is the
// difference between a long and a short fit. It lacks the preparation, the start of a custom algorithm's threads, and what mf
// computes at the end.
//
//   --seed N       draws other ratings
//   --turns N      default 5
//   --sizes LIST   millions of ratings; default 1,10
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { upTo } from '../src/base/lists.ts';
import { digits, parameter, table } from './bench.ts';
import { importLibrary } from './quality/library.ts';
import { createRandom } from './quality/random.ts';

const { values: options } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    turns: { type: 'string', default: '5' },
    sizes: { type: 'string', default: '1,10' },
    smoke: { type: 'boolean' },
  },
});
const library = await importLibrary(fileURLToPath(new URL('../..', import.meta.url)));
const example = new URL('../examples/14-rotation.js', import.meta.url);
const epochs = parameter('epochs', 3, 20);

/** A user has 100 ratings on average, and a few items have most of them. Stars follow four hidden factors. */
function drawRatings(count: number) {
  const random = createRandom(Number(options.seed), count);
  const [userCount, itemCount] = [Math.ceil(count / 100), Math.ceil(4 * Math.sqrt(count))];
  const drawFactors = (size: number) => upTo(size).map(() => upTo(4).map(() => random.normal()));
  const [p, q] = [drawFactors(userCount), drawFactors(itemCount)];
  const users = new Int32Array(count).map(() => random.below(userCount));
  const items = users.map(() => (7919 * random.below(1 + random.below(itemCount))) % itemCount);
  const ratings = new Float32Array(count).map((_, i) => {
    const taste = p[users[i]!]!.reduce((sum, factor, k) => sum + factor * q[items[i]!]![k]!, 0);
    return Math.max(1, Math.min(5, Math.round(3.3 + 0.4 * taste + 0.5 * random.normal())));
  });
  return { users, items, ratings };
}

async function measureSeconds(fit: () => Promise<unknown>): Promise<number> {
  const start = process.cpuUsage();
  await fit();
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1e6;
}

async function compare(count: number): Promise<string[]> {
  const data = drawRatings(count);
  // With its two biases, a row of mf has 32 numbers too.
  const fits = [
    (maxIter: number) =>
      new library.MatrixFactorization({ nComponents: 30, maxIter, threads: 1 }).fit(data),
    (maxIter: number) =>
      library.run(example, { data, options: { width: 32 }, maxIter, threads: 1 }),
  ];
  const times = fits.map(() => ({ short: Infinity, long: Infinity }));
  for (let turn = 0; turn < parameter('turns', 1, Number(options.turns)); turn++) {
    for (const [i, fit] of fits.entries()) {
      const short = Math.min(times[i]!.short, await measureSeconds(() => fit(1)));
      times[i] = { short, long: Math.min(times[i]!.long, await measureSeconds(() => fit(epochs))) };
    }
  }
  const cells = [
    times.map(({ long }) => long),
    times.map(({ short, long }) => (1000 * (long - short)) / (epochs - 1)),
  ].flatMap(([builtIn = 0, custom = 0]) => [builtIn, custom, custom / builtIn].map(digits));
  return [count.toLocaleString('en-US'), ...cells];
}

const lines: string[][] = [];
for (const millions of options.sizes.split(','))
  lines.push(await compare(parameter('ratings', 2000, 1e6 * Number(millions))));
const header = [
  'ratings',
  'mf, s',
  'rotation, s',
  'ratio',
  'epoch of mf, ms',
  'of the rotation',
  'ratio',
];
table(`SGD matrix factorization, ${epochs} epochs`, header, lines);
await library.close();
