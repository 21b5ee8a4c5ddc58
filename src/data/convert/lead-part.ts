// The lead of a table is its first part that is not blank. A later part without a header of its own continues the lead,
// as after `split`: it has the lead's delimiter and column names, and its first line is a row.
import { toFault } from '../../base/errors.ts';
import type { Session } from '../load/session.ts';
import { isText } from '../probe/cells.ts';
import { countHeadings } from '../probe/later-part.ts';
import { hasNoRows, listHeadings, type Probe } from '../probe/shapes.ts';
import type { ProbeTask, TaskResult } from '../tasks.ts';

type Probed = TaskResult<ProbeTask>;

export type LeadSource = {
  /** Waits for the lead. Undefined if this part is the lead, or if it cannot be continued. */
  readonly findLead: () => Promise<Probe | undefined>;
  /** The files were found in a folder, or are named like parts. Others may be tables of different kinds. */
  readonly areParts: boolean;
};

const findTableShape = (probe: Probe | undefined) =>
  probe?.shape?.kind === 'csv' || probe?.shape?.kind === 'ratings' ? probe.shape : undefined;

/** True if the header has only words. A row index has no name. */
function hasWordHeader(probe: Probe): boolean {
  const headings = listHeadings(probe);
  return (
    headings.length > 0 && headings.every((name, at) => isText(name) || (at === 0 && name === ''))
  );
}

/** True if the result holds whatever the lead has. */
function isCertain(result: Probed, areParts: boolean): boolean {
  if (result.kind === 'wrapped')
    return result.wrapping === 'layout' ? !areParts : result.delimiter === undefined;
  const { probe } = result;
  const shape = findTableShape(probe);
  if (shape === undefined) return probe.format !== 'text' || hasNoRows(probe);
  return (
    hasWordHeader(probe) &&
    !hasNoRows(probe) &&
    (shape.kind === 'ratings' || shape.doubts.length === 0)
  );
}

/** True if the part's own reading agrees with the lead, or has a header that cannot be a row of the lead's table. */
function standsAlone(own: Probe, lead: Probe, areParts: boolean): boolean {
  const [shape, leadShape] = [findTableShape(own), findTableShape(lead)!];
  if (shape?.delimiter !== leadShape.delimiter && (hasNoRows(own) || !hasWordHeader(own)))
    return false;
  const [headings, expected] = [listHeadings(own), listHeadings(lead)];
  if (headings.length === 0) return expected.length === 0;
  if (countHeadings(headings, expected) > 0) return true;
  const hasNumbers =
    leadShape.kind === 'csv' && !hasNoRows(lead) && leadShape.texts.length < leadShape.fields;
  return hasWordHeader(own) && (hasNumbers || !areParts);
}

/** Probes a file on its own, and again with the lead's dialect if it may lack a header. */
export async function probeLaterPart(
  session: Session,
  task: ProbeTask,
  { findLead, areParts }: LeadSource,
): Promise<Probed> {
  const alone = session.ask(task);
  const result = await alone.catch((error: unknown) => {
    if (toFault(error).code !== 'ERR_DATA' && toFault(error).code !== 'ERR_CONFIG') throw error;
    return undefined;
  });
  if (result !== undefined && isCertain(result, areParts)) return result;
  const lead = await findLead();
  const own = result?.kind === 'probe' ? result.probe : undefined;
  const [shape, leadShape] = [findTableShape(own), findTableShape(lead)];
  if (leadShape === undefined || (own && standsAlone(own, lead!, areParts))) return alone;
  const { kind: format, fields } = leadShape;
  // A table of one column has an arbitrary delimiter, which would fit any file.
  const delimiters = [fields > 1 ? leadShape : undefined, shape].flatMap((one) =>
    one ? String.fromCharCode(one.delimiter) : [],
  );
  const fitted = await session.ask({
    ...task,
    lead: { format, fields, delimiters, headings: listHeadings(lead!) },
  });
  if (own && hasWordHeader(own) && fitted.kind === 'probe' && fitted.probe.dataAt < own.dataAt) {
    const text = `${task.path}: the first line is read as a row, since it is not the header of ${lead!.path}`;
    session.notify({ text, doubt: true });
  }
  return fitted;
}
