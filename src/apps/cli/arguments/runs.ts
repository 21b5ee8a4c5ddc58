// Commands that inspect trainings: status and why read this machine's list of runs; view, diff and rerun read logs.
import {
  defineCommand,
  secondsToMs,
  requireNoArguments,
  requireOneArgument,
  createStandaloneRequest,
  parseOutputFlags,
} from './command.ts';
import { flag, text } from './option.ts';
import type { OutputFlags } from './request.ts';
import { deadline, json, log, out, port } from './train-options.ts';
import { usageError } from './values.ts';

const runText = 'RUN is a folder that perpetuum train --log RUN wrote.';

export type ViewRequest = {
  readonly directories: readonly string[];
  /** File for the page; undefined: it is served. */
  readonly out: string | undefined;
  readonly port: number | undefined;
  readonly quiet: boolean;
};

export type RerunRequest = {
  readonly directory: string;
  /** Folders for the model and for a log of this run. */
  readonly out: string | undefined;
  readonly log: string | undefined;
  readonly view: OutputFlags;
  readonly deadlineMs: number | undefined;
};

export const status = defineCommand({
  name: 'status',
  summary: 'lists the runs of this machine',
  usage: ['status [options]'],
  about: [
    'Lists your trainings on this machine: those that go on, and the last ones that have ended. Runs of ' +
      'less than a second are left out.',
  ],
  examples: ['status', 'status --json'],
  options: { json: flag('the runs as one line of JSON') },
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
  summary: 'says what a run waits for',
  usage: ['why [RUN] [options]'],
  about: [
    'RUN is a number that perpetuum status shows; without it, the latest run. Says how the run goes, what ' +
      'holds it back, and who waits for whom: now, or when it ended.',
  ],
  examples: ['why', 'why 4711'],
  options: { json: flag('the run as one line of JSON') },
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
  summary: 'shows finished runs on a page',
  usage: ['view RUN… [options]'],
  about: [
    `${runText} Several are compared on one axis. The page is there for a browser on this machine ` +
      'until Ctrl-C, or with --out in a file.',
  ],
  examples: [
    'train mlr a9a.gz --solver sgd --log runs/a',
    'view runs/a',
    'view runs/* --out compared.html',
  ],
  options: { out: text('FILE', 'write the page, instead of showing it'), port },
  read({ words: directories, options, given, context }) {
    if (directories.length === 0) {
      const next = 'RUN is a folder that perpetuum train --log wrote';
      throw usageError(`${context} needs one RUN or more`, next);
    }
    const request: ViewRequest = { directories, ...options, quiet: given['quiet'] === true };
    return createStandaloneRequest(
      request,
      async () => (await import('../commands/view.ts')).runView,
    );
  },
});

export const diff = defineCommand({
  name: 'diff',
  summary: 'shows what differs between two runs',
  usage: ['diff RUN RUN [options]'],
  about: [
    `${runText} First comes what the runs were asked for, as far as it differs: options, data, ` +
      'versions, machines. Then what they came to, and how long each took to the objective that both ' +
      'have reached.',
  ],
  examples: ['diff runs/a runs/b'],
  options: { json: flag('the differences as one line of JSON') },
  read({ words: directories, options, context }) {
    if (directories.length !== 2) {
      const next = 'name two folders that perpetuum train --log wrote; perpetuum view takes more';
      throw usageError(`${context} needs two runs, got ${directories.length}`, next);
    }
    return createStandaloneRequest(
      { directories, ...options },
      async () => (await import('../commands/diff.ts')).runDiff,
    );
  },
});

export const rerun = defineCommand({
  name: 'rerun',
  summary: 'repeats a training from its log',
  usage: ['rerun RUN [options]'],
  about: [
    `${runText} Says what has changed since, data or version, and in the end whether the model is ` +
      'the same. Nothing of the first run is replaced.',
  ],
  examples: ['rerun runs/a'],
  options: { out, deadline, json, log },
  read(parsed) {
    const directory = requireOneArgument(
      parsed,
      'run',
      'name the folder that perpetuum train --log wrote',
    );
    const { out: folder, log: logDirectory, deadline: seconds } = parsed.options;
    const request: RerunRequest = {
      directory,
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
