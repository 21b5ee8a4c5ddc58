// The Parquet packages. They are built into a separate file that all bundles share (build/bundle.mjs).
export { parquetMetadataAsync, parquetRead, parquetSchema } from 'hyparquet';
export { compressors } from 'hyparquet-compressors';
