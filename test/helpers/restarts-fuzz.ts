// A seed of the fuzz of restarts: the launcher's machine over processes that are killed, freeze and stay away, each with
// a simulated host that trains a real program. States go through bytes to a disk that a killed process leaves as it was.
import { limits } from '../../src/base/limits.ts';
import { createPrng, type Prng } from '../../src/base/prng.ts';
import { formatMessage } from '../../src/base/message.ts';
import { decodeSnapshot, encodeSnapshot } from '../../src/jobs/checkpoint/snapshot-codec.ts';
import { defaultSendOptions } from '../../src/engine/runtime/plan.ts';
import type { TrainDone } from '../../src/jobs/job.ts';
import type { FromHost } from '../../src/jobs/launcher/channel.ts';
import type { LauncherInput } from '../../src/jobs/launcher/launcher-machine.ts';
import {
  RestartMachine,
  type RestartConfig,
  type RestartOutput,
} from '../../src/jobs/launcher/restart-machine.ts';
import { compileKernels } from '../../src/engine/memory/kernels.ts';
import type { Snapshot } from '../../src/engine/program/passes.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { SimulatedHost } from '../../src/engine/simulator/simulated-host.ts';
import {
  createVirtualNetwork,
  type VirtualNetwork,
} from '../../src/engine/simulator/virtual-network.ts';
import { VirtualTime, type VirtualEvent } from '../../src/engine/simulator/virtual-time.ts';
import { getHostMemory } from './fuzz-hosts.ts';
import { noData } from './hosts.ts';
import { partitions, restartsProgram, sumAfter } from './restarts-program.ts';
import type { RankEnd } from '../../src/jobs/launcher/monitor-machine.ts';

/** Planted bugs, which replace correct parts, so that there is something to find. */
export type Planted = {
  readonly machine?: (config: RestartConfig) => Pick<RestartMachine, 'step'>;
  readonly gathers?: boolean;
};

export type RestartsFuzz = {
  readonly findings: readonly string[];
  readonly restarts: number;
  readonly code: number | undefined;
  /** The events, in order. */
  readonly trace: readonly string[];
};

const module = compileKernels('release');
const runMsMax = 600_000;
/** A result that is under way when a signal comes is there after so long. */
const stopMsMax = 20;
const killed: RankEnd = { code: null, signal: 'SIGKILL', outputTail: [] };
const away: RankEnd = {
  code: 255,
  signal: null,
  outputTail: [],
  fault: { code: 'ERR_PEER_LOST', message: 'it cannot be reached' },
};

type Process = {
  readonly member: number;
  life: 'running' | 'frozen' | 'gone';
  /** It has its job. */
  works: boolean;
  host?: SimulatedHost;
};

/** Draws the plan of the faults. */
function drawPlan(prng: Prng) {
  const hosts = 1 + prng.below(4);
  const moments = (most: number, untilMs: number) =>
    Array.from({ length: prng.below(most + 1) }, () => prng.uniform() * untilMs);
  return {
    hosts,
    passes: 3 + prng.below(12),
    restartsMax: prng.below(5),
    keepEveryMs: prng.below(3) * 20,
    kills: moments(4, 1500),
    freezes: prng.below(4) === 0 ? moments(1, 800) : [],
    /** A host whose machine does not come back after it was killed. */
    stays: prng.below(3) === 0 ? prng.below(hosts) : undefined,
    /** A fault that comes whenever a host has seen so many passes. */
    bad: prng.below(5) === 0 ? { member: prng.below(hosts), pass: 1 + prng.below(4) } : undefined,
    signalMs: prng.below(6) === 0 ? prng.uniform() * 1500 : undefined,
    spares: prng.below(3),
  };
}

