// Seeded problems that grow without changing: a larger one has the rows and columns of a smaller one, and a few more.
import { createPrng, type Prng } from '../../../src/base/prng.ts';
import type { Problem } from './threshold.ts';

type Shape = {
  readonly rows?: number;
  readonly columns?: number;
  /** 0: regression. */
  readonly classes?: number;
  /** Further classes, with three training rows each. */
  readonly rareClasses?: number;
  /** Factor of the first column of a table and its copies. */
  readonly unit?: number;
  readonly testRows?: number;
};

const signalColumns = 8;
const list = <T>(length: number, create: (i: number) => T): T[] =>
  Array.from({ length }, (_, i) => create(i));
const drawNormal = (prng: Prng): number =>
  Math.sqrt(-2 * Math.log(1 - prng.uniform())) * Math.cos(2 * Math.PI * prng.uniform());
const round = (x: number) => Math.round(1000 * x) / 1000;

/** Each row has its own random stream. Test rows have negative numbers. */
function createProblem(
  { rows = 400, testRows = 400 }: Shape,
  formatRow: (prng: Prng, row: number) => string,
  header = '',
): Problem {
  const format = (row: number) => `${formatRow(createPrng(1, row), row)}\n`;
  return {
    train: header + list(rows, format).join(''),
    test: header + list(testRows, (i) => format(-1 - i)).join(''),
  };
}

/** A label and the columns that predict it: overlapping Gaussian classes, or a linear function with noise. */
function drawSignal(prng: Prng, row: number, { classes = 2, rareClasses = 0 }: Shape) {
  const noise = list(signalColumns, () => drawNormal(prng));
  if (classes === 0)
    return {
      x: noise.map(round),
      y: round(noise.reduce((sum, x, j) => sum + x / (1 + j), drawNormal(prng))),
    };
  const y = row >= 0 && row < 3 * rareClasses ? classes + (row % rareClasses) : prng.below(classes);
  const centre = createPrng(2, y);
  return { x: noise.map((x) => round(x + 0.7 * drawNormal(centre))), y };
}

const formatHeader = (columns: number): string => list(columns, (j) => `x${j}`).join();

/** A CSV table with the label `y`. The columns after the first eight are noisy copies of them. */
export function drawDense(shape: Shape): Problem {
  const { columns = signalColumns, unit = 1 } = shape;
  const formatRow = (prng: Prng, row: number) => {
    const { x, y } = drawSignal(prng, row, shape);
    const values = list(
      columns,
      (j) => x[j] ?? round(x[j % signalColumns]! + 0.2 * (prng.uniform() - 0.5)),
    );
    return [
      ...values.map((value, j) => (j % signalColumns === 0 ? unit * value : value)),
      y,
    ].join();
  };
  return createProblem(shape, formatRow, `${formatHeader(columns)},y\n`);
}

/** LIBSVM rows: the eight columns, and one of 200 indicators. Only the first row has the last column. */
export const drawSparse = (shape: Shape & { readonly columns: number }): Problem =>
  createProblem(shape, (prng, row) => {
    const { x, y } = drawSignal(prng, row, shape);
    const indicator = row === 0 ? shape.columns : signalColumns + 1 + prng.below(200);
    return `${y} ${x.map((value, j) => `${j + 1}:${value}`).join(' ')} ${indicator}:1`;
  });

/** Like `drawSparse`, but every column occurs in the training set, so none is dropped as empty. */
export function drawWide(shape: Shape & { readonly columns: number }): Problem {
  const stride = 400;
  return createProblem(shape, (prng, row) => {
    const { x, y } = drawSignal(prng, row, shape);
    const first = signalColumns + 1 + (Math.abs(row) % stride);
    const indicators = list(
      Math.floor((shape.columns - first) / stride) + 1,
      (k) => `${first + k * stride}:${round(4 * drawNormal(prng))}`,
    );
    return [y, ...x.map((value, j) => `${j + 1}:${value}`), ...indicators].join(' ');
  });
}

/** A regression on two columns. The others are 0. */
export function drawPadded(columns: number): Problem {
  const formatRow = (prng: Prng) => {
    const x = list(2, () => round(drawNormal(prng)));
    return [...list(columns, (j) => x[j] ?? 0), round(x[0]! + x[1]! + drawNormal(prng))].join();
  };
  return createProblem({}, formatRow, `${formatHeader(columns)},y\n`);
}

/** Two normal columns. The first leaves 1 / `ratio` of the second's variance unexplained. */
export function drawCollinear(ratio: number): Problem {
  const formatRow = (prng: Prng) => {
    const x = drawNormal(prng);
    return [x, x + drawNormal(prng) / Math.sqrt(ratio)].join();
  };
  return createProblem({}, formatRow, `${formatHeader(2)}\n`);
}

/** Eight columns of positive bytes; the others are 0. */
export const drawBytes = (columns: number): Problem =>
  createProblem({}, (prng) =>
    list(columns, (j) => (j < signalColumns ? 1 + prng.below(255) : 0)).join(),
  );

/** Ratings of rank 2 with noise. */
export const drawRatings = (rows: number): Problem =>
  createProblem({ rows, testRows: 4000 }, (prng) => {
    const [user, item] = [prng.below(4000), prng.below(2000)];
    return `${user} ${item} ${round(3 + Math.cos(user ** 2 - item ** 2) + 0.5 * drawNormal(prng))}`;
  });

/** The target of a row. `effect` belongs to its store; like `x` and `noise`, it is standard normal. */
export type StoreTarget = (
  row: Readonly<Record<'store' | 'effect' | 'x' | 'noise', number>>,
) => number | string;

/** A categorical column, a number and the label `y`. The test rows are of the first 250 stores. */
export function drawStores(
  {
    stores,
    rowsEach = 40,
    seed = 1,
  }: { readonly stores: number; readonly rowsEach?: number; readonly seed?: number },
  target: StoreTarget,
): Problem {
  const formatRow = (prng: Prng, row: number) => {
    const store = row < 0 ? -row % 250 : Math.floor(row / rowsEach);
    const [effect, x] = [drawNormal(createPrng(2 + seed, store)), round(drawNormal(prng))];
    return `s${store},${x},${target({ store, effect, x, noise: drawNormal(prng) })}`;
  };
  return createProblem({ rows: stores * rowsEach, testRows: 4000 }, formatRow, 'store,x,y\n');
}
