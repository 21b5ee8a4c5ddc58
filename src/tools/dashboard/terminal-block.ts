// A run as a few lines at the bottom of a terminal: its progress, its objective, and the cause of delays. Pure:
// src/apps/cli/render.ts draws it in place. If the lines are too long, the least important parts are left out.
//
//   mlr  ━━━━━━━━━━━━━━━━━━━━━─────────  epoch 35/50  4.2 s, 1.8 s left
//   loss 0.1834  █▇▅▄▃▃▂▂▂▁▁▁  8.3 epochs/s
//   staleness 0.45 of 1  host 1 is a straggler: host 0 waits for it 61% of the time
import { maxBy, minBy } from '../../base/lists.ts';
import { printable } from '../../base/printable.ts';
import type { LogLine } from './log-line.ts';
import { estimateSecondsLeft, computeRate, readProgress } from './reading/pace.ts';
import { listMetrics, selectCurrentSteps } from './reading/progress.ts';
import { getStepUnit, metricName } from '../../models/metrics/progress.ts';
import { Run } from './reading/run.ts';
import { findStraggler } from './reading/straggler.ts';
import { toPlainText, buildVerdict } from './reading/verdict.ts';
import { formatByteSize, formatTimeSpan, fileName, formatNumber } from './reading/format.ts';
import { readIteration } from '../../engine/program/progress.ts';

export type BlockView = {
  /** Maximum number of characters in a line. */
  readonly width: number;
  readonly color: boolean;
  /** Time since the run began. */
  readonly seconds: number;
};

type Segment = {
  readonly text: string;
  /** If the line is too long, the segment with the lowest priority is replaced by its `brief` form or left out. */
  readonly priority: number;
  readonly brief?: Segment;
  /** Minimum width reserved for the text, so that the layout does not shift as the text changes. */
  readonly minWidth?: number;
  readonly tint?: string;
};

const [green, yellow, dim] = ['\x1b[32m', '\x1b[33m', '\x1b[2m'];
const gap = '  ';
const maxBarWidth = 40;
const minBarWidth = 8;
/** Room for `4 min 10 s, 1 min 5 s left` and the like. */
const timeWidth = 22;
const maxSparkWidth = 32;
const minSparkWidth = 6;

const totalWidth = (segments: readonly Segment[]) =>
  segments.reduce((sum, { text, minWidth = 0 }) => {
    return sum + Math.max(minWidth, text.length) + gap.length;
  }, -gap.length);

/** Leaves out the least important segments until the rest fits. */
function fit(segments: readonly Segment[], width: number): readonly Segment[] {
  if (segments.length <= 1 || totalWidth(segments) <= width) return segments;
  const lowest = segments.reduce((min, segment) =>
    segment.priority < min.priority ? segment : min,
  );
  return fit(
    segments.flatMap((segment) => (segment === lowest ? (lowest.brief ?? []) : [segment])),
    width,
  );
}

