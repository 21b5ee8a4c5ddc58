// Timing cases for the kernels that compare rows with centres, points and atoms: see ../cases.ts.
import { assignWorkBytes } from '../../../engine/memory/bindings/models/kmeans-dense.ts';
import { packedCentreBytes } from '../../../engine/memory/bindings/models/kmeans-centres.ts';
import { candidateBytes } from '../../../engine/memory/bindings/models/near-candidates.ts';
import { descentWorkBytes } from '../../../engine/memory/bindings/models/codes-lanes.ts';
import { nearWorkBytes } from '../../../engine/memory/bindings/models/neighbours.ts';
import { callKernel } from '../../../models/core/solver/buffers.ts';
import type { TimingCases } from '../case.ts';

/** Number of clusters, and of atoms in a dictionary. */
const [K, atoms] = [16, 64];
/** Passed as the distance that the centres have moved. Infinity voids all bounds, so no row is skipped. */
const unboundedShift = Infinity;
/** Number of query rows, neighbours per query, and columns. */
const [queries, neighbours, width] = [64, 5, 64];

export const distances: TimingCases = {
  kmeans_assign: {
    per: 'element',
    bytes: 4,
    args(lab, elements) {
      const data = lab.dense(elements, 2);
      const { count: rows, d } = data;
      const [s, w] = [lab.floats(d, () => 1), lab.allocate(4 * K * (d + 3))];
      lab.kernels.kmeans_weights(K, d, 4 * K, s, lab.floats(K * d), w);
      return {
        ...data,
        K,
        rowBytes: 4 * K,
        w,
        s,
        first: -1,
        moved: unboundedShift,
        near: lab.allocate(4 * rows),
        lower: lab.allocate(4 * rows),
        nearest: lab.allocate(4 * rows),
        sums: lab.allocate(8 * (1 + K * (d + 1))),
        work: lab.allocate(4 * K + 12 * (d + 16)),
      };
    },
  },
  kmeans_assign_dense: {
    per: 'element',
    bytes: 4,
    args(lab, elements) {
      const data = lab.dense(elements, 2);
      const { count: rows, d } = data;
      const [s, m] = [lab.floats(d, () => 1), lab.floats(d, () => 0)];
      const [packed, work] = [
        lab.allocate(packedCentreBytes(K, d)),
        lab.allocate(assignWorkBytes(d)),
      ];
      callKernel(lab, 'kmeans_pack', {
        K,
        d,
        allowsBytes: 0,
        s,
        m,
        centres: lab.floats(K * d),
        packed,
        work,
      });
      const norms = lab.allocate(8 * rows);
      callKernel(lab, 'rows_distances', {
        storage: data.storage,
        count: rows,
        directory: data.directory,
        d,
        scale: data.scale,
        s,
        point: m,
        out: norms,
        work,
      });
      return {
        ...data,
        K,
        packed,
        norms,
        cache: 0,
        row: 0,
        sample: 1,
        first: -1,
        near: lab.allocate(4 * rows),
        lead: lab.allocate(4 * rows),
        nearest: lab.allocate(4 * rows),
        sums: lab.allocate(8 * (1 + K * (d + 1))),
        work,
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
      const W = lab.allocate(4 * atoms * count);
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
        work: lab.allocate(descentWorkBytes(atoms)),
        again: lab.snapshot([W, 4 * atoms * count]),
      };
    },
  },
  near_search: {
    per: 'element',
    bytes: 4,
    most: 4 * 2 ** 20,
    args(lab, elements) {
      const last = Math.max(1, Math.floor(elements / width));
      // An empty entry, a pair of f32 and i32: infinite distance, and no point.
      const lists = lab.integers(2 * neighbours * queries, (i) => (i % 2 === 0 ? 0x7f800000 : -1));
      return {
        count: queries,
        d: width,
        rows: lab.floats(queries * width),
        first: 0,
        last,
        points: lab.floats(last * width),
        total: last,
        ranked: 0,
        voters: 0,
        basis: 0,
        shortRows: 0,
        shortPoints: 0,
        own: 0,
        candidates: lab.allocate(queries * candidateBytes(neighbours)),
        k: neighbours,
        lists,
        work: lab.allocate(nearWorkBytes(queries, width)),
        again: lab.snapshot([lists, 8 * neighbours * queries]),
        steps: last * width,
      };
    },
  },
};
