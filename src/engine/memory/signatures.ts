// Types of the kernels, derived from the names and arguments that the build reads from assembly/. Dimensions come
// first, then byte offsets. Every argument and result is a number. Formulas and layouts are documented in assembly/.
import type { kernelArguments } from './kernel-arguments.ts';

type Signatures = typeof kernelArguments;
export type KernelName = keyof Signatures;

export type NamedArguments<K extends KernelName> = Readonly<Record<Signatures[K][number], number>>;

type Numbers<Names extends readonly string[]> = { readonly [I in keyof Names]: number };

/** All kernels as typed functions, with the arity of their sources. */
export type Kernels = {
  readonly [K in KernelName]: (...args: Numbers<Signatures[K]>) => number;
};
