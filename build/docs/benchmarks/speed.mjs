// The sections on speed beside the peers, from the sweep and `blas`.
import { median } from '../svg.mjs';
import {
  formatDigits,
  formatList,
  formatMedian,
  formatNinetieth,
  formatRatio,
  formatRatios,
  formatTable,
  groupByModel,
} from './format.mjs';
import { getModelName, listNames } from './names.mjs';

const slowestShown = 8;

/** A job is long if its best peer needs more seconds. */
export const longSeconds = 3;

/** True if the peers ended above our loss. Those that only ran out of time have no loss. */
const hasMissed = ({ peer }) => peer.missed === true && 'loss' in peer;

/** The jobs that have a peer of equal quality. */
export const readList = (results, list, side = 'ours') =>
  results
    .readJobs(`sweep-${list}`)
    .filter((record) => side in record.ratios && !hasMissed(record))
    .map((record) => ({
      ...record,
      list,
      model: record.job.model,
      ratio: Number(record.ratios[side]),
      isBound: record.peer.missed === true && Number.isFinite(record.ratios[side]),
    }));

export const readFullSizeJobs = (results) =>
  ['first', 'second', 'third', 'long'].flatMap((list) => readList(results, list));

export const isCore = (list) => list === 'first' || list === 'long';
export const isLong = ({ peer }) => peer.seconds > longSeconds;

const listRatios = (jobs) => jobs.map(({ ratio }) => ratio);
const summaryHeader = ['jobs', 'time ratio', '90th percentile', 'jobs that are faster'];
const summarize = (jobs) => [
  jobs.length,
  formatRatios(listRatios(jobs)),
  formatNinetieth(listRatios(jobs)),
  jobs.filter(({ ratio }) => ratio < 1).length,
];

/** Each model with its jobs and their median ratio, the fastest first. */
export const rankModels = (jobs) =>
  groupByModel(jobs)
    .map(([model, own]) => ({ model, jobs: own, ratio: median(listRatios(own)) }))
    .sort((a, b) => a.ratio - b.ratio);

const timedCalls = { predict: 'prediction', shap: 'SHAP values' };
const formatTask = ({ model, option }) =>
  getModelName(model) + (option in timedCalls ? `, ${timedCalls[option]}` : '');
const formatData = ({ data, rows, columns }) =>
  `${formatDigits(rows, 12)} × ${formatDigits(columns, 12)}` +
  (['sparse', 'one-hot', 'ratings', 'corpus'].includes(data) ? `, ${data}` : '');

function describeLengths(results) {
  const all = readFullSizeJobs(results);
  const rows = [
    [`short: up to ${longSeconds} s`, all.filter((job) => !isLong(job))],
    [`long: over ${longSeconds} s`, all.filter(isLong)],
  ].flatMap(([name, jobs]) => (jobs.length > 0 ? [[name, ...summarize(jobs)]] : []));
  return formatTable(["the peer's time, without small tables", ...summaryHeader], rows);
}

export function describeSpeed(results) {
  const rows = Object.entries(listNames).flatMap(([list, name]) => {
    const jobs = readList(results, list);
    const link = `[${name}](../bench/results/sweep-${list}.md)`;
    return jobs.length > 0
      ? [[link, ...summarize(jobs), jobs.filter((job) => job.isBound).length]]
      : [];
  });
  const records = Object.keys(listNames).flatMap((list) => results.readJobs(`sweep-${list}`));
  const missed = records.filter(hasMissed).length;
  const alone = records
    .filter((record) => !('ours' in record.ratios) && !hasMissed(record))
    .map(({ job }) => `${formatTask(job)} (${formatData(job)})`);
  const small = readList(results, 'small');
  const formatMs = (side) =>
    formatMedian(
      small.map((job) => 1000 * (job[side].seconds ?? Infinity)),
      2,
    );
  return [
    formatTable(['group', ...summaryHeader, 'upper bounds'], rows),
    describeLengths(results),
    missed > 0 &&
      `Left out, because no peer reached Perpetuum's loss: ${missed} of ${records.length} jobs.`,
    small.length > 0 &&
      `On small tables, the median fit takes ${formatMs('ours')} ms in Perpetuum, and ${formatMs('peer')} ms in the peer.`,
    alone.length > 0 && `Left out, because no peer could run them: ${alone.join('; ')}.`,
  ];
}

