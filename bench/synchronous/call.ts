// A synchronous call of the library, with its inputs and the peer's counterpart.
import { createPrng, drawNormal } from '../../src/base/prng.ts';
import { smoke } from '../bench.ts';
import type { Library } from '../quality/library.ts';

export type Input = readonly (number | string)[] | readonly (readonly number[] | Float32Array)[];
export type Inputs = Readonly<Record<string, Input>>;

/** Python code. The inputs are NumPy arrays of the same names, and `row` is the first row of `X` as a matrix. */
export type PeerCode = { readonly setup?: string; readonly statement: string };

type Timed = () => unknown;

export type Call<Name extends string = string> = {
  /** An export, or `Class.method`. */
  readonly name: Name;
  /** The variant, and ten times its usual size. */
  readonly size: string;
  /** Undefined if the peers have no such call. */
  readonly peer: PeerCode | undefined;
  prepare(library: Library, folder: string): Promise<{ inputs: Inputs; run: Timed }>;
};

/** Returns a function that defines calls on inputs of one size. */
export const withInputs =
  <Own extends Inputs>(size: string, createInputs: () => Own) =>
  <Name extends string>(
    name: Name | readonly [name: Name, variant: string],
    prepare: (library: Library, inputs: Own, folder: string) => Timed | Promise<Timed>,
    peer?: string | PeerCode,
  ): Call<Name> => ({
    name: typeof name === 'string' ? name : name[0],
    size: typeof name === 'string' ? size : `${name[1]}; ${size}`,
    peer: typeof peer === 'string' ? { statement: peer } : peer,
    async prepare(library, folder) {
      const inputs = createInputs();
      return { inputs, run: await prepare(library, inputs, folder) };
    },
  });

/** A count, which a smoke run limits. */
export const scale = (count: number, smokeCount = 200): number =>
  smoke ? Math.min(count, smokeCount) : count;

const prng = createPrng(1);
export const uniform = (): number => prng.uniform();
export const normal = (): number => drawNormal(prng);

export function createList<T>(length: number, create: (i: number) => T): T[] {
  const list: T[] = [];
  for (let i = 0; i < scale(length); i++) list.push(create(i));
  return list;
}

/** Ten overlapping clusters, with a class and a number to predict. */
export function createTable(rows: number, columns: number) {
  const clusters = createList(rows, (i) => i % 10);
  const X = clusters.map((k) => createList(columns, (j) => normal() + 3 * Number(j % 10 === k)));
  const target = X.map(([a = 0, b = 0]) => a + b + a * b + normal());
  return { X, clusters, target, y: target.map((value) => Number(value > 0.5)) };
}
