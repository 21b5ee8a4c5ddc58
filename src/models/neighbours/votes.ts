// Weights of the neighbours' votes: see model.ts.
export type Votes = 'nearer' | 'equal';

/** Smoothing for `nearer`: an extra fraction of a vote, which all classes share. */
export const sharedVotes = 0.2;
