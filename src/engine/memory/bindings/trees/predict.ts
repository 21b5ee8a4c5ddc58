// The build writes this file from assembly/trees/predict.ts.
export const VOTES = 0;
export const DEFAULT_LINK = 1;
export const LOGISTIC = 2;
export const EXP = 5;
export const SIGMOID = 6;
export const SOFTPLUS = 7;
export const SQUARE = 8;
export const ONE_VS_REST = 9;
