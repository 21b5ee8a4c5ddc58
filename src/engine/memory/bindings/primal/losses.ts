// The build writes this file from assembly/primal/losses.ts.
export const LOGISTIC = 0;
export const SQUARED_HINGE = 1;
export const HINGE = 2;
export const SQUARED_TUBE = 3;
export const TUBE = 4;
export const HUBER = 5;
export const DEVIANCE = 6;
export const SOFTMAX = 7;
export const CRAMMER_SINGER = 8;
export const LossSums = {
  bytes: 64,
  fields: {
    smoothed: { type: 'f64', offset: 0 },
    loss: { type: 'f64', offset: 8 },
    rowGaps: { type: 'f64', offset: 16 },
    wrong: { type: 'f64', offset: 24 },
    mass: { type: 'f64', offset: 32 },
    curvature: { type: 'f64', offset: 40 },
    curvatureSquares: { type: 'f64', offset: 48 },
    active: { type: 'f64', offset: 56 },
  },
} as const;
export function lossWorkBytes(count: number): number {
  return 32 * (count + 1);
}
