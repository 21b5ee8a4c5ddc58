// Samples for the intervals of a forest (../interval.ts): for each leaf the label of one out-of-bag row, drawn at
// random from the rows that reach it. The labels of the leaf's training rows would understate the spread on new rows.
// The row with the lowest hash is drawn, so that every host can scan its own rows.
import { collective } from '../../../base/collective.ts';
import { concatArrays } from '../../../base/concat.ts';
import type { World } from '../../../base/world.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { findCopyGroups } from '../../core/holdout/inner-splits.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import { storeFloats } from '../../core/prepare/row-columns.ts';
import { noSample, sampleMetadata, sampleNodes } from '../interval.ts';
import { forEachTreeSum, replaceNodes } from '../predict.ts';
import { bagBytes } from '../score.ts';
import type { TreesMetadata } from '../stored.ts';
import { createTailCalibrator } from './coverage.ts';
import { resampleBags, type Bagged } from './out-of-bag.ts';
import type { GrowOptions } from './program.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';
import { mix } from '../../../base/mix.ts';

/** Each node's index within its tree. */
function indexNodes(starts: Int32Array, count: number): Float32Array {
  const numbers = new Float32Array(count);
  for (let tree = 0; 2 * tree + 2 < starts.length; tree++) {
    const [first = 0, , last = 0] = starts.subarray(2 * tree);
    for (let node = first; node < last; node++) numbers[node] = node - first;
  }
  return numbers;
}

/** For each node: the lowest hash of a row so far, that row's label, and its unit: its group, or else its number. */
type Draws = {
  readonly hashes: Uint32Array;
  readonly samples: Float32Array;
  readonly units: Int32Array;
};

/** The hash of a node that no row has reached. */
const noHash = 2 ** 32 - 1;

/** Merges the draws of all hosts, one host at a time. Of equal hashes the lower rank wins. */
function mergeDraws(world: World, { hashes, samples, units }: Draws): Promise<void> {
  const parts = [hashes, samples, units].map(({ buffer }) => new Uint8Array(buffer));
  const local = concatArrays(parts, Uint8Array);
  hashes.fill(noHash);
  return collective(world, 'samples', async (comm) => {
    for (let rank = 0; rank < world.size; rank++) {
      const all = await comm.gather(rank === world.rank ? local : new Uint8Array(0));
      const { buffer } = new Uint8Array(all[rank]!);
      const labels = new Float32Array(buffer, hashes.byteLength);
      const ids = new Int32Array(buffer, 2 * hashes.byteLength);
      new Uint32Array(buffer, 0, hashes.length).forEach((hash, node) => {
        if (hash >= hashes[node]!) return;
        [hashes[node], samples[node], units[node]] = [hash, labels[node]!, ids[node]!];
      });
    }
  });
}

/** A row that is drawn more often than this is too seldom out of bag for the other rows to be matched with it. */
const maxMatchedDraws = 2;

/**
 * A row that a tree draws d times on average is out of bag with probability exp(−d), so light rows would supply too many
 * samples. Returns the address of bags without which they are as seldom as a typical row.
 */
function equalizeBags(
  arena: Arena,
  { data: { rows }, bags }: Bagged,
  { trees, bootstrap, groupBags, draws: count }: GrowOptions,
): number {
  if (bootstrap === undefined || groupBags !== undefined) return bags;
  const ends = arena.f64.subarray(bootstrap.ends / 8, bootstrap.ends / 8 + rows);
  const draws = ends.map((end, row) => ((end - (ends[row - 1] ?? 0)) * count) / ends.at(-1)!);
  const typical = Math.min(maxMatchedDraws, draws.reduce((sum, d) => sum + d * d, 0) / count);
  const bytes = bagBytes(rows);
  const equalized = arena.allocate(trees * bytes + 16);
  arena.copy(equalized, bags, trees * bytes);
  const { u8 } = arena;
  draws.forEach((d, row) => {
    const limit = Math.exp(d - typical) * 2 ** 32;
    for (let tree = 0; d < typical && tree < trees; tree++)
      if (mix(row, tree) >= limit) u8[equalized + tree * bytes + (row >> 3)]! |= 1 << (row & 7);
  });
  return equalized;
}