/** One launch, from its first process to its exit code. */
class World {
  readonly time = new VirtualTime({ eventsMax: 100_000 });
  readonly trace: string[] = [];
  readonly findings: string[] = [];
  readonly plan: ReturnType<typeof drawPlan>;
  readonly #prng: Prng;
  readonly #machine: Pick<RestartMachine, 'step'>;
  readonly #planted: Planted;
  #members: readonly number[];
  #processes: Process[] = [];
  #network: VirtualNetwork | undefined;
  /** States on disk, the newest last. */
  #disk: Uint8Array[] = [];
  #timers: VirtualEvent[] = [];
  #attempt = 0;
  #signalledMs = Infinity;
  #result: number | undefined;
  /** The last clock that the launcher has heard of in this attempt, and those at which hosts were lost. */
  #clock = 0;
  #losses: number[] = [];
  /** Processes that froze before they had their job. */
  #startupFreezes = 0;
  code: number | undefined;

  constructor(seed: number, planted: Planted) {
    this.#prng = createPrng(seed, 0);
    this.plan = drawPlan(this.#prng);
    this.#planted = planted;
    const { hosts, spares, restartsMax } = this.plan;
    const names = Array.from({ length: hosts + spares }, (_, member) => `h${member}`);
    const config = {
      hosts: names,
      spares,
      port: 0,
      deadlineMs: undefined,
      silentTicksMax: 5,
      hasCheckpoints: true,
      isCustomProgram: false,
      restartsMax,
    };
    this.#machine = planted.machine?.(config) ?? new RestartMachine(config);
    this.#members = names.slice(0, hosts).map((_, member) => member);
  }

  get restarts(): number {
    return this.#attempt;
  }

  run(): void {
    const { kills, freezes, signalMs } = this.plan;
    for (const atMs of kills) this.time.scheduleAt(atMs, 'kill', () => this.#hit('gone'));
    for (const atMs of freezes) this.time.scheduleAt(atMs, 'freeze', () => this.#hit('frozen'));
    if (signalMs !== undefined) {
      this.time.scheduleAt(signalMs, 'signal', () => {
        this.#signalledMs = this.time.nowMs;
        this.#feed({ kind: 'signal', name: 'SIGINT' });
      });
    }
    this.#tick();
    this.#feed({ kind: 'begin' });
    try {
      this.time.runWhile(() => this.code === undefined && this.time.nowMs < runMsMax);
    } catch {
      // More events than any launch has: it is judged by not having ended.
    }
    this.#check();
  }

  #check(): void {
    const { passes, restartsMax } = this.plan;
    const add = (words: string) => void this.findings.push(words);
    if (this.code === undefined) return add('the launch does not end');
    if (this.#processes.some(({ life }) => life !== 'gone')) add('a process outlives the launch');
    // Each restart tries the host that stays away again. Replacing a host that never starts is no restart.
    if (this.#attempt > 2 * restartsMax + this.#startupFreezes) add(`${this.#attempt} restarts`);
    if (this.#result !== undefined && this.#result !== sumAfter(passes)) {
      add(`the result is ${this.#result}, and ${sumAfter(passes)} without faults`);
    }
    const sinceMs = this.time.nowMs - this.#signalledMs;
    if (this.code === 0 && sinceMs > stopMsMax) add('a launch that was stopped goes on');
    const isOften = this.#losses.length > restartsMax;
    const isAgain = this.#losses.some((clock, i) => clock === this.#losses[i - 1]);
    const isNobodyLeft = this.plan.hosts + this.plan.spares === 1 && this.plan.stays === 0;
    if (this.code !== 0 && sinceMs < 0 && !isOften && !isAgain && !isNobodyLeft) {
      add(`exit code ${this.code} after ${this.#losses.length} losses`);
    }
  }

  #feed(input: LauncherInput): void {
    if (this.code !== undefined) return;
    for (const output of this.#machine.step(input)) this.#act(output);
  }

  #after(ms: number, act: () => void): void {
    const attempt = this.#attempt;
    this.time.scheduleAfter(ms, 'process', () => {
      if (attempt === this.#attempt && this.code === undefined) act();
    });
  }

  #send(rank: number, message: FromHost): void {
    if (this.#processes[rank]?.life === 'running') this.#feed({ kind: 'message', rank, message });
  }

  #tick(): void {
    this.time.scheduleAfter(limits.aliveMs, 'tick', () => {
      if (this.code !== undefined) return;
      this.#processes.forEach((_, rank) => this.#send(rank, { kind: 'alive' }));
      this.#feed({ kind: 'tick' });
      this.#tick();
    });
  }

  /** One of the processes is killed, or says nothing more. */
  #hit(life: 'gone' | 'frozen'): void {
    const running = this.#processes.flatMap((one, rank) => (one.life === 'running' ? [rank] : []));
    const rank = running[this.#prng.below(Math.max(1, running.length))];
    if (rank === undefined || this.code !== undefined) return;
    if (life === 'gone') return this.#kill(rank);
    this.#losses.push(this.#clock);
    this.trace.push(`${this.time.nowMs.toFixed(0)} freeze ${rank}`);
    this.#processes[rank]!.life = life;
    if (!this.#processes[rank]!.works) this.#startupFreezes += 1;
    this.#crash();
  }

  #kill(rank: number): void {
    if (this.#processes[rank]?.life !== 'running') return;
    this.#losses.push(this.#clock);
    this.#end(rank, killed);
  }

  /** No host goes on without the others. */
  #crash(): void {
    this.#processes.forEach((one, rank) => {
      one.host?.end();
      this.#network?.crash(rank, true);
      const message = { code: 'ERR_PEER_LOST', message: 'a host is gone' } as const;
      if (one.life !== 'running' || !one.works) return;
      this.#after(1 + this.#prng.below(40), () => {
        this.#send(rank, { kind: 'fault', fault: message });
        this.#after(1, () => this.#end(rank, { ...killed, code: 1, signal: null }));
      });
    });
    this.#network = undefined;
  }

  #end(rank: number, end: RankEnd): void {
    const one = this.#processes[rank];
    if (one === undefined || one.life === 'gone') return;
    this.trace.push(`${this.time.nowMs.toFixed(0)} end ${rank} ${end.signal ?? end.code}`);
    const isWorking = this.#network !== undefined;
    one.life = 'gone';
    if (isWorking && this.#result === undefined) this.#crash();
    this.#feed({ kind: 'exit', rank, end });
  }

  #act(output: RestartOutput): void {
    switch (output.kind) {
      case 'start':
        return this.#start(output.rank);
      case 'sendJob':
        return this.#work(output.rank);
      case 'sendStop':
        return this.#after(2, () => this.#end(output.rank, { ...killed, code: 1, signal: null }));
      case 'kill':
        return this.#after(1, () => this.#end(output.rank, killed));
      case 'startCauseGrace':
        this.#timers.push(
          this.time.scheduleAfter(1000, 'cause', () => this.#feed({ kind: 'causeOver' })),
        );
        return;
      case 'startGrace':
        this.#timers.push(
          this.time.scheduleAfter(5000, 'grace', () => this.#feed({ kind: 'graceOver' })),
        );
        return;
      case 'restart':
        if (this.time.nowMs >= this.#signalledMs)
          this.findings.push('a run that was stopped begins again');
        if (this.#processes.some(({ life }) => life !== 'gone')) {
          this.findings.push('a restart while a process is there');
        }
        this.trace.push(`${this.time.nowMs.toFixed(0)} restart on ${output.members.join()}`);
        this.#timers.forEach((timer) => timer.cancel());
        this.#members = output.members;
        this.#processes = [];
        this.#attempt += 1;
        this.#clock = 0;
        // Rank 0 was killed before it could tell its result.
        this.#result = undefined;
        return;
      case 'exit':
        this.trace.push(`${this.time.nowMs.toFixed(0)} exit ${output.code}`);
        this.code = output.code;
        return;
      case 'endGrace':
      case 'failure':
      case 'remark':
      case 'resize':
      case 'result':
      case 'sendCommit':
      case 'setAside':
      case 'sendKeep':
      case 'sendPause':
      case 'show':
      case 'warn':
    }
  }

  #start(rank: number): void {
    const member = this.#members[rank]!;
    this.#processes[rank] = { member, life: 'running', works: false };
    const isAway = this.#attempt > 0 && this.plan.stays === member;
    this.#after(1 + this.#prng.below(50), () =>
      isAway ? this.#end(rank, away) : this.#send(rank, { kind: 'ready' }),
    );
  }

  /** Rank 0 listens; the training begins when all have their job. */
  #work(rank: number): void {
    const one = this.#processes[rank];
    if (one?.life !== 'running') return;
    one.works = true;
    const listening = { kind: 'listening', host: 'h0', port: 1 } as const;
    if (rank === 0) this.#after(5, () => this.#send(0, { kind: 'event', event: listening }));
    if (this.#processes.every(({ works }) => works)) this.#after(20, () => this.#train());
  }

  #train(): void {
    if (this.#processes.some(({ life }) => life !== 'running')) return;
    const size = this.#processes.length;
    const network = createVirtualNetwork({ size, seed: 1, time: this.time, faults: noFaults });
    this.#network = network;
    const newest = this.#disk.at(-1);
    const resume = newest && decodeSnapshot(newest);
    this.#processes.forEach((one, rank) => (one.host = this.#createHost(rank, resume)));
    const places = this.#processes.map(({ host }, rank) => network.open(rank, host!));
    this.#processes.forEach(({ host }, rank) => host!.start(places[rank]!));
  }

  #createHost(rank: number, resume: Snapshot | undefined): SimulatedHost {
    const { passes, keepEveryMs, bad } = this.plan;
    const threads = this.#processes.map(() => 1);
    return new SimulatedHost({
      program: restartsProgram(passes, this.#planted.gathers),
      module,
      time: this.time,
      slowdowns: [],
      memory: getHostMemory(rank),
      pushMs: () => 10,
      place: { rank, size: threads.length, run: 1, threads, sending: defaultSendOptions },
      request: {
        program: { builtIn: 'restarts' },
        userKernels: undefined,
        canary: undefined,
        options: {},
        data: noData,
        partitions,
        seed: 1,
        audit: false,
        resume,
        keepEveryMs,
        policy: { consistency: 'bsp', staleness: 0 },
      },
      // A state is on disk when its process has lived long enough to write it.
      keep: (kept) => this.#after(3, () => this.#save(kept)),
      onEvent: (event) => {
        if (event.kind !== 'progress') return;
        this.#clock = event.clock;
        this.#send(rank, { kind: 'event', event });
        const ill = this.#processes.findIndex(({ member }) => member === bad?.member);
        if (ill >= 0 && event.values['pass'] === bad?.pass) this.#after(0, () => this.#kill(ill));
      },
      changed: () => this.#finish(),
    });
  }

  #save(kept: Snapshot): void {
    if (this.#processes[0]?.life !== 'running') return;
    this.#disk = [...this.#disk, encodeSnapshot(kept)].slice(-2);
  }

  #finish(): void {
    const hosts = this.#processes.map(({ host }) => host);
    const [first] = hosts;
    if (this.#result !== undefined || this.#network === undefined || !first) return;
    const fault = hosts.find((host) => host?.fault)?.fault;
    if (fault !== undefined) this.findings.push(`a host fails: ${formatMessage(fault.message)}`);
    if (!hosts.every((host) => host?.finished === true)) return;
    this.#result = first.arena.i32[(first.plan.buffers['result'] ?? 0) / 4];
    const done = { command: 'train', result: {} as TrainDone } as const;
    this.#processes.forEach((_, rank) => {
      this.#after(1, () => this.#send(rank, { kind: 'done', done }));
      this.#after(2, () => this.#end(rank, { ...killed, code: 0, signal: null }));
    });
  }
}

export function fuzzRestarts(seed: number, planted: Planted = {}): RestartsFuzz {
  const world = new World(seed, planted);
  world.run();
  const { findings, restarts, code, trace } = world;
  return { findings, restarts, code, trace: [JSON.stringify(world.plan), ...trace] };
}
