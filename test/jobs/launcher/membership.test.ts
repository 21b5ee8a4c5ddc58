// Which hosts an elastic launch uses, and when: single decisions, and the whole launcher on random markets in virtual time.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import type { TrainDone } from '../../../src/jobs/job.ts';
import type { FromHost } from '../../../src/jobs/launcher/channel.ts';
import { ElasticMachine, type ElasticOutput } from '../../../src/jobs/launcher/elastic-machine.ts';
import { Membership, type MembershipConfig } from '../../../src/jobs/launcher/membership.ts';
import { fuzz } from '../../helpers/fuzz.ts';
import { createTestPrng } from '../../helpers/lab.ts';

/** Steps are written `ready 2` or `tick`, and return the outputs other than connections in the same way. */
function openMembership(config: Partial<MembershipConfig> = {}) {
  const defaults = { hosts: 4, hostsMin: 2, hostsMax: 4, timeoutMs: undefined };
  const membership = new Membership({ ...defaults, ...config });
  const step = (nowMs: number, ...inputs: readonly string[]) =>
    inputs
      .flatMap((text) => {
        const [kind, member] = text.split(' ');
        return membership.step({ kind, ...(member && { member: Number(member) }) } as never, nowMs);
      })
      .filter(({ kind }) => !['connect', 'disconnect', 'unreachable'].includes(kind))
      .map((output) =>
        'members' in output ? `${output.kind} ${output.members.join()}` : output.kind,
      )
      .join('; ');
  step(0, 'tick');
  return step;
}

test('membership: the run begins when all have answered, or after the last call', () => {
  assert.is(openMembership()(0, 'ready 3', 'ready 1', 'lost 0', 'ready 2'), 'begin 1,2,3');
  const step = openMembership();
  assert.is(step(500, 'ready 2', 'ready 1'), '');
  assert.is(step(499 + limits.lastCallMs, 'tick'), '');
  assert.is(step(500 + limits.lastCallMs, 'tick'), 'begin 1,2');
});

test('membership: a spare is used only in place of an absent host', () => {
  const config = { hosts: 3, hostsMax: 2 };
  assert.is(openMembership(config)(0, 'ready 2', 'ready 0', 'ready 1'), 'begin 0,1');
  assert.is(openMembership(config)(0, 'ready 2', 'ready 0', 'lost 1'), 'begin 0,2');
});

test('membership: a late host waits until the run has trained as long as it has loaded, and rank 0 stays', () => {
  const step = openMembership({ hosts: 3, hostsMax: 3 });
  assert.is(step(1000, 'lost 0', 'ready 1', 'ready 2'), 'begin 1,2');
  assert.is(step(5000, 'tick', 'ready 0'), '');
  assert.is(step(9000, 'loaded'), '');
  assert.is(step(16_999, 'tick'), '');
  assert.is(step(17_000, 'tick', 'tick'), 'pause 0');
  assert.is(step(18_000, 'ended', 'ready 2'), '');
  assert.is(step(18_000 + 2 * limits.lastCallMs, 'tick', 'ready 1'), 'begin 1,0,2');
});

test('membership: after a notice, a host is used again once it has been away, or has stayed for long', () => {
  const leave = () => {
    const step = openMembership({ hosts: 2, hostsMax: 2 });
    assert.is(step(0, 'ready 0', 'ready 1'), 'begin 0,1');
    assert.is(step(1000, 'notice 1', 'ended', 'ready 0', 'ready 1'), 'waiting');
    return step;
  };
  const away = leave();
  away(2000, 'lost 1');
  assert.is(away(2000 + limits.hostRetryMs, 'tick', 'ready 1'), 'begin 0,1');
  const stays = leave();
  assert.is(stays(999 + limits.noticeMs, 'alive 0', 'alive 1'), '');
  assert.is(stays(1000 + limits.noticeMs, 'tick'), 'begin 0,1');
});

test('membership: the wait for the minimum ends after the timeout, which is longer once the run has begun', () => {
  const first = openMembership({ hosts: 2, hostsMax: 2 });
  assert.is(first(limits.joinTimeoutMs - 1, 'ready 0', 'lost 1'), 'waiting');
  assert.is(first(limits.joinTimeoutMs, 'tick', 'tick'), 'timeout 1');
  for (const timeoutMs of [undefined, 5000]) {
    const step = openMembership({ hosts: 2, hostsMax: 2, timeoutMs });
    step(0, 'ready 0', 'ready 1', 'ended', 'ready 1', 'lost 0');
    const endMs = timeoutMs ?? limits.rejoinTimeoutMs;
    assert.is(step(endMs - 1, 'alive 1'), '');
    assert.is(step(endMs, 'tick'), 'timeout 0');
  }
});

type Machine = { isUp: boolean; hasNotice: boolean; standby?: { isReady: boolean } | undefined };
type Attempt = {
  readonly members: readonly number[];
  readonly alive: Set<number>;
  jobs: number;
  isLoaded: boolean;
  pause?: 'asked' | 'held';
};

