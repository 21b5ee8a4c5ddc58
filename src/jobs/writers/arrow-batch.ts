// Lays out the values of a column in Arrow's buffers. flechette's builders are not used, because they take times as
// milliseconds in a float64, and allocate an array for each string.
import type { Batch } from '@uwdata/flechette';
import type { ExactType } from '../../data/cells/exact-values.ts';
import { toArrowType } from './arrow-schema.ts';
import type { Values } from './encoder.ts';
import { batchType } from './writer-packages.ts';

type Buffers = Pick<ConstructorParameters<typeof Batch>[0], 'values' | 'offsets' | 'children'>;

/** A bit for each value, which is set unless the value is `zero`. */
function packBits(values: Values, zero: null | false) {
  const bits = new Uint8Array(Math.ceil(values.length / 8));
  let zeros = 0;
  for (let i = 0; i < values.length; i++) {
    if (values[i] === zero) zeros += 1;
    else bits[i >> 3]! |= 1 << (i & 7);
  }
  return { bits, zeros };
}

function sumLengths(values: Values): Int32Array {
  const offsets = new Int32Array(values.length + 1);
  for (let i = 0; i < values.length; i++)
    offsets[i + 1] = offsets[i]! + ((values[i] as ArrayLike<unknown> | null)?.length ?? 0);
  return offsets;
}

/** The UTF-8 of all texts, and where each begins. */
export function packStrings(texts: readonly (string | null)[]) {
  const joined = texts.join('');
  const values = Buffer.from(joined);
  const isAscii = values.length === joined.length;
  return isAscii
    ? { values, offsets: sumLengths(texts) }
    : packBytes(texts.map((text) => Buffer.from(text ?? '')));
}

const packBytes = (values: readonly (Uint8Array | null)[]) => ({
  values: Buffer.concat(values.filter((bytes) => bytes !== null)),
  offsets: sumLengths(values),
});

function packNumbers(values: Values, type: ExactType): Buffers {
  if (ArrayBuffer.isView(values)) return { values };
  const { values: Type, bitWidth = 64 } = toArrowType(type) as {
    values: Float64ArrayConstructor | BigInt64ArrayConstructor;
    bitWidth?: number;
  };
  // A decimal has several 64-bit words.
  const words = Math.ceil(bitWidth / 64);
  const packed = new Type(values.length * words);
  for (let i = 0; i < values.length; i++) {
    let value = values[i] as bigint | null;
    if (value === null) continue;
    packed[i * words] = value;
    for (let word = 1; word < words; word++) packed[i * words + word] = value >>= 64n;
  }
  return { values: packed };
}

function packValues(values: Values, type: ExactType): Buffers {
  switch (type.kind) {
    case 'boolean':
      return { values: packBits(values, false).bits };
    case 'null':
    case 'string':
    case 'json':
    case 'literal':
      return packStrings(values as string[]);
    case 'binary':
      return packBytes(values as Uint8Array[]);
    case 'uuid':
      return packBytes(
        (values as (Uint8Array | null)[]).map((bytes) => bytes ?? new Uint8Array(16)),
      );
    case 'list': {
      const items = (values as (unknown[] | null)[]).flatMap((list) => list ?? []);
      return { offsets: sumLengths(values), children: [buildBatch(items, type.item)] };
    }
    case 'struct': {
      const select = (name: string) =>
        (values as (Record<string, unknown> | null)[]).map((row) => row?.[name] ?? null);
      return { children: type.fields.map((field) => buildBatch(select(field.name), field.type)) };
    }
    case 'date':
    case 'decimal':
    case 'duration':
    case 'float':
    case 'integer':
    case 'interval':
    case 'other':
    case 'time':
    case 'timestamp':
      return packNumbers(values, type);
  }
}

export function buildBatch(values: Values, type: ExactType): Batch<unknown> {
  const { bits: validity, zeros: nullCount } = packBits(
    ArrayBuffer.isView(values) ? [] : values,
    null,
  );
  const arrowType = toArrowType(type);
  const Type = batchType(arrowType) as typeof Batch;
  return new Type({
    length: values.length,
    nullCount,
    validity,
    type: arrowType,
    ...packValues(values, type),
  });
}
