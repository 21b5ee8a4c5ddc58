// Weights of the neighbours' votes: see model.ts.
export const votes = ['nearer', 'equal'] as const;
export type Votes = (typeof votes)[number];

/** Smoothing for `nearer`: an extra fraction of a vote, which all classes share. */
export const sharedVotes = 0.2;
