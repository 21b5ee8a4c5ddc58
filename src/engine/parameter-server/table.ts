// Tables as a program declares them, and their layout in memory.
//
//   dense   rows × columns values, a row every `rowBytes` (columns × 4 padded to 16)
//   sparse  a directory of rows × 4 words {address, count, capacity, 0}; a row's entries are `count`
//           columns (i32, ascending) and then, `capacity` words on, their values, all nonzero
//   sorted  stored like sparse; only the copy that a push reads is ordered by value
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { align } from '../memory/address.ts';
import { allocateCleared, type Arena } from '../memory/arena.ts';
import { findCacheProblem, planCache } from './row-cache.ts';
import { planReducer, findReducerProblem } from './reduce.ts';
import { strictestPolicy, type Consistency, type Policy } from './freshness.ts';
import type { TableSpec, TablePlan, RowRange } from './types.ts';

/** Bytes of one entry of a sparse table's directory. */
export const directoryBytes = 16;

/** Allowed values of the string fields, checked at run time for programs in JavaScript. */
const allowedValues = {
  type: ['f32', 'i32'],
  layout: ['dense', 'sparse', 'sorted'],
  access: ['snapshot', 'rows', 'owned', 'none', 'replicated'],
  encoding: ['full', 'f16', 'bf16'],
} as const;

function checkEnumFields(spec: TableSpec): void {
  for (const field of ['type', 'layout', 'access', 'encoding'] as const) {
    const [value, allowed] = [spec[field], allowedValues[field] as readonly string[]];
    const isKnown = value === undefined || allowed.includes(value);
    check(isKnown, spec, `${field} must be one of ${allowed.join(', ')}`);
  }
}

function check(condition: boolean, spec: TableSpec, rule: string): void {
  if (condition) return;
  const shown = JSON.stringify({ ...spec, uses: spec.uses && '…' });
  throw new SystemError('ERR_CONFIG', `table "${spec.name}": ${rule}, got ${shown}`);
}

function resolveTablePolicy(spec: TableSpec, run: Policy): Policy {
  const staleness = spec.staleness ?? run.staleness;
  if (run.consistency === 'async') return { consistency: 'async', staleness };
  const consistency: Consistency = staleness === 0 ? 'bsp' : run.consistency;
  return consistency === 'bsp' ? { consistency, staleness: 0 } : { consistency, staleness };
}

function checkInPlaceFields(spec: TableSpec): void {
  const { access, reducer, columns, accumulators = 0, type = 'f32', layout = 'dense' } = spec;
  const isReplicated = access === 'replicated';
  check(isReplicated || spec.uses === undefined, spec, 'uses requires access "replicated"');
  const hasAccumulators = isReplicated || reducer === 'adaptiveSum';
  const rule = 'accumulators requires access "replicated" or the reducer adaptiveSum';
  check(hasAccumulators || accumulators === 0, spec, rule);
  const isValid = Number.isInteger(accumulators) && accumulators >= 0 && accumulators < columns;
  check(isValid, spec, 'accumulators must be an integer >= 0, and less than columns');
  if (!isReplicated) return;
  check(type === 'f32' && layout === 'dense', spec, 'a replicated table has dense f32 rows');
  const isPlain = (reducer ?? spec.optimizer ?? spec.cacheRows) === undefined;
  check(isPlain, spec, 'a replicated table has no reducer, optimizer or cacheRows');
  const { reducedColumnsMax } = limits;
  const sizeRule = `a replicated table has at most ${reducedColumnsMax} columns`;
  check(columns <= reducedColumnsMax, spec, sizeRule);
}

/** A bulk-synchronous push must not see those of its own clock, so it changes private copies of a replicated table's rows. */
function resolveAccess(spec: TableSpec, { staleness }: Policy): TableSpec {
  const isCopied = spec.access === 'replicated' && staleness === 0;
  return isCopied ? { ...spec, access: 'snapshot', reducer: 'adaptiveSum' } : spec;
}

