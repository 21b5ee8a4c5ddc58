// Skips the parts without rows, which pipelines write for empty partitions: no text, only a header, or only a schema.
import type { Session } from '../load/session.ts';
import { hasNoRows, listHeadings } from '../probe/shapes.ts';
import type { InspectedPart } from './align-parts.ts';
import { arePartsOfTable } from './part-names.ts';

/** Returns the other parts. Warns if the files do not look like a pipeline's output. */
export function dropEmptyParts(
  { notify }: Pick<Session, 'notify'>,
  parts: readonly InspectedPart[],
): readonly InspectedPart[] {
  const probes = parts.map(({ inspection }) => inspection.probe);
  if (parts.length === 1 || !probes.some(hasNoRows)) return parts;
  const lists = new Set(probes.filter((probe) => !hasNoRows(probe)).map(listHeadings));
  const headings = new Set([...lists].flat());
  const isExpected = arePartsOfTable(parts);
  return parts.filter(({ path, inspection: { probe } }) => {
    if (!hasNoRows(probe)) return true;
    // A single line with other words than the table's header may be a row.
    if (!probe.typed && !listHeadings(probe).every((name) => headings.has(name))) return true;
    if (!isExpected)
      notify({ text: `${path}: skipping this file, which has no rows`, doubt: true });
    return false;
  });
}
