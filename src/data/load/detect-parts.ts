// Detects the formats of one host's parts of a table. They learn from the table's start, which rank 0 sends: parts with
// lists take the columns of the first part with rows, and text without a header continues the lead (convert/lead-part.ts).
import { limits } from '../../base/limits.ts';
import { awaitAllSettled } from '../../base/lists.ts';
import {
  detectFormat,
  detectPart,
  type FileInspection,
  type FirstColumns,
  type ProbeRequest,
} from '../convert/detect-format.ts';
import { probeLaterPart } from '../convert/lead-part.ts';
import { listKnownColumns } from '../convert/nested-parts.ts';
import { hasNoRows, type TableLead } from '../probe/shapes.ts';
import type { ProbeTask } from '../tasks.ts';
import type { Session } from './session.ts';

type Lead = Promise<TableLead | undefined>;

export type PartShare = {
  readonly paths: readonly string[];
  /** See `LeadSource`. */
  readonly areParts: boolean;
  /** True if other ranks than 0 have no paths, and so need nothing from it. */
  readonly isRootOnly?: boolean;
  /** The lead, if it precedes the files of this load. */
  readonly findEarlierLead?: () => Lead;
  /** Overrides the columns of the first part. */
  readonly knownColumns?: Awaited<FirstColumns>;
};

/** Undefined for a blank part. */
function describeLead({ texts }: Session, { probe, table }: FileInspection): TableLead | undefined {
  if (probe.bytes === 0) return undefined;
  const isReshaped = table !== undefined && texts.of(probe.path).isConverted !== true;
  // The chunks of a typed table would be sent to all hosts.
  const { typed: _, ...lines } = probe;
  return isReshaped ? {} : { probe: lines };
}

/** Probes the parts before `paths` until one is the lead, once for all loads of a job. */
export async function findEarlierLead(
  session: Session,
  paths: readonly string[],
  request: ProbeRequest,
): Lead {
  const { tableStart: start } = session;
  if (start === undefined) return undefined;
  const quiet = { ...session, notify: () => undefined };
  for (const path of start.paths) {
    if (start.lead !== undefined || paths.includes(path)) break;
    start.lead = describeLead(
      session,
      await detectFormat(quiet, path, { ...request, mayBeEmpty: true }),
    );
  }
  return start.lead;
}

/** Examines the files, a few at a time. All hosts call this. @throws the error of the first file that has no format */
export async function detectShare(
  session: Session,
  share: PartShare,
  request: ProbeRequest,
): Promise<readonly FileInspection[]> {
  const { world, comm, pool } = session;
  const exchange = async (columns?: FirstColumns, lead?: Lead) =>
    (await comm.allGather({ columns: (await columns) ?? null, lead: (await lead) ?? null }))[0]!;
  const received = share.isRootOnly ? null : world.rank > 0 ? exchange() : undefined;
  const start = Promise.resolve(received).catch(() => undefined);
  let columns: FirstColumns = start.then(
    (sent) => share.knownColumns ?? sent?.columns ?? undefined,
  );
  let lead: Lead = start.then((sent) => sent?.lead ?? undefined);
  const concurrency = pool.threads + limits.remoteConnections;
  const all: Promise<FileInspection>[] = [];
  for (const path of share.paths) {
    const before = lead;
    const findLead = async () => ((await share.findEarlierLead?.()) ?? (await before))?.probe;
    const earlier = {
      columns,
      probe: (task: ProbeTask) =>
        probeLaterPart(session, task, { findLead, areParts: share.areParts }),
    };
    const turn = Promise.resolve(all[all.length - concurrency]);
    const inspection = turn.then((previous) =>
      detectPart(session, path, request, { ...earlier, previous }),
    );
    const own = inspection.catch(() => undefined);
    columns = columns.then(
      (known) =>
        known ??
        own.then((found) =>
          found && !hasNoRows(found.probe) ? listKnownColumns(found.probe) : undefined,
        ),
    );
    lead = lead.then(
      (known) => known ?? own.then((found) => found && describeLead(session, found)),
    );
    all.push(inspection);
  }
  const inspections = awaitAllSettled(all);
  await awaitAllSettled<unknown>([
    Promise.resolve(received === undefined ? exchange(columns, lead) : received),
    inspections,
  ]);
  return inspections;
}