/**
 * Allocates and clears the tables of a run. `run` is the default policy; `findOwnedRows` returns the rows of a table that
 * this host owns, by default all.
 */
export function planTables(
  arena: Arena,
  specs: readonly TableSpec[],
  run: Policy,
  findOwnedRows: (rows: number) => RowRange = (rows) => ({ first: 0, last: rows }),
): readonly TablePlan[] {
  if (specs.length > limits.tablesMax) {
    const rule = `a program has at most ${limits.tablesMax} tables`;
    throw new SystemError('ERR_CONFIG', `${rule}, got ${specs.length}`);
  }
  return specs.map((declared, id) => {
    const policy = resolveTablePolicy(declared, run);
    const spec = resolveAccess(declared, policy);
    const { rows, columns, staleness = 0, accumulators = 0 } = spec;
    const first = specs.findIndex(({ name }) => name === spec.name);
    check(first === id, spec, 'another table has this name');
    checkEnumFields(spec);
    check(Number.isInteger(rows) && rows >= 1, spec, 'rows must be an integer >= 1');
    check(Number.isInteger(columns) && columns >= 1, spec, 'columns must be an integer >= 1');
    const columnsRule = `columns must be at most ${limits.columnsMax}`; // row bytes are 31 bits
    check(columns <= limits.columnsMax, spec, columnsRule);
    check(Number.isInteger(staleness) && staleness >= 0, spec, 'staleness must be >= 0');
    checkInPlaceFields(declared);
    const { type = 'f32', access = 'snapshot', encoding: asked = 'full' } = spec;
    check(
      asked === 'full' || spec.optimizer !== undefined,
      spec,
      'an encoding requires an optimizer',
    );
    const layout = (spec.layout ?? 'dense') === 'dense' ? 'dense' : 'sparse';
    const order = spec.layout === 'sorted' ? 'value' : 'column';
    check(layout === 'dense' || access !== 'owned', spec, 'a sparse table cannot be owned');
    const problem = findReducerProblem(spec) ?? findCacheProblem(spec, limits.reducedColumnsMax);
    check(problem === undefined, spec, problem ?? '');
    const rowBytes = layout === 'dense' ? align(columns * 4, 16) : directoryBytes;
    const ownedRows = findOwnedRows(rows);
    const cache = planCache(arena, spec, ownedRows, rowBytes);
    const at = cache
      ? cache.base - ownedRows.first * rowBytes
      : allocateCleared(arena, rows * rowBytes);
    const reducer = planReducer(arena, spec, ownedRows, rowBytes);
    const replaces = spec.reducer === 'replace';
    const encoding = policy.consistency === 'bsp' ? 'full' : asked;
    const shape = { rows, columns, type, layout, order, access, replaces, encoding } as const;
    const inPlace = { isInPlace: declared.access === 'replicated', accumulators };
    const { name, barrierOnly = false } = spec;
    return { id, name, barrierOnly, ...shape, ...inPlace, policy, reducer, cache, rowBytes, at };
  });
}

/** @throws ERR_CONFIG for a table with the reducer `replace` in a run that is not bulk-synchronous */
export function checkReplaced(tables: readonly TablePlan[], isBulkSynchronous: boolean): void {
  const table = tables.find(({ replaces }) => replaces);
  if (table === undefined || isBulkSynchronous) return;
  const rule = `table "${table.name}": reducer replace needs a bulk-synchronous run without schedule`;
  const remedy = msg`give every table staleness 0, and omit --consistency async and --audit`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\n${remedy}`);
}

/** True if every table of a run is bulk-synchronous: then all workers fold at a common barrier. */
export function isLockStep(tables: readonly TablePlan[]): boolean {
  return tables.every((table) => table.policy.consistency === 'bsp');
}

/** The policy that a push waits for: the strictest among the tables that it reads. */
export function readPolicy(tables: readonly TablePlan[], run: Policy): Policy {
  const read = tables.filter((table) => table.access !== 'none').map((table) => table.policy);
  return read.length === 0 ? run : strictestPolicy(read);
}
