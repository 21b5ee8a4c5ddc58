// The fixed costs that limit the speedup on many threads and hosts: an empty clock, an all-reduce, and a host's start.
// With more threads or hosts than cores, only processor times and context switches are meaningful.
//
//   --cli FILE   measures another build's cli.js, for a comparison
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';
import type { TrainDone } from '../src/jobs/job.ts';
import { digits, parameter, smoke, table } from './bench.ts';
import { parseChildSeconds } from './command.ts';
import type { ClockCase } from './programs/clock-cost-program.ts';
import { findFreePort, parseDone } from './scale-out/hosts.ts';

type Layout = { readonly hosts: number; readonly threads: number };

const locate = (file: string) => fileURLToPath(new URL(file, import.meta.url));
const { values } = parseArgs({ options: { cli: { type: 'string' } }, strict: false });
const cli = String(values.cli ?? locate('../dist/cli.js'));
const data = locate('../../examples/data/digits.csv.gz');

const layouts: readonly Layout[] = [
  ...(smoke ? [2] : [2, 16, 64]).map((threads) => ({ hosts: 1, threads })),
  ...(smoke ? [2] : [2, 8]).map((hosts) => ({ hosts, threads: 1 })),
];
const describe = ({ hosts, threads }: Layout) =>
  hosts > 1 ? `${hosts} hosts` : `${threads} threads`;

/** Runs one command for each host. Returns the result of rank 0, and the processor seconds of its processes. */
async function train({ hosts, threads }: Layout, args: readonly string[]) {
  const world = ['--world-size', `${hosts}`, '--master', `127.0.0.1:${await findFreePort()}`];
  const command = [process.execPath, cli, 'train', ...args, '--threads', `${threads}`, '--json'];
  // Node reads these certificates whenever it starts.
  const { NODE_EXTRA_CA_CERTS: _, ...env } = process.env;
  const runs = Array.from({ length: hosts }, (_, rank) => {
    const place = hosts > 1 ? ['--host-rank', `${rank}`, ...world] : [];
    return promisify(execFile)('sh', ['-c', '"$@" && times', 'sh', ...command, ...place], { env });
  });
  const { stdout } = (await Promise.all(runs))[0]!;
  return { done: parseDone<TrainDone>(stdout), seconds: parseChildSeconds(stdout) };
}

async function measureClocks(layout: Layout): Promise<string[][]> {
  const clocks = parameter('clocks', 5, layout.threads > 16 ? 100 : 300);
  const cases: Record<string, ClockCase> = {
    empty: { clocks },
    'all-reduce of 512 bytes': { clocks, length: 64 },
    ...(layout.hosts > 1
      ? { 'all-reduce of 1 MiB': { clocks: clocks / 5, length: 2 ** 17 } }
      : { 'empty, one worker has work': { clocks, active: 1 } }),
  };
  const option = `cases=${btoa(JSON.stringify(Object.values(cases)))}`;
  const { done } = await train(layout, [locate('./clock-cost-program.js'), data, '--set', option]);
  return Object.keys(cases).map((name, index) => [
    `${describe(layout)}: ${name}`,
    ...['wall', 'cpu', 'sleeps'].map((cost) => digits(done.metrics[`${cost}${index}`]!)),
  ]);
}

/** The least of several runs; the first also fills the code cache. */
async function measureStart(layout: Layout): Promise<string[]> {
  const args = ['kmeans', data, '--n-clusters', '2', '--max-iter', '1', '--partitions', '8'];
  let least = Infinity;
  for (let run = 0; run < parameter('starts', 1, 3); run++)
    least = Math.min(least, (await train(layout, args)).seconds);
  return [describe(layout), digits(1000 * least)];
}

const [clockRows, startRows]: [string[][], string[][]] = [[], []];
for (const layout of layouts) {
  if (layout.hosts > 1) startRows.push(await measureStart(layout));
  clockRows.push(...(await measureClocks(layout)));
}
const costs = ['wall time, µs', 'processor time, µs', 'voluntary context switches'];
table('A clock, on rank 0', ['', ...costs], clockRows);
table(
  'The start of a host: a whole command on 1,797 rows, on rank 0',
  ['', 'processor time, ms'],
  startRows,
);
