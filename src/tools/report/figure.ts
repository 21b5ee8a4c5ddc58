// A figure of the report: its claim, the runs that decide it, and their drawing.
import type { Results, Run } from './run.ts';

/** Settings that determine how much the report runs, and where its inputs are. */
export type ReportSettings = {
  readonly quick: boolean;
  readonly seeds: readonly number[];
  /** Number of threads that are useful on this machine. */
  readonly threads: number;
  /** The path of a data set of the package. */
  data(name: string): string;
  /** The path of an example program of the package. */
  program(name: string): string;
};

/** Names of all figures, in the order of the page. */
export const figureNames = [
  'map',
  'time',
  'clocks',
  'staleness',
  'hosts',
  'schedules',
  'topics',
  'threads',
  'real',
  'kills',
] as const;
export type FigureName = (typeof figureNames)[number];

/** Colour and dash of a series, the same in all charts of a figure. */
export type SeriesStyle = 0 | 1 | 2 | 3 | 4;

/** A number in a chart: `x` and `y` are in the units of its axes. */
export type Datum = {
  readonly chart: string;
  readonly series: string;
  readonly seed?: number;
  readonly x: number | string;
  readonly y: number;
};

/** A series, as the legend shows it. */
type Key = { readonly name: string; readonly look: SeriesStyle; readonly mark: 'line' | 'bar' };

export type Chart = {
  readonly svg: string;
  readonly keys: readonly Key[];
  readonly data: readonly Datum[];
};

export type Drawing = {
  /** A short sentence computed from the data, without its full stop. */
  readonly finding: string;
  /** Supporting text: the spread over seeds, and the values that were compared. */
  readonly detail: string;
  readonly holds: boolean;
  readonly charts: readonly Chart[];
};

export type Figure = {
  readonly id: FigureName;
  readonly claim: string;
  /** Condition for the verdict "shown": `essp needs at most 0.8 of the time`. */
  readonly rule: string;
  /** What the figure measures: simulated time, time on this machine, or counts. */
  readonly measure: 'virtual time' | 'real time' | 'counts';
  /** A one-line description of the experiment. The page prints the first run's command below it. */
  readonly method: string;
  /** The differences between the commands of its runs. */
  readonly varied: string;
  readonly runs: readonly Run[];
  /** @throws the reason why a run has no result */
  draw(results: Results): Drawing;
};

/** Splits a command line at spaces. Not for paths, which may contain spaces. */
export const splitArgs = (text: string): readonly string[] => text.split(' ');

/** `1 to 5`, `1 and 2`, `1`. */
export function seedsText(seeds: readonly number[]): string {
  const [first = 1, last = first] = [seeds[0], seeds.at(-1)];
  if (seeds.length < 3) return seeds.join(' and ');
  return `${first} to ${last}`;
}
