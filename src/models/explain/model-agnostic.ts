// Explains any model from its predictions alone. A column's importance is how much shuffling it changes the
// predictions. A row's Shapley values are estimated: see shapley-paths.ts.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';
import { splitRange } from '../../base/ranges.ts';
import type { TrainedModel } from '../core/model.ts';
import { computeMean, predictScores, type ExplainContext } from './curves.ts';
import type { Explainer, Contributions, RankedField } from './explanation.ts';
import { listFields, type Field } from './fields.ts';
import { allocateDenseRows, viewDenseRow, sampleDenseRows, withShuffledColumns } from './sample.ts';
import { averagePaths, drawPaths, walkPaths } from './shapley-paths.ts';

/** Number of rows whose predictions are compared. */
const rowsCompared = 300;
/** Operations for one analysis: about a minute on one core. */
const maxOperations = 3e11;
/** Rows that even the largest model predicts. */
const minRows = 100;
/** A round of group testing measures this many groups, and divides those with the largest changes. */
const [groupsTested, groupsKept] = [1024, 256];

export const notExplainableMessage = ({ model }: Pick<TrainedModel, 'model'>) =>
  `explain supports classifiers, regressors, decompositions, kmeans and gaussian-mixture, got ${model}`;

async function estimateShapleyValues(
  context: ExplainContext,
  { sample, fields }: { readonly sample: Samples; readonly fields: readonly Field[] },
  row: Float32Array,
): Promise<Contributions> {
  const { host } = context.session;
  const paths = drawPaths(fields, sample.rows);
  const mark = host.arena.mark();
  const steps = allocateDenseRows(host, sample, paths.length * (fields.length + 1));
  const getSampleRow = (index: number) => viewDenseRow(host.arena, sample, index);
  let step = 0;
  for (const cells of walkPaths(paths, fields, { row, getSampleRow }))
    viewDenseRow(host.arena, steps, step++).set(cells);
  const { values: scores } = await predictScores(context, steps);
  host.arena.release(mark);
  return averagePaths(paths, scores);
}

const names = { share: 'probability of', distance: 'score of' } as const;

/** Rows for so many predictions. A row costs about one operation for each number of the model. */
export function countAffordableRows({ trained }: ExplainContext, predictions: number): number {
  const size = sumBy(trained.tensors, ({ shape }) => shape.reduce((a, b) => a * b, 1));
  return Math.max(minRows, Math.floor(maxOperations / (size * predictions)));
}

type Group = { readonly members: readonly Field[]; readonly change: number };

/**
 * Group testing: if there are many fields, they are shuffled in groups, and only the groups with the largest changes are
 * divided further. `rest`: the estimated sum of the changes of the fields in the other groups.
 */
async function screenFields(
  fields: readonly Field[],
  measure: (members: readonly Field[]) => Promise<number>,
) {
  let [groups, rest]: [readonly Group[], number] = [[{ members: fields, change: 0 }], 0];
  do {
    const [kept, dropped] = [groups.slice(0, groupsKept), groups.slice(groupsKept)];
    // The squares of independent changes add up.
    rest += sumBy(dropped, ({ members, change }) => change * Math.sqrt(members.length));
    const parts: Group[] = [];
    for (const { members } of kept) {
      const count = Math.min(members.length, Math.floor(groupsTested / kept.length));
      for (let i = 0; i < count; i++) {
        const { first, last } = splitRange(members.length, count, i);
        const part = members.slice(first, last);
        parts.push({ members: part, change: await measure(part) });
      }
    }
    groups = parts.sort((a, b) => b.change - a.change);
  } while (groups.some(({ members }) => members.length > 1));
  return { ranked: groups, rest };
}

export async function explainPredictions(
  context: ExplainContext,
  sample: Samples,
): Promise<Explainer> {
  const { session, trained } = context;
  const all = listFields(trained.facts, false);
  const rows = countAffordableRows(context, Math.min(all.length, groupsTested));
  const data = sampleDenseRows(session, sample, Math.min(rows, rowsCompared));
  const { unit, values } = await predictScores(context, data);
  const { ranked, rest } = await screenFields(all, async (members) => {
    let change = 0;
    await withShuffledColumns(
      session.host.arena,
      data,
      { fields: members, repeats: 1 },
      async () => {
        const { values: others } = await predictScores(context, data);
        change = Math.sqrt(computeMean(values.map((x, row) => (x - others[row]!) ** 2)));
      },
    );
    return change;
  });
  const total = rest + sumBy(ranked, ({ change }) => change) || 1;
  const fields = ranked
    .slice(0, limits.explainedColumnsMax)
    .map(({ members, change }): RankedField => ({ ...members[0]!, gain: change / total }));
  return {
    what: unit === 'share' || unit === 'distance' ? names[unit] : '',
    unit,
    mean: computeMean(values),
    gainMeasure: 'RMS change in the prediction when the feature is shuffled',
    fields,
    sharesOf: (row) => estimateShapleyValues(context, { sample, fields }, row),
    isSampled: true,
  };
}
