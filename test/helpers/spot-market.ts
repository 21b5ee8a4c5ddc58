// An elastic launch on machines that come and go, watched as an operator would: by its output, and by reading --out.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { lastEvent, type RunningProcess } from './command.ts';
import { createTestPrng } from './lab.ts';

export type SpotMachine = {
  /** SIGTERM to Perpetuum's processes. */
  notify(): void;
  powerOff(): void;
  powerOn(): void;
};

/** `notice`: SIGTERM, and the machine goes once the run has left it. `kill`: it goes at once. */
export type SpotEvent = { readonly kind: 'notice' | 'kill' | 'return'; readonly machine: number };

/** Writes a classification whose label depends on products of features. */
export function writeSpotData(folder: string, name: string, rows: number): string {
  const prng = createTestPrng(rows);
  const lines = upTo(rows).map(() => {
    const x = upTo(8).map(() => 2 * prng.uniform() - 1);
    const score = 3 * x[0]! * x[1]! - 2 * x[2]! * x[3]! + x[4]!;
    const label = prng.uniform() < 1 / (1 + Math.exp(-score)) ? 'yes' : 'no';
    return [...x.map((value) => value.toFixed(3)), label].join();
  });
  const path = join(folder, name);
  writeFileSync(path, ['a,b,c,d,e,f,g,h,y', ...lines, ''].join('\n'));
  return path;
}

type JsonEvent = Readonly<Record<string, unknown>> & { readonly event: string };

export class SpotRun {
  readonly #process: RunningProcess;
  readonly events: JsonEvent[] = [];
  #err = '';

  constructor(process: RunningProcess) {
    this.#process = process;
    let rest = '';
    process.child.stdout!.on('data', (chunk: Buffer) => {
      const lines = (rest + chunk.toString()).split('\n');
      rest = lines.pop()!;
      this.events.push(...lines.map((line) => JSON.parse(line) as JsonEvent));
    });
    process.child.stderr!.on('data', (chunk: Buffer) => (this.#err += chunk.toString()));
  }

  async #waitUntil(what: string, isReached: () => boolean): Promise<void> {
    const { child } = this.#process;
    while (!isReached()) {
      const isRunning = child.exitCode === null && child.signalCode === null;
      assert.ok(isRunning, `the run ended before ${what}:\n${this.#err}`);
      await sleep(20);
    }
  }

  /** Waits until an attempt that begins after event `from` has this many hosts, and has finished some passes. */
  waitForTraining(hosts: number, from = 0): Promise<void> {
    return this.#waitUntil(`it trained on ${hosts} hosts`, () => {
      const at = this.events.findLastIndex(({ event }) => event !== 'clock');
      return at >= from && this.events[at]!['hosts'] === hosts && this.events.length > at + 3;
    });
  }

  /** Carries out the events one by one, and waits until the run has adapted to each. `up`: machines at the start. */
  async apply(
    events: readonly SpotEvent[],
    machines: readonly SpotMachine[],
    { up, minHosts }: { readonly up: number; readonly minHosts: number },
  ): Promise<void> {
    let hosts = up;
    await this.waitForTraining(hosts);
    for (const { kind, machine: index } of events) {
      const [machine, from, errFrom] = [machines[index]!, this.events.length, this.#err.length];
      hosts += kind === 'return' ? 1 : -1;
      ({ return: machine.powerOn, kill: machine.powerOff, notice: machine.notify })[kind]();
      if (hosts >= minHosts) await this.waitForTraining(hosts, from);
      else await this.#waitUntil('it waited', () => this.#err.includes('waiting up to', errFrom));
      if (kind !== 'notice') continue;
      // The machine outlives its notice, and the launcher reaches it again, but must not use it.
      await sleep(2000);
      machine.powerOff();
    }
  }

  /** The result. Checks that only kills were restarts, and that nothing else has repeated a pass. */
  async finish(kills: number): Promise<Record<string, unknown>> {
    const end = await this.#process.ended;
    assert.is(end.code, 0, end.err);
    let pass = -1;
    for (const { event, iteration } of this.events) {
      if (event === 'restart') pass = -1;
      if (event !== 'clock') continue;
      assert.ok(Number(iteration) > pass, `pass ${String(iteration)} follows ${pass}:\n${end.err}`);
      pass = Number(iteration);
    }
    const done = lastEvent(end);
    assert.is(done['restarts'] ?? 0, kills, end.err);
    return done;
  }
}
