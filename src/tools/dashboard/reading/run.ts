// The state of a run, computed from its lines so far: the whole page is drawn from it.
import type { HostStatus, ScheduleEvent } from '../../../engine/program/events.ts';
import type { RunStartLine, RunEndLine, EventLine, LogLine } from '../log-line.ts';
import { TimeAccounts } from './accounts.ts';
import { sampleClock, type ClockSample } from './lag.ts';
import { pickNumbers, type Step } from './progress.ts';
import { DownsampledSeries } from './downsampled-series.ts';

/** Maximum points per curve: more than a screen can show. */
const pointsMax = 1500;
/** Maximum number of messages kept of each kind; the oldest are dropped. */
const notesMax = 200;
/** Half-life of the `now` accounts, which describe the recent past of a live run. */
const recentHalfLifeMs = 10_000;

/** The note about a data set that was read: `rows.csv: 2,000 rows × 4 columns`. */
const dataSize = /^.*?: ([\d,]+ (?:rows?|ratings|pairs|documents)\b.*)/;

/** The values of a host's status that are drawn against time. */
type StatusSample = ClockSample & {
  readonly memoryBytes: number;
  readonly bytesSent: number;
};

export type HostTrack = {
  readonly rank: number;
  /** Name of its machine. */
  readonly host: string;
  status?: HostStatus;
  lastLineAt: number;
  loading?: { readonly bytesDone: number; readonly bytesTotal: number };
  readonly samples: DownsampledSeries<StatusSample>;
};

export type Note = {
  readonly at: number;
  readonly rank: number | undefined;
  readonly kind: 'fault' | 'warning' | 'log' | 'facts';
  readonly text: string;
};

/** `hosts`: their number from then on. */
type HostChange = {
  readonly at: number;
  readonly kind: 'restart' | 'resize';
  readonly hosts: number;
};

type Phase = Omit<ScheduleEvent, 'kind'> & { readonly at: number };

const toStatusSample = (sample: ClockSample, { memoryBytes, links }: HostStatus): StatusSample => ({
  ...sample,
  memoryBytes,
  bytesSent: links.reduce((sum, link) => sum + link.bytesSent, 0),
});

/** Restores NaN in a result's objective and metrics, which JSON wrote as null. */
function restoreNaN(line: RunEndLine): RunEndLine {
  const { done } = line;
  if (done === undefined) return line;
  const objective = done.objective ?? NaN;
  return { ...line, done: { ...done, objective, metrics: pickNumbers(done.metrics) } };
}

export class Run {
  /** Seconds since the run began. */
  at = 0;
  begin: RunStartLine | undefined;
  end: RunEndLine | undefined;
  /** `all`: accounts since the start. `now`: accounts of the recent past. */
  accounts = { all: new TimeAccounts(false), now: new TimeAccounts(false, recentHalfLifeMs) };
  /** Size of the training set in words. It is read first, before any test or validation data. */
  trainingSize: string | undefined;
  /** Number of restarts after a host was lost; time and reason of the last one. */
  restarts = { count: 0, at: 0, text: '' };
  /** Restarts, and changes of the hosts that needed none. */
  readonly changes: HostChange[] = [];
  /** The staleness bound that the hosts report. It differs from that of `begin` if the run has chosen it. */
  staleness: number | undefined;
  #isScheduled = false;
  readonly #hosts = new Map<number, HostTrack>();
  readonly #steps = new DownsampledSeries<Step>(pointsMax);
  readonly #phases = new DownsampledSeries<Phase>(pointsMax);
  readonly #notes: Record<Note['kind'], Note[]> = { fault: [], warning: [], log: [], facts: [] };

  static of(lines: Iterable<LogLine>): Run {
    const run = new Run();
    for (const line of lines) run.add(line);
    return run;
  }

  get hosts(): readonly HostTrack[] {
    return [...this.#hosts.values()].sort((a, b) => a.rank - b.rank);
  }

  get steps(): readonly Step[] {
    return this.#steps.items;
  }

  get phases(): readonly Phase[] {
    return this.#phases.items;
  }

  /** Messages of these kinds, the latest last. */
  notes(...kinds: Note['kind'][]): readonly Note[] {
    return kinds.flatMap((kind) => this.#notes[kind]).sort((a, b) => a.at - b.at);
  }

  add(line: LogLine): void {
    this.at = Math.max(this.at, line.at);
    if (line.kind === 'begin') this.#onBegin(line);
    else if (line.kind === 'end') this.end = restoreNaN(line);
    else this.#onEvent(line);
  }

  #onBegin(line: RunStartLine): void {
    this.begin = line;
    for (const { rank, host } of line.hosts) this.#getHost(rank, host);
    const byWorker = line.hosts.length === 1;
    this.accounts = {
      all: new TimeAccounts(byWorker),
      now: new TimeAccounts(byWorker, recentHalfLifeMs),
    };
  }

  #onEvent(line: EventLine): void {
    const { at, rank } = line;
    const host = this.#getHost(rank);
    host.lastLineAt = at;
    // All hosts report the same phases, so one is enough.
    const isFirstHost = rank === (this.begin?.hosts[0]?.rank ?? 0);
    switch (line.kind) {
      case 'load':
        host.loading = line;
        return;
      case 'progress':
        if (isFirstHost) this.#steps.add({ ...line, values: pickNumbers(line.values) });
        return;
      case 'schedule':
        if (isFirstHost) this.#phases.add(line);
        return;
      case 'status':
        // A host's time before its first status is not counted: it went into starting and reading.
        if (host.status) for (const one of Object.values(this.accounts)) one.add(host.status, line);
        if (rank === 0) this.#isScheduled = line.scheduler !== undefined;
        if (line.workers.length > 0) {
          const sample = sampleClock(line, host.status, this.#isScheduled);
          host.samples.add(toStatusSample({ at, ...sample }, line));
        }
        host.status = line;
        this.staleness = line.stalenessBound ?? this.staleness;
        return;
      case 'fault':
        return this.#note({ at, rank, kind: 'fault', text: line.fault.message });
      case 'log':
        return this.#note({ at, rank, kind: 'log', text: line.line });
      case 'restart':
        this.#changeHosts(line);
        this.restarts = { count: line.restart, at, text: line.text };
        return this.#note({ at, rank, kind: 'warning', text: line.text });
      case 'resize':
        this.#changeHosts(line);
        return this.#note({ at, rank, kind: 'facts', text: line.text });
      case 'warning':
        return this.#note({ at, rank, kind: 'warning', text: line.text });
      case 'facts':
      case 'rebalance':
        if (isFirstHost) this.trainingSize ??= dataSize.exec(line.text)?.[1];
        return isFirstHost ? this.#note({ at, rank, kind: 'facts', text: line.text }) : undefined;
    }
  }

  /** The counters of all hosts start from 0 again. */
  #changeHosts({ at, kind, hosts }: HostChange): void {
    for (const one of this.#hosts.values()) delete one.status;
    this.changes.push({ at, kind, hosts });
    if (this.changes.length > notesMax) this.changes.shift();
  }

  #note(note: Note): void {
    const notes = this.#notes[note.kind];
    notes.push(note);
    if (notes.length > notesMax) notes.shift();
  }

  #getHost(rank: number, host = ''): HostTrack {
    const samples = new DownsampledSeries<StatusSample>(pointsMax);
    const track = this.#hosts.get(rank) ?? { rank, host, lastLineAt: 0, samples };
    this.#hosts.set(rank, track);
    return track;
  }
}
