// The build writes this file from assembly/trees/gradients.ts.
export const SOFTMAX = 1;
export const LOGISTIC = 2;
export const SQUARES = 3;
export const QUANTILE = 4;
export const HUBER = 5;
export const TWEEDIE = 6;
export const ADAPTIVE_HUBER = 7;
