// assembly/models/near-metric.ts and near-ball.ts. models/oracles/neighbourhoods.test.ts has whole searches.
import { test } from 'uvu';
import { upTo } from '../../src/base/lists.ts';
import { Ball, BALL_ENTRIES } from '../../src/engine/memory/bindings/models/near-ball.ts';
import {
  COSINE,
  EUCLIDEAN,
  MANHATTAN,
  NO_DIRECTION,
} from '../../src/engine/memory/bindings/models/near-metric.ts';
import { treeWorkBytes } from '../../src/engine/memory/bindings/models/near-tree.ts';
import { allClose, onEveryBuild, same } from '../helpers/lab.ts';

onEveryBuild('near_normalize scales rows of any size to length 1, and marks zeros', (lab) => {
  const rows = lab.output(Float32Array.of(3, -4, 0, 0, 3e-30, 4e-30, 3e30, 4e30));
  lab.kernels.near_normalize(4, 2, rows);
  allClose(lab.f32(rows, 8), [0.6, -0.8, NO_DIRECTION, 0, 0.6, 0.8, 0.6, 0.8], 1e-7, 'rows');
  lab.check('normalize');
});

onEveryBuild(
  'near_square_distances converts what each metric ranks by, and skips empty entries',
  (lab) => {
    for (const [metric, expected] of [
      [EUCLIDEAN, [3, 10]],
      [MANHATTAN, [9, 100]],
      [COSINE, [2.25, 4]],
    ] as const) {
      const lists = lab.output(Float32Array.of(3, 0, 10, 0, 7, -1));
      lab.kernels.near_square_distances(3, metric, lists);
      same(
        lab.f32(lists, 6).filter((_, i) => i % 2 === 0),
        [...expected, 7],
        `metric ${metric}`,
      );
    }
  },
);

onEveryBuild('near_open_balls makes a search count or link the points within a radius', (lab) => {
  const xs = [0, 10, 1, 11, 2, 30];
  const points = lab.input(Float32Array.from(xs));
  const search = (minWeight: number, parents: number) => {
    const balls = lab.output(6 * Ball.bytes);
    lab.kernels.near_open_balls(6, 0, 1, minWeight, 0, parents, balls);
    const work = lab.output(treeWorkBytes(6, 1, 6));
    lab.kernels.near_search_tree(
      6,
      1,
      MANHATTAN,
      points,
      0,
      6,
      points,
      0,
      BALL_ENTRIES,
      balls,
      work,
    );
    return upTo(6).map((i) => lab.f64(balls + i * Ball.bytes, 1)[0]!);
  };
  same(search(9, 0), [7, 7, 6, 7, 7, 8], 'missing weights');
  const parents = lab.output(Int32Array.from(upTo(6)));
  search(1, parents);
  same(lab.i32(parents, 6), [0, 1, 0, 1, 0, 5], 'roots');
  lab.check('balls');
});

test.run();
