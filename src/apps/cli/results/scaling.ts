// Says whether more hosts help: the times that `simulate` predicts, and where the time of a real run went.
import { formatBytes, formatNumber, formatSeconds, formatTable } from '../../../base/format.ts';
import type { SimulateDone, TrainDone } from '../../../jobs/job.ts';

type Prediction = NonNullable<SimulateDone['prediction']>;

const bottlenecks: Readonly<Record<Prediction['times'][number]['limitedBy'], string>> = {
  loading: 'loading',
  computing: 'computing',
  serial: 'serial work',
  bandwidth: 'bandwidth',
  latency: 'latency',
  size: 'small job',
};

function describePasses({ measuredPasses, predictedPasses }: Prediction): string {
  if (measuredPasses === undefined) return '';
  return measuredPasses === predictedPasses
    ? `  times are for the first ${measuredPasses} iterations only\n`
    : `  ${measuredPasses} of ${predictedPasses} iterations were timed\n`;
}

export function formatPrediction(prediction: Prediction, threads: string): string {
  const rows = prediction.times.map((time) => [
    `${time.hosts}${time.simulated ? '' : '*'}`,
    formatSeconds(time.seconds),
    time.speedUp.toFixed(1),
    formatSeconds(time.loadingSeconds),
    formatSeconds(time.computingSeconds),
    formatSeconds(time.communicationSeconds),
    bottlenecks[time.limitedBy],
  ]);
  const head = ['hosts', 'time', 'speedup', 'loading', 'computing', 'network', 'limited by'];
  const latency = formatNumber(Number(prediction.latencyMs.toPrecision(2)));
  return [
    `Predicted time on hosts like this one, ${threads} each\n`,
    formatTable([head, ...rows]),
    `  * estimated from 2 and 8 hosts. Network: ${formatBytes(prediction.bytesPerSecond)}/s, ${latency} ms\n`,
    '  set --bandwidth and --latency to match your network\n',
    describePasses(prediction),
  ].join('');
}

/** One line for a run of several hosts; empty for one host. */
export function formatTimeShares({ timeShares, hosts }: TrainDone): string {
  if (timeShares === undefined) return '';
  const { sharedCores, trainedAlone, ...shares } = timeShares;
  if (trainedAlone) return `Time on ${hosts} hosts: the job is small, so rank 0 trained alone\n`;
  const parts = Object.entries(shares).map(
    ([name, share]) => `${name} ${Math.round(100 * share)}%`,
  );
  const caveat = sharedCores ? '; the hosts share cores' : '';
  return `Time on ${hosts} hosts: ${parts.join(', ')}${caveat}\n`;
}
