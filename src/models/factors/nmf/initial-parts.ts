// The initial parts of NMF. NNDSVD takes the positive and negative sections of singular vectors (Boutsidis and Gallopoulos
// 2008). Both sections of each vector are used, so half as many vectors suffice (Atif et al. 2019).
//
// If columns differ in scale, the best parts are nearly the largest columns themselves. From singular vectors, which mix
// them, that takes hundreds of passes more.
import { largestIndices } from '../../../base/floats.ts';
import { createPrng } from '../../../base/prng.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { computeMoments } from '../../core/parallel/moments.ts';
import { chooseRangeFactor } from '../../core/prepare/range-factor.ts';
import { allocateArray, f32 } from '../../core/solver/buffers.ts';
import { run } from '../../core/train/run.ts';
import { lanczosProgram } from '../pca/lanczos/program.ts';

/** Initial parts, rank × d: the positive and negative sections of the singular vectors, by descending value. */
export async function initializeNndsvd(
  session: Session,
  data: Samples,
  {
    nComponents,
    randomState,
    partitions,
  }: Readonly<Record<'nComponents' | 'randomState' | 'partitions', number>>,
): Promise<number> {
  const prng = createPrng(randomState);
  const { arena } = session.host;
  const { columns: d } = data;
  const directions = Math.min(d, Math.floor(nComponents / 2) + 1);
  const allocateFilled = (value: number) => {
    const at = arena.allocate((d + 4) * 4);
    arena.f32.fill(value, at / 4, at / 4 + d + 4);
    return at;
  };
  const zeros = allocateFilled(0);
  const runResult = await run(session, lanczosProgram, {
    data,
    partitions,
    options: {
      nComponents: directions,
      scales: allocateFilled(1),
      means: zeros,
      origin: zeros,
      initialVectors: 0,
      maxIter: 6,
      tol: 0.1,
      gaps: data.storage === 'f32',
    },
  });
  const [, , ...values] = runResult.buffers.values;
  const { vectors } = runResult.buffers;
  const parts = arena.allocate(nComponents * d * 4);
  const { f32 } = arena;
  f32.fill(0, parts / 4, parts / 4 + nComponents * d);
  for (let t = 0; t < nComponents; t++) {
    const from = Math.ceil(t / 2);
    const sign = t % 2 === 1 || t === 0 ? 1 : -1;
    const size = Math.sqrt(Math.max(0, values[Math.min(from, directions - 1)]!));
    const part = f32.subarray(parts / 4 + t * d, parts / 4 + (t + 1) * d);
    let squares = 0;
    for (let j = 0; j < d && from < directions; j++) {
      const value = Math.max(0, sign * vectors[from * d + j]!);
      part[j] = size * value;
      squares += value ** 2;
    }
    // Random numbers, if a vector lacks such a section, or if there are more parts than sections.
    if (!(squares > 1e-4))
      for (let j = 0; j < d; j++) part[j] = (size * prng.uniform()) / Math.sqrt(d);
  }
  return parts;
}

/** Σ x² of each column, up to a common factor. */
async function sumColumnSquares(session: Session, data: Samples): Promise<Float32Array> {
  const mark = session.host.arena.mark();
  const moments = await computeMoments(session, data);
  const squares = new Float64Array(data.columns).map((_, j) => moments.squares(j));
  session.host.arena.release(mark);
  const size = Math.sqrt(squares.reduce((max, x) => (x > max ? x : max), 0));
  const factor = chooseRangeFactor({ spread: size, size }) ** 2;
  return new Float32Array(squares.map((x) => factor * x));
}

/** Columns dominate if the others have at most this share of Σ x². Above it, both starts end at about the same loss. */
const minorShare = 0.01;

/** Parts that mix the columns lose one with at most this share of Σ x² to rounding. */
const tinyShare = 1e-4;

/** True if `rank` columns dominate the others; if there are no others, if one is tiny. False if a value is missing. */
export async function hasDominantColumns(session: Session, data: Samples, nComponents: number) {
  const squares = await sumColumnSquares(session, data);
  const sumAll = () => squares.reduce((sum, x) => sum + x, 0);
  const total = sumAll();
  const hasTiny = squares.some((x) => x > 0 && x <= tinyShare * total);
  for (const column of largestIndices(squares, nComponents)) squares[column] = 0;
  const rest = sumAll();
  return rest > 0 ? rest <= minorShare * total : hasTiny;
}

/** Initial parts, rank × d: one for each of the largest columns, and then again for the same. */
export async function initializeFromColumns(
  session: Session,
  data: Samples,
  { nComponents }: { readonly nComponents: number },
): Promise<number> {
  const largest = largestIndices(await sumColumnSquares(session, data), nComponents);
  const parts = allocateArray(session.host, f32(nComponents * data.columns)).fill(0);
  for (let t = 0; t < nComponents; t++)
    parts[t * data.columns + (largest[t % largest.length] ?? 0)] = 1;
  return parts.byteOffset;
}
