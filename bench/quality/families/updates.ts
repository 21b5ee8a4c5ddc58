// Jobs over time: after 60 small updates from the same distribution, a model is no worse than without them.
import { upTo } from '../../../src/base/lists.ts';
import { findExcess, type DrawnJob, type Family } from '../family.ts';
import { describeJob, drawJob } from '../job.ts';
import { fit } from '../library.ts';
import { losses, mean, type Loss } from '../losses.ts';
import { modelLists, type ModelSpec } from '../models.ts';
import { predict } from '../outputs.ts';
import { createRandom, type Random } from '../random.ts';
import { labelColumn } from '../table.ts';
import { drawDml, drawFm, drawSparseCoding } from './factors.ts';
import { drawImages, drawIndex, drawOutliers } from './others.ts';
import { trainProblem, type DrawProblem } from './planted.ts';
import { drawLda, drawMedlda } from './topics.ts';

/** The share of the loss, or of the avoidable loss, by which it may rise. */
const tolerance = 0.03;

const svd = modelLists['first']!.find(({ name }) => name === 'TruncatedSVD')!;
const tableModels: readonly ModelSpec[] = [
  ...modelLists['first']!.filter(
    ({ name, updatesOn }) => updatesOn ?? ['KMeans', 'GaussianMixture'].includes(name),
  ),
  svd,
  { ...svd, name: 'PCA', fixed: { ours: { standardize: false } } },
  { ...svd, name: 'NMF', takesCounts: true },
];
const problems = [
  drawLda,
  drawMedlda,
  drawFm,
  drawDml,
  drawSparseCoding,
  drawOutliers,
  drawIndex,
  drawImages,
];

type Series = Readonly<Record<'updates' | 'batchRows', number>>;

const describeSeries = ({ updates, batchRows }: Series) =>
  `${updates} updates of ${batchRows} rows`;

/** The batches are the first test rows of a synthetic table. */
function drawTableJob(spec: ModelSpec, draw: Parameters<Family>[0], series: Series): DrawnJob {
  const { updates, batchRows } = series;
  const drawn = drawJob(
    [{ ...spec, choices: [] }],
    { ...draw, maxRows: Math.min(draw.maxRows, 3000) },
    [],
  );
  const { train, test } = drawn.table;
  const size = Math.min(batchRows, Math.floor(test.length / 2 / updates));
  // Binary models and boosting refuse a new class.
  const classes = new Set(train.map((row) => row[labelColumn]));
  const later = test.filter((row) => spec.target !== 'classes' || classes.has(row[labelColumn]));
  const job = { ...drawn, table: { ...drawn.table, test: later.slice(updates * size) } };
  return {
    name: `${describeJob(job)}; ${describeSeries({ updates, batchRows: size })}`,
    async judge(context) {
      const [trial, loss] = [{ ...job, ...context }, losses[spec.loss] as Loss];
      let model = await fit(trial, train);
      const score = async () => loss.ofRows(job, await predict(job, model, job.table.test));
      const before = await score();
      for (const i of upTo(updates))
        model = await fit(trial, later.slice(i * size, (i + 1) * size), model);
      const after = await score();
      const allow = (value: number) => value + tolerance * (loss.isLogarithmic ? 1 : value);
      const means = { before: mean(before), after: mean(after) };
      return { verdicts: { updates: findExcess(after, before, allow) }, losses: means };
    },
  };
}

function drawPlantedJob(
  drawProblem: DrawProblem,
  random: Random,
  { maxRows, ...series }: Series & { readonly maxRows: number },
): DrawnJob {
  const problem = drawProblem(random, maxRows);
  return {
    name: `${problem.name}; ${describeSeries(series)}`,
    async judge(context) {
      const { out } = await trainProblem(context, problem, problem);
      const all = [...problem.rows];
      const before = await problem.score(context.library, out, all);
      for (const _ of upTo(series.updates)) {
        const rows = problem.draw(series.batchRows);
        await trainProblem(context, problem, { rows, isUpdate: true });
        all.push(...rows);
      }
      const after = await problem.score(context.library, out, all);
      const baseline = mean(problem.baseline());
      const avoidable = Math.abs(baseline - mean(problem.truth?.() ?? [0]));
      const updates = findExcess(after, before, (loss) => loss + tolerance * avoidable);
      return {
        verdicts: { updates },
        losses: { before: mean(before), after: mean(after), baseline },
      };
    },
  };
}

/** The models take turns, so `--count` as many jobs try each once. */
export const updates: Family = (draw) => {
  const { seed, number, maxRows } = draw;
  const random = createRandom(seed, -number);
  const series = { updates: maxRows === Infinity ? 60 : 3, batchRows: random.size(3, 30) };
  const all = [...problems, ...tableModels];
  const model = all[(number - 1) % all.length]!;
  return typeof model === 'function'
    ? drawPlantedJob(model, random, { ...series, maxRows })
    : drawTableJob(model, draw, series);
};
