// The build writes this file from assembly/nets/layers.ts.
export const RELU = 1;
export const TANH = 2;
export const SIGMOID = 3;
export const GELU = 4;
