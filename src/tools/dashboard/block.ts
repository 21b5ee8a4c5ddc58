// A run as a few lines at the bottom of a terminal: its progress, its objective, and the cause of delays. Pure:
// src/apps/cli/render.ts draws it in place. If the lines are too long, the least important parts are left out.
//
//   mlr  ━━━━━━━━━━━━━━━━━━━━━─────────  pass 35 of 50  4.2 s, 1.8 s left
//   loss 0.1834  █▇▅▄▃▃▂▂▂▁▁▁  8.3 passes/s
//   staleness 0.45 of 1  host 1 holds host 0 back, which waits 61 % of its time for it
import { printable } from '../../base/printable.ts';
import type { LogLine } from './log-line.ts';
import { leftOf, rateOf, shareOf } from './reading/pace.ts';
import { metricName, metricsOf } from './reading/progress.ts';
import { Run } from './reading/run.ts';
import { suspectOf } from './reading/suspect.ts';
import { textOf, verdictOf } from './reading/verdict.ts';
import { bytes, duration, fileName, short } from './reading/words.ts';

export type BlockView = {
  /** Maximum number of characters in a line. */
  readonly width: number;
  readonly color: boolean;
  /** Time since the run began. */
  readonly seconds: number;
};

type Piece = {
  readonly text: string;
  /** Priority. If the line is too long, the piece with the lowest value is replaced by its `brief` form or left out. */
  readonly keep: number;
  readonly brief?: Piece;
  /** Minimum width reserved for the text, so that the layout does not shift as the text changes. */
  readonly room?: number;
  readonly tint?: string;
};

const [green, yellow, dim] = ['\x1b[32m', '\x1b[33m', '\x1b[2m'];
const gap = '  ';
const barMost = 40;
const barLeast = 8;
/** Room for `4 min 10 s, 1 min 5 s left` and the like. */
const timeRoom = 22;
const sparkMost = 32;
const sparkLeast = 6;

const lengthOf = (pieces: readonly Piece[]) =>
  pieces.reduce((sum, { text, room = 0 }) => {
    return sum + Math.max(room, text.length) + gap.length;
  }, -gap.length);

/** Leaves out the least important pieces until the rest fits. */
function fit(pieces: readonly Piece[], width: number): readonly Piece[] {
  if (pieces.length <= 1 || lengthOf(pieces) <= width) return pieces;
  const least = pieces.reduce((found, piece) => (piece.keep < found.keep ? piece : found));
  return fit(
    pieces.flatMap((piece) => (piece === least ? (least.brief ?? []) : [piece])),
    width,
  );
}

function lineOf(pieces: readonly Piece[], { width, color }: BlockView): string {
  const fitting = fit(pieces, width);
  const [only] = fitting;
  if (only !== undefined && fitting.length === 1) return only.text.slice(0, width);
  return fitting
    .map(({ text, tint }) => (color && tint ? `${tint}${text}\x1b[0m` : text))
    .join(gap);
}

function bar(done: number, width: number): string {
  const full = Math.round(Math.min(1, Math.max(0, done)) * width);
  return '━'.repeat(full) + '─'.repeat(width - full);
}

/** A sparkline of `values`, on a logarithmic scale if possible, since most of the decrease happens early. */
export function sparkline(values: readonly number[], width: number): string {
  const finite = values.filter(Number.isFinite);
  const heights = finite.every((value) => value > 0) ? finite.map(Math.log) : finite;
  const cells = Math.min(width, heights.length);
  const shown = Array.from({ length: cells }, (_, i) => {
    return heights[Math.round((i * (heights.length - 1)) / Math.max(1, cells - 1))]!;
  });
  const [low, high] = [Math.min(...shown), Math.max(...shown)];
  const levels = '▁▂▃▄▅▆▇█';
  return shown
    .map((height) => levels[high > low ? Math.round((7 * (height - low)) / (high - low)) : 0])
    .join('');
}

export class TerminalBlock {
  readonly #run = new Run();

  line(line: LogLine): void {
    this.#run.add(line);
  }

