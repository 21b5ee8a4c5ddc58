// One trial on loaded data: trains a model on some of the rows, and evaluates it on others.
import type { Dataset } from '../../engine/dataset/dataset.ts';
import { evaluateModel } from '../core/evaluate/evaluate.ts';
import type { Model, Session, TrainRequest } from '../core/model.ts';
import type { Metrics } from '../core/options/options.ts';
import { muteSession, withFoldModel, type Fold } from '../core/holdout/fold-model.ts';

/** The metrics on the held-out rows, which count by their sample weights, and the seconds of the training. */
export function runTrial<Data extends Dataset>(
  session: Session,
  { model, request }: { readonly model: Model<Data>; readonly request: TrainRequest<Data> },
  fold: Fold<Data>,
): Promise<{ readonly metrics: Metrics; readonly seconds: number }> {
  const quiet = muteSession(session);
  const startMs = performance.now();
  return withFoldModel(quiet, { model, request }, fold, async (trained, test) => {
    const seconds = (performance.now() - startMs) / 1000;
    const { metrics } = await evaluateModel(quiet, model, trained, test);
    // Takes the training rows again, because mf reorders its ratings.
    const seen = model.ranking && (await fold.take(fold.train));
    const ranked = seen && (await model.ranking?.(quiet, trained, { data: test, seen, top: 10 }));
    return { metrics: { ...metrics, ...ranked }, seconds };
  });
}
