// Carries out the neighbour queries of a fitted model: on the caller's thread, or on a host.
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, runToCompletion, STEP_NUMBERS, type Steps } from '../../../base/steps.ts';
import { scanDensePoints } from '#node/models/core/predict/scan-points';
import { openGraph } from '#node/models/core/predict/walk-graph';
import type { TrainedModel } from '../../../models/core/model.ts';
import {
  askFilter,
  createPointFinder,
  estimateVisits,
  queryPoints,
  resolveGoal,
  type NearestPoints,
  type PointQuery,
  type RowFacts,
  type RowQuery,
} from '../../../models/neighbours/unsupervised.ts';
import { createTensorLookup, type Tensors } from '../../../models/store/tensors.ts';
import type { InputData } from '../inputs/input-types.ts';
import { countMatrixRows } from '../inputs/matrix.ts';
import { isMatrix } from '../inputs/rows.ts';
import type { PredictOptions } from '../options/predict-options.ts';
import { Predictor } from './predictor.ts';

export type CheckedQuery = PointQuery & Pick<RowQuery, 'allows'>;
type Finder = (row: ArrayLike<number>, query: RowQuery) => NearestPoints;

/** The lists of rows, with a pause whenever they have had many entries. */
function* collectLists(rows: number, read: (row: number) => NearestPoints, rowWork = 0) {
  const lists: NearestPoints[] = [];
  for (let row = 0, work = 0; row < rows; row++) {
    lists.push(read(row));
    work += rowWork + 2 * cellCost * (1 + lists[row]!.indices.length);
    if (work < STEP_NUMBERS) continue;
    work = 0;
    yield;
  }
  return lists;
}

/** A scan that ends before a filter is asked. The filter may run other kernels, which would overwrite the scan's memory. */
const scanBeforehand: typeof scanDensePoints = (query, points, metric) => {
  const readChunk = scanDensePoints(query, points, metric);
  const all = new Float32Array(points.length / query.length);
  for (let first = 0, chunk; first < all.length; first += chunk.length) {
    all.set((chunk = readChunk(first)), first);
  }
  return () => all;
};

function createExactFinder(facts: RowFacts, tensors: Tensors): Finder {
  const findAny = createPointFinder(facts, tensors, scanDensePoints);
  const findAllowed = createPointFinder(
    facts,
    tensors,
    scanDensePoints === undefined ? undefined : scanBeforehand,
  );
  return (row, query) => (query.allows ? findAllowed : findAny)(row, query);
}

export class PointQueries {
  readonly #predictor: Predictor<unknown>;
  readonly #facts: RowFacts;
  #find: Finder | undefined;
  /** Moves the graph into its memory. All queries that wait for that advance the same steps. */
  #opening: Steps<Finder> | undefined;
  /** Encodes rows without copying the model to a host. */
  #encoder: Predictor<number> | undefined;

  constructor(predictor: Predictor<unknown>) {
    this.#predictor = predictor;
    this.#facts = predictor.fitted.facts as never;
  }

  *#openFinder(): Steps<Finder> {
    const [facts, { tensors }] = [this.#facts, this.#predictor.fitted];
    if (facts.hnsw === undefined || openGraph === undefined)
      return (this.#find ??= createExactFinder(facts, createTensorLookup(tensors)));
    for (; this.#find === undefined; yield) {
      const opening = this.#opening ?? openGraph(facts, tensors);
      // After an error, the next query starts over.
      this.#opening = undefined;
      const step = opening.next();
      if (step.done) return (this.#find = step.value);
      this.#opening = opening;
    }
    return this.#find;
  }

  /** Gives up the graph's memory. The model keeps its points, and a later query moves them again. */
  close(): void {
    if (this.#find === undefined || this.#facts.hnsw === undefined) return;
    this.#find = undefined;
    for (const tensor of this.#predictor.fitted.tensors)
      if (tensor.values.byteOffset > 0) Object.assign(tensor, { values: tensor.values.slice() });
  }

  findOne(row: ArrayLike<number>, query: CheckedQuery): NearestPoints {
    const find = this.#find ?? runToCompletion(this.#openFinder());
    return find(row, { ...resolveGoal(this.#facts, query), allows: query.allows });
  }

  /** True if the walks of all rows would read fewer points than a copy of the model to a host does. */
  #areFew(X: InputData['X'], query: CheckedQuery): boolean {
    const facts = this.#facts;
    const rows = Array.isArray(X) ? X.length : isMatrix(X) ? countMatrixRows(X) : Infinity;
    // Encoded rows would be scaled twice.
    if (facts.hnsw === undefined || openGraph === undefined || facts.scale !== 1) return false;
    // They would also lack their remainders.
    if (facts.hasRemainders) return false;
    return rows * estimateVisits(facts, resolveGoal(facts, query)) < facts.rows;
  }

  async #findFew(X: InputData['X'], query: CheckedQuery, checks: PredictOptions) {
    const { fitted, options } = this.#predictor;
    this.#encoder ??= new Predictor({}, { ...fitted, tensors: [] }, options, {
      labels: 'none',
      read: () => [],
    });
    const rows = await this.#encoder.mapRows(X, checks, ({ x }) => x.slice());
    await runCooperatively(this.#openFinder(), checks.signal);
    const find = (row: number) => this.findOne(rows[row]!, query);
    return runCooperatively(collectLists(rows.length, find, STEP_NUMBERS), checks.signal);
  }

  findMany(
    X: InputData['X'],
    query: CheckedQuery,
    checks: PredictOptions,
  ): Promise<NearestPoints[]> {
    if (this.#areFew(X, query)) return this.#findFew(X, query, checks);
    const { allows } = query;
    let filter: Uint8Array | undefined;
    return this.#predictor.mapParts(X, checks, async (session, trained, data) => {
      filter ??=
        allows && (await runCooperatively(askFilter(this.#facts.rows, allows), session.signal));
      const read = await queryPoints(session, trained as TrainedModel<RowFacts>, {
        ...query,
        data,
        filter,
      });
      return runCooperatively(collectLists(data.rows, read), session.signal);
    });
  }
}
