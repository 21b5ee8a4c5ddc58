// The Parquet packages and page decoders. They are built into a separate file that is loaded on demand (build/bundles/node.mjs).
export { parquetMetadata, parquetSchema } from 'hyparquet';
export { alpDecode } from 'hyparquet/src/alp.js';
export { parquetHeader } from 'hyparquet/src/column.js';
export { convert, DEFAULT_PARSERS } from 'hyparquet/src/convert.js';
export { decompressPage } from 'hyparquet/src/datapage.js';
export { deltaBinaryUnpack } from 'hyparquet/src/delta.js';
export { readPlain } from 'hyparquet/src/plain.js';
export { readVarInt } from 'hyparquet/src/thrift.js';
export { decodeVariantColumn } from 'hyparquet/src/variant.js';
export { decompressLz4, decompressLz4Raw } from 'hyparquet-compressors';
// Arrow's metadata, which Parquet files embed, too.
export { decodeBlocks } from '@uwdata/flechette/src/decode/block.js';
export { decodeDictionaryBatch } from '@uwdata/flechette/src/decode/dictionary-batch.js';
export { decodeRecordBatch } from '@uwdata/flechette/src/decode/record-batch.js';
export { decodeSchema } from '@uwdata/flechette/src/decode/schema.js';
export { readInt16, readInt64, readObject, readUint8 } from '@uwdata/flechette/src/util/read.js';
export { default as pagesModule } from '../../../../build/wasm/pages.release.wasm';
