// The buffers that the phases of the row-by-row solvers share. layout.ts describes their content.
import type { BufferSpec, Setup } from '../../../../engine/program/program.ts';
import { sides } from '../layout.ts';
import { commonBuffers } from '../buffers.ts';
import { rowCacheBuffers } from './row-cache.ts';
import { rowsShape, descriptorBytes, type RowsOptions } from './layout.ts';

export function rowsBuffers(setup: Setup<RowsOptions>): readonly BufferSpec[] {
  const { options } = setup;
  const shape = rowsShape(setup);
  const { grid, lanes, rowBytes } = shape;
  const moments = options.confidence > 0 ? rowBytes * lanes : 0;
  const perSide = sides.flatMap((side) => [
    { name: `${side}Lines`, bytes: grid * descriptorBytes },
    { name: `${side}PilotLines`, bytes: grid * descriptorBytes },
    { name: `${side}Sums`, bytes: grid * 16 },
    { name: `${side}Moments`, bytes: moments },
  ]);
  return [...commonBuffers(setup, shape), ...perSide, ...rowCacheBuffers(setup)];
}
