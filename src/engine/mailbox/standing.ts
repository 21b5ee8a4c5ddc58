// The progress of a run as one host sees it. The member and the relay report it through part.ts.

/** Finished clocks by rank, and the host that this one is waiting for. */
export type Standing = {
  readonly clocks: readonly number[];
  readonly waitsFor: number | undefined;
};
