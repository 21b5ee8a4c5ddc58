// Float32 holds values from 1e-38 to 3e38, but the squares of only half of that range. So a model that squares values of an
// extreme scale first multiplies them by their range factor: a power of two, which changes no digit. It divides its
// results by it again. For data of ordinary scale the factor is 1, and nothing is multiplied.
import { allReduceSums, collective } from '../../../base/collective.ts';
import { SystemError } from '../../../base/errors.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { visitSample, type SampledRow } from '../holdout/visit-sample.ts';
import type { Session } from '../model.ts';

/** `spread`: the size of the differences that matter; 0 if there are none. `size`: a bound of the values. */
export type Extent = Readonly<Record<'spread' | 'size', number>>;

/** Squares of this size can be summed over millions of columns. */
const MAX_SIZE = 2 ** 52;
/** The same for the cubes that Lanczos iterations form. */
export const MAX_CUBED_SIZE = 2 ** 36;
/** All 24 bits of a difference of this size count in its square. */
const MIN_SPREAD = 2 ** -36;
/** Below this, the square itself loses bits. */
const MIN_KEPT_SPREAD = 2 ** -60;

/** An even power of two, so that its root is one too. It is at most `bound`, and a normal float32. */
export const floorToFactor = (bound: number): number =>
  4 ** Math.max(-63, Math.min(63, Math.floor(Math.log2(bound) / 2)));

/** The rule. If no factor suits both the differences and the largest values, those few values give way. */
export function chooseRangeFactor({ size, spread: given }: Extent, maxSize = MAX_SIZE): number {
  const spread = given || size;
  if (!(size > maxSize || (spread > 0 && spread < MIN_SPREAD))) return 1;
  const factor = floorToFactor(Math.min(2 / spread, maxSize / size));
  if (factor >= 1 || factor * spread >= MIN_KEPT_SPREAD) return factor;
  return spread * MIN_SPREAD > 1 ? floorToFactor(2 / spread) : 1;
}

/** The rule for a spread that an outlier may have made: huge values shrink no more than they must. */
export function chooseCautiousFactor({ spread, size }: Extent): number {
  const largest = size > MAX_SIZE ? size / MAX_SIZE : size;
  return chooseRangeFactor({ spread: Math.min(spread || size, largest), size });
}

/** The extent for a model whose loss is a sum of squares, so that the largest columns decide. */
export function findMomentExtent(
  { means, deviations }: Readonly<Record<'means' | 'deviations', Float64Array>>,
  rows: number,
): Extent {
  let [spread, size] = [0, 0];
  deviations.forEach((deviation, j) => {
    spread = Math.max(spread, deviation);
    size = Math.max(size, deviation + Math.abs(means[j]!));
  });
  return { spread, size: size * Math.sqrt(rows) };
}

/** Rows from which a typical size is taken. */
const SAMPLED_ROWS = 64;

function forEachCell(row: SampledRow, visit: (column: number, value: number) => void): void {
  const { cells, columns, from, count } = row;
  for (let i = 0; i < count; i++) visit(columns ? columns[from + i]! : i, cells[from + i]!);
}

function* sumSquares({ arena, kernels }: Session['host'], data: Samples): Steps<number> {
  let sum = 0;
  for (const { rows, nonzeros, x, value, rowStart } of data.blocks) {
    const [at, cells] =
      data.storage === 'csr'
        ? [value + 4 * arena.i32[rowStart / 4]!, nonzeros]
        : [x, rows * data.stride];
    yield* forEachRange(cells, 1 / 8, (from, to) => {
      sum += kernels.f32_sum_squares(to - from, at + 4 * from);
    });
  }
  return sum;
}

/** Rows on disk share a buffer, which later ones overwrite. */
const copyRow = (row: SampledRow): SampledRow => ({
  ...row,
  from: 0,
  cells: row.cells.slice(row.from, row.from + row.count),
  ...(row.columns && { columns: row.columns.slice(row.from, row.from + row.count) }),
});

const takeMedian = (values: number[]) => values.sort((a, b) => a - b)[values.length >> 1] ?? 0;

