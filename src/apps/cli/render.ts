// Prints a run: progress and messages on standard error, results on standard output.
//
//   terminal   a line at the bottom, or the block of a training, rewritten in place (status-lines.ts)
//   pipe       at most one plain line a second, and the last one
import { pushAll } from '../../base/lists.ts';
import { formatFault, type Fault } from '../../base/errors.ts';
import { formatMessage, msg } from '../../base/message.ts';
import {
  formatEvent,
  type Job,
  type JobDone,
  type JobEvent,
  type TrainJob,
} from '../../jobs/job.ts';
import type { OutputFlags } from './arguments/request.ts';
import { formatBytes, formatSeconds } from '../../base/format.ts';
import type { BlockView } from '../../tools/dashboard/terminal-block.ts';
import { formatProgress } from '../../models/metrics/progress.ts';
import { printable, printableLines } from '../../base/printable.ts';
import { wrapHanging, widthMax } from './results/text-layout.ts';
import { formatResult, formatResultJson } from './result.ts';
import { StatusLines } from './status-lines.ts';
import { formatJsonLine } from './json-line.ts';
import { describeInvalidRows } from './results/invalid-rows.ts';
import { formatRowCounts } from '../../base/row-counts.ts';

export type Screen = {
  out(text: string): void;
  err(text: string): void;
  /** Standard output is a terminal, so control characters in users' texts must be escaped. */
  readonly outTerminal?: boolean;
  /** Name of the executable in suggested commands, if not `perpetuum`: `npx perpetuum`. */
  readonly program?: string | undefined;
  /** Standard error is a terminal that can rewrite a line. */
  readonly terminal: boolean;
  readonly color: boolean;
  columns(): number;
  nowMs(): number;
};

const rewriteEveryMs = 200;
const lineEveryMs = 1000;

/** A few lines with the state of a run, each of at most `width` characters. */
export type Block = {
  lines(view: BlockView): readonly string[];
};

type Color = 'red' | 'yellow';
const colorCodes: Readonly<Record<Color, string>> = { red: '\x1b[31m', yellow: '\x1b[33m' };

type FailureStyle = {
  readonly verbose: boolean;
  readonly color: boolean;
  /** Line width in characters. Undefined means no wrapping, for output that programs read. */
  readonly width?: number;
};

/** `perpetuum: ERR_DATA file:3:7: …`, the remedy below it, and the stack if it helps. */
export function formatFailure(
  fault: Fault,
  { verbose, color, width = Infinity }: FailureStyle,
): string {
  const [first = '', ...hints] = formatMessage(fault.message).split('\n').map(printable);
  const headline = wrapHanging('perpetuum: ', `${fault.code} ${first}`, width);
  const lines = [
    color ? headline.replace(fault.code, `${colorCodes.red}${fault.code}\x1b[0m`) : headline,
    // Commands are indented further, and are not wrapped.
    ...hints.map((hint) => (hint.startsWith(' ') ? `  ${hint}` : wrapHanging('  ', hint, width))),
  ];
  const withStack = verbose || fault.code === 'ERR_INTERNAL';
  if (withStack && fault.stack !== undefined) {
    const frames = fault.stack.split('\n').filter((line) => /^\s+at /.test(line));
    pushAll(lines, frames.map(printable));
  }
  return `${lines.join('\n')}\n`;
}

/** Characters that fit into a line of the terminal after `before`; undefined for a pipe. */
export function lineWidth({ terminal, columns }: Screen, before = ''): { width?: number } {
  return terminal ? { width: Math.min(columns(), widthMax) - before.length } : {};
}

/** Escapes control characters in users' texts, except line breaks and tabs. */
const escapeForTerminal = (text: string) => text.replace(/[^\n\t]+/g, printable);

/** The error event of `--json`. */
export function formatFailureJson(fault: Fault, exitCode: number): string {
  const { code, message } = formatFault(fault);
  return formatJsonLine({ event: 'error', code, message, exitCode });
}

/** Names the thread that printed a program's output. Every line gets this prefix, so that tables stay aligned. */
function formatThreadPrefix({ thread, scheduler }: Extract<JobEvent, { kind: 'log' }>): string {
  return scheduler === true ? '[scheduler] ' : `[worker ${thread}] `;
}

function createRestartFields({
  restart,
  restartsMax,
  hosts,
  text,
}: Extract<JobEvent<string>, { kind: 'restart' }>) {
  return { restart, restartsMax, hosts, reason: text.split('\n')[0] };
}

