// A simulated host process with its ssh connection, as the launcher sees it: see src/jobs/launcher/remote/protocol.ts.
import type { Fault } from '../../../src/base/errors.ts';
import { limits } from '../../../src/base/limits.ts';
import type { TrainJob } from '../../../src/jobs/job.ts';
import type { FromHost, ToHost } from '../../../src/jobs/launcher/channel.ts';
import type { RankEnd } from '../../../src/jobs/launcher/monitor-machine.ts';
import type { RankListener, RankProcess } from '../../../src/jobs/launcher/rank-process.ts';
import { sshFault } from '../../../src/jobs/launcher/remote/ssh.ts';
import type { Cluster, Machine, Step } from './cluster.ts';
import { checkHost, startJob, type Training } from './training.ts';

const killed: RankEnd = { code: null, signal: 'SIGKILL', outputTail: [] };
const disconnected: RankEnd = { ...killed, code: 255, signal: null, how: 'its connection ended' };
/** Where a default sshd begins to drop connections. */
const sshdLoginsMax = 10;

export class SimulatedProcess implements RankProcess {
  readonly cluster: Cluster;
  readonly machine: Machine;
  readonly #listener: RankListener;
  readonly #latencyMs: number;
  #phase: 'login' | 'receiving' | 'ready' | 'gone' = 'login';
  #isLinked = true;
  #isReleased = false;
  #hasNotified = false;
  #onCommit: (() => void) | undefined;
  /** The machine's copy has been bad ever since this process began. */
  hasKnownBadCopy: boolean;
  job: TrainJob | undefined;
  training: Training | undefined;

  constructor(cluster: Cluster, machine: Machine, listener: RankListener) {
    [this.cluster, this.machine, this.#listener] = [cluster, machine, listener];
    this.#latencyMs = cluster.pick([1, 50]);
    this.hasKnownBadCopy = machine.hasBadCopy === true;
    cluster.processes.add(this);
    const { refusal } = machine;
    if (refusal !== undefined) {
      cluster.after(refusal.endsWith('timed out') ? 10_000 : 50, () => this.#refuse(refusal));
    } else if (cluster.logins >= sshdLoginsMax) {
      cluster.log(`sshd drops a login`);
      const text = 'kex_exchange_identification: read: Connection reset by peer';
      cluster.after(50, () => this.#refuse(text, false));
    } else this.#logIn();
  }

  get isAlive(): boolean {
    return this.#phase !== 'gone';
  }

  get isLinked(): boolean {
    return this.#isLinked;
  }

  #logIn(): void {
    const { cluster, machine } = this;
    cluster.logins += 1;
    cluster.after(cluster.plan.loginMs, () => (cluster.logins -= 1));
    this.step('login', cluster.plan.loginMs, () => {
      this.#phase = 'receiving';
      this.tell({ kind: 'alive' });
      this.step('ready', machine.transferMs, () => {
        [this.#phase, machine.transferMs] = ['ready', 200];
        this.tell({ kind: 'ready' });
      });
    });
  }

  #refuse(text: string, isMachineAtFault = true): void {
    if (!this.isAlive) return;
    const fault = sshFault(this.machine.name, 255, [text]);
    if (isMachineAtFault) this.cluster.told.refused.add(this.machine);
    this.end({ code: 255, signal: null, outputTail: [text], fault });
  }

  /** Takes a step after `ms`, unless a fault ends the process first. */
  step(name: Step, ms: number, action: () => void): void {
    this.cluster.after(ms, () => {
      if (this.isAlive) this.cluster.disturb(this.machine, name);
      if (this.isAlive) action();
    });
  }

  #transmit(deliver: () => void): void {
    this.cluster.after(this.#latencyMs, () => this.#isLinked && deliver());
  }

  /** `onHeard` is called if the launcher gets the message. */
  tell(message: FromHost, onHeard?: () => void): void {
    if (!this.isAlive) return;
    this.#transmit(() => {
      if (this.#isReleased) return;
      onHeard?.();
      this.#listener.message(message);
    });
  }

  /** Calls `then` once the launcher has heard all earlier messages. */
  sync(then: () => void): void {
    this.#onCommit = then;
    this.tell({ kind: 'sync' });
  }

  /** Called every second. */
  beat(): void {
    const isHeard = this.#phase !== 'login' && this.#isLinked && !this.#isReleased;
    if (isHeard) this.#listener.message({ kind: 'alive' });
  }

  end(end: RankEnd): void {
    if (!this.isAlive) return;
    this.#phase = 'gone';
    this.cluster.processes.delete(this);
    this.training?.onGone(this);
    this.#transmit(() => this.#report(end));
  }

  #report(end: RankEnd): void {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.#listener.ended(end);
  }

  /** Sends the last message, and exits. */
  exit(message: FromHost): void {
    this.tell(message);
    this.end({ code: message.kind === 'done' ? 0 : 1, signal: null, outputTail: [] });
  }

  fail(fault: Fault): void {
    this.exit({ kind: 'fault', fault });
  }

  #countLoss(): void {
    const { cluster } = this;
    cluster.isOrderly = false;
    cluster.shortUntilMs = cluster.time.nowMs + limits.hostSilenceMs;
    if (this.#phase !== 'ready') cluster.told.refused.add(this.machine);
    if (!this.#hasNotified) cluster.losses += 1;
  }

  crash(): void {
    if (this.#phase !== 'ready') return;
    this.#countLoss();
    this.end(killed);
  }

  notify(): void {
    if (this.#phase !== 'ready') return;
    this.tell({ kind: 'notice' }, () => {
      this.#hasNotified = true;
      this.cluster.told.refused.add(this.machine);
      this.cluster.shortUntilMs = this.cluster.time.nowMs + limits.noticeMs;
    });
  }

  /** ssh notices at once, after its keepalives, or never. The agent ends when it has heard nothing for long. */
  cutLink(): void {
    if (!this.#isLinked) return;
    const { cluster } = this;
    this.#countLoss();
    this.#isLinked = false;
    const noticesMs = cluster.pick([1, 15_000, Infinity]);
    if (noticesMs < Infinity) cluster.after(noticesMs, () => this.#report(disconnected));
    cluster.after(limits.hostSilenceMs, () => this.end(killed));
  }

  losePower(): void {
    this.cutLink();
    this.end(killed);
  }

  send(message: ToHost): void {
    if (this.#phase === 'login' || this.#phase === 'receiving') return this.kill();
    this.#transmit(() => {
      if (!this.isAlive) return;
      if (message.kind === 'job') startJob(this, (this.job = message.job as TrainJob));
      else if (message.kind === 'check') checkHost(this, message.job as TrainJob);
      else if (message.kind === 'pause') this.training?.pause();
      else if (message.kind === 'commit') this.#onCommit?.();
      else if (message.kind === 'stop' && this.training?.isSaving(this) !== true)
        this.fail({ code: 'ERR_ABORTED', message: 'stopped' });
    });
  }

  kill(): void {
    this.#transmit(() => this.end(killed));
  }

  release(): void {
    this.#isReleased = true;
    this.kill();
  }

  sendHeartbeat(): void {}

  cores(): number {
    return this.machine.threads;
  }
}
