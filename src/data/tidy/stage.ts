// The tidy stage: every rule that drops a line or changes a cell of a table formatted for people.
//
//   comments.ts          lines with a comment sign that are not full rows
//   titles.ts            lines above the header
//   header-lines.ts      headers of several lines; units, types and rules below the header
//   footer.ts            notes and a second table below the rows
//   totals.ts            totals, subtotals and means that add up; margins.ts: those of a rating matrix
//   header-copies.ts     copies of the header in concatenated files
//   pivot.ts             fills down the groups of a pivot table
//   reshape.ts           transposed tables, and lines in quotes
//   image-list.ts        titles and notes of a table that lists images
//   merged-cells.ts      merged cells of a workbook
//
// A probe gets the rules from `selectTidyRules` and head-rules.ts, and records their findings as `Probe.tidying`. The
// step after the probe (clear-lines.ts) runs only for a file that has this record.
import { trimImageList } from './image-list.ts';
import { createMarginFilter } from './margins.ts';
import { detectPivotLayout } from './pivot.ts';
import { detectQuotedLayout, detectTransposedLayout } from './reshape.ts';
import { findSummaryLines } from './summary-lines.ts';

const rules = {
  findSummaryLines,
  createMarginFilter,
  detectPivotLayout,
  detectQuotedLayout,
  detectTransposedLayout,
  trimImageList,
};

/** The gate. `tidy` is false for --no-tidy, and for text that was written from a typed source. */
export const selectTidyRules = ({ tidy }: { readonly tidy?: boolean | undefined }) =>
  tidy === false ? undefined : rules;
