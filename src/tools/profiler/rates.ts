// The measured rates of a machine, for one thread and for all.

/** Rates per second. */
export type Rates = {
  /** Bytes read sequentially from memory. */
  readonly readBytes: number;
  /** Bytes read and bytes written, both counted, by a copy from memory to memory. */
  readonly copyBytes: number;
  /** f32 operations in vectors of four; a multiplication and an addition count as two. */
  readonly operations: number;
  /** `operations` with fused multiply-adds, if Node.js and the processor have them; in 256 bits if wide tiles are in use. */
  readonly fusedOperations: number | undefined;
  /** Loads from random addresses, where each address comes from the previous load. */
  readonly chainedLoads: number;
  /** Loads from random addresses that are independent of each other. */
  readonly randomLoads: number;
};

export type MachineLimits = {
  readonly threads: number;
  /** Rates of one thread while the others wait. */
  readonly one: Rates;
  /** Sum over all threads. */
  readonly all: Rates;
};
