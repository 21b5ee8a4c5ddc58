// Decoders of Parquet pages and Zstandard. This module has a private memory on each thread, whose first MiB is its work area, and
// traps on damaged input. src/data/convert/compression/decoder-module.ts instantiates it.
//
// Every output is followed by 32 bytes that may be overwritten.
export { decodeHybrid, findZeros, gatherNumbers, numberValues } from './hybrid';
export { unpackSnappy } from './snappy';
export { beginHash, finishHash, updateHash } from './xxhash';
export { beginZstdFrame, decodeZstdBlock } from './zstd';