const killed = { code: null, signal: 'SIGKILL', outputTail: [] };
const [stormMs, stepMs] = [120_000, 100];
/** A machine that reboots between two tries to reach it is left out until its notice is over. */
const endMs = 2 * stormMs + limits.noticeMs;

/** Machines that come and go until `stormMs`, and a training that ends once all are back and it uses them. */
class Market {
  readonly #prng;
  readonly #launcher: ElasticMachine;
  readonly #machines: readonly Machine[];
  readonly #size: { readonly min: number; readonly max: number };
  readonly #timers = new Map<number, (() => void)[]>();
  #attempt: Attempt | undefined;
  #nowMs = 0;
  #passes = { done: 0, saved: 0 };
  /** The attempt has lost a machine before it was paused: without notice, or too soon after one. */
  #loss: 'kill' | 'notice' | undefined;
  #signalMs: number;
  code: number | undefined;
  readonly counts = { resize: 0, restart: 0 };

  constructor(seed: number) {
    const prng = (this.#prng = createTestPrng(seed));
    const [max, spares] = [1 + prng.below(5), prng.below(2)];
    this.#size = { min: 1 + prng.below(max), max };
    this.#signalMs = prng.below(4) === 0 ? stepMs * prng.below(stormMs / stepMs) : Infinity;
    this.#machines = upTo(max + spares).map(() => ({ isUp: prng.below(3) > 0, hasNotice: false }));
    this.#launcher = new ElasticMachine({
      hosts: this.#machines.map((_, member) => `h${member}`),
      preemptible: upTo(max + spares),
      spares,
      hostsMin: this.#size.min,
      timeoutMs: endMs,
      restartsMax: 1000,
      port: 0,
      deadlineMs: undefined,
      silentTicksMax: 30,
      hasCheckpoints: true,
      isCustomProgram: false,
    });
  }

  run(): void {
    this.#feed({ kind: 'begin' });
    for (; this.code === undefined; this.#nowMs += stepMs) {
      assert.ok(this.#nowMs < Math.min(endMs, this.#signalMs + 5000), 'the launch ends');
      if (this.#nowMs === this.#signalMs) this.#feed({ kind: 'signal', name: 'SIGINT' });
      for (const act of this.#timers.get(this.#nowMs) ?? []) act();
      if (this.#nowMs < stormMs && this.#prng.below(50) === 0) this.#disturb();
      if (this.#nowMs === stormMs) for (const machine of this.#machines) machine.isUp = true;
      if (this.#nowMs % limits.aliveMs === 0) this.#tick();
    }
    // A signal during a restart keeps the exit code of the loss.
    const codes = this.#signalMs === Infinity ? [0] : this.#loss ? [4, 130] : [130];
    assert.ok(codes.includes(this.code), `exit code ${this.code}`);
  }

  #after(maxMs: number, act: () => void): void {
    const atMs = this.#nowMs + stepMs * (1 + this.#prng.below(maxMs / stepMs));
    this.#timers.set(atMs, [...(this.#timers.get(atMs) ?? []), act]);
  }

  #feed(input: Parameters<ElasticMachine['step']>[0]): void {
    for (const output of this.#launcher.step(input)) this.#execute(output);
  }

  #send(attempt: Attempt, rank: number, message: FromHost): void {
    if (attempt === this.#attempt && attempt.alive.has(rank))
      this.#feed({ kind: 'message', rank, message });
  }

  #exit(attempt: Attempt, rank: number): void {
    if (attempt === this.#attempt && attempt.alive.delete(rank))
      this.#feed({ kind: 'exit', rank, end: killed });
  }

  #tick(): void {
    const attempt = this.#attempt;
    for (const rank of attempt?.alive ?? []) this.#send(attempt!, rank, { kind: 'alive' });
    this.#machines.forEach(({ standby }, member) => {
      if (standby?.isReady)
        this.#feed({ kind: 'standbyMessage', member, message: { kind: 'alive' } });
    });
    this.#feed({ kind: 'tick' });
  }

  #disturb(): void {
    const member = this.#prng.below(this.#machines.length);
    const [machine, attempt] = [this.#machines[member]!, this.#attempt];
    const rank = attempt?.members.indexOf(member) ?? -1;
    if (!machine.isUp) return void (machine.isUp = true);
    if (machine.hasNotice) return;
    if (this.#prng.below(2) === 0 || !(machine.standby?.isReady || attempt?.alive.has(rank)))
      return this.#powerOff(member);
    machine.hasNotice = true;
    this.#after(10_000, () => this.#powerOff(member));
    if (machine.standby)
      this.#feed({ kind: 'standbyMessage', member, message: { kind: 'notice' } });
    else this.#send(attempt!, rank, { kind: 'notice' });
  }

  #powerOff(member: number): void {
    const [machine, attempt] = [this.#machines[member]!, this.#attempt];
    const rank = attempt?.members.indexOf(member) ?? -1;
    if (attempt?.alive.has(rank) && attempt.pause !== 'held')
      this.#loss ??= machine.hasNotice ? 'notice' : 'kill';
    [machine.isUp, machine.hasNotice] = [false, false];
    if (this.#nowMs >= stormMs) this.#after(5000, () => (machine.isUp = true));
    if (machine.standby) this.#feed({ kind: 'standbyExit', member, end: killed });
    else if (attempt) this.#exit(attempt, rank);
  }

  #connect(member: number): void {
    const machine = this.#machines[member]!;
    const isActive = this.#attempt?.members.includes(member) === true;
    assert.ok(!machine.standby && !isActive, 'a host has one process');
    const standby = (machine.standby = { isReady: false });
    this.#after(4000, () => {
      if (machine.standby !== standby) return;
      standby.isReady = machine.isUp;
      if (machine.isUp) this.#feed({ kind: 'standbyMessage', member, message: { kind: 'ready' } });
      // Otherwise it refuses the connection, or stays silent.
      else if (this.#prng.below(4) > 0) this.#feed({ kind: 'standbyExit', member, end: killed });
    });
  }

  #begin(kind: 'restart' | 'resize', members: readonly number[]): void {
    const { min, max } = this.#size;
    assert.ok(this.#nowMs < this.#signalMs, 'nothing begins after a signal');
    assert.ok(members.length >= min && members.length <= max, 'the size is within its bounds');
    if (kind === 'restart') assert.is(this.#loss, 'kill', 'only a kill is a restart');
    if (!this.#loss) assert.is(this.#passes.saved, this.#passes.done, 'no finished pass is lost');
    for (const machine of members.map((member) => this.#machines[member]!)) {
      assert.ok(machine.standby?.isReady && !machine.hasNotice, 'it is up, and has no notice');
      machine.standby = undefined;
    }
    this.counts[kind] += 1;
    [this.#passes.done, this.#loss] = [this.#passes.saved, undefined];
    this.#attempt = { members, alive: new Set(members.keys()), jobs: 0, isLoaded: false };
  }

  #train(attempt: Attempt): void {
    if (attempt !== this.#attempt || attempt.pause === 'held') return;
    if (attempt.alive.size < attempt.members.length) return;
    if (!attempt.isLoaded) this.#send(attempt, 0, { kind: 'loaded' });
    else this.#passes.done += 1;
    if (attempt.isLoaded && attempt.pause === 'asked') return this.#hold(attempt);
    attempt.isLoaded = true;
    if (this.#nowMs < stormMs + 20_000 || attempt.members.length < this.#size.max)
      return this.#after(2000, () => this.#train(attempt));
    this.#send(attempt, 0, { kind: 'done', done: { command: 'train', result: {} as TrainDone } });
    for (const rank of attempt.alive) this.#exit(attempt, rank);
  }

  #hold(attempt: Attempt): void {
    [attempt.pause, this.#passes.saved] = ['held', this.#passes.done];
    this.#send(attempt, 0, { kind: 'paused', hasCheckpoint: attempt.isLoaded });
  }

  #execute(output: ElasticOutput): void {
    const attempt = this.#attempt!;
    const { kind } = output;
    if (kind === 'connect') this.#connect(output.member);
    else if (kind === 'disconnect') this.#machines[output.member]!.standby = undefined;
    else if (kind === 'restart' || kind === 'resize') this.#begin(kind, output.members);
    else if (kind === 'exit') this.code = output.code;
    else if (kind === 'release') {
      assert.is(attempt.alive.size, 0, 'no process outlives its attempt');
      this.#attempt = undefined;
    } else if (kind === 'start') {
      this.#after(stepMs, () => this.#send(attempt, output.rank, { kind: 'ready' }));
    } else if (kind === 'sendJob') {
      const event = { kind: 'listening', host: 'h', port: 1 } as const;
      this.#after(stepMs, () => this.#send(attempt, output.rank, { kind: 'event', event }));
      if (++attempt.jobs === attempt.members.length) this.#after(5000, () => this.#train(attempt));
    } else if (kind === 'sendPause') {
      attempt.pause = 'asked';
      if (!attempt.isLoaded) this.#hold(attempt);
    } else if (kind === 'sendStop' || kind === 'kill') {
      this.#after(500, () => this.#exit(attempt, output.rank));
    }
  }
}

test('elastic launch: on any market it keeps its bounds, counts only kills, loses no pass to a notice, and regrows', () => {
  const total = { resize: 0, restart: 0 };
  const seeds = fuzz({ seeds: 1500, quickSeeds: 200 }, (seed) => {
    const market = new Market(seed);
    market.run();
    total.resize += market.counts.resize;
    total.restart += market.counts.restart;
  });
  assert.ok(
    seeds < 10 || (total.resize > 2 * seeds && total.restart > seeds),
    JSON.stringify(total),
  );
});

test.run();
