// A whole launch on virtual time. The launcher is the product's, with all its state machines and the code between them.
// Only processes, timers and the terminal are replaced.
import { exitCodeOf, type Fault } from '../../../src/base/errors.ts';
import { limits } from '../../../src/base/limits.ts';
import { formatMessage } from '../../../src/base/message.ts';
import type { VirtualEvent } from '../../../src/engine/simulator/virtual-time.ts';
import type { JobDone, JobEvent } from '../../../src/jobs/job.ts';
import type { RankStarter } from '../../../src/jobs/launcher/attempt.ts';
import { launch, type LaunchOptions } from '../../../src/jobs/launcher/launch.ts';
import { planHosts } from '../../../src/jobs/launcher/plan.ts';
import type { TerminalInput } from '../../../src/jobs/launcher/terminal.ts';
import { Cluster } from './cluster.ts';
import { SimulatedProcess } from './process.ts';

/** 100 restarts, each after a join timeout. */
const runMsMax = 30_000_000;

class SimulatedLaunch {
  readonly cluster: Cluster;
  readonly counts = { restart: 0, resize: 0 };
  code: number | undefined;
  #fault: Fault | undefined;
  #done: JobDone | undefined;
  /** What was said of each host since it last took part. */
  readonly #said = new Map<string, string[]>();
  #hasRestarted = false;

  constructor(seed: number) {
    this.cluster = new Cluster(seed);
  }

