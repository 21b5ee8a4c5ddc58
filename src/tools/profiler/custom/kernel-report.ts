// Everything that the report of a user's kernel shows.
import type { MachineCode } from './machine-code.ts';
import type { CustomKernelProfile } from './measure.ts';
import type { CustomKernel } from './annotations.ts';

export type KernelReport = {
  readonly kernel: CustomKernel;
  readonly profile: CustomKernelProfile;
  /** Lines of the kernel's source files, keyed by their names in the source map. */
  readonly sources: ReadonlyMap<string, readonly string[]>;
  /** Name of the reference kernel, against which results and times are compared. */
  readonly reference: string | undefined;
  /** Machine code by `source:line`; undefined if this Node.js does not print it. */
  readonly machineCode: ReadonlyMap<string, MachineCode> | undefined;
  readonly columns: number;
};
