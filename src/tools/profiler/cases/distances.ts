// Timing cases for the kernels that compare rows with centres, points and atoms: see ../cases.ts.
import {
  assignWorkBytes,
  descentWorkBytes,
  nearWorkBytes,
} from '../../../models/core/work-sizes.ts';
import type { Cases } from '../case.ts';

/** Number of clusters, and of atoms in a dictionary. */
const [K, atoms] = [16, 64];
/** Passed as the distance that the centres have moved. Infinity voids all bounds, so no row is skipped. */
const everything = Infinity;
/** Number of query rows, neighbours per query, and columns. */
const [searched, neighbours, width] = [64, 5, 64];

export const distances: Cases = {
  kmeans_assign: {
    per: 'element',
    bytes: 4,
    args(lab, elements) {
      const data = lab.dense(elements, 2);
      const { count: rows, d } = data;
      return {
        ...data,
        K,
        rowBytes: 4 * K,
        w: lab.floats(K * (d + 1)),
        norms: lab.doubles(rows, () => d / 12),
        first: -1,
        moved: everything,
        near: lab.room(4 * rows),
        lower: lab.room(4 * rows),
        nearest: lab.room(4 * rows),
        sums: lab.room(8 * (1 + K * (d + 1))),
        work: lab.room(assignWorkBytes(d)),
      };
    },
  },
  codes_descend: {
    per: 'row',
    bytes: 8 * atoms,
    args(lab, count) {
      const G = lab.addDiagonal(
        lab.floats(atoms * atoms, () => 0.01 * lab.uniform()),
        atoms,
        1,
        4,
      );
      const W = lab.room(4 * atoms * count);
      return {
        count,
        k: atoms,
        width: atoms,
        G,
        nonnegative: 0,
        l1: 0.1,
        l2: 0,
        sweeps: 10,
        tolerance: 1e-3,
        weights: 0,
        A: lab.floats(atoms * count),
        W,
        work: lab.room(descentWorkBytes(atoms)),
        again: lab.keep([W, 4 * atoms * count]),
      };
    },
  },
  near_find: {
    per: 'element',
    bytes: 4,
    most: 4 * 2 ** 20,
    args(lab, elements) {
      const last = Math.max(1, Math.floor(elements / width));
      // An empty entry, a pair of f32 and i32: infinite distance, and no point.
      const lists = lab.integers(2 * neighbours * searched, (i) => (i % 2 === 0 ? 0x7f800000 : -1));
      return {
        count: searched,
        d: width,
        rows: lab.floats(searched * width),
        first: 0,
        last,
        points: lab.floats(last * width),
        own: 0,
        k: neighbours,
        lists,
        work: lab.room(nearWorkBytes(searched, width)),
        again: lab.keep([lists, 8 * neighbours * searched]),
        steps: last * width,
      };
    },
  },
};
