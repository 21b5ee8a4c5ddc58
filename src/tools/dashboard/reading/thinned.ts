// Downsamples a long series into bounded memory: when it is full, every other item is dropped, and from then on items
// are kept at half the rate.
export class Thinned<T> {
  readonly #most: number;
  #kept: T[] = [];
  #every = 1;
  #count = 0;
  #latest: T | undefined;

  constructor(most = Infinity) {
    this.#most = most;
  }

  add(item: T): void {
    if (this.#count % this.#every === 0) this.#kept.push(item);
    this.#latest = item;
    this.#count += 1;
    if (this.#kept.length >= this.#most) this.halve();
  }

  halve(): void {
    this.#kept = this.#kept.filter((_, i) => i % 2 === 0);
    this.#every *= 2;
  }

  /** Evenly spaced items of the series, including the first and the latest. */
  get items(): readonly T[] {
    const latest = this.#latest;
    if (latest === undefined || this.#kept.at(-1) === latest) return this.#kept;
    return [...this.#kept, latest];
  }
}
