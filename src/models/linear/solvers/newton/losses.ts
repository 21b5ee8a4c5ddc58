// Losses of the solver, by their codes in assembly/logistic/losses.ts.
export const losses = { logistic: 0, huber: 1, deviance: 2, hinge: 3, tube: 4 } as const;

/** A loss's kernel code and parameter (`shape`). `losses` lists only the codes that TypeScript refers to. */
export type Loss = { readonly code: number; readonly shape: number };
