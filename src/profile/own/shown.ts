// Everything that the report of a user's kernel shows.
import type { MachineCode } from './machine-code.ts';
import type { OwnProfile } from './measure.ts';
import type { OwnKernel } from './notes.ts';

export type Shown = {
  readonly kernel: OwnKernel;
  readonly profile: OwnProfile;
  /** Lines of its source files, by the names in the source map. */
  readonly sources: ReadonlyMap<string, readonly string[]>;
  /** Name of the kernel that its results and times are compared with. */
  readonly reference: string | undefined;
  /** Machine code by `source:line`; undefined if this Node.js does not print it. */
  readonly machine: ReadonlyMap<string, MachineCode> | undefined;
  readonly columns: number;
};
