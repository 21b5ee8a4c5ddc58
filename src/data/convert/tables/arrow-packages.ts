// Flechette's decoders of record batches. They are built into a separate file that is loaded on demand (build/bundles/node.mjs).
export { setCompressionCodec } from '@uwdata/flechette/src/compression.js';
export { createTable } from '@uwdata/flechette/src/decode/table-from-ipc.js';
