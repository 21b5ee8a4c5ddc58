// Metrics of a run in Prometheus's text format. Counters are totals since the run began, as its hosts report them.
import type { HostStatus } from '../../engine/program/events.ts';
import type { Run } from './reading/run.ts';

/** A value with its labels. */
type Sample = readonly [Readonly<Record<string, string | number>>, number];

type Metric = {
  readonly name: string;
  readonly kind: 'gauge' | 'counter';
  readonly help: string;
  /** The current values. */
  collect(run: Run): readonly Sample[];
};

const perHost = (read: (status: HostStatus) => readonly Sample[]) => (run: Run) =>
  run.hosts.flatMap(({ rank, status }) =>
    status === undefined
      ? []
      : read(status).map(([labels, value]): Sample => [{ rank, ...labels }, value]),
  );

const perWorker = (read: (worker: HostStatus['workers'][number]) => number) =>
  perHost(({ workers }) =>
    workers.map((worker, number): Sample => [{ worker: number }, read(worker)]),
  );

const metrics: readonly Metric[] = [
  {
    name: 'perpetuum_run_info',
    kind: 'gauge',
    help: 'Run metadata; the value is always 1',
    collect({ begin }) {
      if (begin === undefined) return [];
      const { model, version, consistency, randomState } = begin;
      return [[{ model, version, consistency, seed: randomState }, 1]];
    },
  },
  {
    name: 'perpetuum_run_seconds',
    kind: 'gauge',
    help: 'Time since the run started',
    collect: ({ at }) => [[{}, at]],
  },
  {
    name: 'perpetuum_run_ended',
    kind: 'gauge',
    help: 'Present once the run has ended; the value is always 1',
    collect: ({ end }) => (end === undefined ? [] : [[{ exit_code: end.exitCode }, 1]]),
  },
  {
    name: 'perpetuum_progress',
    kind: 'gauge',
    help: 'Latest training metrics, by name: iteration, objective, loss',
    collect: ({ steps }) =>
      Object.entries(steps.at(-1)?.values ?? {}).map(([name, value]) => [{ name }, value]),
  },
  {
    name: 'perpetuum_clock',
    kind: 'gauge',
    help: 'Clocks that a worker has finished',
    collect: perWorker(({ clock }) => clock),
  },
  {
    name: 'perpetuum_memory_bytes',
    kind: 'gauge',
    help: 'Resident memory of a host process',
    collect: perHost(({ memoryBytes }) => [[{}, memoryBytes]]),
  },
  {
    name: 'perpetuum_waited_seconds_total',
    kind: 'counter',
    help: 'Time that a worker has waited for others',
    collect: perWorker(({ waitedMs }) => waitedMs / 1000),
  },
  {
    name: 'perpetuum_reads_total',
    kind: 'counter',
    help: 'Parameter reads, by staleness in clocks',
    collect: perHost(({ staleness }) => staleness.map((reads, lag): Sample => [{ lag }, reads])),
  },
  {
    name: 'perpetuum_sent_bytes_total',
    kind: 'counter',
    help: 'Bytes sent to another host',
    collect: perHost(({ links }) =>
      links.map(({ rank, bytesSent }): Sample => [{ to: rank }, bytesSent]),
    ),
  },
  {
    name: 'perpetuum_table_sent_bytes_total',
    kind: 'counter',
    help: 'Bytes of rows sent to other hosts',
    collect: perHost(({ tables }) =>
      tables.map(({ name: table, bytesSent }): Sample => [{ table }, bytesSent]),
    ),
  },
  {
    name: 'perpetuum_kernel_seconds_total',
    kind: 'counter',
    help: 'Time per kernel, in a profiled run',
    collect: perHost(({ kernels = [] }) =>
      kernels.map(({ name: kernel, ms }): Sample => [{ kernel }, ms / 1000]),
    ),
  },
];

function formatSample(name: string, [labels, value]: Sample): string {
  const labelTexts = Object.entries(labels).map(([label, labelValue]) => {
    const text = String(labelValue).replaceAll(/[\\"]/g, '\\$&').replaceAll('\n', '\\n');
    return `${label}="${text}"`;
  });
  const number = Number.isNaN(value) ? 'NaN' : String(value).replace(/^(-?)Infinity/, '$1Inf');
  return `${name}${labelTexts.length > 0 ? `{${labelTexts.join(',')}}` : ''} ${number.replace(/^I/, '+I')}\n`;
}

export const metricsContentType = 'text/plain; version=0.0.4; charset=utf-8';

export const formatPrometheusMetrics = (run: Run): string =>
  metrics
    .map(({ name, kind, help, collect }) => {
      const samples = collect(run).map((value) => formatSample(name, value));
      return `# HELP ${name} ${help}\n# TYPE ${name} ${kind}\n${samples.join('')}`;
    })
    .join('\n');
