// The build writes this file from assembly/nets/losses.ts.
export const LOGISTIC = 1;
