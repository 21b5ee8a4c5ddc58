// The Parquet packages and page decoders. They are built into a separate file that all bundles share (build/bundle.mjs).
export { parquetMetadata, parquetRead, parquetSchema } from 'hyparquet';
export { parquetHeader, readPage } from 'hyparquet/src/column.js';
export { convert, DEFAULT_PARSERS } from 'hyparquet/src/convert.js';
export { decompressPage } from 'hyparquet/src/datapage.js';
export { decompressLz4, decompressLz4Raw } from 'hyparquet-compressors';
export { decodeMessage } from '@uwdata/flechette/src/decode/message.js';
export { default as pagesModule } from '../../../../build/wasm/pages.release.wasm';
