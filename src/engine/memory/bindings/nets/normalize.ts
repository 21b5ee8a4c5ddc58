// The build writes this file from assembly/nets/normalize.ts.
export const EPSILON = 0.00001;
