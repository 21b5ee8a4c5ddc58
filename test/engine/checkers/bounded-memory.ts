// Bounded memory: data that hosts have sent and others have not received yet is in queues, so it never exceeds
// their limits. It is counted from inputs and outputs; the queues' own counts must keep the same limit.
import type { Findings } from './findings.ts';

const name = 'bounded memory';

export class BoundedMemory {
  readonly #limitBytes: number;
  readonly #findings: Findings;
  readonly #queued = new Map<string, number>();
  #highest = 0;

  /** `limitBytes` holds for each ordered pair of hosts. */
  constructor(limitBytes: number, findings: Findings) {
    this.#limitBytes = limitBytes;
    this.#findings = findings;
  }

  offered(from: number, to: number, bytes: number): void {
    const pair = `${from}>${to}`;
    const held = (this.#queued.get(pair) ?? 0) + bytes;
    this.#queued.set(pair, held);
    this.#see(pair, held);
  }

  arrived(from: number, to: number, bytes: number): void {
    const pair = `${from}>${to}`;
    this.#queued.set(pair, (this.#queued.get(pair) ?? 0) - bytes);
  }

  /** The pair lost each other: packets between them are gone. */
  dropped(from: number, to: number): void {
    this.#queued.delete(`${from}>${to}`);
  }

  /** Bytes that a queue of `from` for `to` reports to hold. */
  sampled(from: number, to: number, bytes: number): void {
    this.#see(`${from}>${to} by its own count`, bytes);
  }

  /** The most bytes that any pair had. */
  get highestBytes(): number {
    return this.#highest;
  }

  #see(pair: string, bytes: number): void {
    this.#highest = Math.max(this.#highest, bytes);
    if (bytes <= this.#limitBytes) return;
    this.#findings.add(name, `${pair} holds ${bytes} bytes, the limit is ${this.#limitBytes}`);
  }
}
