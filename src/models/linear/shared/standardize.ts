// --standardize for classifiers and svr. Training sees each column divided by its standard deviation, so the penalty
// treats columns of any scale alike. The final weights are converted back, so later data needs no scaling. Constant
// columns get the weight 0. Categories and words are not scaled: the penalty would then hardly restrain the weights of
// rare ones.
import type { SampleBlock, Samples } from '../../../data/dataset.ts';
import { defineProgram, type PartitionWork } from '../../../program/program.ts';
import type { Session, TrainedModel } from '../../contract/model.ts';
import type { Train } from '../../contract/learnt.ts';
import { alikeFlag } from '../../contract/options.ts';
import { runHere } from '../../contract/run.ts';
import { storageCode } from '../../rows.ts';
import { columnScales, spreadOf } from '../../moments.ts';
import { align } from '../../../memory/address.ts';
import { call } from '../../call.ts';

export const standardizeOption = {
  standardize: alikeFlag('scale columns to the same spread, so that units do not matter'),
};

/** Entries per kernel call: about a millisecond of work. */
const chunkEntries = 1 << 19;
const partitions = 16;

type ScaleOptions = {
  /** 1/deviation of every column, f64; 0 for columns without a scale. */
  readonly factors: number;
  /** For dense data: addresses of the scaled blocks, f32 rows of `stride` values. */
  readonly scaled: readonly number[];
  readonly stride: number;
};

export const standardizeColumns = defineProgram<ScaleOptions, PartitionWork, null>({
  name: 'standardize-columns',
  tables: () => [],
  clocks: () => 1,
  start: () => null,
  push(ctx, { partition }) {
    const { kernels, options } = ctx;
    const { blocks, storage, columns, stride, scale } = ctx.data as Samples;
    const { factors } = options;
    for (let b = partition; b < blocks.length; b += ctx.partitions) {
      const { rows, nonzeros, rowStart, index, value, x } = blocks[b] as SampleBlock;
      if (storage === 'csr') {
        // If a block is split between hosts, this host's entries start after the other hosts' entries.
        const before = ctx.arena.i32[rowStart / 4]! * 4;
        const [columnsAt, valuesAt] = [index + before, value + before];
        for (let done = 0; done < nonzeros; done += chunkEntries) {
          ctx.poll();
          const count = Math.min(chunkEntries, nonzeros - done);
          kernels.entries_standardize(count, columnsAt + 4 * done, valuesAt + 4 * done, factors);
        }
        continue;
      }
      const out = options.scaled[b] ?? 0;
      const most = Math.max(1, Math.floor(chunkEntries / columns));
      for (let done = 0; done < rows; done += most) {
        ctx.poll();
        const from = x + done * stride * (storage === 'u8' ? 1 : 4);
        call(ctx, 'rows_standardize', {
          storage: storageCode[storage],
          rows: Math.min(most, rows - done),
          d: columns,
          stride,
          scale,
          x: from,
          factors,
          outStride: options.stride,
          out: out + done * options.stride * 4,
        });
      }
    }
  },
});

/** Factors and means of the columns, f64 in the host's memory. */
async function placeColumns(session: Session, data: Samples) {
  const { arena } = session.host;
  const { means, deviations } = await spreadOf(session, data);
  const scales = columnScales(data, { deviations, standardize: true });
  const place = (values: Float64Array) => {
    const at = arena.allocate(values.length * 8);
    arena.f64.set(values, at / 8);
    return at;
  };
  const factors = scales.map((scale, j) => (deviations[j]! > 0 ? scale : 0));
  return { factors: place(factors), means: place(means) };
}

/** Scales the columns in place. u8 pixels are copied to f32; rows on disk are scaled each time they are read. */
async function scaleColumns(session: Session, data: Samples, factors: number): Promise<Samples> {
  const { host } = session;
  const { storage, columns, blocks } = data;
  const stride = storage === 'u8' ? align(columns, 4) : data.stride;
  if (data.spill !== undefined) {
    const scaled = { storage, stride: data.stride, scale: data.scale, factors };
    const spill = { ...data.spill, scaled };
    return storage === 'csr'
      ? { ...data, spill }
      : { ...data, storage: 'f32', stride, scale: 1, spill };
  }
  const scaled = blocks.map(({ x, rows }) =>
    storage === 'u8' ? host.arena.allocate(Math.max(16, rows * stride * 4)) : x,
  );
  const options = { factors, scaled, stride };
  await runHere(session, standardizeColumns, { data, options, partitions });
  if (storage === 'csr') return data;
  const moved = blocks.map((block, b) => ({ ...block, x: scaled[b] ?? 0 }));
  return { ...data, storage: 'f32', stride, scale: 1, blocks: moved };
}

/** Converts a warm-start model's weights from the original columns to the scaled ones. */
function scaledModel(
  { host }: Session,
  from: TrainedModel,
  { factors, means, classes }: { factors: number; means: number; classes: number },
): TrainedModel {
  const { arena, kernels } = host;
  const tensors = from.tensors.map((tensor) => {
    if (tensor.name !== 'weights') return tensor;
    const columns = tensor.shape[0] ?? 0;
    const [inverse, work] = [arena.allocate(columns * 8), arena.allocate(classes * 8)];
    for (let j = 0; j < columns; j++) {
      const factor = arena.f64[factors / 8 + j]!;
      arena.f64[inverse / 8 + j] = factor > 0 ? 1 / factor : 0;
    }
    const at = arena.allocate(columns * classes * 4);
    arena.copy(at, tensor.at, columns * classes * 4);
    kernels.weights_restore(columns, classes, inverse, means, at, 0, work);
    return { ...tensor, at };
  });
  return { ...from, tensors };
}

/** Wraps `train` to support `--standardize`. `width` returns the number of weights per column. */
export function standardizing<Values extends { readonly standardize: boolean }>(
  train: Train<Values>,
  width: (data: Samples, options: Values) => number,
): Train<Values> {
  return async (session, request) => {
    const { data, options } = request;
    if (!options.standardize) return train(session, request);
    const { factors, means } = await placeColumns(session, data);
    const scaled = await scaleColumns(session, data, factors);
    const plain = { ...options, standardize: false };
    const classes = width(data, options);
    const learnt = await train(session, {
      ...request,
      data: scaled,
      options: plain,
      ...(request.from && {
        from: scaledModel(session, request.from, { factors, means, classes }),
      }),
    });
    const { weights = 0, intercept = 0 } = learnt.tensors as Readonly<Record<string, number>>;
    const { arena, kernels } = session.host;
    const offsets = learnt.facts['intercept'] === true ? intercept : 0;
    const work = arena.allocate(classes * 8);
    kernels.weights_restore(data.columns, classes, factors, means, weights, offsets, work);
    return learnt;
  };
}