  run(): void {
    const { time, processes, findings } = this.cluster;
    void launch(this.#createOptions()).catch((error) => findings.add(String(error)));
    time.runWhile(() => this.code === undefined && time.nowMs < runMsMax);
    if (this.code === undefined) return void findings.add('the launch does not end');
    if (this.code === 0) this.#checkResult();
    else if (!this.#isExcused())
      findings.add(`exit code ${this.code}: ${formatMessage(this.#fault?.message ?? '')}`);
    time.runUntil(time.nowMs + limits.hostSilenceMs + 1000);
    if (processes.size > 0) findings.add('a process outlives the launch');
    const { saves, updates } = this.cluster.out;
    if (saves > 1) findings.add(updates > 1 ? 'the update is learned twice' : 'saved twice');
    const mentionsModel = /may (already )?be saved/.test(formatMessage(this.#fault?.message ?? ''));
    if (saves > 0 && this.code !== 0 && !mentionsModel) findings.add('a failure hides the model');
  }

  #checkResult(): void {
    const { out, findings } = this.cluster;
    if (out.saves === 0) findings.add('no model is saved');
    if (this.#done?.command !== 'train' || !(this.#done.result.nIter > 0))
      findings.add('the result is lost');
  }

  /** True if the manual gives this end for what has happened. */
  #isExcused(): boolean {
    const { plan, time, losses, told, shortUntilMs, machines } = this.cluster;
    const code = this.#fault?.code;
    // A signal during a restart keeps the exit code of the fault.
    if (time.nowMs >= plan.signalMs) return true;
    if (code === undefined || this.code !== exitCodeOf(code)) return false;
    const isLoss = code === 'ERR_PEER_LOST' || this.#fault?.isUnanswered === true;
    if (isLoss && losses > plan.restartsMax && this.counts.restart === plan.restartsMax)
      return true;
    const text = formatMessage(this.#fault!.message);
    const isAboutHost = [...told.refused].some(({ name }) => text.includes(name));
    if (plan.minHosts === undefined)
      return isAboutHost && told.refused.size > (this.#hasRestarted ? plan.hosts - 1 : plan.spares);
    // The timeout waits for slow hosts that were reached in time.
    const queueMs = (plan.hosts * plan.loginMs) / limits.loginsMax;
    const lateMs = queueMs + (plan.kinds.includes('slowLink') ? 130_000 : 20_000);
    if (text.startsWith('--min-hosts') && time.nowMs < shortUntilMs + lateMs) return true;
    const isNeeded = plan.minHosts === machines.length && told.pass === 0;
    return (isAboutHost && isNeeded) || plan.isDrought;
  }

  #onEvent(event: JobEvent): void {
    const { cluster } = this;
    const { plan, findings, time } = cluster;
    if (!('text' in event)) return;
    const text = formatMessage(event.text);
    cluster.log(text.replaceAll('\n', ' / '));
    const name = /^h\d+/.exec(text)?.[0] ?? '';
    const said = this.#said.get(name);
    if (said?.includes(text) && text.endsWith('answers')) findings.add('a reason is repeated');
    if (name !== '') this.#said.set(name, [...(said ?? []), text]);
    if (text.includes('will join')) this.#checkJoin(text);
    if (event.kind !== 'restart' && event.kind !== 'resize') return;
    if (event.kind === 'restart') this.counts.restart = event.restart;
    else this.counts.resize += 1;
    this.#hasRestarted ||= event.kind === 'resize' || event.restart > 0;
    if (this.counts.restart > cluster.losses && !plan.isDrought)
      findings.add('a restart is counted without a loss');
    if (time.nowMs >= plan.signalMs) findings.add('a stopped launch begins again');
    if (event.hosts < (plan.minHosts ?? 1) || event.hosts > plan.hosts - plan.spares)
      findings.add('the number of hosts is out of bounds');
  }

  #checkJoin(text: string): void {
    const names: readonly string[] = text.match(/h\d+/g) ?? [];
    for (const { machine, hasKnownBadCopy } of this.cluster.processes)
      if (names.includes(machine.name) && hasKnownBadCopy && machine.hasBadCopy)
        this.cluster.findings.add('the run pauses for a host with a bad copy');
  }

  readonly #start: RankStarter = ({ host }, listener) => {
    const { cluster } = this;
    const machine = cluster.machines.find(({ name }) => name === host)!;
    return new SimulatedProcess(cluster, machine, {
      ...listener,
      message: (message) => {
        if (message.kind === 'ready') this.#said.delete(host);
        listener.message(message);
      },
      ended: (end) => {
        listener.ended(end);
        const [reason] = end.outputTail;
        if (cluster.plan.minHosts === undefined || !reason || reason.startsWith('kex')) return;
        const isSaid = cluster.trace.some((line) => line.includes(host) && line.includes(reason));
        if (!isSaid && this.code === undefined)
          cluster.findings.add('a new reason is not reported');
      },
    });
  };

  #listen(feed: (input: TerminalInput) => void): () => void {
    const { cluster } = this;
    const { minHosts = 0, signalMs } = cluster.plan;
    const tick = () => {
      if (cluster.countHealthy() < minHosts)
        cluster.shortUntilMs = Math.max(cluster.shortUntilMs, cluster.time.nowMs);
      for (const one of cluster.processes) one.beat();
      feed({ kind: 'tick' });
      if (this.code === undefined) cluster.after(limits.aliveMs, tick);
    };
    cluster.after(limits.aliveMs, tick);
    if (signalMs < Infinity)
      cluster.after(signalMs, () => feed({ kind: 'signal', name: 'SIGINT' }));
    return () => undefined;
  }

  #createOptions(): LaunchOptions {
    const { cluster } = this;
    const { spares, minHosts, restartsMax, joinTimeoutMs } = cluster.plan;
    const hosts = cluster.machines.map(({ name, threads }) => ({ name, slots: threads }));
    const ignore = () => undefined;
    const createAlarm = (callback: () => void) => {
      let event: VirtualEvent | undefined;
      const clear = () => event?.cancel();
      return { clear, set: (ms: number) => void (clear(), (event = cluster.after(ms, callback))) };
    };
    return {
      plan: planHosts(hosts, 'launcher', { threads: undefined, spares, minHosts }),
      job: { command: 'train', out: 'model', checkpoint: { directory: 'state' } },
      restartsMax,
      joinTimeoutMs,
      secret: new Uint8Array(32),
      streams: process,
      renderer: {
        show: (event: JobEvent) => this.#onEvent(event),
        result: (done: JobDone) => void (this.#done = done),
        failure: (fault: Fault) => void (this.#fault = fault),
        ...{ passThrough: ignore, tick: ignore, remark: ignore },
      },
      watcher: {
        ...{ event: ignore, fault: ignore },
        end: ({ exitCode }: { exitCode: number }) => Promise.resolve(void (this.code = exitCode)),
      },
      listen: (feed: (input: TerminalInput) => void) => this.#listen(feed),
      system: { start: this.#start, createAlarm },
    } as unknown as LaunchOptions;
  }
}

/** `findings`: the promises that the launch has broken. `trace`: its plan, its faults and its messages. */
export function simulateLaunch(seed: number) {
  const run = new SimulatedLaunch(seed);
  run.run();
  const { findings, plan, trace } = run.cluster;
  const { code, counts } = run;
  return { code, counts, plan, findings: [...findings], trace: [JSON.stringify(plan), ...trace] };
}
