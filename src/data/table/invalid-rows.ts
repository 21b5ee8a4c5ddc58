// Lists the rows of a table that a model cannot predict. Each row is judged by its own cells and the schema.
import { getMessage } from '../../base/errors.ts';
import {
  createRowRefuser,
  mergeInvalidRows,
  type InvalidRows,
  type RefusedRows,
} from '../../base/invalid-rows.ts';
import type { Message } from '../../base/message.ts';
import { sourceColumnName, type NumberColumn } from '../../engine/dataset/schema.ts';
import { describeReadable, isKnownMissing, knowsStrays, parsesCells } from '../cells/unreadable.ts';
import { findSourceLine } from '../convert/record-lines.ts';
import type { LocatedBlock, ParsedFiles } from '../load/files.ts';
import { explainRequired } from '../load/required-cells.ts';
import { gatherShards, type Session } from '../load/session.ts';
import { positionedError, quoteExcerpt } from '../parse/codes.ts';
import type { CheckedFeature } from '../parse/rules.ts';
import type { InvalidCell } from '../tasks.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import type { TableSchemaPlan } from './infer-schema.ts';
import { formatColumnName } from './names.ts';
import { assignRecords } from './plan.ts';
import { asCsvShape } from './profile.ts';
import type { FeatureTally } from './warnings.ts';

/** What the parse tasks check. The lines of a report that are no data, such as its totals, are not refused. */
export function listCheckedFeatures(
  { schema, mapping }: Pick<TableSchemaPlan, 'schema' | 'mapping'>,
  probes: Probes,
): CheckedFeature[] {
  const { fields, headings } = asCsvShape(probes[0]);
  const records = assignRecords(fields, mapping).features;
  const summaries = probes.flatMap(({ tidying }) => tidying?.summaryCells ?? []);
  const isReport = probes.some(({ tidying }) => tidying !== undefined);
  return mapping.features.flatMap(({ feature, field }, i) => {
    if (schema.targets?.some(({ at }) => at === feature.at)) return [];
    const notData = isReport ? [...summaries, headings[field] ?? ''] : [];
    const isChecked = parsesCells(feature) && knowsStrays(schema, feature);
    const isRequired = explainRequired(feature) !== undefined;
    return { feature, record: records[i]!, allowed: isChecked ? notData : 'any', isRequired };
  });
}

function describeCell(
  block: LocatedBlock,
  { line, check, found }: InvalidCell,
  checks: readonly CheckedFeature[],
): Message {
  const feature = checks[check]!.feature as NumberColumn;
  const column = formatColumnName({ name: sourceColumnName(feature), at: feature.at });
  const place = findSourceLine(block, block.firstLine + line);
  const describe = (rule: string, cell: string) =>
    getMessage(positionedError(block.path, place, 1, `${column} ${rule}`, cell));
  const [reason, cell] = [explainRequired(feature), quoteExcerpt(String(found))];
  if (Number.isNaN(found)) return describe(`needs a number, since ${reason!}`, 'none');
  if (typeof found === 'number') return describe('must fit a 32-bit float (below 3.4e38)', cell);
  return describe(`must be ${describeReadable(feature)}${reason ? '' : ', or empty'}`, cell);
}

/** The records of a JSON file that lack a required key. Its text has a line for each record. */
function findIncompleteRecords(probe: Probe, rows: readonly PlacedBlock[]): RefusedRows {
  const { path, incompleteRecords: runs = [], dataLine } = probe;
  const refuser = createRowRefuser();
  let next = 0;
  for (const { block, first, line } of rows) {
    const start = line - dataLine;
    for (let record = start; record < start + block.rows && next < runs.length; record++) {
      while (runs[next] && runs[next]!.last <= record) next += 1;
      const run = runs[next];
      if (run === undefined || run.first > record) continue;
      refuser.refuse(first + record - start, () => {
        const rule = `the record must have ${quoteExcerpt(run.name)} (use null for a missing value)`;
        const place = findSourceLine(probe, dataLine + record);
        return getMessage(positionedError(path, place, 1, rule, 'no such key'));
      });
    }
  }
  return refuser;
}

/** `first`: the number of the block's first row. `line`: its line, if each row has one. */
type PlacedBlock = { readonly block: LocatedBlock; readonly first: number; readonly line: number };

function placeBlocks({ pieces, first }: ParsedFiles): PlacedBlock[] {
  let end = first;
  let taskStart = first;
  return pieces.map((block) => {
    if (block.indexInTask === 0) taskStart = end;
    const placed = { block, first: end, line: block.firstLine + end - taskStart };
    end += block.rows;
    return placed;
  });
}

type CheckedTable = Pick<TableSchemaPlan, 'refused'> & {
  readonly probes: Probes;
  readonly checks: readonly CheckedFeature[];
};

/** The invalid rows of all hosts, which must all call this. */
export async function findInvalidRows(
  session: Session,
  parsed: ParsedFiles,
  { probes, checks, refused = [] }: CheckedTable,
): Promise<{ readonly invalidRows?: InvalidRows }> {
  const blocks = placeBlocks(parsed);
  const incomplete = Array.from(
    Map.groupBy(blocks, ({ block }) => block.file),
    ([file, own]) => findIncompleteRecords(probes[file]!, own),
  );
  const unreadable = createRowRefuser();
  for (const { block, first } of blocks) {
    const { rows = [], cells = [] } = block.invalid ?? {};
    rows.forEach((row, i) =>
      unreadable.refuse(first + row, () => describeCell(block, cells[i]!, checks)),
    );
  }
  const own = mergeInvalidRows([...incomplete, unreadable]);
  const sent = own ? { rows: Array.from(own.rows), errors: own.errors } : null;
  const hosts = await gatherShards(session, sent);
  const invalidRows = mergeInvalidRows([...refused, ...hosts.filter((some) => some !== null)]);
  return invalidRows ? { invalidRows } : {};
}

/** The tallies without the unreadable cells of a feature that has refused some: these are no missing values. */
export function omitRefusedCells(
  tallies: readonly FeatureTally[],
  checks: readonly CheckedFeature[],
): readonly FeatureTally[] {
  const allowedTexts = new Map(checks.map(({ feature, allowed }) => [feature, allowed]));
  return tallies.map((tally) => {
    const { unread, ...read } = tally;
    const allowed = allowedTexts.get(tally.feature) ?? 'any';
    const isRefused = ({ text }: { readonly text: string }) =>
      !allowed.includes(text) && !isKnownMissing(tally.feature as NumberColumn, text);
    return allowed !== 'any' && unread?.texts.some(isRefused) ? read : tally;
  });
}
