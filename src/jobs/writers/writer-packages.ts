// The packages that encode Parquet and Arrow. They are built into a separate file that is loaded on demand (build/bundles/node.mjs).
export { ByteWriter } from 'hyparquet-writer/src/bytewriter.js';
export { ParquetWriter } from 'hyparquet-writer/src/parquet-writer.js';
export {
  binary,
  batchType,
  bool,
  Column,
  decimal,
  duration,
  fixedSizeBinary,
  list,
  struct,
  time,
  timestamp,
  dateDay,
  field,
  float32,
  float64,
  int,
  tableToIPC,
  utf8,
  Table,
} from '@uwdata/flechette';
export { Builder } from '@uwdata/flechette/src/encode/builder.js';
export { writeFooter } from '@uwdata/flechette/src/encode/footer.js';
export { MemorySink } from '@uwdata/flechette/src/encode/sink.js';
