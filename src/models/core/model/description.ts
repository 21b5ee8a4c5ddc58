// What help, messages and the manual say about a model. It is plain data, which the catalogue has without the model's code.
import type { Option } from '../options/options.ts';
import type { Traits } from '../../traits/traits.ts';
import type { Message } from '../../../base/message.ts';

/** Purpose of a model: to predict a column, to find patterns, or to learn from non-tabular data. */
export type Purpose = 'column' | 'patterns' | 'media';

/** A command that is suggested after a training: its name, what follows the model's folder, and what it is for. */
export type NextStep = readonly [command: string, rest: string, why: string];

export type Description = {
  /** The text in `perpetuum models`: what the model is for, and the usual name of its method. */
  readonly summary: string;
  /** The objective, with an explanation of its symbols in the lines below; absent if it has no closed formula. */
  readonly formula?: string;
  /** Absent for users' programs. */
  readonly purpose?: Purpose;
  /** The most common options, in order; help shows the others only with --help all. */
  readonly everyday?: readonly string[];
  /** Default number of passes in help: a number, or a text with the number for each solver. */
  readonly defaultMaxIter: number | string;
  /** Meaning of --tol, and its default; absent if the model ignores the option. */
  readonly tol?: Option<number>;
  readonly traits?: Traits;
  /** Its names in other libraries, for the advice on an unknown model. */
  readonly otherNames?: readonly string[];
  /** What precedes `Regressor` in the name of its class. */
  readonly classPrefix?: string;
  /** Default: `explain` and `predict`. */
  readonly nextSteps?: readonly NextStep[];
  /** Why it has no --sample-weight, and what to do instead. */
  readonly noWeights?: Message;
};
