// The embedding with which the layout starts. Each of its coordinates goes from 0 to 10.
import { listIndices, upTo } from '../../base/lists.ts';
import { createPrng, type Prng } from '../../base/prng.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { forEachInSteps, type Steps } from '../../base/steps.ts';
import { minPartitions, singleHostWorld } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { allocateCleared } from '../../engine/memory/arena.ts';
import type { Session, TrainRequest } from '../core/model.ts';
import { allocateArray, f32, f64 } from '../core/solver/buffers.ts';
import { defaultLimits, trainComponents } from '../factors/pca/train.ts';
import { project } from '../factors/project.ts';
import { divideBox, findComponents, type Box, type Component, type Region } from './components.ts';
import type { FuzzyGraph } from './fuzzy-graph.ts';
import type { UmapOptions } from './options.ts';
import { embedSpectrally } from './spectral-program.ts';
import { countBlockColumns } from './spectral.ts';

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
  { embedding, draw }: { readonly embedding: Float32Array; readonly draw: Coordinates },
  { rows, corner, sides }: Region,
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
      const [row, random] = [rows[i]!, draw(rows[i]!, axis)];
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

/** A component with fewer rows is not embedded spectrally: SGD untangles it from any start. */
const fillsBlock = ({ length }: Int32Array, axes: number) => length > 2 * countBlockColumns(axes);

/** Draws the components' first blocks, and the numbers for `fillBox`. */
function* drawStarts({ host }: Session, regions: readonly Region[], { embedding, prng }: Target) {
  const axes = regions[0]!.sides.length;
  const width = countBlockColumns(axes);
  const start = allocateCleared(host.arena, 4 * (embedding.length / axes) * width);
  const [block, randoms] = [
    host.arena.f32.subarray(start / 4),
    allocateArray(host, f64(embedding.length)),
  ];
  for (const { rows } of regions) {
    yield* forEachInSteps(fillsBlock(rows, axes) ? rows.length : 0, 8 * width, (i) => {
      for (let j = 1; j < width; j++) block[rows[i]! * width + j] = prng.uniform() - 0.5;
    });
    for (const axis of upTo(axes))
      yield* forEachInSteps(
        rows.length,
        8,
        (i) => (randoms[rows[i]! * axes + axis] = prng.uniform()),
      );
  }
  return { start, draw: (row: number, axis: number) => randoms[row * axes + axis]! };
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
  const regions = await runCooperatively(divideBox(box, components), signal);
  const { start, draw } = await runCooperatively(drawStarts(session, regions, target), signal);
  const blocks = await embedSpectrally(session, {
    data: request.data,
    graph,
    dimensions: nComponents,
    components: lists.filter((rows) => fillsBlock(rows, nComponents)),
    start,
  });
  const width = countBlockColumns(nComponents);
  for (const region of regions) {
    const block = blocks.get(region.rows);
    const readBlock: Coordinates = (row, axis) =>
      host.arena.f32[block! / 4 + row * width + 1 + axis]!;
    const steps = fillBox({ ...target, draw }, region, block === undefined ? undefined : readBlock);
    await runCooperatively(steps, signal);
  }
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
    const rows = listIndices(graph.rows);
    const draw = () => target.prng.uniform();
    await runCooperatively(fillBox({ embedding, draw }, { rows, ...box }, read), signal);
  }
  host.arena.release(mark);
  return embedding;
}
