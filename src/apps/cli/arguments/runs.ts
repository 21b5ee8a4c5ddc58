// Commands that inspect trainings: status and why read this machine's list of runs; view, diff and rerun read logs.
import { isPattern } from '../../../data/data-files.ts';
import { text } from '../../../models/core/options/options.ts';
import {
  defineCommand,
  secondsToMs,
  requireNoArguments,
  requireOneArgument,
  createStandaloneRequest,
  parseOutputFlags,
} from './command.ts';
import { switchFlag } from '../../../jobs/options/option.ts';
import type { OutputFlags } from './request.ts';
import { deadline, json, log, out, port, programs } from './train-options.ts';
import { usageError } from './values.ts';

const runText = 'RUN is a log folder written by perpetuum train --log RUN.';

export type ViewRequest = {
  readonly directories: readonly string[];
  /** File for the page; undefined: it is served. */
  readonly out: string | undefined;
  readonly port: number | undefined;
  readonly quiet: boolean;
};

export type RerunRequest = {
  readonly directory: string;
  /** The code that the user names. A log's own modules and commands never run. */
  readonly programs: readonly string[];
  readonly ssh: string | undefined;
  /** Folders for the model and for a log of this run. */
  readonly out: string | undefined;
  readonly log: string | undefined;
  readonly view: OutputFlags;
  readonly deadlineMs: number | undefined;
};

export const status = defineCommand({
  name: 'status',
  summary: 'lists the training runs on this machine',
  usage: ['status [options]'],
  about: [
    'Lists your active and recently finished training runs on this machine. Runs shorter ' +
      'than a second are omitted.',
  ],
  examples: ['status', 'status --json'],
  options: { json: switchFlag('print the runs as one JSON line') },
  read(parsed) {
    requireNoArguments(parsed);
    return createStandaloneRequest(
      parsed.options,
      async () => (await import('../commands/status.ts')).runStatus,
    );
  },
});

export const why = defineCommand({
  name: 'why',
  summary: "shows a run's bottleneck",
  usage: ['why [RUN] [options]'],
  about: [
    'RUN is a number from perpetuum status; the default is the latest run. Shows its ' +
      'progress, its bottleneck and which workers wait for which, either now or at its end.',
  ],
  examples: ['why', 'why 4711'],
  options: { json: switchFlag('print the run as one JSON line') },
  read({ words, options, context }) {
    const [run] = words;
    if (words.length > 1) {
      const rule = `${context} takes one run, got ${words.length}`;
      throw usageError(rule, 'perpetuum status lists them');
    }
    return createStandaloneRequest(
      { run, ...options },
      async () => (await import('../commands/status.ts')).runWhy,
    );
  },
});

export const view = defineCommand({
  name: 'view',
  summary: 'opens the dashboard for finished runs',
  usage: ['view RUN… [options]'],
  about: [
    `${runText} Several runs are plotted together. The dashboard is served locally until ` +
      'Ctrl-C, or written to a file with --out.',
  ],
  examples: [
    'train mlr a9a.gz --solver sgd --log runs/a',
    'view runs/a',
    'view runs/* --out compared.html',
  ],
  options: {
    out: text('write the dashboard to an HTML file instead of serving it', { placeholder: 'FILE' }),
    port,
  },
  read({ words: directories, options, given, context }) {
    if (directories.length === 0) {
      const next = 'RUN is a log folder written by perpetuum train --log';
      throw usageError(`${context} needs at least one RUN`, next);
    }
    const request: ViewRequest = { directories, ...options, quiet: given['quiet'] === true };
    return createStandaloneRequest(
      request,
      async () => (await import('../commands/view.ts')).runView,
    );
  },
});

/** @throws ERR_CONFIG */
export function requireTwoRuns({ length }: readonly string[]): void {
  const next = 'pass two log folders from perpetuum train --log; perpetuum view compares more';
  if (length !== 2) throw usageError(`perpetuum diff needs two runs, got ${length}`, next);
}

export const diff = defineCommand({
  name: 'diff',
  summary: 'compares two runs',
  usage: ['diff RUN RUN [options]'],
  about: [
    `${runText} Lists the differences in configuration (options, data, versions, machines), ` +
      "then the results and each run's time to the objective that both reached.",
  ],
  examples: ['diff runs/a runs/b'],
  options: { json: switchFlag('print the differences as one JSON line') },
  read({ words: directories, options }) {
    if (!directories.some(isPattern)) requireTwoRuns(directories);
    return createStandaloneRequest(
      { directories, ...options },
      async () => (await import('../commands/diff.ts')).runDiff,
    );
  },
});

export const rerun = defineCommand({
  name: 'rerun',
  summary: 'reproduces a training run from its log',
  usage: ['rerun RUN [options]'],
  about: [
    `${runText} Reports changes in the data or version, and whether the new model is ` +
      'identical. The original run is left untouched.',
  ],
  examples: ['rerun runs/a'],
  options: {
    out,
    program: programs,
    ssh: text('the ssh command, if the run had its own', { placeholder: 'COMMAND' }),
    deadline,
    json,
    log,
  },
  read(parsed) {
    const directory = requireOneArgument(
      parsed,
      'run',
      'pass a log folder written by perpetuum train --log',
    );
    const { out: folder, log: logDirectory, deadline: seconds } = parsed.options;
    const request: RerunRequest = {
      directory,
      programs: parsed.options.program,
      ssh: parsed.options.ssh,
      out: folder,
      log: logDirectory,
      view: parseOutputFlags(parsed.given),
      deadlineMs: secondsToMs(seconds),
    };
    return createStandaloneRequest(
      request,
      async () => (await import('../commands/rerun.ts')).runRerun,
    );
  },
});
