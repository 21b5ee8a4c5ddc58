// The build writes this file from assembly/wire/rows.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const rows_add = (kernels: Kernels, args: NamedArguments<'rows_add'>): number =>
  kernels.rows_add(args.isFloat, args.count, args.columns, args.rowBytes, args.valueBytes, args.picks, args.rows, args.values, args.base);
export const entries_pack = (kernels: Kernels, args: NamedArguments<'entries_pack'>): number =>
  kernels.entries_pack(args.take, args.count, args.columns, args.rowBytes, args.rows, args.base, args.outColumns, args.outValues);
export const entries_add = (kernels: Kernels, args: NamedArguments<'entries_add'>): number =>
  kernels.entries_add(args.isFloat, args.set, args.count, args.rowBytes, args.rows, args.counts, args.columns, args.values, args.base);
export const rows_importance = (kernels: Kernels, args: NamedArguments<'rows_importance'>): number =>
  kernels.rows_importance(args.isFloat, args.count, args.columns, args.rowBytes, args.rows, args.deltas, args.base, args.out);
export const rows_plan = (kernels: Kernels, args: NamedArguments<'rows_plan'>): number =>
  kernels.rows_plan(args.count, args.first, args.columns, args.width, args.room, args.asEntries, args.skip, args.rows, args.counts, args.head, args.runs, args.list, args.entryRows, args.entryCounts);
