// Search spaces, and the candidates that a search takes from them: all combinations, or seeded random draws.
import { configError, SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { upTo } from '../../base/lists.ts';
import { createPrng, type Prng } from '../../base/prng.ts';
import type { OptionSpec } from '../core/options/options.ts';

/** An interval from which a search draws values. Both bounds are included. */
export type SearchRange = {
  /** The lower bound. */
  readonly min: number;
  /** The upper bound. */
  readonly max: number;
  /** Draws uniformly on a logarithmic scale, as suits learning rates and penalties. Default: false. */
  readonly log?: boolean;
  /** Draws only integers. Default: true for options that take integers. */
  readonly integer?: boolean;
};

type Dimension<Value> = readonly Value[] | SearchRange;

/** The values to try, by the names of their options. */
export type Space<Value = unknown> = Readonly<Record<string, Dimension<Value>>>;

/** One value for each option of a space. */
export type Candidate<Value = unknown> = Readonly<Record<string, Value | number>>;

export const searchMethods = ['grid', 'random', 'halving'] as const;

/** `grid`: all combinations. `random`: random draws. `halving`: successive halving over the folds. */
export type SearchMethod = (typeof searchMethods)[number];

export type Sampling = {
  readonly method: SearchMethod;
  /** Number of candidates to draw. */
  readonly trials?: number | undefined;
  readonly budgetSeconds?: number | undefined;
  readonly randomState: number;
  /** The name that selects an option's random stream. Default: its own. */
  readonly toStreamName?: (option: string) => string;
};

/** Default number of random candidates. A random search with a time budget draws more, and lets the time end it. */
export const defaultTrials = { fixed: 20, timed: 1000 };
/** Draws per candidate after which a small space counts as exhausted. */
const drawsMax = 50;

export const isRange = (dimension: Dimension<unknown>): dimension is SearchRange =>
  !(Symbol.iterator in dimension);

/** The method of a search that names none: a grid, unless there is a range or a number of trials. */
export const chooseMethod = (space: Space, trials: number | undefined): SearchMethod =>
  trials !== undefined || Object.values(space).some(isRange) ? 'random' : 'grid';

/** @throws ERR_CONFIG for an empty list or an invalid range */
function checkDimension(name: string, dimension: Dimension<unknown>): void {
  if (typeof dimension !== 'object' || dimension === null) {
    throw configError(`${name} must be a list of values, or a range with min and max`, dimension);
  }
  if (!isRange(dimension)) {
    if (dimension.length > 0) return;
    throw configError(
      'every hyperparameter in the grid must have at least one value',
      `none for ${name}`,
    );
  }
  const { min, max, log, integer } = dimension;
  const found = `${min} to ${max}`;
  if (!(Number.isFinite(min) && Number.isFinite(max) && min < max)) {
    throw configError(`the range of ${name} must have a finite min below its max`, found);
  }
  if (log === true && min <= 0) {
    throw configError(`the logarithmic range of ${name} must begin above 0`, found);
  }
  if (integer === true && !(Number.isInteger(min) && Number.isInteger(max))) {
    throw configError(`the integer range of ${name} must have integer bounds`, found);
  }
}

/** Checks a space, and makes the ranges of integer options draw integers. @throws ERR_CONFIG */
export function resolveSpace<Value>(
  space: Space<Value>,
  findOption: (name: string) => Pick<OptionSpec, 'type'> | undefined,
): Space<Value> {
  const resolved = Object.entries(space).map(([name, dimension]): [string, Dimension<Value>] => {
    checkDimension(name, dimension);
    if (!isRange(dimension)) return [name, Array.from(dimension)];
    // Some integer options also take a fraction, such as the explained variance in place of a number of components.
    const isWhole = Number.isInteger(dimension.min) && Number.isInteger(dimension.max);
    const { integer = isWhole && findOption(name)?.type === 'integer' } = dimension;
    return [name, { ...dimension, integer }];
  });
  return Object.fromEntries(resolved);
}

const countCombinations = (space: Space): number =>
  Object.values(space).reduce(
    (count, values) => count * (isRange(values) ? Infinity : values.length),
    1,
  );

/** All combinations; the last option varies fastest. @throws ERR_CONFIG for a range, or too many combinations */
function listCombinations<Value>(space: Space<Value>): Candidate<Value>[] {
  const [range] = Object.entries(space).find(([, values]) => isRange(values)) ?? [];
  if (range !== undefined) {
    const rule = `a grid search needs a list of values for ${range}, got a range`;
    throw new SystemError('ERR_CONFIG', `${rule}\nlist the values, or use a random search`);
  }
  const count = countCombinations(space);
  if (count > limits.searchCandidatesMax) {
    const rule = `a grid may have at most ${limits.searchCandidatesMax} combinations, got ${count}`;
    throw new SystemError('ERR_CONFIG', `${rule}\nuse fewer values, or a random search`);
  }
  return Object.entries(space).reduce<Candidate<Value>[]>(
    (candidates, [name, values]) =>
      candidates.flatMap((others) =>
        (values as readonly Value[]).map((value) => ({ ...others, [name]: value })),
      ),
    [{}],
  );
}

function drawFromRange({ min, max, log, integer }: SearchRange, prng: Prng): number {
  const end = integer === true ? max + 1 : max;
  const share = prng.uniform();
  const value = log === true ? min * (end / min) ** share : min + (end - min) * share;
  if (integer === true) return Math.min(max, Math.floor(value));
  // Short numbers can be typed again. Narrow ranges need more than three digits.
  const digits = 3 + Math.max(0, Math.ceil(Math.log10(Math.abs(value) / (max - min))));
  return Math.min(max, Math.max(min, Number(value.toPrecision(Math.min(17, digits)))));
}

/** Draws up to `count` distinct candidates. The draws do not depend on the order of the options. */
function drawCandidates<Value>(
  space: Space<Value>,
  count: number,
  { randomState, toStreamName = String }: Sampling,
) {
  const names = Object.keys(space);
  const sorted = names.map(toStreamName).sort();
  const streams = names.map((name) => createPrng(randomState, sorted.indexOf(toStreamName(name))));
  const distinct = new Map<string, Candidate<Value>>();
  for (let draw = 0; distinct.size < count && draw < drawsMax * count; draw++) {
    const numbers = names.map((name, i) => {
      const values = space[name]!;
      return isRange(values)
        ? drawFromRange(values, streams[i]!)
        : streams[i]!.below(values.length);
    });
    const entries = names.map((name, i) => {
      const values = space[name]!;
      return [name, isRange(values) ? numbers[i]! : values[numbers[i]!]!] as const;
    });
    distinct.set(numbers.join(), Object.fromEntries(entries));
  }
  return [...distinct.values()];
}

const isExhaustive = (space: Space, { method, trials }: Sampling): boolean =>
  method === 'grid' ||
  (method === 'halving' && trials === undefined && countCombinations(space) < Infinity);

const countDraws = ({ method, trials, budgetSeconds }: Sampling): number =>
  trials ??
  (method === 'random' && budgetSeconds !== undefined ? defaultTrials.timed : defaultTrials.fixed);

/** The candidates of a search, in the order in which it tries them. @throws ERR_CONFIG */
export function listSearchCandidates<Value>(
  space: Space<Value>,
  sampling: Sampling,
): Candidate<Value>[] {
  const { trials } = sampling;
  const { searchCandidatesMax: max } = limits;
  if (trials !== undefined && !(Number.isInteger(trials) && trials >= 1 && trials <= max)) {
    throw configError(`the number of trials must be an integer from 1 to ${max}`, trials);
  }
  if (isExhaustive(space, sampling)) return listCombinations(space);
  return drawCandidates(space, Math.min(countDraws(sampling), countCombinations(space)), sampling);
}

/**
 * The candidates of several spaces, and a space that has all their values. Grids follow each other; draws take turns
 * until there are enough. @throws ERR_CONFIG
 */
export function listUnionCandidates(
  spaces: readonly Space[],
  sampling: Sampling,
): { candidates: Candidate[]; space: Space } {
  const lists = spaces.map((space) => listSearchCandidates(space, sampling));
  if (lists.length <= 1) return { candidates: lists[0] ?? [{}], space: spaces[0] ?? {} };
  const candidates = spaces.every((space) => isExhaustive(space, sampling))
    ? lists.flat()
    : upTo(countDraws(sampling))
        .flatMap((turn) => lists.flatMap((list) => list.slice(turn, turn + 1)))
        .slice(0, countDraws(sampling));
  const names = spaces.flatMap((space) => Object.keys(space));
  return {
    candidates,
    space: Object.fromEntries(
      names.map((name) => [name, candidates.map((params) => params[name])]),
    ),
  };
}
