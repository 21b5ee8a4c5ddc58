// What a model is asked for, which depends on its loss. families/tables.py has the same outputs.
import type { Job } from './job.ts';
import type { Fitted } from './library.ts';
import type { Prediction } from './losses.ts';
import type { Row } from './table.ts';

type Output = {
  ofRows(model: Fitted, rows: readonly Row[]): Promise<Prediction[]>;
  /** By the method for a single row. */
  ofRow(model: Fitted, row: Row): Promise<Prediction> | Prediction;
};

const nameValues = (names: readonly string[], values: ArrayLike<number>) =>
  Object.fromEntries(names.map((name, k) => [name, values[k]!]));

const restore = async (model: Fitted, codes: Float32Array[]) =>
  (await model.inverseTransform(codes, { dtype: 'float64' })).map((row) =>
    nameValues(model.columns, row),
  );

/** The nearest training rows of a place in the embedding, in the order of the rows. */
function listMapNeighbours({ embedding, params }: Fitted, place: Float32Array): number[] {
  const distances = embedding.map((other) => Math.hypot(...other.map((x, t) => x - place[t]!)));
  const nearest = [...distances.keys()].sort((i, j) => distances[i]! - distances[j]!);
  return nearest.slice(0, Number(params['nNeighbors'])).sort((i, j) => i - j);
}

export const outputs = {
  prediction: {
    ofRows: async (model, rows) => Array.from(await model.predict(rows)),
    ofRow: (model, row) => model.predictOne(row),
  },
  probabilities: {
    ofRows: async (model, rows) =>
      (await model.predictProba(rows)).map((p) => nameValues(model.classes!, p)),
    ofRow: (model, row) => nameValues(model.classes!, model.predictProbaOne(row)),
  },
  density: {
    ofRows: (model, rows) => model.scoreSamples(rows),
    ofRow: (model, row) => model.scoreSampleOne(row),
  },
  reconstruction: {
    ofRows: async (model, rows) => restore(model, await model.transform(rows)),
    ofRow: async (model, row) => (await restore(model, [model.transformOne(row)]))[0]!,
  },
  neighbours: {
    ofRows: async (model, rows) => (await model.kneighbors(rows)).indices,
    ofRow: (model, row) => model.kneighborsOne(row).indices,
  },
  mapNeighbours: {
    ofRows: async (model, rows) =>
      (await model.transform(rows)).map((place) => listMapNeighbours(model, place)),
    ofRow: (model, row) => listMapNeighbours(model, model.transformOne(row)),
  },
} satisfies Record<string, Output>;

const outputsByLoss: Partial<Record<Job['spec']['loss'], keyof typeof outputs>> = {
  log: 'probabilities',
  brier: 'probabilities',
  density: 'density',
  reconstruction: 'reconstruction',
  missedNeighbours: 'neighbours',
  missedOnMap: 'mapNeighbours',
};

export const chooseOutput = ({ spec }: Job) => outputsByLoss[spec.loss] ?? 'prediction';

export const predict = (job: Job, model: Fitted, rows: readonly Row[]): Promise<Prediction[]> =>
  outputs[chooseOutput(job)].ofRows(model, rows);
