// The build writes this file from assembly/dual/batch.ts.
export const HINGE = 0;
export const SQUARED = 1;
export const LOGISTIC = 2;
export const SOFTMAX = 3;
export const CRAMMER_SINGER = 4;
