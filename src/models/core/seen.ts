// Statistics of the training data's columns. They are saved with models that can be explained by their parameters:
// weights alone do not show which values occur, or how large a typical change is.
import { joined } from '../../base/joined.ts';
import { together } from '../../base/together.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Train } from './learnt.ts';
import type { Session } from './model.ts';
import { visitHere, visitSome, type SomeRow } from './some-rows.ts';
import { countWeights } from './weighing.ts';
import type { Seen } from '../explain/fields.ts';

/** Wider data gets no statistics: they would be the largest part of the saved model. */
const columnsMax = 5_000;

/** Sums per column, and per class and column. The per-class arrays are empty if they would be too large. */
type Sums = Readonly<
  Record<'counts' | 'sums' | 'squares' | 'least' | 'most' | 'classRows' | 'classSums', Float64Array>
>;

/** Adds one row to the sums. V8 optimises a function that is called per row much sooner than one long loop. */
function addRow(all: Sums, row: SomeRow, label: number, weight: number): void {
  const { counts, sums, squares, least, most, classRows, classSums } = all;
  const { cells, from, count, scale, columns } = row;
  const isClassed = label >= 0 && label < classRows.length;
  const first = label * counts.length;
  if (isClassed) classRows[label]! += weight;
  for (let i = 0; i < count; i++) {
    const x = cells[from + i]! * scale;
    if (Number.isNaN(x)) continue;
    const column = columns === undefined ? i : columns[from + i]!;
    counts[column]! += weight;
    sums[column]! += weight * x;
    squares[column]! += weight * x * x;
    if (x < least[column]!) least[column] = x;
    if (x > most[column]!) most[column] = x;
    if (isClassed) classSums[first + column]! += weight * x;
  }
}

/** Adds rows to the sums. `rows` is their number so far, each counted by its weight. */
function createAdder(arena: Arena, data: Samples, all: Sums) {
  const weights = countWeights(arena, data);
  const adder = {
    rows: 0,
    add: (row: SomeRow) => {
      const weight = weights === undefined ? 1 : weights[row.place]!;
      adder.rows += weight;
      addRow(all, row, arena.i32[row.target]!, weight);
    },
  };
  return adder;
}

/** Maximum number of cells sampled for the statistics. Reading them takes a few milliseconds. */
const cellsMax = 1_000_000;

const stepOf = ({ rows, columns }: Samples): number =>
  Math.max(1, Math.ceil((rows * columns) / cellsMax));

/** Rounds x to 7 significant digits. */
function rounded(x: number): number {
  if (x === 0) return 0;
  const digits = 6 - Math.floor(Math.log10(Math.abs(x)));
  const scaled = x * 10 ** digits;
  // Falls back to the slow toPrecision if the power of ten is inexact, or if x is nearly halfway between two results.
  const isClear = digits >= 0 && digits <= 22 && Math.abs((Math.abs(scaled) % 1) - 0.5) > 1e-6;
  return isClear ? Math.round(scaled) / 10 ** digits : Number(x.toPrecision(7));
}

function openSums({ columns, classes }: Pick<Samples, 'columns' | 'classes'>): Sums {
  const cells = (x: number) => new Float64Array(columns).fill(x);
  const classed = columns * classes.length <= columnsMax ? classes.length : 0;
  return {
    counts: cells(0),
    sums: cells(0),
    squares: cells(0),
    least: cells(Infinity),
    most: cells(-Infinity),
    classRows: new Float64Array(classed),
    classSums: new Float64Array(classed * columns),
  };
}

function summary(data: Samples, rows: number, of: Sums): Seen | undefined {
  const { counts, sums, squares, least, most, classRows, classSums } = of;
  if (rows === 0) return undefined;
  // The implicit zeros of sparse rows count as known values.
  const known = (column: number) => (data.storage === 'csr' ? rows : counts[column]! || 1);
  const isFull = (column: number) => counts[column]! === known(column);
  const end = (x: number, column: number, pick: typeof Math.min) =>
    Number.isFinite(x) && isFull(column) ? x : pick(Number.isFinite(x) ? x : 0, 0);
  const means = sums.map((sum, j) => sum / known(j));
  const deviations = squares.map((square, j) =>
    Math.sqrt(Math.max(0, square / known(j) - means[j]! ** 2)),
  );
  const listed = (values: Float64Array) => Array.from(values, rounded);
  const classes = Array.from(classRows, (own, k) => {
    const first = k * data.columns;
    const inClass = classSums.subarray(first, first + data.columns);
    return { share: rounded(own / rows), means: listed(inClass.map((sum) => sum / (own || 1))) };
  });
  return {
    means: listed(means),
    deviations: listed(deviations),
    least: listed(least.map((x, j) => end(x, j, Math.min))),
    most: listed(most.map((x, j) => end(x, j, Math.max))),
    ...(classes.length > 0 && { classes }),
  };
}

/** Statistics of this host's rows in memory; undefined for data with too many columns. */
export function seenOf(arena: Arena, data: Samples): Seen | undefined {
  if (data.columns > columnsMax) return undefined;
  const sums = openSums(data);
  const adder = createAdder(arena, data, sums);
  visitHere(arena, data, stepOf(data), adder.add);
  return summary(data, adder.rows, sums);
}

/** Adds the sums of the other hosts to `own`, and returns the number of rows on all hosts. */
async function addOthers({ world }: Session, rows: number, own: Sums): Promise<number> {
  if (world.size === 1) return rows;
  const { least, most, ...added } = own;
  const counted = Float64Array.of(rows);
  const lists = [least, most, counted, ...Object.values(added)];
  const sent = new Uint8Array(joined(lists, Float64Array).buffer);
  const all = await together(world, 'seen', (talk) => talk.gather(sent));
  lists.forEach((list, i) => list.fill([Infinity, -Infinity][i] ?? 0));
  for (const bytes of all) {
    const values = new Float64Array(bytes.slice().buffer);
    let at = 0;
    lists.forEach((list, i) => {
      const join = [Math.min, Math.max][i] ?? ((a: number, b: number) => a + b);
      for (let j = 0; j < list.length; j++) list[j] = join(list[j]!, values[at++]!);
    });
  }
  return counted[0]!;
}

/** Statistics of the rows of all hosts, the same on each host; undefined for data with too many columns. */
async function seenByAll(
  session: Session,
  data: Samples,
  classes: readonly string[],
): Promise<Seen | undefined> {
  if (data.columns > columnsMax) return undefined;
  const sums = openSums({ ...data, classes });
  const adder = createAdder(session.host.arena, data, sums);
  await visitSome(session, data, stepOf(data), adder.add);
  return summary(data, await addOthers(session, adder.rows, sums), sums);
}

/** Wraps `train`: adds the statistics of the data's columns to the model. `eachClass`: also for each class. */
export function seeing<Values>(
  train: Train<Values>,
  { eachClass = false }: { readonly eachClass?: boolean } = {},
): Train<Values> {
  return async (session, request) => {
    const { data } = request;
    const seen = await seenByAll(session, data, eachClass ? data.classes : []);
    const learnt = await train(session, request);
    return { ...learnt, facts: { ...learnt.facts, ...(seen && { seen }) } };
  };
}