function renderLine(segments: readonly Segment[], { width, color }: BlockView): string {
  const fitting = fit(segments, width);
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
  const [low, high] = [minBy(shown), maxBy(shown)];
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
    return rows
      .filter((segments) => segments.length > 0)
      .map((segments) => renderLine(segments, view));
  }

  get #unit(): string {
    return getStepUnit(this.#run.begin?.model);
  }

  #name(): Segment {
    return { text: printable(fileName(this.#run.begin?.model ?? 'training')), priority: 3 };
  }

  #withBar(share: number, segments: readonly Segment[], { width }: BlockView): Segment[] {
    const name = this.#name();
    const fitting = fit([name, ...segments], width - minBarWidth - gap.length);
    const available = width - totalWidth(fitting) - gap.length;
    if (available < minBarWidth) return [name, ...segments];
    const text = bar(share, Math.min(maxBarWidth, available));
    const rest = fitting.filter((segment) => segment !== name);
    return [
      ...fitting.filter((segment) => segment === name),
      { text, priority: 9, tint: green },
      ...rest,
    ];
  }

  #loading(view: BlockView): readonly Segment[] {
    const loads = this.#run.hosts.flatMap(({ loading }) => loading ?? []);
    const time: Segment = { text: formatTimeSpan(view.seconds), priority: 2, tint: dim };
    const total = loads.reduce((sum, load) => sum + load.bytesTotal, 0);
    const done = loads.reduce((sum, load) => sum + load.bytesDone, 0);
    if (total === 0) return [this.#name(), { text: 'starting', priority: 5 }, time];
    if (done >= total) return [this.#name(), { text: 'training', priority: 5 }, time];
    const read: Segment = {
      text: `reading ${formatByteSize(done)} of ${formatByteSize(total)}`,
      priority: 5,
    };
    return this.#withBar(done / total, [read, time], view);
  }

  #progress(view: BlockView): readonly Segment[] {
    const { steps } = this.#run;
    const last = steps.at(-1)!;
    const share = readProgress(last);
    const spent = formatTimeSpan(view.seconds);
    if (share === undefined) {
      const pass = readIteration(last.values);
      const text = pass === undefined ? 'training' : `${this.#unit} ${pass}`;
      return [this.#name(), { text, priority: 5 }, { text: spent, priority: 4, tint: dim }];
    }
    const { done, all, noun } = share;
    const seconds = estimateSecondsLeft(this.#run);
    const left = seconds === undefined ? undefined : `${formatTimeSpan(seconds)} left`;
    const count = `${noun === 'pass' ? this.#unit : 'path'} ${String(done).padStart(String(all).length)}/${all}`;
    const time: Segment = {
      text: left === undefined ? spent : `${spent}, ${left}`,
      priority: 4,
      tint: dim,
      minWidth: timeWidth,
      brief: { text: left ?? spent, priority: 6, tint: dim, minWidth: timeWidth / 2 },
    };
    return this.#withBar(done / all, [{ text: count, priority: 5 }, time], view);
  }

  #objective({ width }: BlockView): readonly Segment[] {
    const steps = selectCurrentSteps(this.#run.steps);
    const [name] = listMetrics(steps);
    if (name === undefined) return [];
    const values = steps.flatMap(({ values: { [name]: value } }) => value ?? []);
    const [latest = NaN] = values.slice(-1);
    const number: Segment = { text: `${metricName(name)} ${formatNumber(latest)}`, priority: 5 };
    const rate = computeRate(this.#run);
    const perSecond = rate && Number(rate.perSecond.toPrecision(2));
    const unit = rate?.unit === 'passes' ? `${this.#unit}s` : 'steps';
    const speed = rate && { text: `${perSecond} ${unit}/s`, priority: 3, tint: dim };
    const others = speed ? [number, speed] : [number];
    const available = Math.min(maxSparkWidth, width - totalWidth(others) - gap.length);
    if (available < minSparkWidth || values.length < 2) return others;
    return [number, { text: sparkline(values, available), priority: 4 }, ...others.slice(1)];
  }

  #hosts(): readonly Segment[] {
    const { accounts } = this.#run;
    const lag = this.#staleness();
    const straggler = findStraggler(accounts.now);
    if (straggler === undefined) return lag;
    const sentence = toPlainText(buildVerdict(this.#run).bottleneck ?? []).replace(/\.$/, '');
    const text = sentence.replace(/^./, (letter) => letter.toLowerCase());
    const slow = `${accounts.now.byWorker ? 'worker' : 'host'} ${straggler.participant} is slow`;
    return [
      ...lag,
      { text, priority: 3, tint: yellow, brief: { text: slow, priority: 5, tint: yellow } },
    ];
  }

  /** Mean staleness of all reads so far. */
  #staleness(): readonly Segment[] {
    const statuses = this.#run.hosts.flatMap(({ status }) => status ?? []);
    const [reads, clocks] = sumLags(statuses.map(({ staleness }) => staleness));
    if (reads === 0) return [];
    const bound = statuses[0]?.stalenessBound ?? undefined;
    const boundText = bound === undefined ? '' : ` of ${bound}`;
    return [{ text: `staleness ${(clocks / reads).toFixed(2)}${boundText}`, priority: 4 }];
  }
}

/** Number of reads, and their total lag in clocks. */
function sumLags(histograms: readonly (readonly number[])[]): readonly [number, number] {
  let [reads, clocks] = [0, 0];
  for (const histogram of histograms) {
    histogram.forEach((count, lag) => {
      reads += count;
      clocks += count * lag;
    });
  }
  return [reads, clocks];
}
