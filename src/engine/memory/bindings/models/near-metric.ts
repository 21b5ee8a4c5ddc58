// The build writes this file from assembly/models/near-metric.ts.
export const EUCLIDEAN = 0;
export const MANHATTAN = 1;
export const COSINE = 2;
export const INNER_PRODUCT = 3;
export const NO_DIRECTION = 3;