/** Tells the user of an interrupted training how to go on. */
function addResumeHint(fault: Fault, checkpoint: string | undefined): Fault {
  const isInterruption = ['ERR_ABORTED', 'ERR_DEADLINE', 'ERR_PEER_LOST'].includes(fault.code);
  if (checkpoint === undefined || !isInterruption) return fault;
  const hint = `repeat the command to resume from the last checkpoint in ${checkpoint}, if it has one`;
  return { ...fault, message: msg`${fault.message}\n${hint}` };
}

export class Renderer {
  readonly #screen: Screen;
  readonly #view: OutputFlags;
  readonly #startMs: number;
  /** Makes the progress line for an elapsed time; undefined if there is no progress yet. */
  #line: ((elapsed: string) => string) | undefined;
  /** The line has changes that were not shown. */
  #dirty = false;
  #drawnAtMs = -Infinity;
  /** If set, this block is shown instead of the progress line. */
  #block: Block | undefined;
  /** The latest transient note, which is shown below the block. */
  #transient: string | undefined;
  /** The model being trained, which decides what a step is called. */
  #model: string | undefined;
  /** The folder from which the training can resume. */
  #checkpoint: string | undefined;
  readonly #statusLines = new StatusLines();

  constructor(screen: Screen, view: OutputFlags) {
    this.#screen = screen;
    this.#view = view;
    this.#startMs = screen.nowMs();
  }

  /** `from`: name of the reporting host, which precedes every line. */
  show(reported: JobEvent, from = ''): void {
    const event = formatEvent(reported);
    const { json, quiet, verbose, details } = this.#view;
    switch (event.kind) {
      case 'load': {
        const { bytesDone, bytesTotal } = event;
        const text = `loading ${formatBytes(bytesDone)} of ${formatBytes(bytesTotal)}`;
        return this.#progress((elapsed) => `${text}, ${elapsed}`);
      }
      case 'progress': {
        const { clock, values } = event;
        if (json) this.#json({ event: 'clock', clock, ...values });
        const text = formatProgress(event, { model: this.#model, verbose });
        return this.#progress((elapsed) => `${text}, ${elapsed}`);
      }
      case 'schedule': {
        const { kind, ...phase } = event;
        return json ? this.#json({ event: kind, ...phase }) : undefined;
      }
      case 'facts':
        if (event.transient && !verbose && !details) return this.#showTransient(event.text);
        this.#endStage();
        return quiet ? undefined : this.#writeAbove(`${printableLines(event.text)}\n`);
      case 'resize':
      case 'rebalance': {
        const { kind, text, ...move } = event;
        if (json) this.#json({ event: kind, ...move });
        return this.show({ kind: 'facts', text }, from);
      }
      case 'restart':
        if (json) this.#json({ event: event.kind, ...createRestartFields(event) });
        return this.show({ kind: 'warning', text: event.text }, from);
      case 'warning': {
        const text = printableLines(event.text);
        return this.#writeAbove(
          `${from}perpetuum: ${this.#colorize('yellow', 'warning')}: ${text}\n`,
        );
      }
      case 'log':
        return this.#writeAbove(
          `${event.line.replace(/^/gm, () => from + formatThreadPrefix(event))}\n`,
        );
      case 'status':
        return this.#block && this.#requestRedraw();
      case 'listening':
      case 'profile':
      case 'saved':
      case 'finished':
        return;
      case 'output':
        return this.#out(this.#screen.outTerminal ? escapeForTerminal(event.text) : event.text);
    }
  }

  /** True if progress is rewritten in place. */
  get isLive(): boolean {
    return this.#screen.terminal && !this.#view.quiet;
  }

  /** Counts progress in the unit of this job's model: rounds, trees, epochs or iterations. */
  setTraining({ model, checkpoint }: Pick<TrainJob, 'model' | 'checkpoint'>): void {
    this.#model = model;
    this.#checkpoint = checkpoint?.directory;
  }

  /** Shows `block` at the bottom of the terminal from now on, until there is a result. */
  follow(block: Block): void {
    this.#block = block;
  }

