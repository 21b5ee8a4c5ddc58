// Represents each numeric column inside a graph symbolically, as a weighted sum of sources:
//
//   column = start + Σ weight · source
//
// Scaling, products with matrices and concatenation keep this form, so a scaler in front of a model becomes a part of
// its weights.

/** Contributions of a leaf to the scores, keyed by score index. */
export type Leaf = ReadonlyMap<number, number>;

export type Branch = {
  readonly column: number;
  /** The node's condition: x ≤ `most`, x < `most` if it is strict, or x is one of `only`. */
  readonly most?: number;
  readonly isStrict?: boolean;
  readonly only?: readonly number[];
  /** Next node if the condition is true, and if it is false. */
  readonly yes: number;
  readonly no: number;
  readonly missingYes: boolean;
};

export type Tree = {
  readonly root: number;
  readonly size: number;
  readonly readNode: (node: number) => Leaf | Branch;
};

export type Ensemble = { readonly columns: readonly Column[]; readonly trees: readonly Tree[] };

export type Source =
  /** An input column. `fill`: the number that replaces missing cells; `codes`: numbers that mean missing. */
  | {
      readonly kind: 'number';
      readonly input: number;
      /** True if the input has an integer type. */
      readonly isInteger: boolean;
      readonly fill?: number;
      /** Subtracted before the value is rounded to float32. `fill` refers to the difference. */
      readonly offset?: number;
      readonly codes?: readonly number[];
    }
  /** 1 if a cell is missing; with `code`, if a number equals the code. */
  | { readonly kind: 'gap'; readonly input: number; readonly code?: number }
  /** 1 if the input equals this text; without a text, if it matches no category. */
  | { readonly kind: 'category'; readonly input: number; readonly text?: string }
  /** The index of a category; NaN for unknown texts. */
  | { readonly kind: 'code'; readonly input: number; readonly categories: readonly string[] }
  /** One score of trees: the sum of their leaves. */
  | { readonly kind: 'trees'; readonly ensemble: Ensemble; readonly score: number }
  /** Σ x² over some columns, a part of a distance. */
  | { readonly kind: 'squares'; readonly columns: readonly Column[] };

/** How a runtime computes a column from its one source, with every rounding. Trees may have a threshold on such a value. */
export type Arithmetic = {
  readonly type: 'single' | 'double' | 'integer';
  readonly compute: (x: number) => number;
};

export type Column = {
  readonly intercept: number;
  readonly terms: ReadonlyMap<Source, number>;
  readonly arithmetic?: Arithmetic | undefined;
};

/** Appends a step, whose result has the type of its input unless `type` gives another. */
export function appendStep(
  before: Arithmetic | undefined,
  step: (x: number) => number,
  type = before?.type,
): Arithmetic | undefined {
  const round = type === 'single' ? Math.fround : Number;
  return before && { type: type!, compute: (x) => round(step(before.compute(x))) };
}

export const readsInput = (type: Arithmetic['type']): Arithmetic => ({
  type,
  compute: type === 'single' ? Math.fround : Number,
});

/** Operators for tables convert integers to float32. */
export const widenIntegers = (before: Arithmetic | undefined) =>
  before?.type === 'integer' ? appendStep(before, Number, 'single') : before;

export const sourceColumn = (
  source: Source,
  { arithmetic }: Pick<Column, 'arithmetic'> = { arithmetic: readsInput('single') },
): Column => ({
  intercept: 0,
  terms: new Map([[source, 1]]),
  arithmetic,
});

export const zero: Column = { intercept: 0, terms: new Map() };

/** start + Σ weights[i] · columns[i] */
export function weightedSum(
  columns: readonly Column[],
  weights: ArrayLike<number>,
  start = 0,
): Column {
  const terms = new Map<Source, number>();
  let sum = start;
  columns.forEach((column, i) => {
    const weight = weights[i] ?? 0;
    sum += weight * column.intercept;
    for (const [source, termWeight] of column.terms) {
      const added = weight * termWeight;
      if (added !== 0) terms.set(source, (terms.get(source) ?? 0) + added);
    }
  });
  return { intercept: sum, terms };
}

/** The source of a column with its weight, if there is only one; else undefined. */
export function soleSource({ terms }: Column): readonly [Source, number] | undefined {
  return terms.size === 1 ? [...terms][0] : undefined;
}

/** A scaled column whose center lies this many units from 0 would lose digits if the center went into an intercept. */
const FAR_CENTER = 64;
const centered = new WeakMap<Column, Column>();

/** For sums and distances: the same column, with a far center as the offset of its source. */
export function takeFarCenter(column: Column): Column {
  const [source, weight = 1] = soleSource(column) ?? [];
  const isFar = Math.abs(column.intercept) >= FAR_CENTER;
  if (!isFar || source?.kind !== 'number' || source.offset !== undefined) return column;
  if (!centered.has(column)) {
    const offset = -column.intercept / weight;
    const fill = source.fill !== undefined && { fill: source.fill - offset };
    centered.set(column, {
      intercept: 0,
      terms: new Map([[{ ...source, offset, ...fill }, weight]]),
    });
  }
  return centered.get(column)!;
}

/** True if one column is the negative of the other, up to rounding. */
export function areOpposite([a, b]: readonly Column[]): boolean {
  if (a === undefined || b === undefined) return false;
  const sum = weightedSum([a, b], [1, 1]);
  const near = (x: number, size: number) => Math.abs(x) <= 1e-5 * (1e-3 + Math.abs(size));
  return (
    near(sum.intercept, a.intercept) &&
    [...sum.terms].every(([source, weight]) => near(weight, a.terms.get(source) ?? 0))
  );
}
