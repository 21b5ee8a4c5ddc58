// Times what simulated hosts do between their synchronization points: loading, evaluation and the like. The hosts share
// one thread, so they take turns: a host keeps its turn, also while it reads a file, until it waits for the others.
// A phase then takes as long as its slowest host.
import { maxBy } from '../../base/lists.ts';

export class PhaseTimer {
  readonly #nowMs: () => number;
  /** By phase and rank. */
  readonly #busyMs: number[][] = [];
  /** Each host's current phase. */
  readonly #phases: number[];
  /** By rank: synchronizations that have begun and not ended. */
  readonly #pending: number[];
  readonly #waiting: { readonly rank: number; resume(): void }[] = [];
  #turn: { readonly rank: number; sinceMs: number } | undefined;

  constructor(hosts: number, nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#phases = new Array<number>(hosts).fill(0);
    this.#pending = [...this.#phases];
  }

  /** Resolves when it is this host's turn. */
  acquire(rank: number): Promise<void> {
    if (this.#turn?.rank === rank) return Promise.resolve();
    return new Promise((resume) => {
      this.#waiting.push({ rank, resume });
      if (this.#turn === undefined) this.#passTurn();
    });
  }

  release(rank: number): void {
    if (this.#turn?.rank !== rank) return;
    this.#charge(rank, this.#nowMs() - this.#turn.sinceMs);
    this.#passTurn();
  }

  /**
   * Ends the host's phase, and lets the others run until `action`, which all of them call, has ended. A host that
   * awaits several at once gets its turn back after the last one: it would block the others in the meantime.
   */
  async synchronize<T>(rank: number, action: () => Promise<T>): Promise<T> {
    this.release(rank);
    this.#phases[rank]! += 1;
    this.#pending[rank]! += 1;
    try {
      return await action();
    } finally {
      this.#pending[rank]! -= 1;
      if (this.#pending[rank] === 0) await this.acquire(rank);
    }
  }

  /** Runs `action` in the host's turn, and counts the time that it returns instead of the time that it took. */
  async substitute(rank: number, action: () => Promise<number>): Promise<void> {
    const startMs = this.#nowMs();
    const ms = await action();
    this.#charge(rank, ms - (this.#nowMs() - startMs));
  }

  /** Duration of all phases so far. */
  get elapsedMs(): number {
    const turn = this.#turn;
    if (turn !== undefined) {
      const nowMs = this.#nowMs();
      this.#charge(turn.rank, nowMs - turn.sinceMs);
      turn.sinceMs = nowMs;
    }
    return this.#busyMs.reduce((sum, byRank) => sum + maxBy(byRank), 0);
  }

  #charge(rank: number, ms: number): void {
    (this.#busyMs[this.#phases[rank]!] ??= this.#phases.map(() => 0))[rank]! += ms;
  }

  #passTurn(): void {
    const next = this.#waiting.shift();
    this.#turn = next && { rank: next.rank, sinceMs: this.#nowMs() };
    next?.resume();
  }
}
