// The embedding with which the layout starts. Each of its coordinates goes from 0 to 10.
import { upTo } from '../../base/lists.ts';
import { createPrng, type Prng } from '../../base/prng.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { forEachInSteps, type Steps } from '../../base/steps.ts';
import { minPartitions, singleHostWorld } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../core/model.ts';
import { allocateArray, f32 } from '../core/solver/buffers.ts';
import { defaultLimits, trainComponents } from '../factors/pca/train.ts';
import { project } from '../factors/project.ts';
import { divideBox, findComponents, type Box, type Component } from './components.ts';
import type { FuzzyGraph } from './fuzzy-graph.ts';
import type { UmapOptions } from './options.ts';
import { embedSpectrally, prepareSpectral } from './spectral.ts';

type Request = TrainRequest<Samples, UmapOptions>;
type Coordinates = (row: number, axis: number) => number;
type Target = { readonly embedding: Float32Array; readonly prng: Prng };

const side = 10;
/** Separates rows that would start at the same place. */
const jitter = 1e-4;

/** The rows' principal components; 0 along axes that the data lacks. Every host has all rows, and computes the same. */
async function projectRows(session: Session, request: Request): Promise<Coordinates> {
  const { data, options } = request;
  const count = Math.min(options.nComponents, data.columns, data.rows - 1);
  if (count === 0) return () => 0;
  const ignore = () => undefined;
  const alone: Session = {
    ...session,
    world: singleHostWorld(session.host.threads),
    isLocal: true,
    checkpointer: undefined,
    warn: ignore,
    onEvent: ignore,
  };
  const { tensors } = await trainComponents(alone, {
    ...(request as TrainRequest<Samples, never, never>),
    ...defaultLimits,
    partitions: minPartitions,
    options: {
      nComponents: count,
      whiten: false,
      standardize: options.standardize,
      isCentred: true,
    },
  });
  const { components, ...scaling } = tensors as Record<'components' | 'means' | 'scales', number>;
  const { values } = await project(alone, data, { count, vectors: components, ...scaling });
  return (row, axis) => (axis < count ? values[row * count + axis]! : 0);
}

/** Stretches the rows' coordinates over a box. An axis on which they do not differ gets random ones. */
function* fillBox(
  { embedding, prng }: Target,
  { rows, corner, sides }: Box & { readonly rows: Int32Array },
  read: Coordinates = () => 0,
): Steps {
  for (const [axis, length] of sides.entries()) {
    let [low, high] = [Infinity, -Infinity];
    yield* forEachInSteps(rows.length, 4, (i) => {
      const x = read(rows[i]!, axis);
      low = Math.min(low, x);
      high = Math.max(high, x);
    });
    const varies = low < high && Number.isFinite(high - low);
    yield* forEachInSteps(rows.length, 8, (i) => {
      const [row, random] = [rows[i]!, prng.uniform()];
      const share = varies ? (read(row, axis) - low) / (high - low) : random;
      embedding[row * sides.length + axis] = corner[axis]! + length * share + jitter * random;
    });
  }
}

function* locateComponents(lists: readonly Int32Array[], axes: number, read: Coordinates) {
  const components: Component[] = [];
  for (const rows of lists) {
    const centre = upTo(axes).map(() => 0);
    yield* forEachInSteps(rows.length, 4 * axes, (i) => {
      for (let axis = 0; axis < axes; axis++) centre[axis]! += read(rows[i]!, axis) / rows.length;
    });
    components.push({ rows, centre });
  }
  return components;
}

/** Embeds each connected component by itself. The principal components of the data arrange them. */
async function fillSpectrally(
  session: Session,
  request: Request,
  {
    graph,
    box,
    target,
  }: { readonly graph: FuzzyGraph; readonly box: Box; readonly target: Target },
) {
  const [{ host, signal }, { nComponents }] = [session, request.options];
  const lists = await runCooperatively(findComponents(host, graph), signal);
  const read = lists.length > 1 ? await projectRows(session, request) : () => 0;
  const components = await runCooperatively(locateComponents(lists, nComponents, read), signal);
  const spectral = await runCooperatively(prepareSpectral(host, graph, nComponents), signal);
  const steps = divideBox(box, components, function* (rows, own) {
    yield* fillBox(target, { rows, ...own }, yield* embedSpectrally(spectral, rows, target.prng));
  });
  await runCooperatively(steps, signal);
}

/** Returns `nComponents` coordinates for each row, in the arena. */
export async function initializeEmbedding(
  session: Session,
  request: Request,
  graph: FuzzyGraph,
): Promise<Float32Array> {
  const [{ host, signal }, { nComponents, init }] = [session, request.options];
  const embedding = allocateArray(host, f32(graph.rows * nComponents));
  const target = { embedding, prng: createPrng(request.randomState) };
  const box = { corner: upTo(nComponents).map(() => 0), sides: upTo(nComponents).map(() => side) };
  const mark = host.arena.mark();
  if (init === 'spectral') await fillSpectrally(session, request, { graph, box, target });
  else {
    const read = init === 'pca' ? await projectRows(session, request) : undefined;
    const rows = new Int32Array(graph.rows).map((_, row) => row);
    await runCooperatively(fillBox(target, { rows, ...box }, read), signal);
  }
  host.arena.release(mark);
  return embedding;
}
