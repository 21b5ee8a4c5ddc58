// The seed loop of every randomized test. All tiers start with the same fixed seeds. `npm run test:all` then checks new
// ones, from a random first seed, until a time budget ends.
//
//   PERPETUUM_FUZZ_SECONDS                  the budget of each loop, in any tier; 0 leaves only the fixed seeds
//   PERPETUUM_FIRST_SEED, PERPETUUM_SEEDS   check exactly these seeds, without a budget
import { randomInt } from 'node:crypto';
import { all } from './long.ts';

type FuzzOptions = {
  /** The number of fixed seeds. */
  readonly seeds: number;
  /** How many of the fixed seeds run outside of `npm run test:all`. Default: all of them. */
  readonly quickSeeds?: number;
  /** The first fixed seed. Default: 1. */
  readonly first?: number;
  /** The budget for new seeds in `npm run test:all`. A seed that has started runs to its end. Default: 15. */
  readonly seconds?: number;
};

function readSetting(name: string, isValid: (value: number) => boolean): number | undefined {
  const text = process.env[name];
  if (text === undefined || text === '') return undefined;
  const value = Number(text);
  if (!isValid(value) || value < 0) throw new Error(`${name} has an invalid value: ${text}`);
  return value;
}

const givenFirst = readSetting('PERPETUUM_FIRST_SEED', Number.isSafeInteger);
const givenCount = readSetting('PERPETUUM_SEEDS', Number.isSafeInteger);
const givenSeconds = readSetting('PERPETUUM_FUZZ_SECONDS', Number.isFinite);
/** The name of the test file: see build/tests/bundle.mjs. */
const file = process.argv[2];

const formatSettings = (first: number, count: number) =>
  `PERPETUUM_FIRST_SEED=${first} PERPETUUM_SEEDS=${count}`;

function* generateSeeds(options: FuzzOptions): Generator<number> {
  const { seeds, quickSeeds = seeds, first = 1, seconds = 15 } = options;
  const report = (from: number, count: number) =>
    process.stdout.write(`\nSEED ${file}: ${formatSettings(from, count)}\n`);
  if (givenFirst !== undefined || givenCount !== undefined) {
    const [from, count] = [givenFirst ?? first, givenCount ?? Math.max(1, seeds)];
    report(from, count);
    for (let i = 0; i < count; i++) yield from + i;
    return;
  }
  for (let i = 0; i < (all ? seeds : quickSeeds); i++) yield first + i;
  const budgetMs = 1000 * (givenSeconds ?? (all ? seconds : 0));
  if (budgetMs === 0) return;
  const [from, endMs] = [randomInt(1e6, 1e9), performance.now() + budgetMs];
  // A run that hangs or crashes never reaches the report.
  process.stdout.write(`\nnew seeds start at ${from}\n`);
  let count = 0;
  try {
    while (performance.now() < endMs) yield from + count++;
  } finally {
    report(from, count);
  }
}

/** Adds the seed, and the command that repeats it, to a failure. */
function annotate(thrown: unknown, seed: number): Error {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const command = `${all ? 'npm run test:all' : 'npm test'} -- --only ${file}`;
  const value = `${error.message}\nSeed ${seed} failed. To repeat it: ${formatSettings(seed, 1)} ${command}`;
  // The message of a DOMException has no setter.
  return Object.defineProperty(error, 'message', { value });
}

/** Calls `check` with each seed until it throws. Returns the number of seeds. */
export function fuzz(options: FuzzOptions, check: (seed: number) => undefined): number {
  let count = 0;
  for (const seed of generateSeeds(options)) {
    try {
      check(seed);
    } catch (error) {
      throw annotate(error, seed);
    }
    count += 1;
  }
  return count;
}

/** `fuzz` for asynchronous checks, `concurrency` at a time. After a failure, it waits for those that have started. */
export async function fuzzAsync(
  { concurrency = 1, ...options }: FuzzOptions & { readonly concurrency?: number },
  check: (seed: number) => Promise<unknown>,
): Promise<number> {
  const seeds = generateSeeds(options);
  const failures: Error[] = [];
  let count = 0;
  const drain = async () => {
    for (const seed of seeds) {
      try {
        await check(seed);
      } catch (error) {
        failures.push(annotate(error, seed));
        // This closes the shared generator, which ends the other loops too.
        break;
      }
      count += 1;
    }
  };
  await Promise.all(Array.from({ length: concurrency }, drain));
  if (failures.length > 1) throw new Error(failures.map(({ message }) => message).join('\n\n'));
  if (failures[0] !== undefined) throw failures[0];
  return count;
}
