// Sizes of the work memory for matrix products: see assembly/linalg/gemm.ts and quantized.ts.
import { padToPanels, quantizedBytes } from '../../../engine/memory/bindings/linalg/quantized.ts';

/** Work memory of covariance_add: a tile of products, steps and factors, and d + 8 columns of 512 rows. */
export const covarianceWorkBytes = (d: number): number =>
  256 + padToPanels(d) * 20 + (padToPanels(d) + 8) * quantizedBytes(512);

/** Number of f64 that covariance_add sums. */
export const covarianceCells = (d: number): number => (padToPanels(d) * (padToPanels(d) + 8)) / 2;
