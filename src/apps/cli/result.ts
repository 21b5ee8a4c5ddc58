// Prints the result of a job: as text on standard output, or as a JSON line.
import { earlyEnds } from '../../base/signals.ts';
import { bytesText, numberText, percentText, secondsText, tableText } from '../../base/format.ts';
import type {
  Job,
  JobDone,
  ReplayDone,
  SimulateDone,
  SimulatedPolicy,
  TrainDone,
} from '../../jobs/job.ts';
import { explanationText } from './explanation.ts';
import { inspectionText } from './inspection.ts';
import { block, metricRows, type Look } from './results/aligned.ts';
import { glanceText } from './results/glance.ts';
import { rankingText, withoutRanking } from './results/ranking.ts';
import { reportText, targetsText } from './results/report.ts';
import { listingText } from './results/topics.ts';
import { trainingText } from './results/training.ts';
import { writtenText } from './results/written.ts';

const usualLook: Look = { width: 80, details: false };

function policyName({ consistency, staleness }: SimulatedPolicy): string {
  const plain = consistency === 'bsp' || consistency === 'async';
  return plain ? consistency : `${consistency} s=${staleness}`;
}

function replayText({ model, hosts, objective, modelHash, runs }: ReplayDone): string {
  const order = `${runs.replayed} in recorded order, ${runs.plain} that always end the same`;
  const rows = [
    ['objective', numberText(objective)],
    ['model hash', `${modelHash.slice(0, 12)}, equal to the recorded one`],
    ['runs', order],
  ] as const;
  return `${model} replayed, ${hosts} ${hosts === 1 ? 'host' : 'hosts'}\n${block(rows)}`;
}

function simulateText(done: SimulateDone): string {
  const { hosts, threads, seed, target, policies, pushMs, measuredPushMs, traceHash } = done;
  const bsp = policies.find(({ consistency }) => consistency === 'bsp')?.secondsToObjective;
  const rows = policies.map((row) => {
    const { secondsToObjective: to } = row;
    return [
      policyName(row),
      to === null ? 'not reached' : secondsText(to),
      to !== null && typeof bsp === 'number' && bsp > 0 ? (to / bsp).toFixed(2) : '',
      secondsText(row.seconds),
      Number.isNaN(row.objective) ? 'none' : numberText(row.objective),
      String(row.clocks),
      row.meanStaleness.toFixed(2),
      percentText(row.waited),
      bytesText(row.bytesSentPerHost),
    ];
  });
  const head = ['policy', 'to objective', '/ bsp', 'in all', 'objective', 'clocks', 'staleness'];
  const each = `${threads} ${threads === 1 ? 'thread' : 'threads'}`;
  const hasReport = policies.some(({ objectives }) => objectives.length > 0);
  const what = hasReport ? 'an objective' : 'a mean loss';
  const goal = target === null ? 'no losses reported' : `to ${what} of ${numberText(target)}`;
  const real = `${numberText(Number(measuredPushMs.toPrecision(3)))} ms`;
  return [
    `${done.model} on ${hosts} simulated hosts × ${each}, seed ${seed}, ${goal}\n`,
    tableText([[...head, 'waited', 'sent per host'], ...rows]),
    `  times are virtual: a push takes ${numberText(pushMs)} ms, one really took ${real} here\n`,
    `  trace ${traceHash}\n`,
  ].join('');
}

/** Metrics of models that are neither classifiers nor regressors. */
function evaluationText({ model, rows, metrics }: Extract<JobDone, { command: 'evaluate' }>) {
  const shown = block(metricRows(withoutRanking(metrics)));
  return `${model} on ${rows} rows\n${shown}${rankingText(metrics)}`;
}

/** The text for people on standard output. */
export function resultText(done: JobDone, job: Job, look: Look = usualLook): string {
  const text = mainText(done, job, look);
  const written = look.quiet === true ? '' : writtenText(done);
  return text + (text !== '' && written !== '' ? '\n' : '') + written;
}

function mainText(done: JobDone, job: Job, look: Look): string {
  switch (done.command) {
    case 'train':
      return job.command === 'train' ? trainingText(done.result, job, look) : '';
    case 'evaluate':
      if (done.targets) return targetsText(done.targets, { ...look, details: true });
      return done.report === undefined
        ? evaluationText(done)
        : reportText(done.report, { ...look, details: true });
    case 'predict':
      return done.glance === undefined ? '' : glanceText(done.glance, done.rows, look.width);
    case 'recommend':
    case 'convert':
      return '';
    case 'inspect':
      return done.files.map((file) => inspectionText(file, look)).join('\n');
    case 'topics':
      return listingText(done.listing);
    case 'explain':
      return explanationText(done.explanation, {
        width: look.width,
        all: job.command === 'explain' && job.ask.show !== undefined,
      });
    case 'simulate':
      return simulateText(done.result);
    case 'replay':
      return replayText(done.result);
  }
}

/** The exit code if it is not 0. */
function exitOf({ stoppedEarly }: TrainDone) {
  return stoppedEarly === undefined ? {} : { exitCode: earlyEnds[stoppedEarly] };
}

/** The final lines of `--json`. `predict` and `recommend` have none, since their output is the result. */
export function resultJson(done: JobDone): readonly object[] {
  switch (done.command) {
    case 'train':
      return [{ event: 'done', ...done.result, ...exitOf(done.result) }];
    case 'evaluate':
    case 'convert': {
      const { command: _, ...all } = done;
      return [{ event: 'done', ...all }];
    }
    case 'predict':
    case 'recommend':
      return [];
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
      return [...rows, { event: 'done', model: done.model, ...all }];
    }
    case 'explain': {
      const { columns, clusters = [], ...all } = done.explanation;
      const rows = columns.map((column) => ({ event: 'column', ...column }));
      const each = clusters.map((cluster) => ({ event: 'cluster', ...cluster }));
      return [...rows, ...each, { event: 'done', model: done.model, ...all }];
    }
    case 'replay':
      return [{ event: 'done', ...done.result }];
    case 'simulate': {
      const { policies, ...all } = done.result;
      const rows = policies.map((policy) => ({ event: 'policy', ...policy }));
      return [...rows, { event: 'done', ...all }];
    }
  }
}
