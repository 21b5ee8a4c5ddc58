// The Parquet packages and page decoders. They are built into a separate file that all bundles share (build/bundle.mjs).
export { parquetMetadata, parquetSchema } from 'hyparquet';
export { parquetHeader } from 'hyparquet/src/column.js';
export { convert, DEFAULT_PARSERS } from 'hyparquet/src/convert.js';
export { decompressPage, readDataPage } from 'hyparquet/src/datapage.js';
export { readPlain } from 'hyparquet/src/plain.js';
export { decodeVariantColumn } from 'hyparquet/src/variant.js';
export { decompressLz4, decompressLz4Raw } from 'hyparquet-compressors';
export { decodeMessage } from '@uwdata/flechette/src/decode/message.js';
export { default as pagesModule } from '../../../../build/wasm/pages.release.wasm';
