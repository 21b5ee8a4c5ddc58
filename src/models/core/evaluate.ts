// Evaluates a trained model on labelled rows. All classifiers and regressors share this report, which is computed from
// their predictions alone.
import { assert } from '../../base/assert.ts';
import { toldByFirst } from '../../base/together.ts';
import type { Corpus, Dataset, Ratings, Samples } from '../../engine/dataset/dataset.ts';
import { predictsDates } from '../../engine/dataset/schema.ts';
import { withTarget } from '../../engine/dataset/targets.ts';
import { partsOf } from '../../engine/dataset/rows/parts.ts';
import { openClassJudge, type ClassJudge } from '../metrics/classes.ts';
import {
  classCurves,
  numberCurves,
  type ClassCurves,
  type NumberCurves,
} from '../metrics/curves.ts';
import { openNumberJudge, type NumberJudge } from '../metrics/numbers.ts';
import { decide } from '../metrics/operating-point.ts';
import { metricsIn, type ClassReport, type NumberReport, type Report } from '../metrics/report.ts';
import { wantedIn, type OperatingPoint } from '../metrics/wanted.ts';
import { meansOf } from '../metrics/worth.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Model, Session, TrainedModel } from './model.ts';
import type { Metrics } from './options.ts';
import { joined } from '../../base/joined.ts';
import type { Predictions } from './predictions.ts';
import { readExactLabels } from '../../data/exact-labels.ts';

/** The labels of this host's rows: class indices, or regression targets. */
export function truthOf(arena: Arena, data: Dataset): Int32Array | Float32Array {
  if (data.kind === 'ratings') return new Float32Array(0);
  const isNumber = data.kind === 'samples' && data.labels === 'number';
  const blocks = data.blocks.map((block) => {
    const rows = 'rows' in block ? block.rows : block.documents;
    const cells = isNumber ? arena.f32 : arena.i32;
    return cells.subarray(block.target / 4, block.target / 4 + rows);
  });
  return isNumber
    ? joined(blocks as Float32Array[], Float32Array)
    : joined(blocks as Int32Array[], Int32Array);
}

/** Class indices, or numbers. */
export type TrueLabels = Int32Array | Float32Array | Float64Array;

/** The labels of this host's rows for metrics: like `truthOf`, but numbers are as given, in float64. */
export const readTrueLabels = (arena: Arena, data: Dataset): TrueLabels =>
  data.kind === 'samples' && data.labels === 'number'
    ? readExactLabels(arena, data)
    : truthOf(arena, data);

/** A report with its curves. */
export type Drawn =
  | { readonly report: ClassReport; readonly curves: readonly ClassCurves[] }
  | { readonly report: NumberReport; readonly curves: NumberCurves };

type Judge = {
  /** Adds the predictions for a batch that starts at row `first`. The caller may reuse the arrays afterwards. */
  add(found: Predictions, first: number): void;
  /** Undefined if the predictions are neither classes nor numbers, or if no row has a label. */
  end(): { readonly report: Report; readonly isUnranked: boolean; draw(): Drawn } | undefined;
};

type JudgeOptions = {
  readonly room?: number | undefined;
  readonly unknownClasses?: readonly string[] | undefined;
};

/**
 * Evaluates predictions batch by batch. `truth`: the labels of all rows, as classes or as numbers. `room`: memory limit
 * in bytes for ranking the rows (AUC, average precision). `unknownClasses`: see `Samples`.
 */
export function openJudge(truth: TrueLabels, { room, unknownClasses }: JudgeOptions = {}): Judge {
  let classes: ClassJudge | undefined;
  let numbers: NumberJudge | undefined;
  return {
    add(found, first) {
      if (!(truth instanceof Int32Array)) {
        if (found.kind !== 'numbers') return;
        numbers ??= openNumberJudge(found, truth);
        numbers.add(found, first);
      } else if (found.kind === 'classes' && truth.length > 0 && found.classes.length > 0) {
        classes ??= openClassJudge({ ...found, unknownClasses }, truth, room);
        classes.add(found, first);
      }
    },
    end() {
      if (classes !== undefined) {
        const { report, judged } = classes.end();
        const draw = () => ({ report, curves: classCurves(judged, report) });
        return { report, isUnranked: classes.isUnranked, draw };
      }
      const report = numbers?.end();
      if (numbers === undefined || report === undefined) return undefined;
      const { values } = numbers;
      const draw = () => ({ report, curves: numberCurves(truth, values, report) });
      return { report, isUnranked: false, draw };
    },
  };
}

/** Compares predictions with labels. Undefined if there are no rows, or the predictions are not classes or numbers. */
export function reportOf(predictions: Predictions, truth: TrueLabels): Report | undefined {
  const judge = openJudge(truth);
  judge.add(predictions, 0);
  return judge.end()?.report;
}

/** True if predictions of a model can be compared with the labels of these rows. */
export function hasReport(
  model: Pick<Model<never>, 'labels' | 'labelsBy'>,
  facts: object,
  data: Pick<Samples | Ratings, 'kind'> | Pick<Corpus, 'kind' | 'classes'>,
) {
  if ('task' in facts && (facts.task === 'ranking' || facts.task === 'autoencoder')) return false;
  // Documents with several labels are evaluated by the model's own metrics.
  if ('sets' in facts) return false;
  if (data.kind === 'corpus') return data.classes.length > 0;
  return data.kind === 'samples' && (model.labelsBy !== undefined || model.labels !== 'none');
}

