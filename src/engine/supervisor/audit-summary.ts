// What --audit has verified in a data-parallel run. A violation would have ended the run.
import { sumBy } from '../../base/lists.ts';
import { computeBound } from '../parameter-server/replicas/rounds.ts';
import { readPolicy } from '../parameter-server/table.ts';
import { readsOnlyReplicas } from '../runtime/plan.ts';
import type { RunResult } from './run-result.ts';

const formatCount = (count: number) => count.toLocaleString('en-US');

/** Undefined if the run was not audited, or has no bound. */
export function describeAudit(result: RunResult): string | undefined {
  const { plan, stalenessHistogram, auditedRows = 0 } = result;
  const { consistency, staleness } = readPolicy(plan.tables, plan.policy);
  if (!plan.audit || plan.scheduled) return undefined;
  const pushes = formatCount(sumBy(stalenessHistogram, Number));
  const scope = readsOnlyReplicas(plan) ? ' among the threads of the host' : '';
  const checks =
    consistency === 'async'
      ? []
      : [`${pushes} pushes read within the staleness bound of ${staleness}${scope}`];
  const { tables = [], pace } = plan.cluster?.replication ?? {};
  const periods = new Set(tables.flatMap(({ classes }) => classes.map(({ period }) => period)));
  const bounds = [...periods]
    .sort((a, b) => a - b)
    .map((period) => computeBound(period, pace!.lag));
  if (bounds.length > 0) {
    const reads = `${formatCount(auditedRows)} reads of replicated rows`;
    checks.push(`${reads} were within their classes' bounds of ${bounds.join(', ')} clocks`);
  }
  const where = plan.cluster ? ` on rank ${plan.cluster.rank}` : '';
  return checks.length === 0 ? undefined : `audit passed${where}: ${checks.join('; ')}`;
}
