// Fits the scales that the saved model of a warm start lacks: those of new columns, and of columns that were constant so far.
// Without one, a model that standardizes would be blind to the column, or dominated by it.
import { singleHostWorld } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session, TrainedModel } from '../model.ts';
import {
  computeMoments,
  constantTolerance,
  hasUniformScale,
  listMeasuredColumns,
  poolVectorDeviations,
} from '../parallel/moments.ts';
import { storeFloats } from '../prepare/row-columns.ts';
import { findTensor, viewFloats, type ScalingAxes, type WarmBatch } from './axes.ts';

/** A copy of an f32 tensor's values; empty if the model lacks it. */
export function copyFloats(arena: Arena, model: Pick<TrainedModel, 'tensors'>, name = '') {
  const tensor = findTensor(model, name);
  return tensor ? viewFloats(arena, tensor).slice() : new Float32Array();
}

/** Kernels read whole vectors. */
const paddingCells = 16;

/** The model with other values in some of its f32 tensors. */
export function replaceFloats<Model extends Pick<TrainedModel, 'tensors'>>(
  arena: Arena,
  model: Model,
  changes: Readonly<Record<string, Float32Array>>,
): Model {
  const tensors = model.tensors.map((tensor) => {
    const values = changes[tensor.name];
    if (values === undefined) return tensor;
    const padded = new Float32Array(values.length + paddingCells);
    padded.set(values);
    return { ...tensor, at: storeFloats(arena, padded) };
  });
  return { ...model, tensors };
}

/** Per column of the batch: its mean and variance, the share of its values that are not 0, and their mean square. */
export async function measureColumns(session: Session, data: Samples) {
  const mark = session.host.arena.mark();
  const { count, sum, squares } = await computeMoments(session, data);
  const rows = data.weights?.total ?? data.rows;
  const columns = Array.from({ length: data.columns }, (_, j) => {
    const mean = sum(j) / rows;
    const variance = squares(j) / rows - mean ** 2;
    return {
      mean,
      variance: variance > (constantTolerance * mean) ** 2 ? variance : 0,
      density: count(j) / rows,
      nonzeroSquare: squares(j) / (count(j) || 1),
    };
  });
  session.host.arena.release(mark);
  return columns;
}

/** Returns the model with the new scales, and the columns that have got one. All hosts must call this. */
export async function fitOpenScales(
  session: Session,
  from: TrainedModel,
  { data, newColumns, mayStandardize }: Omit<WarmBatch, 'fitted'>,
  { centres: centresName, keepsZeros, keepsCentres, constantScale = 0, ...axes }: ScalingAxes,
) {
  const { arena } = session.host;
  const [scales, centres] = [
    copyFloats(arena, from, 'scales'),
    copyFloats(arena, from, centresName),
  ];
  const [measured, fitted] = [listMeasuredColumns(data), new Set<number>()];
  const known = measured.filter((j) => newColumns?.[j] !== 1);
  const isStandardized =
    known.length === 0 || constantScale === 1 ? mayStandardize : known.some((j) => scales[j] !== 1);
  const open = measured.filter((j) => newColumns?.[j] === 1 || scales[j] === constantScale);
  if (scales.length === 0 || !isStandardized || open.length === 0) return { model: from, fitted };
  const world = axes.whole ? singleHostWorld(session.host.threads) : session.world;
  const columns = await measureColumns({ ...session, world }, data);
  const isSparse = centresName !== undefined && hasUniformScale(data);
  const deviations = Float64Array.from(scales, (scale) =>
    scale === constantScale ? 0 : 1 / scale,
  );
  for (const j of open) {
    const { mean, variance, density, nonzeroSquare } = columns[j]!;
    const [isNew, centre] = [newColumns?.[j] === 1, centres[j] ?? mean];
    let [newCentre, deviation] = [mean, Math.sqrt(variance)];
    const hasZeros = data.storage === 'csr' && density < 1 && centre === 0;
    if (keepsZeros || isSparse || (hasZeros && constantScale === 1))
      [newCentre, deviation] = [0, Math.sqrt(nonzeroSquare) || Math.abs(centre)];
    // A batch of one row can only differ from the earlier constant.
    else if (
      variance === 0 &&
      !isNew &&
      Math.abs(mean - centre) > constantTolerance * Math.abs(mean)
    )
      [newCentre, deviation] = [(mean + centre) / 2, Math.abs(mean - centre)];
    if (isNew || (deviation > 0 && !keepsCentres)) centres[j] = newCentre;
    deviations[j] = deviation;
  }
  if (axes.poolsVectors) poolVectorDeviations(data, deviations);
  for (const j of open) {
    scales[j] = deviations[j]! > 0 ? Math.min(1e38, 1 / deviations[j]!) : constantScale;
    if (deviations[j]! > 0) fitted.add(j);
  }
  const changes = { scales, ...(centresName !== undefined && { [centresName]: centres }) };
  return { model: replaceFloats(arena, from, changes), fitted };
}
