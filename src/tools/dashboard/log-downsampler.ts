// Downsamples the lines of a run, so that the log of a day is not much longer than the log of an hour. Status, progress
// and schedule lines come several times a second, and their counts are cumulative. So the first lines of each kind are
// all logged; after that, the interval between logged lines is a fixed share of the elapsed time. The last skipped line
// is logged at the end.
import { limits } from '../../base/limits.ts';
import { frequentKinds, type EventLine, type LogLine } from './log-line.ts';

const messageKinds = new Set<LogLine['kind']>(['facts', 'log', 'warning']);

/** The lines of one kind and host. */
type Stream = { count: number; writtenAt: number; pending: EventLine | undefined };

/** Adds the phases of the skipped line `pending` to the `skipped` count of `line`. */
function mergeSkipped(pending: EventLine | undefined, line: EventLine): EventLine {
  if (line.kind !== 'schedule' || pending?.kind !== 'schedule') return line;
  return { ...line, skipped: line.skipped + pending.skipped + 1 };
}

export class LogDownsampler {
  readonly #streams = new Map<string, Stream>();
  #characters = 0;

  /** Returns the lines to write after `line`. */
  step(line: LogLine): readonly LogLine[] {
    if (line.kind === 'end') {
      const pending = [...this.#streams.values()].flatMap((stream) => stream.pending ?? []);
      return [...pending.sort((a, b) => a.at - b.at), line];
    }
    if (line.kind === 'begin') return [line];
    if (messageKinds.has(line.kind)) return this.#text(line);
    return frequentKinds.has(line.kind) ? this.#sample(line) : [line];
  }

  /** Caps the total amount of message text in the log. */
  #text(line: EventLine): readonly LogLine[] {
    if (this.#characters > limits.logTextMax) return [];
    this.#characters += JSON.stringify(line).length;
    if (this.#characters <= limits.logTextMax) return [line];
    const text =
      `the log has reached its limit of ${limits.logTextMax} characters of messages: dropping ` +
      'further ones';
    return [{ at: line.at, rank: line.rank, kind: 'warning', text }];
  }

  #sample(line: EventLine): readonly LogLine[] {
    const key = `${line.kind} ${line.rank}`;
    const stream = this.#streams.get(key) ?? { count: 0, writtenAt: 0, pending: undefined };
    this.#streams.set(key, stream);
    const next = mergeSkipped(stream.pending, line);
    const due = stream.writtenAt + line.at / limits.logLinesDense;
    if (stream.count >= limits.logLinesDense && line.at < due) {
      stream.pending = next;
      return [];
    }
    stream.count += 1;
    stream.writtenAt = line.at;
    stream.pending = undefined;
    return [next];
  }
}
