// Decoders of Parquet pages. This module has a private memory on each thread, whose first MiB is its work area, and
// traps on damaged input. src/data/convert/tables/parquet-decoder.ts calls it.
//
// Every output is followed by 32 bytes that may be overwritten.
export { decodeHybrid, gatherNumbers, numberValues } from './hybrid';
export { unpackSnappy } from './snappy';
export { unpackZstd } from './zstd';
