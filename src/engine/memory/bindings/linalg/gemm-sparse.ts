// The build writes this file from assembly/linalg/gemm-sparse.ts.
export const SPARSE_GEMM_WORK_BYTES = 337344;
