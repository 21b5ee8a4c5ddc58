// Stores rows as points, searches their neighbours, and evaluates the predictions. Leave-one-out predictions of
// training rows choose the scales and the number of neighbours.
import { isMostlyZeros } from '../core/parallel/rows.ts';
import { soloWorld } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { RunResult } from '../../engine/supervisor/host.ts';
import { tensorAt } from '../core/begin.ts';
import { judgedMetrics } from '../core/judged.ts';
import type { Session, Tensor, TrainedModel } from '../core/model.ts';
import { bufferBytes, type Sketched } from '../core/needs.ts';
import type { Metrics } from '../core/options.ts';
import type { Beside } from '../core/predictions.ts';
import { countWeights } from '../core/weighing.ts';
import { resampleRows } from '../resample.ts';
import { placed } from '../core/row-columns.ts';
import { bufferOf, cellsOf, entriesOf, runHere, sumsBytes } from '../core/run.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { columnScales, measuredColumns, spreadOf } from '../core/parallel/moments.ts';
import { pickSampleRows } from '../core/row-sample.ts';
import { takeSamples } from '../core/subset.ts';
import { neighboursPlace, type Scaling } from '../core/parallel/points.ts';
import { neighboursEntries } from './listed.ts';
import { choiceBytes, neighboursFind } from './program.ts';
import type { Votes } from './votes.ts';

/** Maximum number of rows that are predicted to evaluate a setting. */
const judgesMax = 1000;
/** Maximum size of the sample for choosing the scales. */
const sampledMax = 10_000;

export type NeighboursFacts = {
  readonly classes: readonly string[];
  readonly features: number;
  /** Number of rows in the model. */
  readonly rows: number;
  readonly neighbours: number;
  /** Total number of nonzero entries, if the points are stored sparsely (listed.ts). */
  readonly entries?: number;
  /** Absent in models of version 0.1.0, where all votes are equal. */
  readonly votes?: Votes;
  /** Names of the rows, if their table has a column with names. */
  readonly names?: readonly string[];
};

type Scales = {
  /** True if numbers are divided by their standard deviation. */
  readonly standardize: boolean;
  /** Address of given scale factors, one per column. */
  readonly scales?: number;
};

/** The boolean columns. They are scaled by √2, so that a mismatch counts as much as in a one-hot category. */
const truthColumns = ({ schema }: Samples): readonly number[] =>
  schema?.features.flatMap(({ kind, to }) => (kind === 'truth' ? [to] : [])) ?? [];

async function scalingOf(
  session: Session,
  data: Samples,
  { standardize, scales: known }: Scales,
): Promise<Scaling> {
  const { arena, threads } = session.host;
  const [centres, scales] = [0, 1].map((value) => {
    const at = arena.allocate(data.columns * 4);
    arena.f32.fill(value, at / 4, at / 4 + data.columns);
    return at;
  }) as [number, number];
  if (known !== undefined) return { centres, scales: known };
  for (const column of truthColumns(data)) arena.f32[scales / 4 + column] = Math.SQRT2;
  if (!standardize) return { centres, scales };
  // Every host has all rows, and computes the same scales.
  const alone = { ...session, world: soloWorld(threads) };
  const { means, deviations } = await spreadOf(alone, data);
  const factors = columnScales(data, { deviations, standardize });
  for (const column of measuredColumns(data)) {
    arena.f32[centres / 4 + column] = means[column]!;
    arena.f32[scales / 4 + column] = factors[column]!;
  }
  return { centres, scales };
}

type Asked = {
  readonly data: Samples;
  readonly choices: readonly number[];
  readonly own?: number;
  /** Number of nearest points that are stored for each row. */
  readonly kept?: number;
};

function find(
  session: Session,
  { facts, tensors }: TrainedModel,
  asked: Asked,
): Promise<RunResult> {
  const { rows: count, classes, entries, votes = 'equal' } = facts as NeighboursFacts;
  const at = (name: string) => tensorAt({ model: '', facts, tensors }, name);
  return runHere(session, neighboursFind, {
    data: asked.data,
    stepNs: (entriesOf(asked.data) * count) / 8,
    options: {
      points: at('points'),
      listed:
        entries === undefined
          ? undefined
          : { starts: at('starts'), columns: at('columns'), values: at('points') },
      targets: at('targets'),
      weights: tensors.some(({ name }) => name === 'weights') ? at('weights') : 0,
      centres: at('centres'),
      scales: at('scales'),
      count,
      K: classes.length,
      votes,
      own: 0,
      kept: 0,
      ...asked,
    },
  });
}

/** Metrics for each choice of k. */
function metricsOf(session: Session, run: RunResult, { choices }: Asked, K: number): Metrics[] {
  const cells = cellsOf(session, run, 'sums');
  return choices.map((_, i): Metrics => {
    const sum = (cell: number) => {
      let all = 0;
      for (let p = 0; p < run.plan.partitions; p++) {
        all += cells[(p * choiceBytes({ choices }) + i * sumsBytes) / 8 + cell]!;
      }
      return all;
    };
    const sums = [0, 1, 2, 3].map(sum);
    return sums[3] === 0 ? {} : judgedMetrics(sums, K > 0);
  });
}

