// Metrics of a run in Prometheus's text format. Counters are totals since the run began, as its hosts report them.
import type { HostStatus } from '../../engine/program/events.ts';
import type { Run } from './reading/run.ts';

/** A value with its labels. */
type Value = readonly [Readonly<Record<string, string | number>>, number];

type Metric = {
  readonly name: string;
  readonly kind: 'gauge' | 'counter';
  readonly help: string;
  /** The current values. */
  of(run: Run): readonly Value[];
};

const ofHosts = (of: (status: HostStatus) => readonly Value[]) => (run: Run) =>
  run.hosts.flatMap(({ rank, status }) =>
    status === undefined
      ? []
      : of(status).map(([labels, value]): Value => [{ rank, ...labels }, value]),
  );

const ofWorkers = (of: (worker: HostStatus['workers'][number]) => number) =>
  ofHosts(({ workers }) =>
    workers.map((worker, number): Value => [{ worker: number }, of(worker)]),
  );

const metrics: readonly Metric[] = [
  {
    name: 'perpetuum_run_info',
    kind: 'gauge',
    help: 'What runs: its value is always 1',
    of({ begin }) {
      if (begin === undefined) return [];
      const { model, version, consistency, seed } = begin;
      return [[{ model, version, consistency, seed }, 1]];
    },
  },
  {
    name: 'perpetuum_run_seconds',
    kind: 'gauge',
    help: 'Time since the run began',
    of: ({ at }) => [[{}, at]],
  },
  {
    name: 'perpetuum_run_ended',
    kind: 'gauge',
    help: 'The run is over: its value is always 1',
    of: ({ end }) => (end === undefined ? [] : [[{ exit_code: end.exitCode }, 1]]),
  },
  {
    name: 'perpetuum_progress',
    kind: 'gauge',
    help: 'What the model reported last, by its name: pass, objective, loss',
    of: ({ steps }) =>
      Object.entries(steps.at(-1)?.values ?? {}).map(([name, value]) => [{ name }, value]),
  },
  {
    name: 'perpetuum_clock',
    kind: 'gauge',
    help: 'Clocks that a worker has finished',
    of: ofWorkers(({ clock }) => clock),
  },
  {
    name: 'perpetuum_memory_bytes',
    kind: 'gauge',
    help: 'Resident memory of a host process',
    of: ofHosts(({ memoryBytes }) => [[{}, memoryBytes]]),
  },
  {
    name: 'perpetuum_waited_seconds_total',
    kind: 'counter',
    help: 'Time that a worker has waited for others',
    of: ofWorkers(({ waitedMs }) => waitedMs / 1000),
  },
  {
    name: 'perpetuum_reads_total',
    kind: 'counter',
    help: 'Reads of parameters, by the clocks that they were behind',
    of: ofHosts(({ staleness }) => staleness.map((reads, lag): Value => [{ lag }, reads])),
  },
  {
    name: 'perpetuum_sent_bytes_total',
    kind: 'counter',
    help: 'Bytes sent to another host',
    of: ofHosts(({ links }) =>
      links.map(({ rank, bytesSent }): Value => [{ to: rank }, bytesSent]),
    ),
  },
  {
    name: 'perpetuum_table_sent_bytes_total',
    kind: 'counter',
    help: 'Bytes of rows sent to other hosts',
    of: ofHosts(({ tables }) =>
      tables.map(({ name: table, bytesSent }): Value => [{ table }, bytesSent]),
    ),
  },
  {
    name: 'perpetuum_kernel_seconds_total',
    kind: 'counter',
    help: 'Time in a kernel, of a profiled run',
    of: ofHosts(({ kernels = [] }) =>
      kernels.map(({ name: kernel, ms }): Value => [{ kernel }, ms / 1000]),
    ),
  },
];

function sampleOf(name: string, [labels, value]: Value): string {
  const all = Object.entries(labels).map(([label, own]) => {
    const text = String(own).replaceAll(/[\\"]/g, '\\$&').replaceAll('\n', '\\n');
    return `${label}="${text}"`;
  });
  const number = Number.isNaN(value) ? 'NaN' : String(value).replace(/^(-?)Infinity/, '$1Inf');
  return `${name}${all.length > 0 ? `{${all.join(',')}}` : ''} ${number.replace(/^I/, '+I')}\n`;
}

export const metricsType = 'text/plain; version=0.0.4; charset=utf-8';

export const metricsText = (run: Run): string =>
  metrics
    .map(({ name, kind, help, of }) => {
      const samples = of(run).map((value) => sampleOf(name, value));
      return `# HELP ${name} ${help}\n# TYPE ${name} ${kind}\n${samples.join('')}`;
    })
    .join('\n');
