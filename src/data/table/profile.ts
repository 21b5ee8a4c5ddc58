// Reads all cells of a table to compute its column statistics (facts.ts).
import { parseFiles, requireRows, type FilePlan } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { chunksTogether } from '../parse/profile.ts';
import type { Rules, LineForm } from '../parse/rules.ts';
import type { CsvShape, Probe, Probes } from '../probe/shapes.ts';
import { gatherFacts, type ColumnFacts } from './facts.ts';
import { knownCodes, knownTask } from './codes.ts';
import { upTo } from '../../base/lists.ts';

export const shapeOf = (probe: Probe) => probe.shape as CsvShape;

export const plansOf = (probes: Probes, rules: (form: LineForm) => Rules): FilePlan[] =>
  probes.map((probe) => {
    const { delimiter, comment, fields, weightField } = shapeOf(probe);
    return { probe, rules: rules({ delimiter, comment, fields, weightField }) };
  });

type Look = {
  readonly asTexts: readonly number[];
  readonly distinctMax: number;
  readonly codes: readonly string[];
};

export async function profile(
  session: Session,
  probes: Probes,
  { codes, ...look }: Look,
): Promise<ColumnFacts[]> {
  const { fields } = shapeOf(probes[0]);
  const missing =
    codes.length === 0 ? 0 : await session.ask(knownTask(knownCodes(upTo(fields), codes)));
  const plans = plansOf(probes, (form) => ({ kind: 'profile', ...form, missing, ...look })).map(
    (plan) => ({
      ...plan,
      together: chunksTogether(plan.probe.bytes, session.pool.chunkBytes, fields),
    }),
  );
  const parsed = await parseFiles(session, plans, 'shared');
  requireRows(parsed.rows, probes[0].path);
  return gatherFacts(shapeOf(probes[0]), parsed.pieces, parsed.rows);
}
