// Buffers lines, in bounded memory, for pages that open late or read slowly.
//
//   Backlog   the run's history: downsampled curves, and the latest messages
//   PendingLines   lines that a client has not received yet; only the latest status of each host
import { limits } from '../../../base/limits.ts';
import { frequentKinds, type LogLine } from '../log-line.ts';
import { DownsampledSeries } from '../reading/downsampled-series.ts';

/** A serialised line, and its sequence number. */
type Entry = { readonly sequence: number; readonly text: string };

const streamKey = (line: LogLine) => ('rank' in line ? `${line.kind} ${line.rank}` : line.kind);

const totalLength = (entries: readonly Entry[]) =>
  entries.reduce((sum, { text }) => sum + text.length, 0);

export class Backlog {
  readonly #curves = new Map<string, DownsampledSeries<Entry>>();
  #messages: Entry[] = [];
  #count = 0;
  #characters = 0;

  add(line: LogLine, text: string): void {
    const entry = { sequence: (this.#count += 1), text };
    this.#characters += text.length;
    if (frequentKinds.has(line.kind)) {
      const curve = this.#curves.get(streamKey(line)) ?? new DownsampledSeries<Entry>();
      this.#curves.set(streamKey(line), curve);
      curve.add(entry);
    } else this.#messages.push(entry);
    while (this.#characters > limits.pageBacklogBytes && this.#shrink());
  }

  /** All buffered lines as text, in their original order. */
  texts(): readonly string[] {
    const curves = [...this.#curves.values()].flatMap(({ items }) => items);
    return [...curves, ...this.#messages]
      .sort((a, b) => a.sequence - b.sequence)
      .map(({ text }) => text);
  }

  /** Halves the largest group of lines. Returns false when nothing is left to halve. */
  #shrink(): boolean {
    const sizes = [...this.#curves.values()].map((curve) => ({
      curve,
      size: totalLength(curve.items),
    }));
    const largest = sizes.reduce<(typeof sizes)[0] | undefined>(
      (max, one) => (one.size > (max?.size ?? 0) && one.curve.items.length > 2 ? one : max),
      undefined,
    );
    const messagesSize = totalLength(this.#messages);
    if (messagesSize > (largest?.size ?? 0)) {
      // The first line has the settings of the run.
      const [first, ...rest] = this.#messages;
      this.#messages = [first!, ...rest.slice(Math.ceil(rest.length / 2))];
      if (rest.length === 0) return false;
    } else if (largest) largest.curve.halve();
    else return false;
    const curves = [...this.#curves.values()].reduce(
      (sum, { items }) => sum + totalLength(items),
      0,
    );
    this.#characters = curves + totalLength(this.#messages);
    return true;
  }
}

export class PendingLines {
  readonly #texts = new Map<string | number, string>();
  #count = 0;
  #characters = 0;

  /** True if a client has left too much unread. */
  get isFull(): boolean {
    return this.#characters > limits.pagePendingBytes;
  }

  add(line: LogLine, text: string): void {
    // A status holds cumulative counts, so a host's latest status replaces its earlier one.
    const key = line.kind === 'status' ? streamKey(line) : (this.#count += 1);
    this.#characters += text.length - (this.#texts.get(key)?.length ?? 0);
    this.#texts.delete(key);
    this.#texts.set(key, text);
  }

  take(): readonly string[] {
    const texts = [...this.#texts.values()];
    this.#texts.clear();
    this.#characters = 0;
    return texts;
  }
}