  /** Clears the progress until there is something new, or until the next tick. */
  clear(): void {
    if (this.#screen.terminal) this.#screen.err(this.#statusLines.end());
  }

  /** Prints a message of the command line itself. */
  note(text: string): void {
    if (!this.#view.quiet) this.#writeAbove(`${printableLines(text)}\n`);
  }

  /** Prints an additional result, such as a profile. Like the job's own result, it is not hidden by --quiet. */
  print(text: string, event: object): void {
    if (this.#view.json) this.#json(event);
    else this.#screen.out(`\n${printableLines(text)}`);
  }

  /** Prints output of the host process itself, unchanged. */
  passThrough(text: string): void {
    this.#writeAbove(text);
  }

  /** Called about every second: the elapsed time advances even if nothing happens. */
  tick(): void {
    if (this.#dirty || this.#screen.terminal) this.#draw();
  }

  result(done: JobDone, job: Job): void {
    this.#end();
    const { rowCounts } = done.command === 'train' ? done.result : done;
    if (rowCounts && rowCounts.used < rowCounts.read) this.note(formatRowCounts(rowCounts));
    if (this.#view.json) for (const line of formatResultJson(done)) this.#out(line);
    else {
      const { details, quiet } = this.#view;
      const { program } = this.#screen;
      const style = { width: Math.min(this.#screen.columns(), widthMax), details, quiet, program };
      this.#screen.out(printableLines(formatResult(done, job, style)));
    }
    if (done.command === 'predict' && done.out !== null) {
      this.note(`${done.rows - (done.invalidRows?.count ?? 0)} predictions written to ${done.out}`);
    }
    if (done.command === 'predict' && done.invalidRows) {
      this.remark({ code: 'ERR_DATA', message: describeInvalidRows(done.invalidRows, done.rows) });
    }
    if (done.command === 'recommend' && done.out !== null) {
      this.note(`recommendations written to ${done.out}`);
    }
  }

  /** Prints why a run ends with a nonzero exit code, even though it has a result. */
  remark(fault: Fault, from = ''): void {
    this.#end();
    const { verbose } = this.#view;
    const { color } = this.#screen;
    const text = formatFailure(fault, { verbose, color, ...lineWidth(this.#screen, from) });
    this.#writeAbove(text.replace(/^(?=.)/gm, () => from));
  }

  failure(fault: Fault, exitCode: number, from = ''): void {
    this.remark(addResumeHint(fault, this.#checkpoint), from);
    const { json } = this.#view;
    if (json) this.#screen.out(formatFailureJson(fault, exitCode));
  }

  #json(line: object): void {
    this.#out(formatJsonLine(line));
  }

  /** If both streams go to one terminal, results are printed above the progress, too. */
  #out(text: string): void {
    const { terminal, outTerminal, out, err } = this.#screen;
    if (!terminal || outTerminal !== true) return out(text);
    err(this.#statusLines.end());
    out(text);
    if (text.endsWith('\n')) this.#draw();
  }

  #colorize(color: Color, text: string): string {
    return this.#screen.color ? `${colorCodes[color]}${text}\x1b[0m` : text;
  }

  #progress(line: (elapsed: string) => string): void {
    this.#line = line;
    this.#requestRedraw();
  }

  #showTransient(text: string): void {
    this.#transient = printable(text);
    this.#progress(() => printable(text));
  }

  /** Redraws the progress, throttled. */
  #requestRedraw(): void {
    this.#dirty = true;
    const every = this.#screen.terminal ? rewriteEveryMs : lineEveryMs;
    if (this.#screen.nowMs() - this.#drawnAtMs >= every) this.#draw();
  }

  #draw(): void {
    const lines = this.#lines();
    if (lines.length === 0) return;
    this.#dirty = false;
    this.#drawnAtMs = this.#screen.nowMs();
    this.#screen.err(this.#screen.terminal ? this.#statusLines.draw(lines) : `${lines[0]}\n`);
  }

  /** The progress lines to show at the bottom of the terminal. */
  #lines(): readonly string[] {
    if (this.#view.quiet) return [];
    const seconds = (this.#screen.nowMs() - this.#startMs) / 1000;
    const width = Math.max(1, this.#screen.columns() - 1);
    const { color, terminal } = this.#screen;
    if (this.#block !== undefined) {
      const note = this.#transient === undefined ? [] : [this.#transient.slice(0, width)];
      return [...this.#block.lines({ width, color, seconds }), ...note];
    }
    const line = this.#line?.(formatSeconds(seconds));
    if (line === undefined) return [];
    return [terminal ? line.slice(0, width) : line];
  }

  /** Ends a stage of the job. A pipe gets the stage's last progress line. */
  #endStage(): void {
    if (!this.#screen.terminal && this.#dirty) this.#draw();
    this.#line = undefined;
    this.#transient = undefined;
    this.#dirty = false;
  }

  #end(): void {
    this.#endStage();
    this.#block = undefined;
    this.clear();
  }

  /** Writes `text` above the progress, which is drawn again below it. */
  #writeAbove(text: string): void {
    const { terminal, err } = this.#screen;
    err(terminal ? this.#statusLines.writeAbove(text, this.#lines()) : text);
  }
}
