// How a host's messages, bytes, memory and loading time grow with the cluster, at a fixed share of the data. Hosts are
// simulated, so the counts do not depend on the machine. test/jobs/simulation/growth.test.ts states their bounds.
//
//   --jobs A,B      of test/helpers/growth-jobs.ts; default: all
//   --hosts 4,16    --workers 1    --rows 256    the hosts, and the workers and training rows of each
//   --heap load     measures the heap in these phases, instead of the loader's processor time
//   --only-load     ends each job before it trains, which allows large shares
//   --round-trip MS counts sequential round trips instead, on a link with this delay
//   --sources       lists the traffic by program and collective
//   --options="…"   further options of `train`
import { parseArgs } from 'node:util';
import { stopCompilers } from '../test/helpers/garbage.ts';
import { growthJobs, holdoutJobs, measureGrowthJob } from '../test/helpers/growth-jobs.ts';
import { computeImbalance, phases, type HostCounts } from '../test/helpers/host-traffic.ts';
import { digits, reportFailure, smoke, table } from './bench.ts';

const { values } = parseArgs({
  options: {
    jobs: { type: 'string', default: smoke ? 'kmeans' : Object.keys(growthJobs).join() },
    hosts: { type: 'string', default: smoke ? '4' : '4,16,64' },
    workers: { type: 'string', default: '1' },
    rows: { type: 'string' },
    heap: { type: 'string', default: '' },
    options: { type: 'string', default: '' },
    'only-load': { type: 'boolean' },
    'round-trip': { type: 'string' },
    sources: { type: 'boolean' },
    smoke: { type: 'boolean' },
  },
});
const heapPhases = phases.filter((phase) => values.heap.split(',').includes(phase));
if (heapPhases.length > 0) stopCompilers();
const setup = {
  workers: +values.workers,
  rows: Number(values.rows) || undefined,
  options: values.options,
  onlyLoads: values['only-load'],
  delay: values['round-trip'] ? { roundTripMs: +values['round-trip'] } : undefined,
};

const trafficHeader = ['messages', 'kB', 'its rank', 'over the median'];
const formatTraffic = (messages: readonly number[], bytes: readonly number[]) => [
  digits(Math.max(...messages)),
  digits(Math.max(...bytes) / 1000),
  `${bytes.indexOf(Math.max(...bytes))}`,
  digits(computeImbalance(bytes)),
];

function printPhases(name: string, all: readonly HostCounts[]): void {
  const rows = phases.slice(0, setup.onlyLoads ? 1 : undefined).flatMap((phase) =>
    all.map((counts) => {
      const program = phase === 'train' ? counts.mainProgram : undefined;
      const clocks = program && `${counts.clocks.get(program)} clocks of ${program}`;
      return [
        phase,
        `${counts.size}`,
        ...formatTraffic(counts.sum('messages', phase), counts.sum('bytes', phase)),
        digits(Math.max(...counts.arenaBytes[phase]) / 1000),
        heapPhases.includes(phase) ? digits(counts.heapBytes[phase] / 1000) : '-',
        phase === 'load' && !heapPhases.includes(phase) ? digits(counts.loadMs) : '-',
        clocks ? `${digits(counts.messagesPerClock)} in ${clocks}` : '-',
      ];
    }),
  );
  const header = [
    'phase',
    'hosts',
    ...trafficHeader,
    'arena kB',
    'heap kB',
    'CPU ms',
    'messages per clock',
  ];
  table(`${name}: the busiest host, sent plus received`, header, rows);
}

function printTrips(name: string, all: readonly HostCounts[]): void {
  const rows = all.map(({ size, trips, tripsPerClock }) =>
    [size, trips.start, trips.train, tripsPerClock, trips.end].map(digits),
  );
  table(`${name}: sequential round trips`, ['hosts', 'start', 'training', 'a clock', 'end'], rows);
}

function printSources(name: string, { size, sources }: HostCounts): void {
  const rows = sources.map(({ phase, program = 'between runs', kind, messages, bytes }) => [
    `${phase}, ${program}: ${kind}`,
    ...formatTraffic(messages, bytes),
  ]);
  table(`${name} on ${size} hosts, by source`, ['source', ...trafficHeader], rows);
}

for (const name of values.jobs.split(',')) {
  await reportFailure(name, async () => {
    const names = Object.keys({ ...growthJobs, ...holdoutJobs });
    if (!names.includes(name)) throw new Error(`the jobs are ${names.join()}`);
    const sizes = values.hosts.split(',').map(Number);
    // Otherwise the first heap and time would include loading and compiling the code.
    await measureGrowthJob(name, { ...setup, hosts: sizes[0]! });
    const all: HostCounts[] = [];
    for (const hosts of sizes)
      all.push((await measureGrowthJob(name, { ...setup, hosts, heapPhases })).counts);
    (setup.delay ? printTrips : printPhases)(name, all);
    if (values.sources) for (const counts of all) printSources(name, counts);
  });
}
