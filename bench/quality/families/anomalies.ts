// Anomaly scores, on payments with planted anomalies. The loss of an anomaly is the share of normal rows that score higher.
import { upTo } from '../../../src/base/lists.ts';
import { judgeLosses, type Family } from '../family.ts';
import { mean } from '../losses.ts';
import { createRandom, type Random } from '../random.ts';

type Payment = Readonly<Record<string, number | string | null>>;

function drawJob(random: Random, maxRows: number) {
  const rows = Math.min(maxRows, random.size(500, 20_000));
  const anomaly = random.pick(['far', 'far', 'unknown shop', 'unknown shop', 'rare shop'] as const);
  const model = random.chance(0.75) ? 'IsolationForest' : 'GaussianMixture';
  const maxShops = Math.min(rows / 10, model === 'IsolationForest' ? 2000 : 30);
  return {
    model,
    rows,
    anomaly,
    shops: anomaly === 'far' && random.chance(0.5) ? 0 : random.size(4, maxShops),
    missingShare: random.pick([0, 0, 0.3]),
    columns: upTo(random.size(1, 6)).map(() => {
      return { unit: random.logUniform(1e-3, 1e4), offset: random.pick([0, 0, 100]) };
    }),
    /** The share of the training rows that are far. */
    contamination: random.pick([0, 0.01]),
  } as const;
}
type Job = ReturnType<typeof drawJob>;

function drawPayment(random: Random, job: Job, anomaly?: Job['anomaly']): Payment {
  const direction = random.normals(job.columns.length);
  const stretch = anomaly === 'far' ? (4 + job.columns.length / 2) / Math.hypot(...direction) : 1;
  const numbers = job.columns.map(({ unit, offset }, j) => {
    return [`x${j}`, unit * (offset + stretch * direction[j]!)] as const;
  });
  const usual = random.chance(job.missingShare) ? null : `shop ${random.zipf(job.shops)}`;
  const planted = { 'unknown shop': 'new shop', 'rare shop': `shop ${job.shops - 1}`, far: usual };
  const shop = anomaly ? planted[anomaly] : usual;
  return { ...Object.fromEntries(numbers), ...(job.shops > 0 && { shop }) };
}

const [normalRows, anomalousRows] = [400, 100];

/** `scores`: of the normal rows, then of the anomalies. Lower is more anomalous. */
function rankAnomalies(scores: ArrayLike<number>): number[] {
  const all = Array.from(scores);
  const normal = all.slice(0, normalRows);
  return all
    .slice(normalRows)
    .map((score) => mean(normal.map((x) => (1 + Math.sign(score - x)) / 2)));
}

export const drawAnomalyJob: Family = ({ seed, number, maxRows }) => {
  const random = createRandom(seed, number);
  const job = drawJob(random, maxRows);
  return {
    name: `${job.model}, ${job.rows} rows, ${job.columns.length} numbers, ${job.shops} shops, ${job.missingShare} missing: ${job.anomaly}`,
    async judge({ library, askPeer }) {
      const train = upTo(job.rows).map(() =>
        drawPayment(random, job, random.chance(job.contamination) ? 'far' : undefined),
      );
      const test = upTo(normalRows + anomalousRows).map((row) =>
        drawPayment(random, job, row < normalRows ? undefined : job.anomaly),
      );
      const model = await new library[job.model as 'IsolationForest']({ threads: 1 }).fit(train);
      const ours = rankAnomalies(await model.scoreSamples(test));
      const peer = await askPeer<number[]>('anomalies', { model: job.model, train, test });
      const baseline = ours.map(() => 0.5);
      const { verdicts, losses } = judgeLosses({
        ours,
        baseline,
        peer: peer && rankAnomalies(peer),
      });
      const isFound = mean(ours) < (job.anomaly === 'far' ? 0.15 : 0.5);
      const found = !isFound && `${Math.round(100 * mean(ours))}% of normal rows score higher`;
      return { verdicts: { ...verdicts, found }, losses };
    },
  };
};
