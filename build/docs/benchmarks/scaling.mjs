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
  const runs = speedups.length > 1 ? `median of ${speedups.length} runs` : 'one run';
  return [
    `On ${turns[0].data}, ${getModelName(model)} takes ${formatSeconds(turns, baseline)} s in one process, and is ${median(speedups).toFixed(1)} times as fast in two\n` +
      `(${runs}, on one machine: ${results.run.machine.split(',')[0]}, with a core for each process).\n` +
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
    '### Predictions for more cores',
    'What would 16 or 64 cores give? Each job runs on one core while its threads are traced, and a replay gives every thread a core of its own.\n' +
      'So these speedups are **predictions**, beside the measured one for two cores. They ignore memory bandwidth and contended cache lines,\n' +
      'but all threads share the caches of one core. Each is a single run; [the method](../bench/cores/README.md) has its errors.',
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
    '`train` is a whole command, from a file to a saved model, and `library` one call on data in memory.\n' +
      'The peer is LightGBM or scikit-learn, which read with polars. *Work* is the processor time of all threads.\n' +
      'A seed draws the jobs and their sizes, and `-` was not run. The full results begin with the conditions of the run.',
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
  return [
    '### Weak scaling',
    'Can more hosts train on more data in the same time? Here every host has the same number of rows.\n' +
      '*Efficiency* is the CPU time of the whole command on one host, divided by that of the busiest of several hosts: **higher is better**,\n' +
      'and 1 is ideal. It ignores waiting, so it is an upper bound. A *clock* is one iteration of a worker, and *rank 0* is the first host.',
    formatTable(header, rows),
    [
      '- Each row is a single run.',
      '- The hosts share the cores, so their timers are slowed in proportion.',
      '- They also share the memory, so the 16 hosts of `fm` keep their rows on disk.',
      '- On one host, `logistic` gets `--partitions 2`, so that it uses the same solver as on several.',
      '- Data sets of more than 32 million rows are copies of one file.',
    ].join('\n'),
    cite('weak-scaling', report),
  ];
}
