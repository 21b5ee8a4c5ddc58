// Gauss–Legendre quadrature on [0, 1], for the integrals of assembly/trees/shap.ts.

/** The root of the n-th Legendre polynomial near x, and its slope there. */
function findLegendreRoot(n: number, near: number): readonly [x: number, slope: number] {
  let [x, slope] = [near, 1];
  for (let i = 0; i < 20; i++) {
    let [before, current] = [1, x];
    for (let k = 2; k <= n; k++) {
      [before, current] = [current, ((2 * k - 1) * x * current - (k - 1) * before) / k];
    }
    slope = (n * (x * current - before)) / (x * x - 1);
    const step = current / slope;
    x -= step;
    if (Math.abs(step) < 1e-15) break;
  }
  return [x, slope];
}

function createRule(groups: number): readonly Float64Array[] {
  const n = 4 * groups;
  return Array.from({ length: groups }, (_, group) => {
    const terms = new Float64Array(8);
    for (let i = 0; i < 4; i++) {
      const near = Math.cos((Math.PI * (4 * group + i + 0.75)) / (n + 0.5));
      const [x, slope] = findLegendreRoot(n, near);
      terms[i] = (1 + x) / 2;
      terms[4 + i] = 1 / ((1 - x * x) * slope * slope);
    }
    return terms;
  });
}

const rules: (readonly Float64Array[])[] = [];

/**
 * The rule for a tree with at most D `features` on a path, in groups of four points followed by their weights. D / 2
 * points are exact. A leaf's integrand is a product of nonnegative linear factors, for which the relative error of n
 * points falls like exp(−2n² / D), so 4 √D points are exact up to rounding.
 */
export function getQuadratureRule(features: number): readonly Float64Array[] {
  const groups = Math.ceil(Math.min(features / 8, Math.sqrt(features)));
  return (rules[groups] ??= createRule(groups));
}
