// The sections on speed beside the peers, from the sweep and `blas`.
import { median } from '../svg.mjs';
import {
  cite,
  code,
  formatDigits,
  formatMedian,
  formatNinetieth,
  formatRatio,
  formatRatios,
  formatTable,
  groupByModel,
} from './format.mjs';

const lists = {
  first: 'linear models, boosting, forests, k-means, PCA, NMF, k-NN',
  second: '`mf`, `lda`, `dnn`',
  third: 'single and extra trees, naive Bayes, mixtures, SVD, neighbour search, DBSCAN',
  small: "the first list's models on small tables",
};
const slowestShown = 8;

/** The jobs that have a peer. */
const readList = (results, list, side = 'ours') =>
  results
    .readJobs(`sweep-${list}`)
    .filter(({ ratios }) => side in ratios)
    .map((record) => ({
      ...record,
      model: record.job.model,
      ratio: Number(record.ratios[side]),
      isBound: record.peer.missed === true && Number.isFinite(record.ratios[side]),
    }));

export const readFullSizeJobs = (results) =>
  ['first', 'second', 'third'].flatMap((list) => readList(results, list));

const listRatios = (jobs) => jobs.map(({ ratio }) => ratio);
const summaryHeader = ['jobs', 'time ratio', '90th percentile', 'faster'];
const summarize = (jobs) => [
  jobs.length,
  formatRatios(listRatios(jobs)),
  formatNinetieth(listRatios(jobs)),
  jobs.filter(({ ratio }) => ratio < 1).length,
];

export function describeSpeed(results) {
  const rows = Object.entries(lists).flatMap(([list, models]) => {
    const jobs = readList(results, list);
    const link = `[${list}](../bench/results/sweep-${list}.md): ${models}`;
    return jobs.length > 0
      ? [[link, ...summarize(jobs), jobs.filter((job) => job.isBound).length]]
      : [];
  });
  const all = Object.keys(lists).flatMap((list) => results.readJobs(`sweep-${list}`));
  const alone = all.filter(({ ratios }) => !('ours' in ratios)).map(({ id }) => id);
  const small = readList(results, 'small');
  const formatMs = (side) =>
    formatMedian(
      small.map((job) => 1000 * (job[side].seconds ?? Infinity)),
      2,
    );
  return [
    formatTable(['list', ...summaryHeader, 'upper bounds'], rows),
    small.length > 0 &&
      `The median small fit takes ${formatMs('ours')} ms, and the peer's ${formatMs('peer')} ms.`,
    alone.length > 0 && `Left out, because no peer could run them: ${alone.join(', ')}.`,
  ];
}

/** Several seeds, pooled. They have their own commit. */
export function describeShapes(results) {
  if (!results.hasReport('sweep')) return [];
  const report = results.readReport('sweep');
  const { title, rows } = report.tables.find((table) => table.title.startsWith('By shape'));
  const baseline = /commit \w+/.exec(title)?.[0] ?? 'the baseline';
  const header = ['shape', 'jobs', 'time ratio', `time ratio of ${baseline}`, `over ${baseline}`];
  return [formatTable(header.slice(0, rows[0].length), rows), cite('sweep', report)];
}

export function describeWideTiles(results) {
  const jobs = readList(results, 'first', 'wide');
  const paired = jobs
    .filter(({ ratios }) => [ratios.wide, ratios.ours].every(Number.isFinite))
    .map(({ ratios }) => ratios.wide / ratios.ours);
  const products = results
    .readJobs('blas')
    .filter(({ isWide }) => isWide)
    .map(({ id, ours, theirs }) => [
      id,
      formatMedian(ours),
      formatMedian(theirs),
      formatRatios(ours.map((rate, turn) => rate / theirs[turn])),
    ]);
  return [
    jobs.length > 0 &&
      formatTable(['list', ...summaryHeader], [['first, with the flag', ...summarize(jobs)]]),
    paired.length > 0 &&
      `A job that finishes both ways takes ${formatRatios(paired)} times as long with the flag as without it.`,
    formatTable(
      ['matrix product', 'with the flag, GFLOP/s', 'OpenBLAS with AVX2, GFLOP/s', 'speed ratio'],
      products,
    ),
  ];
}

function describeSlowerModels(title, jobs) {
  const slower = groupByModel(jobs)
    .map(([model, own]) => ({ model, ratio: median(listRatios(own)) }))
    .filter(({ ratio }) => ratio > 1)
    .sort((a, b) => b.ratio - a.ratio);
  return (
    jobs.length > 0 &&
    `**${title}**, worst first: ${slower.map(({ model }) => code(model)).join(', ') || 'none'}.`
  );
}

/** A job of SHAP values times the explanation, not the model. */
function describeWorseLosses(all) {
  const jobs = all.filter(({ job }) => job.option !== 'shap');
  const worse = jobs.filter((job) => job.worse);
  const models = groupByModel(worse).map(([model, own]) => {
    const excess = own.map(({ ours, peer }) => (ours.loss - peer.loss) / Math.abs(peer.loss));
    return `${code(model)} (${own.length}, by up to ${formatDigits(100 * Math.max(...excess), 2)}%)`;
  });
  return (
    worse.length > 0 &&
    `**A worse loss than the peer's**, in ${worse.length} of the ${jobs.length} timed fits and predictions: ${models.join(', ')}.`
  );
}

/** The time is a lower bound if the run reached its limit, or missed our loss. */
const formatSeconds = ({ seconds, capped, missed }) =>
  (capped || missed ? 'over ' : '') + formatDigits(seconds, 2);

export function describeSpeedLosses(results) {
  const [jobs, small] = [readFullSizeJobs(results), readList(results, 'small')];
  const slowest = jobs
    .filter(({ ratio }) => ratio > 1)
    .sort((a, b) => b.ratio - a.ratio)
    .slice(0, slowestShown)
    .map(({ name, ours, peer, ratio, isBound }) => [
      name,
      ours.error ? 'error' : formatSeconds(ours),
      `${formatSeconds(peer)} (${peer.name})`,
      (isBound ? 'at most ' : '') + formatRatio(ratio),
    ]);
  return [
    describeSlowerModels('Slower than the peer in the median', jobs),
    formatTable(['jobs with the highest ratios', 'Perpetuum, s', 'peer, s', 'time ratio'], slowest),
    describeSlowerModels('Slower on small tables', small),
    describeWorseLosses([...jobs, ...small]),
  ];
}