  /** One to three lines. */
  lines(view: BlockView): readonly string[] {
    const { steps } = this.#run;
    const first = steps.length === 0 ? this.#loading(view) : this.#progress(view);
    const rows = [first, this.#objective(view), this.#hosts()];
    return rows.filter((pieces) => pieces.length > 0).map((pieces) => lineOf(pieces, view));
  }

  #name(): Piece {
    return { text: printable(fileName(this.#run.begin?.model ?? 'training')), keep: 3 };
  }

  #withBar(share: number, pieces: readonly Piece[], { width }: BlockView): Piece[] {
    const name = this.#name();
    const fitting = fit([name, ...pieces], width - barLeast - gap.length);
    const room = width - lengthOf(fitting) - gap.length;
    if (room < barLeast) return [name, ...pieces];
    const text = bar(share, Math.min(barMost, room));
    const rest = fitting.filter((piece) => piece !== name);
    return [...fitting.filter((piece) => piece === name), { text, keep: 9, tint: green }, ...rest];
  }

  #loading(view: BlockView): readonly Piece[] {
    const loads = this.#run.hosts.flatMap(({ loading }) => loading ?? []);
    const time: Piece = { text: duration(view.seconds), keep: 2, tint: dim };
    const total = loads.reduce((sum, load) => sum + load.bytesTotal, 0);
    const done = loads.reduce((sum, load) => sum + load.bytesDone, 0);
    if (total === 0) return [this.#name(), { text: 'starting', keep: 5 }, time];
    if (done >= total) return [this.#name(), { text: 'training', keep: 5 }, time];
    const read: Piece = { text: `reading ${bytes(done)} of ${bytes(total)}`, keep: 5 };
    return this.#withBar(done / total, [read, time], view);
  }

  #progress(view: BlockView): readonly Piece[] {
    const { steps } = this.#run;
    const last = steps.at(-1)!;
    const share = shareOf(last);
    const spent = duration(view.seconds);
    if (share === undefined) {
      const { pass } = last.values;
      const text = pass === undefined ? `clock ${last.clock}` : `pass ${pass}`;
      return [this.#name(), { text, keep: 5 }, { text: spent, keep: 4, tint: dim }];
    }
    const { done, all, noun } = share;
    const seconds = leftOf(this.#run);
    const left = seconds === undefined ? undefined : `${duration(seconds)} left`;
    const count = `${noun} ${String(done).padStart(String(all).length)} of ${all}`;
    const time: Piece = {
      text: left === undefined ? spent : `${spent}, ${left}`,
      keep: 4,
      tint: dim,
      room: timeRoom,
      brief: { text: left ?? spent, keep: 6, tint: dim, room: timeRoom / 2 },
    };
    return this.#withBar(done / all, [{ text: count, keep: 5 }, time], view);
  }

  #objective({ width }: BlockView): readonly Piece[] {
    const { steps } = this.#run;
    const [name] = metricsOf(steps);
    if (name === undefined) return [];
    const values = steps.flatMap(({ values: { [name]: value } }) => value ?? []);
    const [latest = NaN] = values.slice(-1);
    const number: Piece = { text: `${metricName(name)} ${short(latest)}`, keep: 5 };
    const rate = rateOf(this.#run);
    const perSecond = rate && Number(rate.perSecond.toPrecision(2));
    const speed = rate && { text: `${perSecond} ${rate.noun}/s`, keep: 3, tint: dim };
    const others = speed ? [number, speed] : [number];
    const room = Math.min(sparkMost, width - lengthOf(others) - gap.length);
    if (room < sparkLeast || values.length < 2) return others;
    return [number, { text: sparkline(values, room), keep: 4 }, ...others.slice(1)];
  }

  #hosts(): readonly Piece[] {
    const { accounts } = this.#run;
    const lag = this.#staleness();
    const suspect = suspectOf(accounts.now);
    if (suspect === undefined) return lag;
    const whole = textOf(verdictOf(this.#run).hindrance ?? []).replace(/\.$/, '');
    const text = whole.replace(/^./, (letter) => letter.toLowerCase());
    const slow = `${accounts.now.byWorker ? 'worker' : 'host'} ${suspect.party} is slow`;
    return [...lag, { text, keep: 3, tint: yellow, brief: { text: slow, keep: 5, tint: yellow } }];
  }

  /** Mean staleness of all reads so far. */
  #staleness(): readonly Piece[] {
    const statuses = this.#run.hosts.flatMap(({ status }) => status ?? []);
    const [reads, clocks] = lagOf(statuses.map(({ staleness }) => staleness));
    if (reads === 0) return [];
    const bound = statuses[0]?.stalenessBound ?? undefined;
    const most = bound === undefined ? '' : ` of ${bound}`;
    return [{ text: `staleness ${(clocks / reads).toFixed(2)}${most}`, keep: 4 }];
  }
}

/** Number of reads, and their total lag in clocks. */
function lagOf(histograms: readonly (readonly number[])[]): readonly [number, number] {
  let [reads, clocks] = [0, 0];
  for (const histogram of histograms) {
    histogram.forEach((count, lag) => {
      reads += count;
      clocks += count * lag;
    });
  }
  return [reads, clocks];
}
