// Some rows of a matrix, as a matrix of their own that is not copied. A fold's rows thus go straight from the captured
// matrix into its host (matrix-gather.ts).

/** `rows`: the row of `source` for each row of the selection; undefined for a matrix that is its own source. */
type Selection<X> = { readonly source: X; readonly rows?: Int32Array };

const selections = new WeakMap<object, Selection<object>>();

/** Where the values of X are. Reading the arrays of a selection itself copies them, all at once. */
export const findSource = <X extends object>(X: X): Selection<X> =>
  (selections.get(X) as Selection<X> | undefined) ?? { source: X };

export function markSelection<X extends object>(X: X, selection: Required<Selection<X>>): X {
  selections.set(X, selection);
  return X;
}
