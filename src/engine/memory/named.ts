// Calls kernels with named arguments. The object may have extra properties, so that several kernels can share it.
import type { KernelName, Kernels, NamedArguments } from './signatures.ts';

/** `table`: the argument names of each kernel, in order, as the build generates them. */
export const createNamedCaller =
  <Name extends KernelName>(table: Readonly<Record<Name, readonly string[]>>) =>
  <K extends Name>(
    { kernels }: { readonly kernels: Kernels },
    name: K,
    args: NamedArguments<K>,
  ): number => {
    const named: Readonly<Record<string, number>> = args;
    const kernel: (...values: readonly number[]) => number = kernels[name];
    return kernel(...table[name].map((argument) => named[argument]!));
  };

/**
 * For hot loops, where looking up names would take longer than the kernel: the arguments are put in order once, and the
 * returned function takes only the `varying` ones.
 */
export const createKernelBinder =
  <Name extends KernelName>(table: Readonly<Record<Name, readonly string[]>>) =>
  <K extends Name, const Varying extends readonly (keyof NamedArguments<K>)[]>(
    { kernels }: { readonly kernels: Kernels },
    name: K,
    { fixed, varying }: { fixed: Omit<NamedArguments<K>, Varying[number]>; varying: Varying },
  ): ((...values: { [I in keyof Varying]: number }) => number) => {
    const named = fixed as Readonly<Record<string, number>>;
    const kernel: (...values: readonly number[]) => number = kernels[name];
    const args = table[name].map((argument) => named[argument] ?? 0);
    const positions = varying.map((argument) => table[name].indexOf(argument as string));
    return (...values) => {
      for (let i = 0; i < positions.length; i++) args[positions[i]!] = values[i]!;
      return kernel(...args);
    };
  };
