// perpetuum report: measures the claims of the papers on this machine, and writes a page of figures.
import { limits } from '../../../base/limits.ts';
import { figureNames, type FigureName } from '../../../tools/report/figure.ts';
import { text } from '../../../models/core/options/options.ts';
import {
  defineCommand,
  secondsToMs,
  requireNoArguments,
  createStandaloneRequest,
} from './command.ts';
import { switchFlag } from '../../../jobs/options/option.ts';
import { deadline } from './train-options.ts';
import { usageError } from './values.ts';

export type ReportRequest = {
  /** File of the page; undefined if the user has not named it. */
  readonly out: string | undefined;
  /** File for the numbers; undefined: none is written. */
  readonly data: string | undefined;
  readonly quick: boolean;
  readonly only: readonly FigureName[];
  readonly deadlineMs: number | undefined;
  readonly quiet: boolean;
};

/** The figures that are asked for. @throws ERR_CONFIG */
function parseFigureNames(only: string | undefined): readonly FigureName[] {
  if (only === undefined) return figureNames;
  return only.split(',').map((word) => {
    const name = figureNames.find((known) => known === word.trim());
    if (name !== undefined) return name;
    throw usageError(
      `--only takes figure names, got "${word}"`,
      `available figures: ${figureNames.join(', ')}`,
    );
  });
}

export const report = defineCommand({
  name: 'report',
  summary: "reproduces the papers' results on this machine",
  usage: ['report [options]'],
  about: [
    'Trains on the bundled data, on this machine and on simulated hosts, and writes an HTML ' +
      'report. Each figure gives its command and its result, whether or not that matches the ' +
      'paper. Use an idle machine: some figures measure wall time.',
  ],
  options: {
    out: text('output HTML file', { placeholder: 'FILE', defaultText: 'report.html' }),
    quick: switchFlag('fewer seeds and shorter runs: two minutes instead of up to ten'),
    only: text(`only these figures: ${figureNames.join(', ')}`, { placeholder: 'NAME,…' }),
    data: text('also write the plotted data, as .csv or .json', { placeholder: 'FILE' }),
    deadline: { ...deadline, defaultText: String(limits.reportMs / 1000) },
  },
  read(parsed) {
    const { words, context, given, options } = parsed;
    requireNoArguments(parsed, `write ${context} --out ${words[0]}`);
    const { out, data, quick, only } = options;
    if (data !== undefined && !/\.(csv|json)$/.test(data)) {
      throw usageError(
        `--data must end in .csv or .json, got "${data}"`,
        `write --data ${data}.csv`,
      );
    }
    const quiet = given['quiet'] === true;
    const deadlineMs = secondsToMs(options.deadline);
    const request: ReportRequest = {
      out,
      data,
      quick,
      only: parseFigureNames(only),
      quiet,
      deadlineMs,
    };
    return createStandaloneRequest(
      request,
      async () => (await import('../commands/report.ts')).runReport,
    );
  },
});
