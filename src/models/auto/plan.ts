// The trials that auto may run: each candidate on each fold, and for large data on two samples of the rows.
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Model, Session, TrainRequest } from '../core/model.ts';
import type { ChoiceScope } from '../core/holdout/nested-choice.ts';
import { selectLocalRows } from '../core/parallel/rows.ts';
import { runTrial } from '../search/trial.ts';
import type { Split } from '../splits/attributes.ts';
import { createFeasibleSplits, splitWithin } from '../splits/splitter.ts';
import { applyCandidate, type Candidate } from './candidates.ts';
import { runRecordedTrial } from './held-out.ts';
import { countSplitRows, divideRows, drawSample, openCandidateRows } from './rows.ts';
import type { Trials } from './runner.ts';

/** `data`: the rows as auto reads them. `rowsFor`: the same rows encoded for a model (trees take raw categories). */
export type CandidateRequest = TrainRequest<Samples> & {
  rowsFor(model: Model<Samples>): Promise<Samples>;
};

/** Rows in a trial's sample. Trials run only on data with at least twice as many rows, or `largeDataCells` cells. */
export const sampleRows = 5000;
const largeDataCells = 1_000_000;
/** Maximum size of a candidate's first trial, in cells (rows × columns). */
const firstTrialCells = 200_000;

export const isLarge = ({ rows, columns }: Samples) =>
  rows >= 2 * sampleRows || rows * columns >= largeDataCells;

export type TrialPlan = Trials & {
  readonly candidates: readonly Candidate[];
  readonly folds: number;
  /** For large data: the training rows of each sample, over all hosts. */
  readonly sampleSizes: Readonly<Record<'small' | 'large', number>> | undefined;
};

/** Two nested samples, with the same held-out rows. */
async function splitSamples(session: Session, request: CandidateRequest, scope: ChoiceScope) {
  const { data, randomState } = request;
  const { sample, facts } = await drawSample(session, request, {
    size: sampleRows,
    among: scope.rows,
  });
  const { train, holdout } = (
    await runCooperatively(createFeasibleSplits(facts, { share: 0.2, randomState }), undefined)
  )[0]!;
  const [large, test] = [train, holdout].map((indices) => indices.map((i) => sample[i]!)) as [
    Int32Array,
    Int32Array,
  ];
  const step = Math.max(5, Math.ceil((large.length * data.columns) / firstTrialCells));
  const small = large.filter((_, i) => i % step === 0);
  const toSplit = (rows: Int32Array): Split => ({
    train: selectLocalRows(data, rows),
    holdout: selectLocalRows(data, test),
  });
  return {
    splits: { small: toSplit(small), large: toSplit(large) },
    sizes: { small: small.length, large: large.length },
  };
}

async function splitFolds(session: Session, request: CandidateRequest, options: PlanOptions) {
  const folds = Math.min(options.folds, request.data.rows);
  if (folds <= 1) return [];
  const { split } = await divideRows(session, { model: {}, request });
  return split((all) =>
    splitWithin(all, options.scope.rows, (rows) =>
      createFeasibleSplits(rows, { folds, randomState: request.randomState }),
    ),
  );
}

type PlanOptions = Pick<TrialPlan, 'candidates' | 'folds'> & {
  readonly keepsPredictions: boolean;
  readonly scope: ChoiceScope;
};

/** All hosts must call this. */
export async function planTrials(
  session: Session,
  request: CandidateRequest,
  options: PlanOptions,
): Promise<TrialPlan> {
  const { candidates, keepsPredictions, scope } = options;
  const { data: all } = request;
  const samples = isLarge(all) ? await splitSamples(session, request, scope) : undefined;
  const folds = await splitFolds(session, request, options);
  // A training on large data keeps all threads busy, and its time predicts that of the final training.
  const isParallel = samples === undefined && session.world.size === 1;
  for (const { model } of isParallel ? candidates : []) await request.rowsFor(model);
  return {
    data: all,
    number: scope.number,
    candidates,
    folds: folds.length,
    sampleSizes: samples?.sizes,
    lanesMax: isParallel ? candidates.length * Math.max(1, folds.length) : 1,
    async run(lane, task) {
      const candidate = candidates[task.candidate]!;
      const { model } = candidate;
      const split =
        typeof task.split === 'number' ? folds[task.split]! : samples!.splits[task.split];
      const data = await request.rowsFor(model);
      assert(data.rows === all.rows, 'models read the same rows');
      const rows = await countSplitRows(lane, split);
      const trial = { model, request: applyCandidate(candidate, { ...request, data }, rows.train) };
      const fold = { ...split, take: await openCandidateRows(lane, trial, all) };
      if (!keepsPredictions || typeof task.split !== 'number')
        return { ...(await runTrial(lane, trial, fold)), rows };
      const values = folds.length * rows.holdout * (all.classes.length || 1);
      const step = Math.ceil(values / limits.blendValuesMax);
      return { ...(await runRecordedTrial(lane, trial, { ...fold, step })), rows };
    },
  };
}
