// Creates data for a user's kernel from the description of its arguments.
import type { Region } from '../../../engine/wasm/facts.ts';
import type { Lab } from '../kernel-lab.ts';
import { amountOf, type Argument, type Element } from './notes.ts';

export type ArrayRegion = Region & { readonly element: Element };

export type Inputs = {
  readonly values: readonly number[];
  readonly regions: readonly ArrayRegion[];
};

const widths: Readonly<Record<Element, number>> = { f32: 4, f64: 8, i32: 4, u16: 2, u8: 1 };

/** Evaluates the scalar arguments. Each may refer to earlier ones. */
export function numbersOf(args: readonly Argument[], size: number): ReadonlyMap<string, number> {
  const numbers = new Map<string, number>();
  for (const arg of args) {
    if (arg.kind === 'size') numbers.set(arg.name, size);
  }
  for (const arg of args) {
    if (arg.kind === 'number') numbers.set(arg.name, amountOf(arg.value, numbers));
  }
  return numbers;
}

type Sized = Extract<Argument, { kind: 'array' }> & { readonly count: number };

function sizedArrays(args: readonly Argument[], numbers: ReadonlyMap<string, number>): Sized[] {
  return args.flatMap((arg) =>
    arg.kind === 'array' ? [{ ...arg, count: Math.floor(amountOf(arg.length, numbers)) }] : [],
  );
}

function bytesAt(args: readonly Argument[], size: number): number {
  const arrays = sizedArrays(args, numbersOf(args, size));
  return arrays.reduce((sum, { count, element }) => sum + count * widths[element], 0);
}

/** The largest size for which the arrays fit into `bytes` bytes together; undefined if all sizes are fixed. */
export function sizeFor(args: readonly Argument[], bytes: number): number | undefined {
  if (!args.some(({ kind }) => kind === 'size')) return undefined;
  if (bytesAt(args, 2000) === bytesAt(args, 1000)) return 1000;
  // Binary search over multiples of 8, because array lengths may be quadratic in the size.
  let [fits, tooMany] = [1, 2 ** 27];
  while (tooMany - fits > 1) {
    const middle = (fits + tooMany) >> 1;
    if (bytesAt(args, 8 * middle) <= bytes) fits = middle;
    else tooMany = middle;
  }
  return 8 * fits;
}

/** Factor by which the data grows when the size goes from `from` to `to`. Arrays of fixed length do not count. */
export function growthOf(args: readonly Argument[], from: number, to: number): number {
  const fixed = bytesAt(args, 0);
  const before = bytesAt(args, from) - fixed;
  return before > 0 ? (bytesAt(args, to) - fixed) / before : to / from;
}

function fill(
  lab: Lab,
  { element, count, below, step }: Sized,
  numbers: ReadonlyMap<string, number>,
) {
  const bound = below === undefined ? undefined : Math.max(1, amountOf(below, numbers));
  const each = step === undefined ? undefined : amountOf(step, numbers);
  const whole = (i: number) => (each === undefined ? lab.below(bound ?? 2) : i * each);
  switch (element) {
    case 'f32':
      return lab.floats(count);
    case 'f64':
      return lab.doubles(count);
    case 'i32':
      return lab.integers(count, whole);
    case 'u16':
      return lab.halves(count, () => lab.below(bound ?? 2));
    case 'u8':
      return lab.bytes(count, () => lab.below(bound ?? 256));
  }
}

/** Allocates the arrays, and returns the arguments of a call. */
export function inputsOf(lab: Lab, args: readonly Argument[], size: number): Inputs {
  const numbers = numbersOf(args, size);
  const places = new Map(
    sizedArrays(args, numbers).map((array): [string, ArrayRegion] => {
      const bytes = array.count * widths[array.element];
      const { name, element } = array;
      return [name, { name, element, at: fill(lab, array, numbers), bytes }];
    }),
  );
  const values = args.map(({ name }) => places.get(name)?.at ?? numbers.get(name)!);
  return { values, regions: [...places.values()] };
}
