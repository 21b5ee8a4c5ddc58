// Records what a trial's model predicts for its held-out rows, from which an ensemble's weights are fitted.
import { concatArrays } from '../../base/concat.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Fold } from '../core/holdout/fold-model.ts';
import type { Model, Session, TrainRequest } from '../core/model.ts';
import { concatHosts } from '../core/parallel/host-scan.ts';
import { readTrueLabels } from '../core/prepare/read-labels.ts';
import { countWeights } from '../core/prepare/sample-weights.ts';
import { runTrial } from '../search/trial.ts';
import type { HeldOutRows } from './runner.ts';

/** `runTrial`, with the predictions of every `step`th held-out row of all hosts. */
export async function runRecordedTrial(
  session: Session,
  { model, request }: { readonly model: Model<Samples>; readonly request: TrainRequest<Samples> },
  { step, ...fold }: Fold<Samples> & { readonly step: number },
) {
  const parts: HeldOutRows[] = [];
  let nextRow = 0;
  const take = async (indices: Int32Array) => {
    const rows = await fold.take(indices);
    if (indices === fold.holdout) nextRow = rows.first;
    return rows;
  };
  // The evaluation predicts this host's rows in their order.
  const predict: Model<Samples>['predict'] = async (local, trained, data, options) => {
    const predictions = await model.predict(local, trained, data, options);
    const { arena } = session.host;
    const values =
      predictions.kind === 'classes'
        ? predictions.probabilities!
        : (predictions as Extract<typeof predictions, { kind: 'numbers' }>).values;
    const skipped = (step - (nextRow % step)) % step;
    const count = Math.max(0, Math.ceil((data.rows - skipped) / step));
    const sample = (all: ArrayLike<number> | undefined, width = 1) =>
      new Float64Array(count * width).map(
        (_, i) => all?.[(skipped + Math.floor(i / width) * step) * width + (i % width)] ?? 1,
      );
    nextRow += data.rows;
    parts.push({
      labels: sample(readTrueLabels(arena, data)),
      weights: sample(countWeights(arena, data)),
      values: sample(values, data.classes.length || 1),
    });
    return predictions;
  };
  const recording = { model: { ...model, predict }, request };
  const score = await runTrial(session, recording, { ...fold, take });
  const own = joinHeldOutRows(parts);
  const gather = (name: keyof HeldOutRows) => concatHosts(session.world, own[name]);
  const [labels, weights] = [await gather('labels'), await gather('weights')];
  return { ...score, heldOut: { labels, weights, values: await gather('values') } };
}

export function joinHeldOutRows(parts: readonly HeldOutRows[]): HeldOutRows {
  const join = (name: keyof HeldOutRows) =>
    concatArrays(
      parts.map((part) => part[name]),
      Float64Array,
    );
  return { labels: join('labels'), weights: join('weights'), values: join('values') };
}
