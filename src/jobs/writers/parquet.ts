// Encodes a Parquet file with hyparquet-writer: a row group for each batch.
import type { ColumnSource, SchemaElement } from 'hyparquet-writer';
import type { OutputField, TableEncoder, ValueType } from './encoder.ts';
import { ByteWriter, ParquetWriter } from './writer-packages.ts';

function describeType({ kind }: ValueType): Omit<SchemaElement, 'name'> {
  if (kind === 'string') return { type: 'BYTE_ARRAY', converted_type: 'UTF8' };
  if (kind === 'date') return { type: 'INT32', converted_type: 'DATE' };
  return {
    type: ({ boolean: 'BOOLEAN', int32: 'INT32', float32: 'FLOAT', float64: 'DOUBLE' } as const)[
      kind
    ],
  };
}

export function createParquetEncoder(fields: readonly OutputField[]): TableEncoder {
  const schema: SchemaElement[] = [
    { name: 'schema', num_children: fields.length },
    ...fields.map(({ name, type }) => ({
      name,
      repetition_type: 'OPTIONAL' as const,
      ...describeType(type),
    })),
  ];
  const writer = new ByteWriter();
  const file = new ParquetWriter({ writer, schema });
  const takeBytes = () => {
    const bytes = writer.getBytes().slice();
    writer.index = 0;
    return bytes;
  };
  return {
    encode(columns) {
      const columnData = fields.map(({ name }, i) => ({
        name,
        data: columns[i] as ColumnSource['data'],
        offsetIndex: false,
      }));
      void file.write({ columnData, rowGroupSize: columns[0]!.length });
      return takeBytes();
    },
    finish() {
      void file.finish();
      return takeBytes();
    },
  };
}
