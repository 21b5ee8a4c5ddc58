// What simulated hosts do with a job: an update of a saved model in place. They know of earlier attempts only what the job
// says, and decide by the product's own rules.
import type { Fault } from '../../../src/base/errors.ts';
import { supersedes } from '../../../src/base/files/lock.ts';
import { limits } from '../../../src/base/limits.ts';
import { sumBy } from '../../../src/base/lists.ts';
import { defaultPartitionCount } from '../../../src/base/world.ts';
import { describeLostCheckpoint } from '../../../src/jobs/checkpoint/lost-checkpoint.ts';
import type { JobEvent, TrainDone, TrainJob } from '../../../src/jobs/job.ts';
import { countPlannedPartitions } from '../../../src/jobs/read/planned-partitions.ts';
import type { Cluster, Folder, Step } from './cluster.ts';
import type { SimulatedProcess } from './process.ts';

const badCopy: Fault = { code: 'ERR_DATA', message: 'data: the copy is incomplete' };
const peerLost: Fault = { code: 'ERR_PEER_LOST', message: 'a host is gone, or did not join' };

/** Makes requests to the bucket, if `place` is there. They are retried for a minute. */
function request(
  cluster: Cluster,
  place: string,
  { then, fail }: { then(): void; fail(fault: Fault): void },
): void {
  const downMs = place === 'bucket' ? cluster.storeUpMs - cluster.time.nowMs : 0;
  if (downMs <= 0) return then();
  cluster.shortUntilMs = Math.max(cluster.shortUntilMs, cluster.storeUpMs + limits.remoteStallMs);
  if (downMs < limits.remoteStallMs) return void cluster.after(downMs, then);
  cluster.after(limits.remoteStallMs, () => {
    cluster.losses += 1;
    fail({ code: 'ERR_DATA', message: 'the store gives no answer', isUnanswered: true });
  });
}

/** Compares the host's files with those of the launch, if they are known. */
function checkFiles(host: SimulatedProcess, { launch }: TrainJob, then: () => void): void {
  const { cluster, machine } = host;
  const compare = () => {
    host.hasKnownBadCopy &&= machine.hasBadCopy === true;
    if (!machine.hasBadCopy || launch?.inventory === undefined) return then();
    cluster.told.refused.add(machine);
    cluster.shortUntilMs = Math.max(cluster.shortUntilMs, cluster.time.nowMs + 30_000);
    host.exit({ kind: 'unfit', fault: badCopy });
  };
  request(cluster, cluster.plan.data, { then: compare, fail: (fault) => host.fail(fault) });
}

export function checkHost(host: SimulatedProcess, job: TrainJob): void {
  host.step('check', 100, () => checkFiles(host, job, () => host.tell({ kind: 'checked' })));
}

const trainings = new WeakMap<Cluster, Map<string, Training>>();

export function startJob(host: SimulatedProcess, job: TrainJob): void {
  const { cluster } = host;
  const byRun = trainings.get(cluster) ?? new Map<string, Training>();
  trainings.set(cluster, byRun);
  const training = byRun.get(job.cluster?.runId ?? '') ?? new Training(host, job);
  if (job.cluster) byRun.set(job.cluster.runId, training);
  host.training = training;
  host.step('list', 100, () => checkFiles(host, job, () => training.list(host)));
}

/** One attempt, from the view of its rank 0. */
export class Training {
  readonly #cluster: Cluster;
  readonly #leader: SimulatedProcess;
  readonly #job: TrainJob;
  readonly #size: number;
  readonly #hosts: SimulatedProcess[] = [];
  readonly #folder: Folder;
  #phase: 'joining' | 'loading' | 'training' | 'pausing' | 'saving' | 'over' = 'joining';
  #progress = { pass: 0, files: 0, partitions: 0 };
  /** Of the model that the training began with. */
  #updates = 0;

  constructor(leader: SimulatedProcess, job: TrainJob) {
    [this.#cluster, this.#leader, this.#job] = [leader.cluster, leader, job];
    this.#size = job.cluster?.size ?? 1;
    this.#folder = leader.cluster.findCheckpoints(leader.machine);
  }

  #step(name: Step, ms: number, action: () => void): void {
    this.#leader.step(name, ms, () => this.#phase !== 'over' && action());
  }

