// A job makes public calls on data of a given size along one axis. The benchmark runs it at two sizes.
import type { Library } from '../quality/library.ts';

export type Context = {
  readonly P: Library;
  readonly size: number;
  readonly folder: string;
  /** Measures a call, which may be repeated. Undefined if the library refuses it. */
  readonly time: <T>(name: string, call: () => T | Promise<T>) => Promise<T | undefined>;
  /** Likewise, after a first call that may build an index. Its time must not grow with a vocabulary. */
  readonly timeRow: (name: string, call: () => unknown) => Promise<void>;
};

export type Job = {
  readonly subject: string;
  readonly axis: string;
  /** The usual size. */
  readonly size: number;
  run(context: Context): Promise<unknown>;
};

/** The costs of a call. Memory is the rise of the resident set. */
export type Cost = { readonly ms: number; readonly MiB: number; readonly isRowCall?: true };

/** The cost of each call, or the message of its refusal. */
export type Costs = Record<string, Cost | string>;