/** Decides classes by an operating point, instead of the largest probability. */
export function decidedAt(found: Predictions, point: OperatingPoint): Predictions {
  if (found.kind !== 'classes') return found;
  const { classes, probabilities } = found;
  assert(probabilities !== undefined, 'a model with an operating point has probabilities');
  return { ...found, best: decide(classes, probabilities, point) };
}

/** Predictions of a model, at its operating point if it has one. */
export async function predictRows<Data extends Dataset>(
  session: Session,
  model: Pick<Model<Data>, 'predict'>,
  trained: TrainedModel,
  data: Data,
  { probabilities }: { readonly probabilities: boolean },
): Promise<Predictions> {
  if ('targets' in trained.facts) {
    const { modelsIn } = await import('./targets.ts');
    const targets = [];
    for (const { name, trained: own } of modelsIn(trained)) {
      const found = await predictRows(session, model, own, data, { probabilities });
      assert(
        found.kind === 'classes' || found.kind === 'numbers',
        'a target has classes or numbers',
      );
      targets.push({ name, found });
    }
    return { kind: 'targets', targets };
  }
  const point = trained.facts['operatingPoint'] as OperatingPoint | undefined;
  const ask = { probabilities: probabilities || point !== undefined };
  const found = await model.predict(session, trained, data, ask);
  const decided = point === undefined ? found : decidedAt(found, point);
  if (decided.kind === 'numbers' && predictsDates(trained.facts))
    return { ...decided, dated: true };
  if (decided.kind !== 'classes') return decided;
  return { ...decided, wanted: wantedIn(trained.facts) };
}

/** Evaluation of one of several targets. */
export type TargetEvaluation = {
  readonly name: string;
  readonly metrics: Metrics;
  readonly report?: Report;
};

export type Evaluation = {
  readonly metrics: Metrics;
  readonly report?: Report;
  /** For models of several targets: the evaluation of each target. `metrics` holds their means. */
  readonly targets?: readonly TargetEvaluation[];
};
type EvaluationHooks = {
  /** Receives the report and curves for an HTML page, if the predictions are classes or numbers. */
  readonly onDrawn?: (drawn: Drawn) => void;
  /** Memory limit in bytes for ranking the rows (AUC, average precision). */
  readonly room?: number;
};

/** The parts of a model that an evaluation uses. */
export type Judged<Data extends Dataset> = Pick<
  Model<Data>,
  'labels' | 'labelsBy' | 'purpose' | 'predict' | 'evaluate'
>;

const unranked = 'too many rows to rank them in memory: AUC and average precision are left out';

/** Compares the predictions for the rows of all hosts with their labels. All hosts must call this. */
async function computeReport(
  session: Session,
  data: Samples | Corpus,
  predict: (session: Session, part: Samples | Corpus) => Promise<Predictions>,
  { room, onDrawn }: EvaluationHooks,
): Promise<Report | undefined> {
  const { host, world } = session;
  const truth = readTrueLabels(host.arena, data);
  let judge: Judge | undefined;
  const open = (all: TrueLabels) =>
    (judge = openJudge(all, { room, unknownClasses: data.unknownClasses }));
  if (world.size > 1) {
    const { gatherPredictions } = await import('./evaluate-hosts.ts');
    await gatherPredictions(session, data, { truth, predict, open });
  } else {
    const { add } = open(truth);
    const parts = data.kind === 'samples' ? partsOf(host, data) : [[0, data] as const];
    for (const [first, part] of parts) add(await predict(session, part), first);
  }
  const { report } = await toldByFirst(world, () => {
    const judgement = judge?.end();
    if (judgement?.isUnranked === true) session.say?.(unranked);
    if (judgement !== undefined) onDrawn?.(judgement.draw());
    return Promise.resolve({ report: judgement?.report });
  });
  return report;
}

/**
 * Computes the standard classification or regression metrics, and the model's own metrics where needed. All hosts must
 * call this.
 */
export async function evaluateModel<Data extends Dataset>(
  session: Session,
  model: Judged<Data>,
  trained: TrainedModel,
  data: Data,
  hooks: EvaluationHooks = {},
): Promise<Evaluation> {
  if ('targets' in trained.facts && data.kind === 'samples') {
    const targets = await onTargets(trained, data, async (name, own, rows) => {
      return {
        name,
        ...(await evaluateModel(session, model, own, rows as Dataset as Data, hooks)),
      };
    });
    return { metrics: meansOf(targets.map(({ metrics }) => metrics)), targets };
  }
  // A metric learner (purpose `patterns`) trains on labels, but predicts coordinates.
  if (model.purpose === 'patterns' || !hasReport(model, trained.facts, data)) {
    return { metrics: await model.evaluate(session, trained, data) };
  }
  const predict = (on: Session, part: Dataset) =>
    predictRows(on, model, trained, part as Data, { probabilities: true });
  // Ratings have no report.
  const report = await computeReport(session, data as Samples | Corpus, predict, hooks);
  const measured = report === undefined || data.kind === 'corpus';
  const own = measured ? await model.evaluate(session, trained, data) : {};
  return { metrics: { ...own, ...(report && metricsIn(report)) }, ...(report && { report }) };
}

/** Calls `evaluate` in turn for each of the model's targets that is present in `data`. */
async function onTargets<T>(
  trained: TrainedModel,
  data: Samples,
  evaluate: (name: string, own: TrainedModel, rows: Samples) => Promise<T>,
): Promise<readonly T[]> {
  const { modelsIn } = await import('./targets.ts');
  const found: T[] = [];
  for (const { name, trained: own } of modelsIn(trained)) {
    const target = data.targets?.find((one) => one.name === name);
    if (target !== undefined) found.push(await evaluate(name, own, withTarget(data, target)));
  }
  return found;
}
