// Synthetic data sets with the shapes of public ones, and a signal to learn. They are seeded, and are written once into
// the benchmarks' work folder. A smoke run has a thousandth of the rows.
import { closeSync, existsSync, openSync, renameSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { createPrng, type Prng } from '../../src/base/prng.ts';
import { smoke } from '../bench.ts';
import { work } from '../peers/data.ts';

/** Writes numbers as text without making strings of them: the files have gigabytes. */
class TextFile {
  readonly #buffer = Buffer.allocUnsafe(2 ** 22);
  readonly #descriptor: number;
  #used = 0;

  constructor(path: string) {
    this.#descriptor = openSync(path, 'w');
  }

  text(text: string): this {
    for (let i = 0; i < text.length; i++) this.#buffer[this.#used++] = text.charCodeAt(i);
    return this;
  }

  integer(value: number, minDigits = 1): this {
    if (value >= 10 || minDigits > 1) this.integer((value / 10) | 0, minDigits - 1);
    this.#buffer[this.#used++] = 48 + (value % 10);
    return this;
  }

  decimal(value: number): this {
    const units = Math.round(Math.abs(value) * 10_000);
    if (value < 0) this.text('-');
    return this.integer((units / 10_000) | 0)
      .text('.')
      .integer(units % 10_000, 4);
  }

  endLine(): void {
    this.text('\n');
    if (this.#used > this.#buffer.length / 2) this.#flush();
  }

  close(): void {
    this.#flush();
    closeSync(this.#descriptor);
  }

  #flush(): void {
    writeSync(this.#descriptor, this.#buffer, 0, this.#used);
    this.#used = 0;
  }
}

function createRandom({ uniform, below }: Prng) {
  /** Nearly normal: three uniform numbers, scaled to variance 1. */
  const normal = () => 2 * (uniform() + uniform() + uniform()) - 3;
  return {
    uniform,
    below,
    normal,
    /** Zipf-Mandelbrot: the probability of k < count falls as 1 / (k + shift). */
    zipf: (count: number, shift = 1) =>
      Math.min(count - 1, Math.floor(shift * Math.expm1(uniform() * Math.log1p(count / shift)))),
    coin: (logit: number) => (uniform() * (1 + Math.exp(-logit)) < 1 ? 1 : 0),
  };
}
type Random = ReturnType<typeof createRandom>;
/** Returns a function that writes one row. */
type Generator = (random: Random, file: TextFile) => (row: number) => void;

/** The sum, over all pairs of `columns`, of the dot product of their factors. */
function sumInteractions(factors: Float32Array, rank: number, columns: Int32Array): number {
  let total = 0;
  for (let k = 0; k < rank; k++) {
    for (let i = 0, sum = 0; i < columns.length; i++) {
      const factor = factors[columns[i]! * rank + k]!;
      total += sum * factor;
      sum += factor;
    }
  }
  return total;
}

/**
 * Like Criteo's click logs: 39 one-hot fields, 1.9 million columns in all. The true model is a factorization machine, which is
 * linear at rank 0. A test set has the same true model as the training set, and independent rows.
 */
const createClicks =
  (rank: number, split: 'train' | 'test'): Generator =>
  (random, file) => {
    const sizes = Array.from({ length: 39 }, (_, field) => Math.round(8 * 1.335 ** field));
    const length = sizes.reduce((sum, size) => sum + size);
    const effects = Float32Array.from({ length }, () => 0.9 * (random.uniform() - 0.5));
    const factors = new Float32Array(length * rank).map(() => 0.2 * random.normal());
    const { zipf, coin } = split === 'train' ? random : createRandom(createPrng(2));
    const columns = new Int32Array(sizes.length);
    return () => {
      let [first, logit] = [0, -1.2];
      sizes.forEach((size, field) => {
        columns[field] = first + zipf(size);
        logit += effects[columns[field]]!;
        first += size;
      });
      file.integer(coin(logit + sumInteractions(factors, rank, columns)));
      for (const column of columns)
        file
          .text(' ')
          .integer(column + 1)
          .text(':1');
      file.endLine();
    };
  };

/** Like Avazu's click logs: 20 columns of hashed ids, with 20 to 400,000 values each. */
const categories: Generator = (random, file) => {
  const sizes = Array.from({ length: 20 }, (_, i) => [20, 300, 5000, 60_000, 400_000][i % 5]!);
  file.text(`${sizes.map((_, i) => `c${i}`).join()},click`).endLine();
  return () => {
    const ids = sizes.map((size) => random.zipf(size));
    for (const id of ids)
      file
        .text('id')
        .integer((id * 7919) % 1_000_003, 7)
        .text(',');
    file.integer(random.coin(((ids[0]! + ids[1]!) % 2) + (ids[3]! % 3) / 2 - 2)).endLine();
  };
};

/** Like HIGGS: 21 measured and 7 derived features, and a boundary that is not linear. */
const particles: Generator = (random, file) => {
  const x = new Float64Array(28);
  file.text(`${Array.from(x, (_, i) => `x${i}`).join()},label`).endLine();
  return () => {
    for (let i = 0; i < 21; i++) {
      x[i] = i % 3 === 0 ? Math.exp(random.normal() / 2) : random.normal() + 0.3 * x[i - 1]!;
    }
    for (let i = 0; i < 7; i++) x[21 + i] = Math.hypot(x[i]!, x[7 + i]!) + random.normal() / 5;
    const products = x[4]! * x[5]! - (x[22]! * x[6]!) / 2 + (x[11]! > 0.5 ? x[17]! : 0);
    const curves = Math.sin(2 * x[13]!) - Math.abs(x[1]! - x[8]!) + 0.7 * x[25]!;
    for (const value of x) file.decimal(value).text(',');
    file.integer(random.coin(products + curves + 0.8)).endLine();
  };
};

/** Like the Netflix prize: a row is a user, with about 190 ratings of 17,770 films; rank 12 plus noise. */
const ratings: Generator = (random, file) => {
  const [items, rank] = [17_770, 12];
  const factors = Float32Array.from({ length: items * rank }, random.normal);
  const biases = Float32Array.from({ length: items }, () => 0.4 * random.normal());
  const lastRater = new Int32Array(items).fill(-1);
  return (user) => {
    const taste = Array.from(
      { length: rank },
      (_, k) => (0.3 * random.normal()) / Math.sqrt(1 + k / 2),
    );
    const mean = 3.6 + 0.4 * random.normal();
    const draws = Math.min(4000, Math.ceil(110 * Math.exp(1.15 * random.normal())));
    for (let i = 0; i < draws; i++) {
      // The multiplier scatters the popular films over the ids.
      const item = (random.zipf(items, 60) * 4099) % items;
      if (lastRater[item] === user) continue;
      lastRater[item] = user;
      let stars = mean + biases[item]! + 0.75 * random.normal();
      for (let k = 0; k < rank; k++) stars += taste[k]! * factors[item * rank + k]!;
      file
        .integer(user + 1)
        .text(' ')
        .integer(item + 1)
        .text(' ');
      file.integer(Math.max(1, Math.min(5, Math.round(stars)))).endLine();
    }
  };
};

const generators = {
  'clicks.svm': createClicks(0, 'train'),
  'pairwise-clicks.svm': createClicks(4, 'train'),
  'pairwise-clicks-test.svm': createClicks(4, 'test'),
  'categories.csv': categories,
  'particles.csv': particles,
  'ratings.txt': ratings,
} as const;

export type DataName = keyof typeof generators;

/** The path of a data set, which is made if it is not there. */
export function makeData(name: DataName, fullRows: number): string {
  const rows = smoke ? Math.ceil(fullRows / 1000) : fullRows;
  const path = join(work, `${rows}-${name}`);
  if (existsSync(path)) return path;
  process.stderr.write(`writing ${path} …\n`);
  const file = new TextFile(`${path}.part`);
  const writeRow = generators[name](createRandom(createPrng(1)), file);
  for (let row = 0; row < rows; row++) writeRow(row);
  file.close();
  renameSync(`${path}.part`, path);
  return path;
}
