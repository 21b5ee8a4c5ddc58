// Reads all cells of a table to compute its column statistics (column-stats.ts).
import { parseFiles, requireRows, type FilePlan } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { countChunksPerTask } from '../parse/profile.ts';
import type { ParseRules, LineFormat } from '../parse/rules.ts';
import type { CsvShape, Probe, Probes } from '../probe/shapes.ts';
import { mergeColumnStats, type ColumnStats } from './column-stats.ts';
import { listMissingEntries, createKnownTask } from './codes.ts';
import { upTo } from '../../base/lists.ts';

export const asCsvShape = (probe: Probe) => probe.shape as CsvShape;

export const createTablePlans = (
  probes: Probes,
  rules: (form: LineFormat) => ParseRules,
): FilePlan[] =>
  probes.map((probe) => {
    const { delimiter, comment, fields, weightField } = asCsvShape(probe);
    return { probe, rules: rules({ delimiter, comment, fields, weightField }) };
  });

type ProfileOptions = {
  readonly asTexts: readonly number[];
  readonly skipped?: readonly number[];
  readonly distinctMax: number;
  readonly codes: readonly string[];
};

export async function profileTable(
  session: Session,
  probes: Probes,
  { codes, ...options }: ProfileOptions,
): Promise<ColumnStats[]> {
  const { fields } = asCsvShape(probes[0]);
  const missing =
    codes.length === 0
      ? 0
      : await session.ask(createKnownTask(listMissingEntries(upTo(fields), codes)));
  const plans = createTablePlans(probes, (form) => ({
    kind: 'profile',
    ...form,
    missing,
    ...options,
  })).map((plan) => ({
    ...plan,
    together: countChunksPerTask(plan.probe.bytes, session.pool.chunkBytes, fields),
  }));
  const parsed = await parseFiles(session, plans, 'shared');
  requireRows(parsed.rows, probes[0].path);
  return mergeColumnStats(asCsvShape(probes[0]), parsed.pieces, parsed.rows);
}
