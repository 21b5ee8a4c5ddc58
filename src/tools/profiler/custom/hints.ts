// Suggests how to make a kernel faster, from its measurements. Pure; each hint names the line, the fact and the
// change. A kernel that is near a limit of the machine gets no hints.
import type { Limit } from '../roofline.ts';
import { lineBytes } from '../../../engine/wasm/trace.ts';
import type { Access } from '../../../engine/wasm/trace-analysis.ts';

/** An innermost loop, or a line of it, that takes much time. */
export type HotLoop = {
  readonly line: number;
  /** Share of the kernel's time. */
  readonly share: number;
  /** Names of the loop's instructions. */
  readonly names: readonly string[];
  readonly accesses: readonly Access[];
  /** Number of accumulators in the loop. */
  readonly accumulators: number;
  /** Lines with loop-invariant divisors or square roots, and their share of the time. */
  readonly slowLines: readonly {
    readonly line: number;
    readonly share: number;
    readonly name: string;
  }[];
};

export type Hint = { readonly line: number; readonly text: string };

type HintInput = {
  readonly loops: readonly HotLoop[];
  /** The machine's limit that the kernel is nearest to, with data in a cache. */
  readonly limit: Limit;
};

/** A loop gets hints only if it takes at least this share of the time. */
const hotShare = 0.1;
const slowShare = 0.2;
/** A kernel that reaches this share of a machine limit cannot be improved much. */
const enoughShare = 0.85;
/** Number of vector accumulators that hides the latency of an addition. */
const targetAccumulators = 4;
/** A loop is load-bound if it reads an array at least `minPasses` times, with `loadsPerProduct` loads per product or more. */
const [minPasses, loadsPerProduct] = [4, 1.5];

const isScalarMath = (name: string) => /^f(32|64)\.(add|sub|mul|div|min|max|sqrt)$/.test(name);
const isVectorMath = (name: string) =>
  /^f\d+x\d+\.(add|sub|mul|div|min|max|sqrt|relaxed_)/.test(name);

/** True if the loop goes through the array contiguously. An unrolled loop does so with several accesses. */
function isContiguous(access: Access, accesses: readonly Access[]): boolean {
  const { region, distance = 0 } = access;
  const sameStride = accesses.filter(
    (other) => other.region === region && other.distance === distance,
  );
  return (
    sameStride.reduce((sum, { bytes }) => sum + bytes, 0) >= Math.abs(distance) && distance !== 0
  );
}

/** True if no access keeps its stride: the loop ends after a few iterations, too few to unroll or to block. */
const isShort = ({ accesses }: HotLoop): boolean =>
  accesses.length > 0 && accesses.every(({ distance }) => distance === undefined);

/** Suggests vectors for a loop that handles adjacent numbers one by one. */
function vectorHint({ line, names, accesses }: HotLoop): Hint | undefined {
  if (!names.some(isScalarMath) || names.some(isVectorMath)) return undefined;
  const contiguous = accesses.filter((other) => other.bytes >= 4 && isContiguous(other, accesses));
  if (contiguous.length === 0 || accesses.some(({ distance }) => distance === undefined))
    return undefined;
  const wide = contiguous.every(({ bytes }) => bytes === 8);
  const [type, count] = wide ? ['f64x2', 'two'] : ['f32x4', 'four'];
  const text = `not vectorized: contiguous values are processed one at a time; v128.load and ${type} process ${count} at a time`;
  return { line, text };
}

function accumulatorHint({ line, names, accumulators }: HotLoop): Hint | undefined {
  if (accumulators === 0 || accumulators >= targetAccumulators || !names.some(isVectorMath))
    return undefined;
  const has = accumulators === 1 ? 'one accumulator' : `${accumulators} accumulators`;
  const text = `${has}: each addition depends on the previous one; use ${targetAccumulators} accumulators, and sum them after the loop`;
  return { line, text };
}

/** Suggests using each loaded vector several times. */
function reuseHint({ line, names, accesses }: HotLoop): Hint | undefined {
  const products = names.filter((name) => /^f\d+x\d+\.(mul|relaxed_n?madd)$/.test(name)).length;
  const loads = accesses.filter(({ bytes, writes }) => bytes === 16 && !writes);
  const mostReused = loads.toSorted((a, b) => b.passes - a.passes)[0];
  if (
    mostReused === undefined ||
    mostReused.passes < minPasses ||
    loads.length < loadsPerProduct * products
  ) {
    return undefined;
  }
  const name = mostReused.region ?? 'memory';
  const text =
    `${name} is reloaded for each row: process four rows at a time, so that a vector of ` +
    `${name} is loaded once for all four`;
  return { line, text };
}

function divisionHints({ slowLines }: HotLoop): Hint[] {
  return slowLines
    .filter(({ share }) => share >= slowShare)
    .map(({ line, name }) => {
      const text = name.endsWith('sqrt')
        ? 'a square root in the loop has the same value in each iteration: hoist it out of the loop'
        : 'a division in the loop has the same divisor in each iteration: multiply by the reciprocal';
      return { line, text };
    });
}

function alignmentHint({ line, accesses }: HotLoop): Hint | undefined {
  const split = accesses.find(({ bytes, count, split }) => bytes === 16 && split > count / 8);
  if (split === undefined) return undefined;
  const text = `unaligned: vectors of ${split.region ?? 'memory'} straddle cache lines; align rows to 16 bytes`;
  return { line, text };
}

/** Suggests a loop interchange if the inner loop gathers rows and the outer loop steps along those same rows. */
function interchangeHint({ line, accesses }: HotLoop): Hint | undefined {
  const picked = accesses.find(({ periodicShift }) => periodicShift !== undefined);
  if (picked === undefined) return undefined;
  const name = picked.region ?? 'memory';
  const text = `the loop gathers the same rows of ${name} each time, shifted by ${Math.abs(picked.periodicShift!)} bytes: interchange it with the outer loop, and load four values of a row at a time`;
  return { line, text };
}

function strideHint({ line, accesses }: HotLoop): Hint | undefined {
  const wide = accesses.find(
    (other) => Math.abs(other.distance ?? 0) >= lineBytes && !isContiguous(other, accesses),
  );
  if (wide === undefined) return undefined;
  const text = `${wide.region ?? 'memory'} is read with a stride of ${Math.abs(wide.distance!)} bytes: each value costs a cache line; interchange the loops so that the inner one is contiguous`;
  return { line, text };
}

export function suggestHints({ loops, limit }: HintInput): readonly Hint[] {
  if (limit.share >= enoughShare) return [];
  const hot = loops.filter(({ share }) => share >= hotShare);
  return hot
    .toSorted((a, b) => b.share - a.share)
    .flatMap((loop) => {
      const access =
        interchangeHint(loop) ??
        strideHint(loop) ??
        vectorHint(loop) ??
        (isShort(loop) ? undefined : (accumulatorHint(loop) ?? reuseHint(loop)));
      const others = [access, alignmentHint(loop)].filter((hint) => hint !== undefined);
      return [...divisionHints(loop), ...others];
    });
}
