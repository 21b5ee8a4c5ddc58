// What --audit has verified in a data-parallel run. A violation would have ended the run.
import { sumBy } from '../../base/lists.ts';
import { readPolicy } from '../parameter-server/table.ts';
import type { RunResult } from './run-result.ts';

const formatCount = (count: number) => count.toLocaleString('en-US');

/** Undefined if the run was not audited, or has no bound. */
export function describeAudit(result: RunResult): string | undefined {
  const { plan, stalenessHistogram, auditedRows = 0 } = result;
  const { consistency, staleness } = readPolicy(plan.tables, plan.policy);
  if (!plan.audit || plan.scheduled) return undefined;
  const pushes = formatCount(sumBy(stalenessHistogram, Number));
  const checks =
    consistency === 'async'
      ? []
      : [`${pushes} pushes read within the staleness bound of ${staleness}`];
  const classes = plan.cluster?.replication?.tables.flatMap((table) => table.classes) ?? [];
  const bounds = [...new Set(classes.map(({ period }) => period))].sort((a, b) => a - b);
  if (bounds.length > 0) {
    const reads = `${formatCount(auditedRows)} reads of replicated rows`;
    checks.push(`${reads} were within their classes' bounds of ${bounds.join(', ')} clocks`);
  }
  const where = plan.cluster ? ` on rank ${plan.cluster.rank}` : '';
  return checks.length === 0 ? undefined : `audit passed${where}: ${checks.join('; ')}`;
}
