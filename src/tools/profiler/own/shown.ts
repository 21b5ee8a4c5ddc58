// Everything that the report of a user's kernel shows.
import type { MachineCode } from './machine-code.ts';
import type { OwnProfile } from './measure.ts';
import type { OwnKernel } from './notes.ts';

export type Shown = {
  readonly kernel: OwnKernel;
  readonly profile: OwnProfile;
  /** Lines of the kernel's source files, keyed by their names in the source map. */
  readonly sources: ReadonlyMap<string, readonly string[]>;
  /** Name of the reference kernel, against which results and times are compared. */
  readonly reference: string | undefined;
  /** Machine code by `source:line`; undefined if this Node.js does not print it. */
  readonly machine: ReadonlyMap<string, MachineCode> | undefined;
  readonly columns: number;
};
