// Prediction intervals. A job fits several tables of one distribution, since a level is a promise about their mean coverage.
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { sortWeighted } from '../../../src/base/weighted-quantile.ts';
import { digits } from '../../bench.ts';
import { standardErrors, type Family } from '../family.ts';
import type { Library } from '../library.ts';
import { mean, standardError } from '../losses.ts';
import { createRandom, type Random } from '../random.ts';

const models = [
  ...(['LinearRegression', 'Ridge', 'Lasso', 'ElasticNet', 'LinearSVR'] as const),
  ...(['GradientBoostingRegressor', 'RandomForestRegressor', 'ExtraTreesRegressor'] as const),
  ...(['GradientBoostingRegressor', 'RandomForestRegressor'] as const),
];

/** The label, given its mean and the feature that uneven noise follows. */
const noises = {
  normal: (random: Random, signal: number) => signal + random.normal(),
  slight: (random: Random, signal: number) => signal + 0.05 * random.normal(),
  skewed: (random: Random, signal: number) => signal - Math.log1p(-random.uniform()),
  heavy: (random: Random, signal: number) =>
    signal + random.normal() / Math.sqrt(mean(random.normals(3).map((x) => x ** 2))),
  uneven: (random: Random, signal: number, z: number) =>
    signal + Math.exp(0.7 * z) * random.normal(),
  amounts: (random: Random, signal: number) =>
    Math.round(10 * Math.exp(signal / 3 + 0.4 * random.normal())),
};

function drawJob(random: Random, maxRows: number) {
  return {
    model: random.pick(models),
    level: random.pick([50, 80, 90, 90, 95, 99, 99.9]),
    rows: Math.min(maxRows, random.size(50, 4000)),
    features: random.size(2, 12),
    noise: random.pick(Object.keys(noises) as (keyof typeof noises)[]),
    weights: random.pick(['none', 'none', 'heavy', 'lognormal'] as const),
    groupRows: random.chance(0.3) ? random.size(2, 30) : 1,
  };
}
type Job = ReturnType<typeof drawJob>;

/** The rows of a group share a feature, by which a model can recognize it, and a part of their noise. Heavy rows are noisier. */
function drawTable(random: Random, job: Job, count: number) {
  const groups = upTo(count).map((row) => Math.floor(row / job.groupRows));
  const shared = upTo(groups.at(-1)! + 1).map(() => random.normals(2));
  const rows = groups.map((group) => {
    const [mark, effect] = shared[group]!;
    const x = [mark!, ...random.normals(job.features)];
    const isHeavy = job.weights === 'heavy' && random.chance(0.2);
    const signal = 2 * x[1]! + Math.sin(2 * x[2]!) + (job.groupRows > 1 ? effect! : 0);
    const y = noises[job.noise](random, signal + (isHeavy ? 3 * random.normal() : 0), x[2]!);
    return { x, y, w: job.weights === 'lognormal' ? Math.exp(random.normal()) : isHeavy ? 8 : 1 };
  });
  return {
    X: rows.map(({ x }) => x),
    y: rows.map(({ y }) => y),
    w: rows.map(({ w }) => w),
    groups,
  };
}
type Table = ReturnType<typeof drawTable>;

const slice = (table: Table, first: number, last?: number) =>
  Object.fromEntries(
    Object.entries(table).map(([name, column]) => [name, column.slice(first, last)]),
  ) as Table;

const fit = (library: Library, job: Job, { X, y, w, groups }: Table, interval?: number) =>
  new library[job.model as 'Ridge']({ threads: 1, ...(interval && { interval }) }).fit(X, y, {
    ...(job.weights !== 'none' && { sampleWeight: w }),
    ...(job.groupRows > 1 && { groups }),
  });

const weightedMean = (values: readonly number[], w: readonly number[]) =>
  sumBy(upTo(w.length), (row) => values[row]! * w[row]!) / sumBy(w);

