// Collective operations on a long vector of which each partition uses only some elements, as with PETSc's VecScatter.
// The pattern is exchanged once. After that only values travel, and only between hosts that use the same element.
//
// Every used element is owned by one of the partitions that use it, so an element of one partition never travels.
// A partition works on short local vectors:
//
//   [ elements that it owns, ascending │ its other elements, by owner │ spare ]
//
//   sparseAllGather       owned elements ──▶ `values` of all partitions
//   sparseReduceScatter   `terms` of all partitions ──▶ sums of the owned elements
//
// Sums are taken in the reduction tree, so they are bit-identical on any number of threads and hosts.
//
// The partitions of a node of that tree can share local vectors, which then begin with the elements that any of them owns.
import type { Range } from '../../base/ranges.ts';

/** Every `stride`-th partition, from `first` on; `first` is less than `stride`. */
export type PartitionGroup = { readonly first: number; readonly stride: number };

export const isInGroup = (group: PartitionGroup | undefined, partition: number): boolean =>
  group === undefined || partition % group.stride === group.first;

/** `count` i32 at the address `at`. */
export type IndexList = { readonly at: number; readonly count: number };

/** A node of the reduction tree. `marks`: address of a bitmap for each of its partitions, of the elements that it uses. */
export type SparseNode = Range & { readonly marks: number };

export type SparsePatternSpec = {
  /** Number of elements of the whole vector. */
  readonly length: number;
  /**
   * For each partition of this worker, the elements that it uses: in any order, with repeats. Each index is replaced by
   * the element's position in the partition's local vectors.
   */
  readonly indices: readonly IndexList[];
  /**
   * Nodes that cover the partitions of this worker, in order. Each has one list of `indices` and one set of local vectors,
   * in which the program adds up the terms of its partitions. Default: each partition has its own.
   */
  readonly nodes?: readonly SparseNode[];
  /** Number of f64 in an element; default 1. */
  readonly width?: number;
  /** Number of vectors of terms; default 1. */
  readonly vectors?: number;
  /** Number of elements at the end of each local vector that the operations leave alone; default 0. */
  readonly spare?: number;
  /** Groups of partitions that later operations may be restricted to. */
  readonly groups?: readonly PartitionGroup[];
  /** Address of `sparseScratchBytes` bytes that the host's workers share, for this clock only; default: new memory. */
  readonly scratch?: number;
};

/** The local vectors of a partition. */
export type SparsePart = {
  /** Index of the data partition. */
  readonly partition: number;
  /** Number of elements that the partition uses, or its node. */
  readonly used: number;
  /** Number of elements that the partition owns. */
  readonly owned: number;
  /** Address of the indices of the owned elements in the whole vector, i32. */
  readonly ownedIndices: number;
  /** Address of the vector that `sparseAllGather` fills. */
  readonly values: number;
  /** Address of the first vector of terms. The next one lies `termStride` bytes later. They are not cleared. */
  readonly terms: number;
  /** Bytes from one vector of terms to the next. */
  readonly termStride: number;
};

/** `parts` has an entry for each partition of this worker. It can be read from the next push on. */
export type SparsePattern = {
  /** The layout of each partition of this worker. */
  readonly parts: readonly SparsePart[];
};

export type SparseTransfer = {
  readonly pattern: SparsePattern;
  /** One of the pattern's groups: only its partitions add terms, or get values. Default: all partitions. */
  readonly group?: PartitionGroup | undefined;
  /** With `f32`, values and partial sums are rounded to f32, on one host too, and half as many bytes travel. */
  readonly precision?: 'f32' | 'f64';
};

export type SparseReduction = SparseTransfer & {
  /** For each part, the address of a vector over its owned elements. */
  readonly into: readonly number[];
  /**
   * Index of the vector of terms; default 0. With `values`, the terms are in that vector, which saves the memory of
   * another one. The operation overwrites them.
   */
  readonly vector?: number | 'values';
  /** If given, `factor` × the sum is added to `into`. Otherwise the sum replaces it. */
  readonly factor?: number | undefined;
};

/** `from`: for each part, the address of a vector over its owned elements. */
export type SparseGather = SparseTransfer & { readonly from: readonly number[] };

/** The rules of the dense collectives apply. A pattern belongs to the worker that created it. */
export type SparseCollectives = {
  /** Exchanges the elements that the partitions use, assigns their owners, and allocates the local vectors. */
  createSparsePattern(spec: SparsePatternSpec): SparsePattern;
  /** Sums the partitions' terms, and gives each element's sum to its owner. A host adds up its own terms first. */
  sparseReduceScatter(reduction: SparseReduction): void;
  /** Copies each element from its owner to the `values` of every partition that uses it. */
  sparseAllGather(gather: SparseGather): void;
};

/** Bytes of scratch for creating a pattern: a bitmap for each partition. */
export const sparseScratchBytes = (length: number, partitions: number): number =>
  partitions * Math.ceil(length / 32) * 4;
