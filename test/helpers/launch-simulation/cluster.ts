// The surroundings of a simulated launch: machines, disks and a bucket, and the faults that a seed draws for them.
import { upTo } from '../../../src/base/lists.ts';
import { createPrng, type Prng } from '../../../src/base/prng.ts';
import { VirtualTime } from '../../../src/engine/simulator/virtual-time.ts';
import type { LaunchInfo } from '../../../src/jobs/job.ts';
import type { SimulatedProcess } from './process.ts';

export const faultKinds = [
  'lateHost',
  'badCopy',
  'firewall',
  'notice',
  'kill',
  'powerOff',
  'halfOpen',
  'slowLink',
  'newFile',
  'storeDown',
] as const;
export type FaultKind = (typeof faultKinds)[number];

/** The steps of a host. A fault may come before each. */
const steps = [
  ...['login', 'ready', 'check', 'list', 'join', 'lock', 'open', 'load', 'pass', 'write'],
  ...['result', 'save', 'saved', 'done'],
] as const;
export type Step = (typeof steps)[number];

const refusals = [
  'ssh: connect to host port 22: Connection refused',
  'ssh: connect to host port 22: Connection timed out',
  'ssh: Could not resolve hostname: Name or service not known',
  'Host key verification failed.',
];

export type Machine = {
  readonly name: string;
  readonly threads: number;
  /** Its faults never heal. */
  readonly isDoomed: boolean;
  /** What ssh says while the machine is off. */
  refusal?: string | undefined;
  hasBadCopy?: boolean;
  /** Other hosts cannot reach it. */
  isFirewalled?: boolean;
  transferMs: number;
};

export type Folder = {
  lock?: { readonly holder: SimulatedProcess; readonly launch: LaunchInfo } | undefined;
  state?: Readonly<Record<'pass' | 'files' | 'partitions', number>> & { readonly written: string };
};

function drawPlan(prng: Prng) {
  const pick = <T>(items: readonly T[]) => items[prng.below(items.length)]!;
  const hosts = prng.below(40) === 0 ? 12 + prng.below(53) : 1 + prng.below(5);
  const spares = hosts > 1 ? prng.below(2) : 0;
  const minHosts = prng.below(3) > 0 ? 1 + prng.below(hosts - spares) : undefined;
  const mayLose = minHosts === undefined ? spares : hosts - minHosts;
  /** More machines than the run can spare stay away. */
  const isDrought = prng.below(20) === 0;
  return {
    hosts,
    spares,
    minHosts,
    isDrought,
    doomed: isDrought ? mayLose + 1 : prng.below(mayLose + 1),
    restartsMax: pick([0, 1, 3, 100, 100]),
    joinTimeoutMs: isDrought ? 200_000 : undefined,
    data: pick(['shared', 'copies', 'bucket'] as const),
    checkpoint: pick(['shared', 'shared', 'local', 'bucket'] as const),
    out: pick(['shared', 'bucket'] as const),
    passes: 3 + prng.below(20),
    checkpointEvery: pick([1, 3, 1000]),
    /** The training lasts until all healthy hosts take part. */
    endsWhenFull: minHosts !== undefined && !isDrought && prng.below(3) === 0,
    loginMs: pick([300, 300, 3000, 8000]),
    kinds: faultKinds.filter(() => prng.below(3) === 0),
    faults: 1 + prng.below(8),
    /** Rare steps would otherwise get few faults. */
    focus: pick(steps),
    signalMs: prng.below(15) === 0 ? prng.below(60_000) : Infinity,
  };
}

export class Cluster {
  readonly time = new VirtualTime();
  readonly prng: Prng;
  readonly plan: ReturnType<typeof drawPlan>;
  readonly machines: readonly Machine[];
  readonly processes = new Set<SimulatedProcess>();
  readonly trace: string[] = [];
  readonly findings = new Set<string>();
  /** The folder of the model, which has learned the new rows `updates` times. */
  readonly out: Folder & { updates: number; saves: number; savedBy?: LaunchInfo } = {
    updates: 0,
    saves: 0,
  };
  readonly #checkpoints = new Map<Machine | undefined, Folder>();
  /** Parts in the data folder. */
  files = 2;
  /** The store is down until then. */
  storeUpMs = 0;
  /** Connections that have not logged in yet. All machines are behind one sshd. */
  logins = 0;
  /** Faults for which a restart may be counted. */
  losses = 0;
  /** Until then the launcher had an excuse for lacking hosts. */
  shortUntilMs = 0;
  /** What the launcher has been told. */
  readonly told = { files: 0, pass: 0, checkpointPass: 0, refused: new Set<Machine>() };
  /** No work may be lost between the last training and the next. */
  isOrderly = true;
  #faultsLeft: number;

