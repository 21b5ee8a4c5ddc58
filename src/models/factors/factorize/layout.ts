// Sizes, sums and limits of a factorization, shared by its passes, its schedule and the models.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { paddedWidth } from '../products.ts';
import { pursuitWorkBytes } from '../../../engine/memory/bindings/models/atoms.ts';
import { settleWorkBytes } from '../../../engine/memory/bindings/models/codes-newton.ts';
import { divergenceWorkBytes } from '../../../engine/memory/bindings/models/divergence.ts';
import { momentsWorkBytes, scaleWorkBytes } from '../../../engine/memory/bindings/models/codes.ts';
import { descentWorkBytes } from '../../../engine/memory/bindings/models/codes-lanes.ts';

export type FactorizeOptions = {
  readonly nComponents: number;
  readonly loss: 'frobenius' | 'kullback-leibler';
  readonly solver: 'coordinate' | 'multiplicative';
  /** True if H is a dictionary: its vectors have no penalty, but a length of at most 1. */
  readonly atoms: boolean;
  /** True if w and H may be negative. */
  readonly signed: boolean;
  /** Weights of the penalties Σ |w| and Σ w²/2. */
  readonly l1: number;
  readonly l2: number;
  /** Method for the codes w of rows when H is fixed. `nonzeros`: for omp, the maximum nonzeros per row. */
  readonly coder: 'lasso' | 'omp' | 'threshold';
  readonly nonzeros: number;
  /** Number of rows after which H is updated; 0: after all rows. */
  readonly batchSize: number;
  /** Address of the initial H, rank × d f32. If 0, H is random: random data rows for a dictionary, else numbers. */
  readonly first: number;
  /** True if the initial H does not come from a model, and must be scaled to the data. */
  readonly fresh: boolean;
  /** For a warm start: address of a byte for each column, 1 if the batch lacks it (absent-columns.ts). */
  readonly absent?: number;
  /** Replaces the zeros of the initial H by the mean of the data. */
  readonly fillsZeros?: boolean;
  /** Maximum number of passes. 0: H stays fixed, and only the codes of the rows are computed. */
  readonly maxIter: number;
  readonly tol: number;
  /** Training also ends after a pass that lowers the objective by at most this share of Σ x²/2. */
  readonly leastGain: number;
  /** A squared loss below this has fitted even the smallest column: see convergence.ts. */
  readonly fittedLoss?: number;
};

/**
 * Maximum sweeps and convergence tolerance for a row's codes: `training` during training, `extrapolated` if that has
 * momentum, and `final` for the final codes. `newton`: maximum number of nonzero codes in one Newton step.
 */
export const solverLimits = {
  training: { sweeps: 10, tolerance: 0.01 },
  extrapolated: { sweeps: 2, tolerance: 0.01 },
  final: { sweeps: 2000, tolerance: 1e-10 },
  newton: 64,
} as const;
/**
 * Limits for iterating on the codes with H fixed. `steps`: multiplicative steps per pass, for the divergence. After
 * training they stop at its tolerance, up to `trainedTolerance`.
 */
export const encodingLimits = { maxIter: 300, steps: 20, tol: 1e-7, trainedTolerance: 1e-5 };

export function computeFactorizeShape({ data, options }: Setup<FactorizeOptions>) {
  const { columns: d, rows: n, storage } = data as Samples;
  const width = paddedWidth(options.nComponents);
  const isDivergence = options.loss === 'kullback-leibler';
  const { nComponents: k, first, atoms, coder, nonzeros: maxNonzeros } = options;
  const scaling = options.solver === 'multiplicative' ? scaleWorkBytes(width) : 0;
  const pursuit = coder === 'omp' ? pursuitWorkBytes(width, maxNonzeros) : 0;
  const newton = settleWorkBytes(width, Math.min(k, solverLimits.newton));
  const gathered = isDivergence && storage === 'csr' ? divergenceWorkBytes(d, width) : 0;
  const moments = momentsWorkBytes(width);
  /** Bytes of work memory for the methods that compute codes, besides the gradient of a row. */
  const coding = align(
    Math.max(scaling, pursuit, newton, descentWorkBytes(width), moments, gathered),
    64,
  );
  const hasMomentum = !atoms && options.maxIter !== 0;
  const isDrawn = atoms && first === 0;
  return {
    d,
    n,
    k,
    width,
    isDivergence,
    isDrawn,
    hasMomentum,
    coding,
    data: { storage, columns: d },
  };
}
export type FactorizeShape = ReturnType<typeof computeFactorizeShape>;

/** The sweeps of the larger factor dominate a pass, and momentum makes up for fewer of them. */
export const chooseSweeps = ({ n, d, hasMomentum }: FactorizeShape, factor: 'codes' | 'vectors') =>
  hasMomentum && factor === (n > d ? 'codes' : 'vectors')
    ? solverLimits.extrapolated
    : solverLimits.training;

/** Number of f64 cells in the row-weighted sums of a pass: objective, penalty of w, Σ w, Σ w wᵀ, Σ x wᵀ. */
export const countSumCells = ({ d, width }: Pick<FactorizeShape, 'd' | 'width'>) =>
  2 + width + (width + d) * width;
/** Addresses of Σ w (`sizes`), Σ w wᵀ (`moments`) and Σ x wᵀ (`products`) within the sums of a pass. */
export function locateSums(sums: number, width: number) {
  const [sizes, moments] = [sums + 16, sums + 16 + width * 8];
  return { sizes, moments, products: moments + width * width * 8 };
}
