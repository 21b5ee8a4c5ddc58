// The rows of auto's trials, on any number of hosts. A split lists this host's rows of the data as auto has read it. All
// hosts must call these functions.
import { collective } from '../../base/collective.ts';
import { sumBy } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { openDivision, type DividedTraining } from '../core/holdout/division.ts';
import { findRowCells } from '../core/holdout/row-cells.ts';
import { pickSampleRows } from '../core/holdout/row-sample.ts';
import { readRowAttributes } from '../core/holdout/subset.ts';
import type { Session, TrainRequest } from '../core/model.ts';
import { concatHosts } from '../core/parallel/host-scan.ts';
import { localSamples } from '../core/parallel/rows.ts';
import { readLabels } from '../core/prepare/read-labels.ts';
import { findShard, type RowAttributes, type Split } from '../splits/attributes.ts';
import { groupCopies } from '../splits/copies.ts';
import { assignFolds, splitAt, splitWithin } from '../splits/splitter.ts';

export const divideRows = (session: Session, training: DividedTraining<Samples>) =>
  openDivision(session, training, (data) => ({
    get facts() {
      return readRowAttributes(session.host.arena, data);
    },
  }));

/** The numbers in the whole data set of the rows that each host lists. */
const gatherRowNumbers = ({ world }: Session, { first }: Samples, rows: Int32Array) =>
  concatHosts(
    world,
    rows.map((row) => first + row),
  );

/** Returns the function that takes rows of `listed` from a candidate's reading of the data. */
export async function openCandidateRows(
  session: Session,
  training: DividedTraining<Samples>,
  listed: Samples,
) {
  const { take } = await divideRows(session, training);
  return async (rows: Int32Array) =>
    take(training.model.whole ? await gatherRowNumbers(session, listed, rows) : rows);
}

export async function countSplitRows({ world }: Session, { train, holdout }: Split) {
  const all = await collective(world, 'split', (comm) =>
    comm.allGather([train.length, holdout.length] as const),
  );
  return { train: sumBy(all, ([rows]) => rows), holdout: sumBy(all, ([, rows]) => rows) };
}

/** The numbers and attributes of `size` to twice as many random rows, on every host. `among`: this host's rows that may be drawn. */
export async function drawSample(
  session: Session,
  request: TrainRequest<Samples>,
  { size, among }: { readonly size: number; readonly among: Int32Array | undefined },
): Promise<{ readonly sample: Int32Array; readonly facts: RowAttributes }> {
  const { host, world } = session;
  const { data, randomState } = request;
  const { rows, times } = data;
  let { groups } = data;
  const { split } = await openDivision(session, { model: {}, request }, () => ({
    facts: { rows, cells: (groups ?? times) ? undefined : findRowCells(host.arena, data) },
  }));
  const [{ holdout: own }] = (await split(function* (units) {
    groups ??= (yield* groupCopies(units)).groups;
    return yield* splitWithin({ ...units, cells: undefined }, among, function* (drawn) {
      const { first, last } = findShard(drawn).own;
      const folds = Math.floor(drawn.rows / size);
      const parts =
        folds > 1
          ? yield* assignFolds(drawn, { folds, randomState })
          : new Int32Array(last - first);
      return [splitAt(parts, 0)];
    });
  })) as [Split];
  const sample = await gatherRowNumbers(session, data, own);
  const gather = (values: ArrayLike<number>) =>
    concatHosts(
      world,
      Float64Array.from(own, (row) => values[row]!),
    );
  const facts = {
    rows: sample.length,
    labels: await gather(readLabels(host.arena, data)),
    groups: groups && new Int32Array(await gather(groups)),
    times: times && (await gather(times)),
  };
  return { sample, facts };
}

/** This host's part of a sample of `count` rows. */
export function pickLocalRows(arena: Arena, data: Samples, count: number): Int32Array {
  const local = localSamples(data);
  const countBefore = (row: number) => Math.floor((count * row) / data.rows);
  return pickSampleRows(
    arena,
    local,
    countBefore(data.first + local.rows) - countBefore(data.first),
  );
}