  #request(place: string, then: () => void): void {
    request(this.#cluster, place, {
      then: () => this.#leader.isAlive && this.#phase !== 'over' && then(),
      fail: (fault) => this.#fail(fault),
    });
  }

  #emit(event: JobEvent, onHeard?: () => void): void {
    this.#leader.tell({ kind: 'event', event }, onHeard);
  }

  #fail(fault: Fault): void {
    if (this.#phase === 'over') return;
    this.#phase = 'over';
    for (const host of this.#hosts) host.fail(fault);
  }

  isSaving(host: SimulatedProcess): boolean {
    return this.#phase === 'saving' && host === this.#leader;
  }

  onGone(host: SimulatedProcess): void {
    const isNeeded =
      this.#hosts.includes(host) && (this.#phase !== 'saving' || this.isSaving(host));
    const noticedMs = this.#cluster.pick([5, 20_000]);
    if (!isNeeded || this.#phase === 'over') return;
    this.#phase = 'over';
    this.#cluster.after(noticedMs, () => this.#hosts.forEach((one) => one.fail(peerLost)));
  }

  #join(host: SimulatedProcess): void {
    if (!host.isAlive) return;
    if (this.#phase !== 'joining') return host.fail(peerLost);
    if (host === this.#leader) this.#listen();
    this.#hosts.push(host);
    if (this.#size === 1) host.machine.isFirewalled = false;
    const isBlocked = this.#hosts.some(({ machine }) => machine.isFirewalled);
    if (this.#hosts.length < this.#size || isBlocked) return;
    this.#phase = 'loading';
    this.#step('join', 100, () => this.#findSavedModel());
  }

  /** The first rank 0 defines the files of the job. */
  list(host: SimulatedProcess): void {
    if (host !== this.#leader) return this.#join(host);
    const [cluster, { launch }] = [this.#cluster, this.#job];
    const files = (this.#progress.files = Number(launch?.inventory?.listing ?? cluster.files));
    if (launch?.inventory !== undefined) return this.#join(host);
    host.machine.hasBadCopy = host.hasKnownBadCopy = false;
    const inventory = { listing: `${files}`, samples: [] };
    host.tell({ kind: 'inventory', inventory }, () => (cluster.told.files ||= files));
    host.sync(() => this.#join(host));
  }

  #listen(): void {
    const [cluster, place] = [this.#cluster, this.#job.cluster];
    if (place === undefined) return;
    this.#emit({ kind: 'listening', host: place.host, port: 1 });
    cluster.after(place.joinTimeoutMs, () => this.#phase === 'joining' && this.#fail(peerLost));
  }

  #lock(folder: Folder, place: string, then: () => void): void {
    const { lock } = folder;
    const launch = this.#job.launch!;
    if (place === 'bucket') return this.#request(place, then);
    const isHeld = lock?.holder.isAlive === true && lock.holder !== this.#leader;
    if (isHeld && !supersedes(launch, lock.launch))
      return this.#fail({ code: 'ERR_CONFIG', message: 'another run is writing there' });
    folder.lock = { holder: this.#leader, launch };
    if (isHeld) this.#cluster.log('rank 0 takes over a lock');
    if (isHeld) this.#cluster.after(limits.lockHeartbeatMs, () => lock.holder.losePower());
    this.#step('lock', isHeld ? limits.lockSilenceMs : 10, then);
  }

  #findSavedModel(): void {
    const [{ out, plan }, launch] = [this.#cluster, this.#job.launch!];
    const waitMs = plan.out === 'bucket' && launch.mayBeSaved ? limits.hostLeaseMs : 0;
    const look = () => {
      if (!launch.mayBeSaved || !supersedes(launch, out.savedBy))
        return this.#lock(this.#folder, plan.checkpoint, () => this.#resume());
      this.#cluster.log('rank 0 finds the model saved');
      this.#end();
    };
    this.#lock(out, plan.out, () => this.#step('open', waitMs, look));
  }

  #resume(): void {
    const [cluster, launch, { state }] = [this.#cluster, this.#job.launch!, this.#folder];
    if (this.#hosts.some(({ machine }) => machine.hasBadCopy)) return this.#fail(badCopy);
    if (state && state.files !== this.#progress.files)
      return this.#fail({ code: 'ERR_CONFIG', message: 'the data has changed' });
    const text = describeLostCheckpoint(launch, { directory: 'state', written: state?.written });
    const { told, plan, findings } = cluster;
    const pass = state?.pass ?? 0;
    if (pass < told.checkpointPass && text === undefined)
      findings.add('a checkpoint is dropped in silence');
    if (pass < told.pass && cluster.isOrderly && plan.checkpoint !== 'local')
      findings.add('a pass is lost without a fault');
    const threads = this.#hosts.map(({ job }) => job!.threads);
    const partitions =
      state?.partitions ?? countPlannedPartitions(launch) ?? defaultPartitionCount({ threads });
    if (plan.minHosts !== undefined && partitions < sumBy(threads))
      findings.add('a worker has no partition');
    this.#progress = { ...this.#progress, pass, partitions };
    this.#updates = cluster.out.updates;
    const load = () =>
      this.#step('load', 2000, () => this.#request(plan.data, () => this.#begin()));
    if (text === undefined) return load();
    this.#emit({ kind: 'warning', text }, () => (told.checkpointPass = 0));
    this.#leader.sync(load);
  }

  #begin(): void {
    const cluster = this.#cluster;
    this.#phase = 'training';
    this.#leader.tell({ kind: 'loaded' }, () => {
      cluster.isOrderly = this.#hosts.every((host) => host.isAlive && host.isLinked);
      cluster.told.pass = this.#progress.pass;
      if (this.#progress.files !== cluster.told.files) cluster.findings.add('the files differ');
    });
    this.#train();
  }

  #train(): void {
    const cluster = this.#cluster;
    const { passes, checkpointEvery, endsWhenFull, hosts, spares, doomed } = cluster.plan;
    this.#step('pass', 2000, () => {
      const pass = (this.#progress.pass += 1);
      this.#emit({ kind: 'progress', clock: pass, values: {} }, () => cluster.onPass(pass));
      const isFull = this.#size >= hosts - Math.max(spares, doomed);
      if (pass >= passes && (isFull || !endsWhenFull)) return this.#finish();
      if (this.#phase !== 'pausing' && pass % checkpointEvery > 0) return this.#train();
      this.#step('write', 50, () => this.#writeState());
    });
  }

  #writeState(): void {
    const { plan, storeUpMs, time, told } = this.#cluster;
    if (plan.checkpoint === 'bucket' && time.nowMs < storeUpMs) return this.#train();
    const state = { ...this.#progress, written: new Date(time.nowMs).toISOString() };
    this.#folder.state = state;
    const onHeard = () => (told.checkpointPass = state.pass);
    this.#leader.tell({ kind: 'checkpointed', written: state.written }, onHeard);
    if (this.#phase === 'pausing') this.#leader.tell({ kind: 'paused' });
    else this.#train();
  }

  pause(): void {
    if (this.#phase === 'training') this.#phase = 'pausing';
    else if (this.#phase === 'joining' || this.#phase === 'loading')
      this.#leader.tell({ kind: 'paused' });
  }

  #finish(): void {
    this.#step('result', 200, () => {
      this.#phase = 'saving';
      this.#leader.tell({ kind: 'result', result: { nIter: this.#progress.pass } });
      this.#leader.sync(() => this.#save());
      this.#emit({ kind: 'finished' });
    });
  }

  /** A save is retried until the store is back. */
  #save(): void {
    const { out, plan, storeUpMs, time } = this.#cluster;
    const downMs = plan.out === 'bucket' ? Math.max(0, storeUpMs - time.nowMs) : 0;
    this.#step('save', downMs + this.#cluster.pick([100, 10_000]), () => {
      Object.assign(out, { updates: this.#updates + 1, saves: out.saves + 1 });
      out.savedBy = this.#job.launch!;
      this.#step('saved', 10, () => this.#end({ nIter: this.#progress.pass }));
    });
  }

  /** An attempt that finds the model saved has no result of its own. */
  #end(result: Partial<TrainDone> = {}): void {
    delete this.#folder.state;
    this.#step('done', 10, () => {
      this.#phase = 'over';
      const done = { command: 'train', result: result as TrainDone } as const;
      for (const host of this.#hosts) host.exit({ kind: 'done', done });
    });
  }
}
