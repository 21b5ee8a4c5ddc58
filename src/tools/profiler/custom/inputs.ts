// Creates data for a user's kernel from the description of its arguments.
import type { Region } from '../../../engine/wasm/trace-analysis.ts';
import type { KernelLab } from '../kernel-lab.ts';
import { evaluateAmount, type KernelArgument, type Element } from './annotations.ts';

export type ArrayRegion = Region & { readonly element: Element };

export type Inputs = {
  readonly values: readonly number[];
  readonly regions: readonly ArrayRegion[];
};

const widths: Readonly<Record<Element, number>> = { f32: 4, f64: 8, i32: 4, u16: 2, u8: 1 };

/** Evaluates the scalar arguments. Each may refer to earlier ones. */
export function evaluateScalars(
  args: readonly KernelArgument[],
  size: number,
): ReadonlyMap<string, number> {
  const numbers = new Map<string, number>();
  for (const arg of args) {
    if (arg.kind === 'size') numbers.set(arg.name, size);
  }
  for (const arg of args) {
    if (arg.kind === 'number') numbers.set(arg.name, evaluateAmount(arg.value, numbers));
  }
  return numbers;
}

type Sized = Extract<KernelArgument, { kind: 'array' }> & { readonly count: number };

function sizedArrays(
  args: readonly KernelArgument[],
  numbers: ReadonlyMap<string, number>,
): Sized[] {
  return args.flatMap((arg) =>
    arg.kind === 'array'
      ? [{ ...arg, count: Math.floor(evaluateAmount(arg.length, numbers)) }]
      : [],
  );
}

function totalBytes(args: readonly KernelArgument[], size: number): number {
  const arrays = sizedArrays(args, evaluateScalars(args, size));
  return arrays.reduce((sum, { count, element }) => sum + count * widths[element], 0);
}

/** The largest size for which the arrays fit into `bytes` bytes together; undefined if all sizes are fixed. */
export function findSize(args: readonly KernelArgument[], bytes: number): number | undefined {
  if (!args.some(({ kind }) => kind === 'size')) return undefined;
  if (totalBytes(args, 2000) === totalBytes(args, 1000)) return 1000;
  // Binary search over multiples of 8, because array lengths may be quadratic in the size.
  let [fits, tooMany] = [1, 2 ** 27];
  while (tooMany - fits > 1) {
    const middle = (fits + tooMany) >> 1;
    if (totalBytes(args, 8 * middle) <= bytes) fits = middle;
    else tooMany = middle;
  }
  return 8 * fits;
}

/** Factor by which the data grows when the size goes from `from` to `to`. Arrays of fixed length do not count. */
export function growthFactor(args: readonly KernelArgument[], from: number, to: number): number {
  const fixed = totalBytes(args, 0);
  const before = totalBytes(args, from) - fixed;
  return before > 0 ? (totalBytes(args, to) - fixed) / before : to / from;
}

function fill(
  lab: KernelLab,
  { element, count, below, step }: Sized,
  numbers: ReadonlyMap<string, number>,
) {
  const bound = below === undefined ? undefined : Math.max(1, evaluateAmount(below, numbers));
  const stride = step === undefined ? undefined : evaluateAmount(step, numbers);
  const nextInteger = (i: number) =>
    stride === undefined ? lab.randomBelow(bound ?? 2) : i * stride;
  switch (element) {
    case 'f32':
      return lab.floats(count);
    case 'f64':
      return lab.doubles(count);
    case 'i32':
      return lab.integers(count, nextInteger);
    case 'u16':
      return lab.shorts(count, () => lab.randomBelow(bound ?? 2));
    case 'u8':
      return lab.bytes(count, () => lab.randomBelow(bound ?? 256));
  }
}

/** Allocates the arrays, and returns the arguments of a call. */
export function generateInputs(
  lab: KernelLab,
  args: readonly KernelArgument[],
  size: number,
): Inputs {
  const numbers = evaluateScalars(args, size);
  const regions = new Map(
    sizedArrays(args, numbers).map((array): [string, ArrayRegion] => {
      const bytes = array.count * widths[array.element];
      const { name, element } = array;
      return [name, { name, element, at: fill(lab, array, numbers), bytes }];
    }),
  );
  const values = args.map(({ name }) => regions.get(name)?.at ?? numbers.get(name)!);
  return { values, regions: [...regions.values()] };
}
