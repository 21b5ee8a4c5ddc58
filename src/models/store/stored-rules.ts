// The rules with which a model declares its saved facts and tensors. stored.ts implements them.

/** Every rule throws ERR_CHECKPOINT if it is violated. */
export type StateRules = {
  check(holds: boolean, rule: string): void;
  /** A fact that is a finite number. */
  number(name: string): number;
  /** A fact that is an integer ≥ `min`. */
  count(name: string, min: number): number;
  flag(name: string): boolean;
  /** Returns a fact unchecked, so that the model can check it itself; undefined if it is missing. */
  fact(name: string): unknown;
  /** A fact that is one of `choices`. */
  choice(name: string, choices: readonly string[]): void;
  /** Facts that are lists. */
  texts(name: string): readonly string[];
  numbers(name: string): readonly number[];
  /** A tensor of finite numbers. */
  floats(name: string, shape: readonly number[]): void;
  /** A tensor of integers in [min, end). */
  integers(name: string, length: number, range: readonly [least: number, end: number]): void;
  /** Returns a tensor of integers with its values unchecked, so that the model can check them itself. */
  cells(name: string, shape: readonly number[]): Int32Array;
  /** Offsets at which `count` lists begin in other tensors, ascending from 0. Returns the total length of the lists. */
  starts(name: string, count: number): number;
  /** Length of a tensor; 0 when it is missing. */
  length(name: string): number;
};