export function describeModels(results) {
  const all = readFullSizeJobs(results);
  const rows = [true, false]
    .flatMap((wanted) => rankModels(all.filter(({ list }) => isCore(list) === wanted)))
    .map(({ model, jobs }) => [getModelName(model), ...summarize(jobs)]);
  return [formatTable(['model', ...summaryHeader], rows)];
}

/** The second list is left out: its models have data of their own. */
export const groupByShape = (jobs) =>
  Map.groupBy(
    jobs.filter(({ list }) => list !== 'second'),
    ({ job }) => job.data,
  );

export function describeShapes(results) {
  const rows = [...groupByShape(readFullSizeJobs(results))]
    .sort(([, a], [, b]) => median(listRatios(a)) - median(listRatios(b)))
    .map(([shape, jobs]) => [shape, ...summarize(jobs)]);
  return [formatTable(['shape', ...summaryHeader], rows)];
}

export function describeProducts(results) {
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
    formatTable(
      ['matrix product', 'wide tiles, GFLOP/s', 'OpenBLAS with AVX2, GFLOP/s', 'speed ratio'],
      products,
    ),
  ];
}

/** `medians`: objects with a model and its ratio. */
function describeSlowerModels(title, medians) {
  const slower = medians
    .filter(({ ratio }) => ratio > 1)
    .sort((a, b) => b.ratio - a.ratio)
    .map(({ model }) => getModelName(model));
  return medians.length > 0 && `- ${title}: ${formatList(slower) || 'none'}.`;
}

/** A job of SHAP values times the explanation, not the model. */
function describeWorseLosses(all) {
  const jobs = all.filter(({ job }) => job.option !== 'shap');
  const worse = jobs.filter((job) => job.worse);
  const rows = groupByModel(worse).map(([model, own]) => {
    const excess = own.map(({ ours, peer }) => (ours.loss - peer.loss) / Math.abs(peer.loss));
    return [getModelName(model), own.length, `${formatDigits(100 * Math.max(...excess), 2)}%`];
  });
  return [
    worse.length > 0 &&
      `**Worse losses.** In ${worse.length} of the ${jobs.length} timed fits and predictions, Perpetuum's loss was higher than the peer's, by more than [the margin](../bench/sweep/README.md#method):`,
    formatTable(['model', 'jobs', 'loss is higher by up to'], rows),
  ];
}

/** The time is a lower bound if the run reached its limit. */
const formatSeconds = ({ seconds, capped }) => (capped ? 'over ' : '') + formatDigits(seconds, 2);

export function describeSpeedLosses(results) {
  const [jobs, small] = [readFullSizeJobs(results), readList(results, 'small')];
  const slowerModels = [
    describeSlowerModels('At full size', rankModels(jobs)),
    describeSlowerModels('On small tables', rankModels(small)),
  ].filter(Boolean);
  const slowest = jobs
    .filter(({ ratio }) => ratio > 1)
    .sort((a, b) => b.ratio - a.ratio)
    .slice(0, slowestShown)
    .map(({ job, ours, peer, ratio, isBound }) => [
      formatTask(job),
      formatData(job),
      ours.error ? 'error' : formatSeconds(ours),
      `${formatSeconds(peer)} (${peer.name})`,
      (isBound ? 'at most ' : '') + formatRatio(ratio),
    ]);
  return [
    slowerModels.length > 0 &&
      '**Slower models.** These are slower than the peer in the median. Each list begins with the worst.',
    slowerModels.join('\n'),
    slowest.length > 0 &&
      "**Slowest jobs.** These jobs have the highest time ratios. The peer's estimator, solver or library is in parentheses.",
    formatTable(['model', 'rows × columns', 'Perpetuum, s', 'peer, s', 'time ratio'], slowest),
    ...describeWorseLosses([...jobs, ...small]),
  ];
}
