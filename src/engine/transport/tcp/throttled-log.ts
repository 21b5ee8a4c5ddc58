// Rate-limits repeated messages, such as the failures of a connection that is retried every second. The first few are
// shown, and later ones only rarely, with their count.

/** Maximum number of distinct messages that are counted; then all counts are reset. */
const KINDS_MAX = 256;
/** Repetitions that are shown without a count. */
const PLAIN_TIMES = 3;

export class ThrottledLog {
  readonly #write: (text: string) => void;
  readonly #times = new Map<string, number>();

  constructor(write: (text: string) => void) {
    this.#write = write;
  }

  /** Shows `text` the first few times, then the 10th, 100th, … time. Messages of the same `kind` count together. */
  log(text: string, kind = text): void {
    if (this.#times.size >= KINDS_MAX) this.#times.clear();
    const times = (this.#times.get(kind) ?? 0) + 1;
    this.#times.set(kind, times);
    if (times <= PLAIN_TIMES) this.#write(text);
    else if (/^10+$/.test(String(times))) this.#write(`${text} (${times} times so far)`);
  }
}
