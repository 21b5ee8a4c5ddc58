// All-reduce, by which most frameworks train on several machines, beside the policies of the parameter server: time
// until the objective stays within 0.1 % of its optimum, on the simulated hosts of `perpetuum report --only time`.
//
//   bsp, ssp, essp   `perpetuum simulate`: the real program, mailboxes and sessions on virtual time
//   all-reduce       each clock a push of every host, then an exchange of sums by recursive doubling: in step k host h
//                    and host h xor 2^k swap what they have, so that four hosts have the whole sum after two messages
//
// All-reduce makes the updates of `bsp`, so both have the same objective after a clock. The time of all-reduce is
// measured: its hosts take as long for a push, stall at the same times, and send over the same simulated network.
import { fileURLToPath } from 'node:url';
import { createPrng } from '../src/base/prng.ts';
import type { SimulatedPolicy } from '../src/jobs/job.ts';
import { findConvergencePoint } from '../src/tools/report/figures/reached.ts';
import {
  scenes,
  simulation,
  staleness,
  type Scene,
} from '../src/tools/report/figures/simulated.ts';
import { income, optimumRun } from '../src/tools/report/figures/trainings.ts';
import type { ReportSettings } from '../src/tools/report/figure.ts';
import { listPolicies, type Run } from '../src/tools/report/run.ts';
import { drawTransientStragglers, type Slowdown } from '../src/engine/simulator/faults.ts';
import { parseNetworkFaults, parseTransientStraggler } from '../src/engine/simulator/options.ts';
import { Processor } from '../src/engine/simulator/processor.ts';
import type { VirtualHost } from '../src/engine/simulator/virtual-host.ts';
import { createVirtualNetwork } from '../src/engine/simulator/virtual-network.ts';
import { VirtualTime } from '../src/engine/simulator/virtual-time.ts';
import { parameter, smoke, table } from './bench.ts';
import { run } from './command.ts';

const size = 4;
const pushMs = 5;
/** Weights of the 123 columns of a9a and an intercept, as f32. */
const sumBytes = 4 * 124;
const seeds = Array.from({ length: parameter('seeds', 1, 5) }, (_, i) => i + 1);

const cli = fileURLToPath(new URL('./cli.js', import.meta.url));
const examplePath = (name: string) =>
  fileURLToPath(new URL(`../../examples/data/${name}`, import.meta.url));
const extent: ReportSettings = {
  quick: smoke,
  seeds,
  threads: 1,
  data: examplePath,
  program: examplePath,
};

const runJsonLines = ({ args }: Run) => {
  const { output, failed } = run(process.execPath, [cli, ...args, '--json', '--quiet']);
  if (failed) throw new Error(`perpetuum ${args.join(' ')}: ${output}`);
  const lines = output.split('\n').filter((line) => line.startsWith('{'));
  return lines.map((line) => JSON.parse(line) as { readonly event: string });
};

/** One host: pushes, then swaps sums with a partner for each power of two below the number of hosts. */
class Host {
  /** Virtual time at which each clock ended. */
  readonly endsMs: number[] = [];
  readonly #time: VirtualTime;
  readonly #thread: Processor;
  readonly #clocks: number;
  readonly #got = new Set<string>();
  #network!: VirtualHost;
  #step = -1;

  constructor(time: VirtualTime, slowdowns: readonly Slowdown[], clocks: number) {
    this.#time = time;
    this.#thread = new Processor(time, slowdowns);
    this.#clocks = clocks;
  }

  start(network: VirtualHost): void {
    this.#network = network;
    this.#push();
  }

  packet(from: number, { header }: { readonly header: unknown }): void {
    this.#got.add(`${String(header)} ${from}`);
    this.#goOn();
  }

  onDrain(): void {}

  lost(rank: number): void {
    throw new Error(`host ${rank} is lost`);
  }

  #push(): void {
    this.#step = -1;
    this.#thread.run(pushMs, 'push', () => this.#swap());
  }

  /** Begins the next step of the exchange, or the next clock. */
  #swap(): void {
    this.#step += 1;
    if (1 << this.#step >= size) {
      this.endsMs.push(this.#time.nowMs);
      if (this.endsMs.length < this.#clocks) this.#push();
      return;
    }
    const payload = new Uint8Array(sumBytes);
    this.#network.send(this.#partner, { header: this.#name, payload });
    this.#goOn();
  }

  /** Adds the partner's sums on the thread of the push, which may be stalled. */
  #goOn(): void {
    if (this.#step < 0 || !this.#got.delete(`${this.#name} ${this.#partner}`)) return;
    this.#thread.run(0, 'add', () => this.#swap());
  }

  get #partner(): number {
    return this.#network.rank ^ (1 << this.#step);
  }

  get #name(): string {
    return `${this.endsMs.length}.${this.#step}`;
  }
}

/** Time at which the slowest host ends each clock of an all-reduce. */
function clockEnds(scene: Scene, seed: number, clocks: number): readonly number[] {
  const time = new VirtualTime();
  const [, straggler] = scene.options;
  const stall = parseTransientStraggler(straggler);
  const stalls =
    stall === undefined
      ? []
      : drawTransientStragglers(createPrng(seed, 2), {
          size,
          stallMs: stall.clocks * pushMs,
          share: stall.share,
          horizonMs: 100 * clocks * pushMs,
        });
  const faults = parseNetworkFaults({ latency: '1ms' }, size);
  const network = createVirtualNetwork({ size, seed, time, faults });
  const hosts = Array.from({ length: size }, (_, rank) => {
    return new Host(
      time,
      stalls.filter((own) => own.rank === rank),
      clocks,
    );
  });
  const places = hosts.map((host, rank) => network.open(rank, host));
  hosts.forEach((host, rank) => host.start(places[rank]!));
  time.runWhile(() => hosts.some(({ endsMs }) => endsMs.length < clocks));
  return Array.from({ length: clocks }, (_, clock) =>
    Math.max(...hosts.map(({ endsMs }) => endsMs[clock]!)),
  );
}

const median = (values: readonly number[]) =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]!;
const shareText = (values: readonly number[]) =>
  `${median(values).toFixed(2)} (${Math.min(...values).toFixed(2)} to ${Math.max(...values).toFixed(2)})`;

const optimum = runJsonLines(optimumRun(extent, income)).find(({ event }) => event === 'done');
const near = 1.001 * (optimum as unknown as { readonly objective: number }).objective;

const header = ['', 'all-reduce', `ssp, s = ${staleness}`, `essp, s = ${staleness}`];
const rows = scenes.map((scene) => {
  const shares = seeds.map((seed) => {
    const policies = listPolicies(runJsonLines(simulation(extent, scene, seed)));
    const of = (name: string) => policies.find(({ consistency }) => consistency === name)!;
    const bsp = of('bsp');
    const ends = clockEnds(scene, seed, bsp.clocks);
    const inTime = (row: SimulatedPolicy) =>
      findConvergencePoint(row, near, ({ seconds }) => seconds);
    const clock = findConvergencePoint(bsp, near, ({ clocksMean }) => clocksMean);
    const allReduce = ends[Math.ceil(clock) - 1]! / 1000;
    return [allReduce, inTime(of('ssp')), inTime(of('essp'))].map((own) => own / inTime(bsp));
  });
  return [scene.name, ...header.slice(1).map((_, i) => shareText(shares.map((own) => own[i]!)))];
});
table('Time to the optimum as a share of that of bsp: median (least to greatest)', header, rows);
