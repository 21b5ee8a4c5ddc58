// Prints the result of a job: as text on standard output, or as a JSON line.
import { toInvalidRowFields } from './results/invalid-rows.ts';
import { earlyEndCodes } from '../../base/signals.ts';
import {
  formatBytes,
  formatNumber,
  formatPercent,
  formatSeconds,
  formatTable,
} from '../../base/format.ts';
import type {
  CheckDone,
  Job,
  JobDone,
  ReplayDone,
  SimulateDone,
  SimulatedPolicy,
  TrainDone,
} from '../../jobs/job.ts';
import { formatExplanation } from './explanation.ts';
import { formatInspection } from './inspection.ts';
import { formatPairs, metricRows, type OutputStyle } from './results/text-layout.ts';
import { formatCheck } from './results/check.ts';
import { formatMap } from './results/map.ts';
import { formatPreview } from './results/preview.ts';
import { formatRanking, withoutRanking } from './results/ranking.ts';
import { formatReport, formatTargets } from './results/report.ts';
import { formatPrediction } from './results/scaling.ts';
import { formatTopicListing } from './results/topics.ts';
import { formatTraining } from './results/training.ts';
import { formatWrittenFiles } from './results/written.ts';
import { formatJsonLine } from './json-line.ts';
import { pickRowCounts } from '../../base/row-counts.ts';

const defaultStyle: OutputStyle = { width: 80, details: false };

function policyName({ consistency, staleness }: SimulatedPolicy): string {
  const plain = consistency === 'bsp' || consistency === 'async';
  return plain ? consistency : `${consistency} s=${staleness}`;
}

function formatReplay({ model, hosts, objective, modelHash, runs }: ReplayDone): string {
  const order = `${runs.replayed} in recorded order, ${runs.deterministic} deterministic`;
  const rows = [
    ['objective', formatNumber(objective)],
    ['model hash', `${modelHash.slice(0, 12)}, matches the recording`],
    ['runs', order],
  ] as const;
  return `${model} replayed, ${hosts} ${hosts === 1 ? 'host' : 'hosts'}\n${formatPairs(rows)}`;
}

function formatSimulation(done: SimulateDone): string {
  const { hosts, threads, randomState, target, policies, pushMs, measuredPushMs, traceHash } = done;
  const threadsText = `${threads} ${threads === 1 ? 'thread' : 'threads'}`;
  const predicted = done.prediction && formatPrediction(done.prediction, threadsText);
  // No policy changes a program with a schedule, so there is nothing to compare.
  if (predicted !== undefined && policies.length <= 1) return predicted;
  const bsp = policies.find(({ consistency }) => consistency === 'bsp')?.secondsToObjective;
  const rows = policies.map((row) => {
    const { secondsToObjective: to } = row;
    return [
      policyName(row),
      to === null ? 'not reached' : formatSeconds(to),
      to !== null && typeof bsp === 'number' && bsp > 0 ? (to / bsp).toFixed(2) : '',
      formatSeconds(row.seconds),
      Number.isNaN(row.objective) ? 'none' : formatNumber(row.objective),
      String(row.clocks),
      row.meanStaleness.toFixed(2),
      formatPercent(row.waitFraction),
      formatBytes(row.bytesSentPerHost),
    ];
  });
  const head = ['policy', 'to objective', '/ bsp', 'total', 'objective', 'clocks', 'staleness'];
  const hasReport = policies.some(({ objectives }) => objectives.length > 0);
  const what = hasReport ? 'an objective' : 'a mean loss';
  const goal = target === null ? 'no losses reported' : `to ${what} of ${formatNumber(target)}`;
  const real = `${formatNumber(Number(measuredPushMs.toPrecision(3)))} ms`;
  return [
    `${done.model} on ${hosts} simulated hosts × ${threadsText}, seed ${randomState}, ${goal}\n`,
    formatTable([[...head, 'waited', 'sent per host'], ...rows]),
    `  times are virtual: a push takes ${formatNumber(pushMs)} ms, measured here: ${real}\n`,
    `  trace ${traceHash}\n`,
    predicted === undefined ? '' : `\n${predicted}`,
  ].join('');
}

/** Metrics of models that are neither classifiers nor regressors. */
function formatEvaluation(done: Extract<JobDone, { command: 'evaluate' }>) {
  const { model, rows, metrics, hasTrends } = done;
  const shown = formatPairs(metricRows(withoutRanking(metrics)));
  const ranking = formatRanking(metrics, hasTrends);
  return `${model} on ${rows} rows\n${shown}${ranking && `\n${ranking}`}`;
}

