// Costs of kernels of readers: see ../costs.ts. They read the text; their arithmetic is negligible.
import type { Costs } from '../cost.ts';

const text = ({ text: at, end }: { readonly text: number; readonly end: number }) => ({
  bytes: end - at,
  operations: 0,
});

export const parse: Costs = {
  parse_libsvm: text,
  parse_csv: text,
  parse_ratings: text,
  parse_named_ratings: text,
  parse_bags: text,
  parse_text: text,
  parse_documents: text,
  table_profile: text,
  table_words: text,
  table_encode: text,
  text_oddities: ({ p, end }) => ({ bytes: end - p, operations: 0 }),
  bytes_copy: ({ n }) => ({ bytes: 2 * n, operations: 0 }),
  bytes_zero: ({ n }) => ({ bytes: n, operations: 0 }),
  u8_rows_pad: ({ rows, columns, stride }) => ({ bytes: rows * (columns + stride), operations: 0 }),
  f32_to_u8_rows: ({ rows, fromStride, toStride }) => {
    return { bytes: rows * (4 * fromStride + toStride), operations: 0 };
  },
};
