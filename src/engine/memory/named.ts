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
