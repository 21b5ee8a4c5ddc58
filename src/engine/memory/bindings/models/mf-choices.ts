// The build writes this file from assembly/models/mf-choices.ts.
export const DISLIKE = -0.05000000074505806;
