// A resettable timer, for the timeouts that the state machines of monitor and launcher request.

/** Calls back once, the given time after it was last set. */
export class Alarm {
  readonly #callback: () => void;
  #timer: NodeJS.Timeout | undefined;

  constructor(callback: () => void) {
    this.#callback = callback;
  }

  set(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(this.#callback, ms);
  }

  clear(): void {
    clearTimeout(this.#timer);
  }
}
