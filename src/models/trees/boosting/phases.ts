// The phases that the schedule of boosting gives to the workers.
//
//   prior   sums the weights of each class, or the labels for regression
//   pairs   for rankings: sums the gradients of pairs of rows
//   custom  calls a custom objective
//   turn    starts a round: computes gradients and losses. With `grows`, then does the same as `grow`
//   grow    all workers grow the round's trees together, and add them to the scores

/** How the Hessians of a custom objective are corrected: see custom-gradients.ts. */
export type Secant = { readonly floor: number; readonly replaces: boolean };

/** Parameters of a boosting round. `scales`: factors by which gradients and hessians are quantised to integers. */
export type RoundParams = {
  readonly turn: number;
  readonly scales: readonly [g: number, h: number];
  /** The ratio Var(gradient) / hessian of a row. */
  readonly noise: number;
  readonly offset: number;
  /** Huber's δ, if it follows the residuals. */
  readonly delta?: number | undefined;
  /** If the bounded squared error of the held-out rows is needed: the loss of a row that counts in full. */
  readonly fullRowLoss?: number | undefined;
  /** For a custom objective: the Hessian that counts as one row. */
  readonly rowHessian?: number;
  readonly secant?: Secant | undefined;
  /** True if the trees may split on category blocks. */
  readonly hasBlocks?: boolean;
  /** With --min-samples-leaf: the largest quantized Hessian of any row. */
  readonly maxHessian?: number;
  /** For quantiles: the range of the residuals of all rows. */
  readonly residuals?: readonly [min: number, max: number];
};

export type Phase =
  | { readonly kind: 'prior' }
  | { readonly kind: 'pairs'; readonly turn: number }
  | ({ readonly kind: 'custom' } & Pick<RoundParams, 'turn' | 'offset' | 'secant'>)
  | (RoundParams & { readonly kind: 'turn'; readonly grows: boolean });

export type GrowPhase = RoundParams & { readonly kind: 'grow' };