  constructor(seed: number) {
    const prng = (this.prng = createPrng(seed, 0));
    const { hosts, doomed, kinds, minHosts } = (this.plan = drawPlan(prng));
    this.#faultsLeft = this.plan.faults;
    const firstDoomed = prng.below(hosts);
    this.machines = upTo(hosts).map((index) => ({
      name: `h${index}`,
      threads: this.pick([1, 1, 3, 16, 40]),
      isDoomed: (index + firstDoomed) % hosts < doomed,
      transferMs: kinds.includes('slowLink') ? this.pick([200, 45_000, 100_000]) : 200,
    }));
    for (const [index, machine] of this.machines.entries()) {
      const has = (kind: FaultKind) => kinds.includes(kind) && prng.below(2) === 0;
      if (has('firewall') && machine.isDoomed && minHosts !== undefined) {
        machine.isFirewalled = true;
        // If the first hosts cannot meet, the launcher cannot tell which of them is to blame.
        if (index < minHosts || kinds.length > 1 || hosts > 5) machine.refusal = refusals[0];
      } else if (has('lateHost')) this.#powerOff(machine);
      if (has('badCopy')) this.#spoilCopy(machine);
    }
    for (let count = prng.below(3); count > 0; count--)
      this.after(prng.below(40_000), () => this.#inject(this.pick(this.machines)));
  }

  pick<T>(items: readonly T[]): T {
    return items[this.prng.below(items.length)]!;
  }

  after(ms: number, action: () => void) {
    return this.time.scheduleAfter(ms, 'launch', action);
  }

  log(text: string): void {
    this.trace.push(`${(this.time.nowMs / 1000).toFixed(2)} ${text}`);
  }

  findCheckpoints(machine: Machine): Folder {
    const disk = this.plan.checkpoint === 'local' ? machine : undefined;
    if (!this.#checkpoints.has(disk)) this.#checkpoints.set(disk, {});
    return this.#checkpoints.get(disk)!;
  }

  countHealthy(): number {
    return this.machines.filter((one) => !(one.refusal ?? one.hasBadCopy) && !one.isFirewalled)
      .length;
  }

  /** Machines behind a firewall come up at the latest when the run trains. */
  onPass(pass: number): void {
    this.told.pass = pass;
    for (const machine of this.machines) if (machine.isFirewalled) machine.refusal = undefined;
  }

  /** Called before every step of a host. */
  disturb(machine: Machine, step: Step): void {
    if (this.prng.below(step === this.plan.focus ? 2 : 30) > 0) return;
    this.#inject(this.prng.below(3) > 0 ? machine : this.pick(this.machines));
  }

  #inject(machine: Machine): void {
    if (this.#faultsLeft-- <= 0 || this.plan.kinds.length === 0) return;
    const kind = this.pick(this.plan.kinds);
    this.log(`fault: ${kind} on ${machine.name}`);
    const processes = this.#listProcesses(machine);
    if (kind === 'kill') for (const one of processes) one.crash();
    else if (kind === 'halfOpen') this.#cutLinks(machine);
    else if (kind === 'powerOff' || kind === 'lateHost') this.#powerOff(machine);
    else if (kind === 'badCopy') this.#spoilCopy(machine);
    else if (kind === 'newFile') this.files += 1;
    else if (kind === 'storeDown') this.storeUpMs = this.time.nowMs + this.pick([5000, 100_000]);
    else if (kind === 'notice') {
      for (const one of processes) one.notify();
      this.after(this.pick([100, 5000, 30_000]), () => this.#powerOff(machine));
    }
  }

  #listProcesses(machine: Machine): readonly SimulatedProcess[] {
    return [...this.processes].filter((one) => one.machine === machine);
  }

  /** Either the machine or the launcher loses its connections, and the other side does not hear of it. */
  #cutLinks(machine: Machine): void {
    const cut = this.prng.below(2) === 0 ? [...this.processes] : this.#listProcesses(machine);
    for (const one of cut) one.cutLink();
  }

  #heal(machine: Machine, heal: () => void): void {
    if (!machine.isDoomed) this.after(2000 + this.prng.below(35_000), heal);
  }

  #powerOff(machine: Machine): void {
    for (const one of this.#listProcesses(machine)) one.losePower();
    if (machine.refusal !== undefined) return;
    machine.refusal = this.pick(refusals);
    this.after(this.prng.below(20_000), () => void (machine.refusal &&= this.pick(refusals)));
    this.#heal(machine, () => (machine.refusal = undefined));
  }

  /** Files do not change under a job. */
  #spoilCopy(machine: Machine): void {
    if (this.plan.data !== 'copies' || this.#listProcesses(machine).some(({ job }) => job)) return;
    machine.hasBadCopy = true;
    this.#heal(machine, () => (machine.hasBadCopy = false));
  }
}
