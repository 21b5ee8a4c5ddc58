// Factorizes rows of an extreme scale as those of an ordinary one (core/prepare/range-factor.ts). The codes of a dictionary
// take the whole range factor; in NMF, the codes and the parts take its root each.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import {
  chooseRangeFactor,
  MAX_CUBED_SIZE,
  sampleExtent,
} from '../../core/prepare/range-factor.ts';
import { withScaledRows } from '../../linear/shared/scaled-rows.ts';
import type { FactorizeOptions } from './layout.ts';

/** Calls `use` with the rows times their range factor. All hosts must call this. */
export async function withRowsInRange<T>(
  session: Session,
  data: Samples,
  use: (rows: Samples, factor: number) => Promise<T>,
): Promise<T> {
  const factor = chooseRangeFactor(await sampleExtent(session, data), MAX_CUBED_SIZE);
  if (factor === 1) return use(data, 1);
  const { arena } = session.host;
  const [shifts, factors, inverses] = [0, factor, 1 / factor].map((value) => {
    const at = allocateCleared(arena, 8 * data.columns + 32);
    arena.f64.fill(value, at / 8, at / 8 + data.columns);
    return at;
  }) as [number, number, number];
  return withScaledRows(session, data, { shifts, factors, inverses }, (rows) => use(rows, factor));
}

/** What multiplies the codes, the vectors and the loss if `factor` multiplies the rows. */
export function splitFactor({ atoms, loss }: FactorizeOptions, factor: number) {
  const codes = atoms ? factor : Math.sqrt(factor);
  return { codes, vectors: factor / codes, loss: loss === 'frobenius' ? factor ** 2 : factor };
}