const lossOf = ({ logLoss, rmse = Infinity }: Metrics) => logLoss ?? rmse;

/** The choice with the smallest loss; the first if several are equal. */
export const bestOf = (found: readonly Metrics[]): number =>
  found.reduce((best, metrics, i) => (lossOf(metrics) < lossOf(found[best]!) ? i : best), 0);

/** The tensor of vote weights, for the model's existing points and the new rows. None if neither has weights. */
function placeWeights(
  arena: Arena,
  data: Samples,
  { from, before }: { readonly from: TrainedModel | undefined; readonly before: number },
): readonly Tensor[] {
  const known = from?.tensors.find(({ name }) => name === 'weights');
  if (known === undefined && data.weights === undefined) return [];
  const weights = new Float32Array(before + data.rows).fill(1);
  if (known) weights.set(arena.f32.subarray(known.at / 4, known.at / 4 + before));
  const own = (data.weights?.at ?? 0) / 8;
  if (data.weights) weights.set(arena.f64.subarray(own, own + data.rows), before);
  return [{ name: 'weights', shape: [weights.length], at: placed(arena, weights) }];
}

type Placing = {
  readonly scaling: Scaling;
  /** `from`: the warm-start model, whose points come first. `before`: its number of points. */
  readonly from: TrainedModel | undefined;
  readonly before: number;
};

/** Stores rows as dense points, in one tensor. */
async function placePoints(session: Session, data: Samples, { scaling, from, before }: Placing) {
  const { arena } = session.host;
  const { rows, columns } = data;
  const run = await runHere(session, neighboursPlace, { data, options: { ...scaling, before } });
  const points = bufferOf(run, 'points');
  if (from !== undefined) {
    const known = tensorAt(from, 'points');
    arena.copy(points, known, before * columns * 4);
  }
  return {
    run,
    facts: {},
    tensors: [{ name: 'points', shape: [before + rows, columns], at: points }],
  };
}

/** Stores rows that are mostly zeros as lists of entries, in three tensors. */
async function placeEntries(session: Session, data: Samples, { scaling, from, before }: Placing) {
  const { arena } = session.host;
  const { entries: known = 0 } = (from?.facts ?? {}) as Partial<NeighboursFacts>;
  const options = { ...scaling, before, entries: known };
  const run = await runHere(session, neighboursEntries, { data, options });
  const place = (name: string, count: number) => {
    const at = bufferOf(run, name);
    const first = from && tensorAt(from, name);
    if (first !== undefined) arena.copy(at, first, count * 4);
    return at;
  };
  const [starts, columns, values] = [
    place('starts', before),
    place('columns', known),
    place('points', known),
  ];
  const rows = before + data.rows;
  const entries = arena.i32[starts / 4 + rows]!;
  const tensors = [
    { name: 'starts', shape: [rows + 1], at: starts, type: 'I32' },
    { name: 'columns', shape: [entries], at: columns, type: 'I32' },
    { name: 'points', shape: [entries], at: values },
  ] as const;
  return { run, facts: { entries }, tensors };
}

/** True if the points are stored sparsely, which saves memory if most cells are 0. A warm start keeps its format. */
function hasLists(arena: Arena, data: Samples, { scaling, from }: Placing): boolean {
  if (from !== undefined) return (from.facts as NeighboursFacts).entries !== undefined;
  const centres = arena.f32.subarray(scaling.centres / 4, scaling.centres / 4 + data.columns);
  return isMostlyZeros(data) && centres.every((centre) => centre === 0);
}

/** Stores the rows as points, after the points of a given model. */
export async function place(
  session: Session,
  data: Samples,
  { from, ...own }: Scales & { readonly from?: TrainedModel | undefined },
) {
  const { arena } = session.host;
  const { rows: before } = (from?.facts ?? { rows: 0 }) as Pick<NeighboursFacts, 'rows'>;
  const at = (name: string) => tensorAt(from!, name);
  const scaling =
    from === undefined
      ? await scalingOf(session, data, own)
      : { centres: at('centres'), scales: at('scales') };
  const placing = { scaling, from, before };
  const isListed = hasLists(arena, data, placing);
  const { run, ...points } = await (isListed ? placeEntries : placePoints)(session, data, placing);
  const targets = bufferOf(run, 'targets');
  if (before > 0) arena.copy(targets, at('targets'), before * 4);
  const { columns, classes } = data;
  const rows = before + data.rows;
  const type = classes.length > 0 ? 'I32' : 'F32';
  const tensors = [
    ...points.tensors,
    { name: 'targets', shape: [rows], at: targets, type } as const,
    { name: 'centres', shape: [columns], at: scaling.centres },
    { name: 'scales', shape: [columns], at: scaling.scales },
    ...placeWeights(arena, data, { from, before }),
  ];
  return { run, before, tensors, facts: { classes, features: columns, rows, ...points.facts } };
}

