// Downsamples the lines of a run, so that the log of a day is not much longer than the log of an hour. Status, progress
// and schedule lines come several times a second, and their counts are cumulative. So the first lines of each kind are
// all logged; after that, the interval between logged lines is a fixed share of the elapsed time. The last skipped line
// is logged at the end.
import { limits } from '../../base/limits.ts';
import { frequent, type EventLine, type LogLine } from './log-line.ts';

const said = new Set<LogLine['kind']>(['facts', 'log', 'warning']);

/** The lines of one kind and host. */
type Stream = { count: number; writtenAt: number; held: EventLine | undefined };

/** Adds the phases of the skipped line `held` to the `skipped` count of `line`. */
function joined(held: EventLine | undefined, line: EventLine): EventLine {
  if (line.kind !== 'schedule' || held?.kind !== 'schedule') return line;
  return { ...line, skipped: line.skipped + held.skipped + 1 };
}

export class Thinner {
  readonly #streams = new Map<string, Stream>();
  #characters = 0;

  /** Returns the lines to write after `line`. */
  step(line: LogLine): readonly LogLine[] {
    if (line.kind === 'end') {
      const held = [...this.#streams.values()].flatMap((stream) => stream.held ?? []);
      return [...held.sort((a, b) => a.at - b.at), line];
    }
    if (line.kind === 'begin') return [line];
    if (said.has(line.kind)) return this.#text(line);
    return frequent.has(line.kind) ? this.#sample(line) : [line];
  }

  /** Caps the total amount of message text in the log. */
  #text(line: EventLine): readonly LogLine[] {
    if (this.#characters > limits.logTextMax) return [];
    this.#characters += JSON.stringify(line).length;
    if (this.#characters <= limits.logTextMax) return [line];
    const text = `the log has reached its limit of ${limits.logTextMax} characters of messages: further ones are dropped`;
    return [{ at: line.at, rank: line.rank, kind: 'warning', text }];
  }

  #sample(line: EventLine): readonly LogLine[] {
    const key = `${line.kind} ${line.rank}`;
    const stream = this.#streams.get(key) ?? { count: 0, writtenAt: 0, held: undefined };
    this.#streams.set(key, stream);
    const next = joined(stream.held, line);
    const due = stream.writtenAt + line.at / limits.logLinesDense;
    if (stream.count >= limits.logLinesDense && line.at < due) {
      stream.held = next;
      return [];
    }
    stream.count += 1;
    stream.writtenAt = line.at;
    stream.held = undefined;
    return [next];
  }
}
