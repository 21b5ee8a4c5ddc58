// The progress of a run as one host sees it. Server node and router report it through participant.ts.

/** Finished clocks by rank, and the host that this one is waiting for. */
export type ClockStatus = {
  readonly clocks: readonly number[];
  readonly waitsFor: number | undefined;
};