/** Kish's effective number of groups. */
function countUnits({ w, groups }: Table): number {
  const totals: number[] = [];
  groups.forEach((group, row) => (totals[group] = (totals[group] ?? 0) + w[row]!));
  return sumBy(totals) ** 2 / sumBy(totals, (total) => total ** 2);
}

/** The same model on half of the rows, ± a quantile of its absolute errors on the others. Infinite if these are too few. */
async function measureSplitWidth(library: Library, job: Job, table: Table): Promise<number> {
  const half = job.groupRows * Math.ceil(job.rows / job.groupRows / 2);
  const held = slice(table, half);
  const share = (job.level / 100) * (1 + 1 / countUnits(held));
  if (share > 1) return Infinity;
  const predicted = await (await fit(library, job, slice(table, 0, half))).predict(held.X);
  const sizes = sortWeighted(
    held.y.map((y, row) => Math.abs(y - predicted[row]!)),
    held.w,
  );
  return 2 * sizes.at(share * sizes.count * (1 - 1e-9));
}

const testRows = 2000;
/** The first tables of a job also get a split conformal interval. */
const comparedTables = 3;

async function measureTables(library: Library, job: Job, random: Random) {
  const test = drawTable(random, { ...job, groupRows: Math.min(2, job.groupRows) }, testRows);
  const results = [];
  for (const repeat of upTo(Math.max(2, Math.min(8, Math.round(2000 / job.rows))))) {
    const table = drawTable(random, job, job.rows);
    const model = await fit(library, job, table, job.level).catch((error: Error) => {
      if (/independent rows/.test(error.message)) return undefined;
      throw error;
    });
    const intervals = await model?.predictIntervals(test.X);
    const isInside = intervals?.map(({ low, high }, i) => low <= test.y[i]! && test.y[i]! <= high);
    const widths = intervals?.map(({ low, high }) => high - low);
    const split =
      widths && repeat < comparedTables && (await measureSplitWidth(library, job, table));
    results.push({
      units: countUnits(table),
      coverage: isInside ? weightedMean(isInside.map(Number), test.w) : NaN,
      logRatio: split ? Math.log(weightedMean(widths, test.w) / split) : NaN,
    });
  }
  return { results, testUnits: countUnits(test) };
}

const maxWidthRatio = 1.25;

export const drawCoverageJob: Family = ({ seed, number, maxRows }) => {
  const random = createRandom(seed, number);
  const job = drawJob(random, maxRows);
  const level = job.level / 100;
  const needed = level / (1 - level) - 1e-6;
  return {
    name: `${job.model}, ${job.level}%, ${job.rows} rows in groups of ${job.groupRows}, ${job.noise} noise, weights: ${job.weights}`,
    async judge({ library }) {
      const { results, testUnits } = await measureTables(library, job, random);
      const fitted = results.filter(({ coverage }) => !Number.isNaN(coverage));
      const refusal =
        (job.rows < needed && fitted.length > 0 && `${job.rows} rows are accepted`) ||
        (results.some(({ units, coverage }) => Number.isNaN(coverage) && units >= needed) &&
          'enough rows are refused');
      if (fitted.length === 0) return { verdicts: { refusal } };
      const coverage = mean(fitted.map((each) => each.coverage));
      const calibrated = sumBy(fitted, ({ units }) => units);
      const error = Math.sqrt(level * (1 - level) * (1 / calibrated + 1 / testUnits));
      const ratios = fitted.map(({ logRatio }) => logRatio).filter(Number.isFinite);
      const width = ratios.length > 1 ? Math.exp(mean(ratios)) : undefined;
      const allowed = maxWidthRatio * Math.exp(standardErrors * standardError(ratios));
      return {
        verdicts: {
          refusal,
          coverage: coverage < level - standardErrors * error && `${digits(coverage)} for ${level}`,
          width: width === undefined ? width : width > allowed && `${digits(width)} times as wide`,
        },
        losses: { level, coverage, ...(width && { width }) },
      };
    },
  };
};
