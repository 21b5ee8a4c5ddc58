// Resumes a checkpoint of the program `fm`, which trained on mini-batches up to version 1.0.0. Its epochs, weights and factors carry
// over, and its AdaGrad accumulators, of which a feature's factors now share their mean. Rare features lose their factors.
//
//   embeddings             a row for each feature: for each output, its factors and then its weight
//   embeddings (reducer)   AdaGrad: a row of accumulators. AdaRevision: 16 bytes and four rows, of which the last has them
//   intercept              b for each output, then for each the factors u of a feature that was 1 in every row
import { sumBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Snapshot } from '../../../engine/program/passes.ts';
import type { SavedRun, Session } from '../../core/model.ts';
import { padRank } from '../../../engine/memory/bindings/models/fm-layout.ts';
import { describeRows } from './options.ts';
import type { FmSettings } from './program.ts';
import { countOutputs } from './stored.ts';

/** Features whose rows are read at a time. */
const stepRows = 2 ** 14;

const measurePart = ({ kept }: SavedRun, name: string): number =>
  kept.parts[name]?.length ?? kept.filed![name]!;

async function readPart(saved: SavedRun, name: string, from = 0, bytes = measurePart(saved, name)) {
  const [into, part] = [new Uint8Array(bytes), saved.kept.parts[name]];
  if (part) into.set(part.subarray(from, from + bytes));
  else await saved.files.read([{ name, from, bytes, into }]);
  return into;
}

const readFloats = async (...args: Parameters<typeof readPart>) =>
  new Float32Array((await readPart(...args)).buffer);

type OldRow = Readonly<Record<'values' | 'squares', Float32Array>>;

/** Writes a row of assembly/models/fm-layout.ts. `padded`: the floats of an output's factors, 0 for a rare feature. */
function convertRow(
  { values, squares }: OldRow,
  row: Float32Array,
  shape: Readonly<Record<'nComponents' | 'padded' | 'outputs' | 'penalties', number>>,
  shared: Float32Array,
): void {
  const { nComponents, padded, outputs, penalties } = shape;
  const [weights, accumulators] = [outputs * padded, outputs * (padded + 1) + 1];
  new Int32Array(row.buffer, row.byteOffset)[accumulators - 1] = penalties;
  for (let k = 0, at = 0; k < outputs; k++, at += nComponents + 1) {
    const factors = values.subarray(at, at + nComponents);
    row[weights + k] = factors.reduce(
      (w, v, f) => w + v * shared[k * nComponents + f]!,
      values[at + nComponents]!,
    );
    row[accumulators + k] = 1 + squares[at + nComponents]!;
    if (padded === 0) continue;
    row.set(factors, k * padded);
    row[accumulators + outputs + k] =
      1 + sumBy([...squares.subarray(at, at + nComponents)]) / nComponents;
  }
}

async function convertState(
  { host: { arena, kernels } }: Session,
  saved: SavedRun,
  data: Samples,
  { layout, nComponents, counts, peaks, penalty }: FmSettings,
): Promise<Snapshot> {
  const { map, frequent, replicated } = layout;
  const outputs = countOutputs(data);
  const shapes = describeRows(data, nComponents);
  const [wide, narrow] = [align(shapes.frequent.columns, 4), align(shapes.rare.columns, 4)];
  const allocate = (floats: number) => new Float32Array(new SharedArrayBuffer(4 * floats));
  const [factors, weights] = [allocate(frequent * wide), allocate(layout.rare * narrow)];
  const intercept = await readFloats(saved, 'intercept');
  const interceptSquares = await readFloats(saved, 'intercept (reducer)');
  weights.set(intercept.subarray(0, outputs));
  weights.set(
    interceptSquares.subarray(0, outputs).map((sum) => 1 + sum),
    outputs + 1,
  );
  const [width, stateWidth] = ['embeddings', 'embeddings (reducer)'].map(
    (name) => measurePart(saved, name) / data.columns / 4,
  ) as [number, number];
  for (let first = 0; first < data.columns; first += stepRows) {
    const rows = Math.min(stepRows, data.columns - first);
    const read = (name: string, floats: number) =>
      readFloats(saved, name, 4 * first * floats, 4 * rows * floats);
    const [values, states] = [
      await read('embeddings', width),
      await read('embeddings (reducer)', stateWidth),
    ];
    for (let i = 0; i < rows; i++) {
      const [code, count] = [arena.i32[map / 4 + first + i]!, arena.i32[counts / 4 + first + i]!];
      if (code === 0) continue;
      const old = {
        values: values.subarray(i * width),
        squares: states.subarray((i + 1) * stateWidth - width),
      };
      const row = code > 0 ? factors.subarray((code - 1) * wide) : weights.subarray(-code * narrow);
      const peak = peaks && arena.f32[peaks / 4 + first + i]!;
      const penalties = kernels.fm_penalties(
        count,
        peak,
        penalty.root,
        penalty.constant,
        penalty.linear,
      );
      const shape = {
        nComponents,
        padded: code > 0 ? padRank(nComponents) : 0,
        outputs,
        penalties,
      };
      convertRow(old, row, shape, intercept.subarray(outputs));
    }
  }
  const tables = Object.entries({
    frequent: new Uint8Array(factors.buffer, 0, 4 * replicated * wide),
    sharded: new Uint8Array(factors.buffer, 4 * replicated * wide),
    rare: new Uint8Array(weights.buffer),
    '#sums': await readPart(saved, '#sums'),
    '#names': await readPart(saved, '#names'),
  });
  const { filed: _, ...header } = saved.kept;
  return { ...header, parts: Object.fromEntries(tables.filter(([, { length }]) => length > 0)) };
}

/** A session whose next run resumes from the converted checkpoint, if it has one to convert. */
export async function migrateFmCheckpoint(
  session: Session,
  data: Samples,
  settings: FmSettings,
): Promise<Session> {
  const { checkpointer } = session;
  const saved = checkpointer?.peek?.(0);
  if (checkpointer === undefined || saved?.program !== 'fm') return session;
  const resume = await convertState(session, saved, data, settings);
  saved.announce();
  const begin = (program: string) => ({ ...checkpointer.begin(program), resume });
  return { ...session, checkpointer: { ...checkpointer, begin } };
}
