// Weights of the neighbours' votes: see model.ts.
export type Votes = 'nearer' | 'equal' | 'distance';

/** 1 / distance, relative to the nearest point, from squared distances. Points at distance 0 get all the votes. */
export const weighByDistance = (squared: number, nearest: number): number =>
  squared > nearest ? Math.sqrt(nearest / squared) : 1;

/** Smoothing for `nearer`: an extra fraction of a vote, which all classes share. */
export const sharedVotes = 0.2;
