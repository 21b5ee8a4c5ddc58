// Predicts labelled rows that are sharded over several hosts, and hands labels and predictions to rank 0. It computes
// the report with the code of a single host.
import { singleHostWorld } from '../../base/world.ts';
import { countRecords, type Corpus, type Samples } from '../../engine/dataset/dataset.ts';
import { iterateParts } from '../../engine/dataset/rows/parts.ts';
import { localSamples } from './parallel/rows.ts';
import type { Session } from './model.ts';
import type { Predictions } from './predictions.ts';
import { streamRows } from './stream-rows.ts';

type Labels = Int32Array | Float32Array | Float64Array;

type Scoring<Truth extends Labels> = {
  /** The labels of this host's rows. */
  readonly truth: Truth;
  predict(session: Session, part: Samples | Corpus): Promise<Predictions>;
  /** Called on rank 0 with an array for the labels of all rows. A batch's labels are in it when the batch is added. */
  createEvaluator(truth: Truth): { add(predictions: Predictions, first: number): void };
};

/** Drops the additional columns of predictions: they are functions, and no metric reads them. */
function dropExtraColumns(predictions: Predictions): Predictions {
  if (predictions.kind !== 'classes' && predictions.kind !== 'numbers') return predictions;
  const { beside: _, ...plain } = predictions;
  return plain;
}

async function* predictSamples(
  session: Session,
  data: Samples,
  { truth, predict }: Scoring<Labels>,
) {
  // Hosts have different numbers of parts, so each predicts without the others.
  const local = { ...session, world: singleHostWorld(session.host.threads) };
  for (const [first, part] of iterateParts(session.host, localSamples(data))) {
    const predictions = dropExtraColumns(await predict(local, part));
    yield { rows: part.rows, truth: truth.subarray(first, first + part.rows), predictions };
  }
}

/** All hosts predict documents in one step, in which they exchange values. */
async function predictDocuments(
  session: Session,
  data: Corpus,
  { truth, predict }: Scoring<Labels>,
) {
  const all = dropExtraColumns(await predict(session, data));
  const rows = truth.length;
  const predictions = all.kind === 'classes' ? { ...all, best: all.best.subarray(0, rows) } : all;
  return rows === 0 ? [] : [{ rows, truth, predictions }];
}

/** Passes the predictions of all hosts to what `createEvaluator` returns, on rank 0. All hosts must call this. */
export async function gatherPredictions<Truth extends Labels>(
  session: Session,
  data: Samples | Corpus,
  scoring: Scoring<Truth>,
): Promise<void> {
  const { world } = session;
  const totalRows = countRecords(data);
  const Labels = scoring.truth.constructor as new (length: number) => Truth;
  const truth = new Labels(world.rank === 0 ? totalRows : 0);
  const receiver = scoring.createEvaluator(truth);
  await streamRows(world, {
    localRows: scoring.truth.length,
    totalRows,
    batches:
      data.kind === 'samples'
        ? predictSamples(session, data, scoring)
        : await predictDocuments(session, data, scoring),
    receive(batch, first) {
      truth.set(batch.truth, first);
      receiver.add(batch.predictions, first);
    },
  });
}
