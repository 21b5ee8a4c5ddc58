// Downsamples a long series into bounded memory: when it is full, every other item is dropped, and from then on items
// are kept at half the rate.
export class DownsampledSeries<T> {
  readonly #capacity: number;
  #retained: T[] = [];
  #stride = 1;
  #count = 0;
  #latest: T | undefined;

  constructor(capacity = Infinity) {
    this.#capacity = capacity;
  }

  add(item: T): void {
    if (this.#count % this.#stride === 0) this.#retained.push(item);
    this.#latest = item;
    this.#count += 1;
    if (this.#retained.length >= this.#capacity) this.halve();
  }

  halve(): void {
    this.#retained = this.#retained.filter((_, i) => i % 2 === 0);
    this.#stride *= 2;
  }

  /** Evenly spaced items of the series, including the first and the latest. */
  get items(): readonly T[] {
    const latest = this.#latest;
    if (latest === undefined || this.#retained.at(-1) === latest) return this.#retained;
    return [...this.#retained, latest];
  }
}
