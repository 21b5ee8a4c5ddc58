// The kernels of synchronous calls, which cannot wait for a host. This small module is part of the library's code, so
// it is also at hand in a program's bundle. src/engine/memory/workspace.ts instantiates it.
export { f64_axpy, f64_dot, f64_scale, f64_sum } from '../linalg/vector64';
export { hnsw_begin, hnsw_finish, hnsw_scan, hnsw_walk } from '../hnsw/query';
export { multiplyBand } from './band';
export { measurePairs } from './pairs';
export { measurePoints } from './points';
