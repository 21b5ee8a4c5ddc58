// Turns a checkpoint of the `subspace` solver of earlier releases into initial vectors.
import { loadSnapshotFiles } from '../../../core/train/checkpoint-hooks.ts';
import type { Session } from '../../../core/model.ts';
import { createTallOps, tallWorkBytes } from '../../tall.ts';

/** Its part `basis` had m vectors as f64 columns. After a restart m was 0, and the part `block` had the Ritz vectors. */
type SubspaceState = {
  readonly pass: number;
  readonly m: number;
  readonly projected: Float64Array;
};

/** Undefined if there is nothing to migrate. Only rank 0 has the state, and only it reads the initial vectors. */
export async function migratePcaCheckpoint(
  { checkpointer, world, host }: Session,
  { columns: d, nComponents }: Readonly<Record<'columns' | 'nComponents', number>>,
) {
  const saved = checkpointer?.peek?.(0);
  if (saved?.program !== 'subspace' || world.rank > 0) return undefined;
  const { arena, kernels } = host;
  const { state, parts } = await loadSnapshotFiles(saved.kept, saved.files);
  const { pass, m, projected } = state as SubspaceState;
  const bytes = parts[m > 0 ? 'basis' : 'block']!;
  const basis = { at: arena.allocate(bytes.length), rowBytes: bytes.length / d };
  arena.u8.set(bytes, basis.at);
  if (m > 0) {
    const tall = createTallOps(host, { d, maxColumns: m, work: arena.allocate(tallWorkBytes(m)) });
    const { vectors } = tall.eigen(m, (i, j) => projected[i * m + j]!);
    tall.multiply(basis, m, vectors, basis, nComponents);
  }
  const initialVectors = arena.allocate(nComponents * d * 4);
  kernels.basis_columns(d, nComponents, basis.rowBytes, basis.at, initialVectors);
  saved.announce();
  return { initialVectors, initialPasses: pass };
}