export type Choices = {
  /** The values of k to evaluate. */
  readonly choices: readonly number[];
  readonly votes: Votes;
};

/** Leave-one-out metrics on a sample of the rows, for each choice of k. */
export async function judge(
  session: Session,
  data: Samples,
  { tensors, facts, before }: Awaited<ReturnType<typeof place>>,
  { choices, votes }: Choices,
): Promise<readonly Metrics[]> {
  const { arena } = session.host;
  const weights = countWeights(arena, data);
  const rows = weights
    ? resampleRows(weights, judgesMax)
    : pickSampleRows(arena, data, Math.min(data.rows, judgesMax));
  const own = arena.allocate(rows.byteLength);
  arena.i32.set(
    rows.map((row) => before + row),
    own / 4,
  );
  const asked = { data: takeSamples(arena, data, rows), choices, own };
  const trained = { model: 'neighbours', tensors, facts: { ...facts, neighbours: 1, votes } };
  return metricsOf(session, await find(session, trained, asked), asked, data.classes.length);
}

/** Like `judge`, but the points are a sample too, with scaled or unscaled columns. */
async function judgeSome(
  session: Session,
  all: Samples,
  { choices, votes, ...own }: Choices & Scales,
): Promise<readonly Metrics[]> {
  const { arena } = session.host;
  const count = Math.min(all.rows, sampledMax);
  const rows = pickSampleRows(arena, all, count);
  const data = count < all.rows ? takeSamples(arena, all, rows) : all;
  return judge(session, data, await place(session, data, own), { choices, votes });
}

/** True for sparse data without a schema, whose columns are never scaled. */
const isSparse = ({ storage, schema }: Samples) => storage === 'csr' && schema === undefined;

/** Bytes of a model's points, and of two samples: one with scaled columns and one without, to choose between them. */
export function neighboursBytes({ data, threads }: Sketched): number {
  const bytesOf = (some: Samples) => {
    const program = isMostlyZeros(some) ? neighboursEntries : neighboursPlace;
    const options = { centres: 0, scales: 0, before: 0, entries: 0 };
    return bufferBytes(program, { data: some, threads }, { options, partitions: threads });
  };
  if (isSparse(data)) return bytesOf(data);
  const share = Math.min(1, sampledMax / data.rows);
  const [rows, nonzeros] = [data.rows, data.nonzeros].map((count) => Math.ceil(count * share));
  const some = { ...data, rows: rows!, nonzeros: nonzeros! };
  const copied = share < 1 ? bytesOf(some) : 0;
  return bytesOf(data) + 2 * (bytesOf(some) + copied);
}

/** True if rows are predicted better when numbers are divided by their standard deviation. */
export async function suitsAlike(
  session: Session,
  data: Samples,
  choices: Choices,
): Promise<boolean> {
  if (isSparse(data) || measuredColumns(data).length === 0) return false;
  const lossWith = async (standardize: boolean) => {
    const found = await judgeSome(session, data, { ...choices, standardize });
    return lossOf(found[bestOf(found)]!);
  };
  return (await lossWith(true)) <= (await lossWith(false));
}

/** The share of rows whose nearest other row has the same class. `scales`: address of the columns' scale factors. */
export async function nearestAccuracy(
  session: Session,
  data: Samples,
  scales?: number,
): Promise<number> {
  const nearest = { choices: [1], votes: 'equal', standardize: false } as const;
  const own = { ...nearest, ...(scales !== undefined && { scales }) };
  const [found = {}] = await judgeSome(session, data, own);
  return found['accuracy'] ?? 0;
}

/** The mean distance is reported over `near` neighbours, and the closest `named` of them are listed by name. */
const [near, named] = [10, 5];

/**
 * Predictions with two more columns: the mean distance of a row from its nearest rows, and the names of the first few.
 */
export async function findLike(session: Session, trained: TrainedModel, data: Samples) {
  const { neighbours: k, names } = trained.facts as NeighboursFacts;
  const run = await find(session, trained, { data, choices: [k], kept: near });
  const { f32, i32 } = session.host.arena;
  const first = bufferOf(run, 'near') / 4;
  const pointsOf = (row: number) => {
    const places = Array.from({ length: near }, (_, i) => first + 2 * (row * near + i));
    return places.filter((at) => i32[at + 1]! >= 0);
  };
  const distance = (row: number) => {
    const places = pointsOf(row);
    const sum = places.reduce((all, at) => all + Math.sqrt(f32[at]!), 0);
    return Number((sum / places.length).toPrecision(6));
  };
  const nameAt = (at: number) => names?.[i32[at + 1]!] ?? String(i32[at + 1]! + 1);
  const nearest = (row: number) => pointsOf(row).slice(0, named).map(nameAt).join('; ');
  const beside: readonly Beside[] = [
    { name: 'distance', of: distance },
    { name: 'nearest', of: nearest },
  ];
  return { run, beside };
}