/** How far apart two of this host's rows typically are: in their most different column, and in all. 0 if they seem equal. */
export async function sampleRowDistance(session: Session, data: Samples) {
  const [gaps, distances]: [number[], number[]] = [[], []];
  const differences = new Float64Array(data.columns);
  let previous: SampledRow | undefined;
  await visitSample(session, data, Math.ceil(data.rows / SAMPLED_ROWS), (row) => {
    let [gap, squares] = [0, 0];
    if (previous) forEachCell(previous, (j, value) => (differences[j] = value));
    forEachCell(row, (j, value) => (differences[j]! -= value));
    for (const each of previous ? [previous, row] : [row])
      forEachCell(each, (j) => {
        gap = Math.max(gap, Math.abs(differences[j]!));
        squares += differences[j]! ** 2;
        differences[j] = 0;
      });
    if (previous && gap > 0) {
      gaps.push(gap);
      distances.push(Math.sqrt(squares));
    }
    previous = data.spill ? copyRow(row) : row;
  });
  return { gap: takeMedian(gaps), distance: takeMedian(distances) };
}

/** The extent of rows that are compared with each other, in which outliers do not hide the others. They are all in memory. */
export async function measureRowExtent(session: Session, data: Samples): Promise<Extent> {
  if (data.storage === 'u8') return { spread: 1, size: 1 };
  const { gap } = await sampleRowDistance(session, data);
  const squares = await runCooperatively(sumSquares(session.host, data), session.signal);
  return { spread: gap, size: Math.sqrt(squares) };
}

/** The exponents of float32 begin this far below 0. */
const EXPONENT_BIAS = 150;
/** Cells that `sampleExtent` reads, unless `SAMPLED_ROWS` have more. */
const SAMPLED_CELLS = 2 ** 16;

/** The extent of rows that are not centred, and may be on disk or have missing values. All hosts must call this. */
export async function sampleExtent(session: Session, data: Samples): Promise<Extent> {
  if (data.storage === 'u8' || data.rows === 0) return { spread: 1, size: 1 };
  const width = data.storage === 'csr' ? data.nonzeros / data.rows : data.columns;
  const wanted = data.spill ? SAMPLED_ROWS : Math.max(SAMPLED_ROWS, SAMPLED_CELLS / (width || 1));
  // The number of rows by the exponent of their largest value.
  const counts = new Float64Array(2 * EXPONENT_BIAS);
  await visitSample(session, data, Math.ceil(data.rows / wanted), (row) => {
    let largest = 0;
    forEachCell(row, (_, value) => Math.abs(value) > largest && (largest = Math.abs(value)));
    if (largest > 0) counts[EXPONENT_BIAS + Math.ceil(Math.log2(largest))]! += 1;
  });
  const { world } = session;
  if (world.size > 1)
    await collective(world, 'range factor', (comm) => allReduceSums(world, comm, counts));
  let half = counts.reduce((sum, count) => sum + count) / 2;
  const [spread, size] = [
    counts.findIndex((count) => (half -= count) < 0),
    counts.findLastIndex((count) => count > 0),
  ].map((bin) => (bin < 0 ? 0 : 2 ** (bin - EXPONENT_BIAS)));
  return { spread: spread!, size: size! * Math.sqrt(data.rows) };
}

/** All hosts must call this. @throws ERR_DATA if the factor that outliers need would make the other rows equal */
export async function requireResolvedRows(session: Session, data: Samples, factor: number) {
  if (factor >= 1) return;
  const { spread } = await sampleExtent(session, data);
  if (spread === 0 || factor * spread >= MIN_KEPT_SPREAD) return;
  const rule =
    'some values are over 1e30 times as large as most, which 32-bit floats cannot compare';
  throw new SystemError('ERR_DATA', `${rule}: remove them; they may mark missing values`);
}

/** The address of `count` f32 times a factor: those at `at` themselves if it is 1, or if there are none. */
export function multiplyFloats(arena: Arena, at: number, count: number, factor: number): number {
  if (factor === 1 || at === 0) return at;
  const to = arena.allocate(4 * count + 64);
  arena.clear(to, 4 * count + 64);
  for (let i = 0; i < count; i++) arena.f32[to / 4 + i] = factor * arena.f32[at / 4 + i]!;
  return to;
}

/** A session that reports the progress value `name` of multiplied rows in the units of the data. */
export function withProgressUnit(session: Session, name: string, unit: number): Session {
  if (unit === 1) return session;
  const onEvent: Session['onEvent'] = (event, thread) => {
    const value = event.kind === 'progress' ? event.values[name] : undefined;
    if (event.kind !== 'progress' || value === undefined) return session.onEvent(event, thread);
    session.onEvent({ ...event, values: { ...event.values, [name]: value * unit } }, thread);
  };
  return { ...session, onEvent };
}
