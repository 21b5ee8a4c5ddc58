// The data on which a kernel is timed: see cases.ts.
import type { KernelName, NamedArguments } from '../../engine/memory/signatures.ts';
import type { KernelLab } from './kernel-lab.ts';

/** Properties of a case besides the kernel's arguments. */
type Extras = {
  /** The actual number of steps, if it is not n. */
  readonly steps?: number;
  /** Restores the data that a call has changed; it is not timed. */
  readonly again?: () => void;
};

export type TimingCase<K extends KernelName = KernelName> = {
  /** Unit of n: an element, a row, an entry, or a byte of text. */
  readonly per: string;
  /** Bytes of data for each unit. */
  readonly bytes: number;
  /** Maximum data size in bytes, for slow kernels. */
  readonly most?: number;
  readonly args: (lab: KernelLab, n: number) => NamedArguments<K> & Extras;
};

export type TimingCases = { readonly [K in KernelName]?: TimingCase<K> };
