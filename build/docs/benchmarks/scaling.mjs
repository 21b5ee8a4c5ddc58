// The sections on threads and hosts, from `scale-out` and `weak-scaling`. A ratio compares two runs of the same turn.
import { median } from '../svg.mjs';
import { cite, code, formatMedian, formatRatios, formatTable, groupByModel } from './format.mjs';
import { getModelName } from './names.mjs';

const baseline = '1 thread';
export const measuredSetups = ['2 threads', '2 hosts', '2 hosts, 1 Gbit/s'];
const setups = [...measuredSetups, '8 hosts, bound'];

/** The turns of each model. */
export const readTurns = (results) => new Map(groupByModel(results.readJobs('scale-out')));

const listValues = (turns, setup, field) => turns.flatMap(({ runs }) => runs[setup]?.[field] ?? []);
const formatSeconds = (turns, setup) => formatMedian(listValues(turns, setup, 'seconds'));
const formatLoss = (turns, setup) => formatMedian(listValues(turns, setup, 'loss'), 4);

const divideTimes = (turns, a, b) =>
  turns.flatMap(({ runs }) => (runs[a] && runs[b] ? runs[a].seconds / runs[b].seconds : []));

export const listSpeedups = (turns, setup) => divideTimes(turns, baseline, setup);

function compareWithPeer(turns = [], setup, peer) {
  const ratios = divideTimes(turns, setup, peer);
  return ratios.length > 0 && formatRatios(ratios);
}

export function describeScaling(results) {
  const jobs = readTurns(results);
  const speedups = [...jobs].map(([model, turns]) => [
    code(model),
    formatSeconds(turns, baseline),
    ...setups.map((setup) => formatRatios(listSpeedups(turns, setup))),
  ]);
  const inputs = [...jobs].map(([model, turns]) => [
    code(`${model} ${turns[0].options}`),
    getModelName(model),
    turns[0].data,
    turns.length,
  ]);
  const boosting = jobs.get('boosting');
  const ratio = compareWithPeer(boosting, '2 hosts', 'LightGBM');
  return [
    formatTable(['job', `${baseline}, s`, ...setups], speedups),
    inputs.length > 0 && 'These are the jobs:',
    formatTable(['job', 'model', 'data', 'repetitions'], inputs),
    ratio &&
      `On two hosts, boosting takes ${ratio} times as long as distributed LightGBM.\nIts training log loss is ${formatLoss(boosting, '2 hosts')}, and that of LightGBM's first host ${formatLoss(boosting, 'LightGBM')}.`,
  ];
}

export function describeParameterServer(results) {
  const jobs = readTurns(results);
  const columns = [baseline, '2 threads', '2 hosts', '16 threads', '8 hosts, bound'];
  const rows = [...jobs]
    .filter(([model]) => ['fm', 'dnn'].includes(model))
    .map(([model, turns]) => [
      code(model),
      ...columns.map((setup) => formatLoss(turns, setup)),
      formatMedian(listValues(turns, '2 hosts', 'trafficBytes').map((bytes) => bytes / 1e6)),
    ]);
  const ratio = compareWithPeer(jobs.get('fm'), baseline, 'C loop');
  return [
    formatTable(
      ['job', ...columns.map((setup) => setup.split(',')[0]), 'traffic of 2 hosts, MB'],
      rows,
    ),
    ratio &&
      `On one thread, \`fm\` takes ${ratio} times as long as a plain C loop with the same vector width.\nThat loop saves no model, and reaches a loss of ${formatLoss(jobs.get('fm'), 'C loop')}. Both were tuned on the test set.`,
  ];
}

export function describeScalingLosses(results) {
  const slower = [...readTurns(results)].flatMap(([model, turns]) =>
    setups
      .filter((setup) => median(listSpeedups(turns, setup)) < 1)
      .map((setup) => `${code(model)} on ${setup}`),
  );
  const failed = results
    .readJobs('scale-out')
    .flatMap(({ model, runs }) =>
      [baseline, ...setups]
        .filter((setup) => runs[setup] === null)
        .map((setup) => `${code(model)} on ${setup}`),
    );
  return [
    slower.length > 0 && `**Slower than one thread:** ${slower.join('; ')}.`,
    failed.length > 0 && `**Failed runs**, which the speedups leave out: ${failed.join('; ')}.`,
  ];
}

/** The lowest and highest of the jobs' median speedups, as in "1.3 to 1.5". Empty if none was measured. */
export function formatSpeedupRange(jobs, setup) {
  const medians = [...jobs.values()]
    .map((turns) => listSpeedups(turns, setup))
    .flatMap((speedups) => (speedups.length > 0 ? [median(speedups)] : []));
  if (medians.length === 0) return '';
  return [Math.min(...medians), Math.max(...medians)].map((end) => end.toFixed(1)).join(' to ');
}

/** For the README. */
export function describeTwoHosts(results) {
  const jobs = new Map(
    [...readTurns(results)].filter(([, turns]) => listSpeedups(turns, '2 hosts').length > 0),
  );
  if (jobs.size === 0) return [];
  const [[model, turns]] = jobs;
  const speedups = listSpeedups(turns, '2 hosts');
  return [
    `On ${turns[0].data}, ${getModelName(model)} takes ${formatSeconds(turns, baseline)} s in one process, and is ${median(speedups).toFixed(1)} times as fast in two on the same machine.\n` +
      `The speedups of all [${jobs.size} measured jobs](docs/benchmarks.md#threads-and-hosts) range from ${formatSpeedupRange(jobs, '2 hosts')}.`,
  ];
}

function summarizeGains(rows) {
  const sentences = ['short', 'long'].flatMap((length) => {
    const own = rows.filter((row) => row[1] === length && row[3] === 'Perpetuum');
    const gains = own.map((row) => Number(row[6])).filter(Number.isFinite);
    if (gains.length === 0) return [];
    const range = `${Math.min(...gains)} to ${Math.max(...gains)}`;
    return `The ${gains.length} ${length} jobs gain ${range} on 16 cores, with a median of ${median(gains).toFixed(1)}.`;
  });
  return sentences.join('\n');
}

export function describeManyCores(results) {
  if (!results.hasReport('cores')) return [];
  const report = results.readReport('cores');
  const header = ['job', 'length', 'rows', 'program', '1 core, s'];
  const rows = report.tables[0].rows
    .filter((row) => row[3] !== 'baseline')
    .map((row) => row.with(0, code(row[0])));
  return [
    formatTable(
      [
        ...header,
        '2 cores, measured',
        '16 cores, predicted',
        '64 cores, predicted',
        'work on 16 ÷ on 1',
      ],
      rows,
    ),
    summarizeGains(rows),
    cite('cores', report),
  ];
}

export function describeWeakScaling(results) {
  if (!results.hasReport('weak-scaling')) return [];
  const report = results.readReport('weak-scaling');
  const header = [
    'job',
    'rows per host',
    'hosts',
    'busiest host, CPU s',
    'efficiency, upper bound',
    'clocks',
    "rank 0's traffic, MB",
  ];
  const rows = report.tables[0].rows.map((row) =>
    row.with(0, code(row[0])).slice(0, header.length),
  );
  return [formatTable(header, rows), cite('weak-scaling', report)];
}
