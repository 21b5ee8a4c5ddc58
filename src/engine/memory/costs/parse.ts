// Costs of kernels of readers: see ../costs.ts. They read the text; their arithmetic is negligible.
import type { Costs } from '../cost.ts';

const textCost = ({ text: at, end }: { readonly text: number; readonly end: number }) => ({
  bytes: end - at,
  operations: 0,
});

export const parseCosts: Costs = {
  parse_libsvm: textCost,
  parse_csv: textCost,
  parse_ratings: textCost,
  parse_named_ratings: textCost,
  parse_bags: textCost,
  parse_text: textCost,
  parse_documents: textCost,
  table_split: textCost,
  text_lines: textCost,
  table_profile: ({ rows, count }) => ({ bytes: 8 * rows * count, operations: 0 }),
  table_encode: ({ rows, fields, stride }) => ({
    bytes: rows * (8 * fields + 4 * stride),
    operations: 0,
  }),
  text_oddities: ({ p, end }) => ({ bytes: end - p, operations: 0 }),
  bytes_copy: ({ n }) => ({ bytes: 2 * n, operations: 0 }),
  bytes_zero: ({ n }) => ({ bytes: n, operations: 0 }),
  u8_rows_pad: ({ rows, columns, stride }) => ({ bytes: rows * (columns + stride), operations: 0 }),
  f32_to_u8_rows: ({ rows, fromStride, toStride }) => {
    return { bytes: rows * (4 * fromStride + toStride), operations: 0 };
  },
};