/** The text for people on standard output. */
export function formatResult(done: JobDone, job: Job, style: OutputStyle = defaultStyle): string {
  const text = formatMain(done, job, style);
  const written = style.quiet === true ? '' : formatWrittenFiles(done);
  return text + (text !== '' && written !== '' ? '\n' : '') + written;
}

function formatMain(done: JobDone, job: Job, style: OutputStyle): string {
  switch (done.command) {
    case 'train':
      return job.command === 'train' ? formatTraining(done.result, job, style) : '';
    case 'evaluate':
      if (done.targets) return formatTargets(done.targets, { ...style, details: true });
      return done.report === undefined
        ? formatEvaluation(done)
        : formatReport(done.report, { ...style, details: true });
    case 'predict':
      return done.preview === undefined ? '' : formatPreview(done.preview, done.rows, style.width);
    case 'recommend':
    case 'convert':
      return '';
    case 'inspect':
      return done.files.map((file) => formatInspection(file, style)).join('\n');
    case 'topics':
      return formatTopicListing(done.listing);
    case 'map':
      return job.command === 'map' ? formatMap(done, job, style) : '';
    case 'explain':
      return formatExplanation(done.explanation, {
        width: style.width,
        all: job.command === 'explain' && job.ask.show !== undefined,
      });
    case 'simulate':
      return 'checks' in done.result
        ? formatCheck(done.result, style.width)
        : formatSimulation(done.result);
    case 'replay':
      return formatReplay(done.result);
  }
}

/** The exit code if it is not 0. */
function exitCodeField({ stoppedEarly }: TrainDone) {
  return stoppedEarly === undefined ? {} : { exitCode: earlyEndCodes[stoppedEarly] };
}

/** The final lines of `--json`. */
export function formatResultJson(done: JobDone): readonly string[] {
  return createResultEvents(done).map(formatJsonLine);
}

const isStandardOutput = (out: string | null) =>
  out === null || /^\/(dev\/stdout|(dev|proc\/self)\/fd\/1)$/.test(out);

function createCheckEvents({ checks, ...all }: CheckDone): readonly object[] {
  const rows = checks.map((check) => ({ event: 'check', ...check }));
  return [...rows, { event: 'done', ...all, ...(!all.passed && { exitCode: 1 }) }];
}

/** The final events of a job. `recommend` writes its own, and `predict` has none if its rows go to standard output. */
export function createResultEvents(done: JobDone): readonly object[] {
  switch (done.command) {
    case 'train':
      return [{ event: 'done', ...done.result, ...exitCodeField(done.result) }];
    case 'evaluate':
    case 'convert': {
      const { command: _, ...all } = done;
      return [{ event: 'done', ...all }];
    }
    case 'recommend':
      return [];
    case 'predict': {
      const { command: _, invalidRows, ...all } = done;
      const invalid = invalidRows && toInvalidRowFields(invalidRows);
      return isStandardOutput(done.out) ? [] : [{ event: 'done', ...all, ...invalid }];
    }
    case 'inspect':
      return done.files.map((file) => ({ event: 'file', ...file }));
    case 'topics': {
      const { details, page, years, coherence } = done.listing;
      const all = {
        ...(years && { years }),
        ...(page !== undefined && { page }),
        ...(coherence !== undefined && { coherence }),
      };
      const rows = details.map((detail, i) => {
        const { overTime } = done.listing.rows[i] ?? {};
        return { event: 'topic', ...detail, ...(overTime && { overTime }) };
      });
      return [...rows, { event: 'done', model: done.model, ...all, ...pickRowCounts(done) }];
    }
    case 'map': {
      const { command: _, clusters, ...all } = done;
      const rows = clusters.map((cluster) => ({ event: 'cluster', ...cluster }));
      return [...rows, { event: 'done', clusters: clusters.length, ...all }];
    }
    case 'explain': {
      const { columns, clusters = [], ...all } = done.explanation;
      const rows = columns.map((column) => ({ event: 'column', ...column }));
      const clusterRows = clusters.map((cluster) => ({ event: 'cluster', ...cluster }));
      return [
        ...rows,
        ...clusterRows,
        { event: 'done', model: done.model, ...all, ...pickRowCounts(done) },
      ];
    }
    case 'replay':
      return [{ event: 'done', ...done.result }];
    case 'simulate': {
      if ('checks' in done.result) return createCheckEvents(done.result);
      const { policies, ...all } = done.result;
      const rows = policies.map((policy) => ({ event: 'policy', ...policy }));
      return [...rows, { event: 'done', ...all }];
    }
  }
}
