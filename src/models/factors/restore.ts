// Decodes rows from their codes: x_j = m_j + Σ_t z_t v_tj / s_j, for models whose rows are sums of vectors.
//
// This reuses project.ts, with the codes as rows and the vectors transposed. The codes get a last column of ones, which
// adds m.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session } from '../core/model.ts';
import type { CodePredictions } from '../core/predict/predictions.ts';
import { runLocal } from '../core/train/run.ts';
import { project } from './project.ts';

type Decoder = {
  /** Address of the vectors, count × d f32. `lengths`: a multiplier for each vector, default 1. */
  readonly vectors: number;
  readonly lengths?: readonly number[];
  /** Addresses of s and m, d f32 each; when absent they are 1 and 0. */
  readonly scales?: number;
  readonly means?: number;
  readonly columns: number;
};

function appendOnesColumn({ host: { arena, kernels } }: Session, codes: Samples): Samples {
  const { rows, columns, stride, blocks } = codes;
  const width = columns + 1;
  const x = arena.allocate(rows * width * 4 + 16);
  let at = x;
  for (const block of blocks) {
    kernels.rows_repack(block.rows, columns * 4, stride * 4, width * 4, block.x, at);
    at += block.rows * width * 4;
  }
  for (let row = 0; row < rows; row++) arena.f32[x / 4 + row * width + columns] = 1;
  const block = { ...blocks[0]!, rows, x };
  return { ...codes, columns: width, stride: width, blocks: [block] };
}

export async function decodeRows(
  session: Session,
  codes: Samples,
  { vectors, lengths, scales = 0, means = 0, columns: d }: Decoder,
): Promise<CodePredictions> {
  const { arena } = session.host;
  const { f32 } = arena;
  const count = codes.columns;
  const allocateFilled = (cells: number, value: number) => {
    const at = arena.allocate((cells + 4) * 4);
    f32.fill(value, at / 4, at / 4 + cells + 4);
    return at;
  };
  const transposed = allocateFilled(d * (count + 1), 0);
  for (let j = 0; j < d; j++) {
    const row = transposed / 4 + j * (count + 1);
    const scale = scales === 0 ? 1 : f32[scales / 4 + j]!;
    for (let t = 0; t < count && scale > 0; t++) {
      f32[row + t] = ((lengths?.[t] ?? 1) * f32[vectors / 4 + t * d + j]!) / scale;
    }
    if (means !== 0) f32[row + count] = f32[means / 4 + j]!;
  }
  const options = {
    count: d,
    vectors: transposed,
    scales: allocateFilled(count + 1, 1),
    means: allocateFilled(count + 1, 0),
  };
  const { values } = await project(session, appendOnesColumn(session, codes), options, runLocal);
  return { kind: 'codes', columns: d, values };
}
