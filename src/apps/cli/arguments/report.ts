// perpetuum report: measures the claims of the papers on this machine, and writes a page of figures.
import { limits } from '../../../base/limits.ts';
import { figureNames, type FigureName } from '../../../tools/report/figure.ts';
import {
  defineCommand,
  secondsToMs,
  requireNoArguments,
  createStandaloneRequest,
} from './command.ts';
import { flag, text } from './option.ts';
import { deadline } from './train-options.ts';
import { usageError } from './values.ts';

export type ReportRequest = {
  /** File of the page. */
  readonly out: string;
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
      `--only takes names of figures, got "${word}"`,
      `there are ${figureNames.join(', ')}`,
    );
  });
}

export const report = defineCommand({
  name: 'report',
  summary: 'measures here what the papers claim, and draws it',
  usage: ['report [options]'],
  about: [
    'Trains on the data that comes with the package, on this machine and on simulated hosts, and writes ' +
      'a page of figures. Each says what was found, also where that is not what is claimed, and has its ' +
      'command. Use an idle machine: some figures are of real time.',
  ],
  options: {
    out: text('FILE', 'the page', { defaultText: 'report.html' }),
    quick: flag('fewer seeds and shorter runs: two minutes, where all takes up to ten'),
    only: text('NAME,…', `some of the figures: ${figureNames.join(', ')}`),
    data: text('FILE', 'the numbers that are drawn, .csv or .json'),
    deadline: { ...deadline, defaultText: String(limits.reportMs / 1000) },
  },
  read(parsed) {
    const { words, context, given, options } = parsed;
    requireNoArguments(parsed, `write ${context} --out ${words[0]}`);
    const { out = 'report.html', data, quick, only } = options;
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