/** An out-of-bag row, and the leaves that it reaches in the trees that did not see it. */
type OutOfBagRow = Readonly<Record<'row' | 'label' | 'unit', number>> & {
  readonly leaves: readonly { readonly tree: number; readonly node: number }[];
};

type Forest = Bagged & { readonly options: GrowOptions };

/** Returns a function that visits this host's rows, repeated by their weights. All hosts must call this. */
async function createRowScanner(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  { options, ...bagged }: Forest,
) {
  const { arena } = session.host;
  const { trees } = trained.facts;
  const view = (name: string) => {
    const { at, shape } = trained.tensors.find((tensor) => tensor.name === name)!;
    return arena.i32.subarray(at / 4, at / 4 + shape.reduce((a, b) => a * b, 1));
  };
  const [nodes, starts] = [view('nodes'), view('starts')];
  const equalized = equalizeBags(arena, bagged, { ...options, trees });
  const resampled = await resampleBags(session, { ...bagged, bags: equalized }, { trees });
  const { data, bags, sources } = resampled;
  const labels = readLabels(arena, data);
  const bytes = bagBytes(data.rows);
  const indexed = replaceNodes(
    arena,
    { ...trained, facts: sampleMetadata(trained.facts) },
    sampleNodes(nodes, indexNodes(starts, nodes.length / 4)),
  );
  const groups =
    options.groupBags && (bagged.data.groups ?? (await findCopyGroups(session, bagged.data)));
  return (visit: (row: OutOfBagRow) => void) =>
    forEachTreeSum(session, indexed, resampled, (localRow, leafIndices) => {
      const row = data.first + localRow;
      const source = sources?.[localRow] ?? localRow;
      const leaves: OutOfBagRow['leaves'][number][] = [];
      leafIndices.forEach((leaf, tree) => {
        const isInBag = ((arena.u8[bags + tree * bytes + (row >> 3)]! >> (row & 7)) & 1) === 1;
        if (!isInBag) leaves.push({ tree, node: starts[2 * tree]! + leaf });
      });
      visit({
        row,
        label: labels[localRow]!,
        unit: groups?.[source] ?? bagged.data.first + source,
        leaves,
      });
    });
}

/** Adds intervals that cover `percent` of new rows to a forest with this many `nodes`. All hosts must call this. */
export async function addIntervals(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  {
    randomState,
    nodes,
    percent,
    ...forest
  }: Forest & Readonly<Record<'randomState' | 'nodes' | 'percent', number>>,
): Promise<TrainedModel<TreesMetadata>> {
  const { arena } = session.host;
  const samples = new Float32Array(nodes).fill(noSample);
  const [hashes, units] = [new Uint32Array(nodes).fill(noHash), new Int32Array(nodes)];
  const mark = arena.mark();
  const scanRows = await createRowScanner(session, trained, forest);
  await scanRows(({ row, label, unit, leaves }) => {
    for (const { tree, node } of leaves) {
      const hash = mix(mix(randomState, tree), row);
      if (hash < hashes[node]!) [hashes[node], samples[node], units[node]] = [hash, label, unit];
    }
  });
  if (session.world.size > 1) await mergeDraws(session.world, { hashes, samples, units });
  const calibrator = createTailCalibrator();
  await scanRows(({ label, unit, leaves }) => {
    const others = leaves.filter(({ node }) => units[node] !== unit);
    calibrator.add(
      label,
      others.map(({ node }) => samples[node]!),
    );
  });
  arena.release(mark);
  const tail = await calibrator.finish(session.world, percent);
  return {
    ...trained,
    facts: { ...trained.facts, interval: { percent, tail } },
    tensors: [
      ...trained.tensors,
      { name: 'samples', shape: [nodes], at: storeFloats(arena, samples) },
    ],
  };
}
