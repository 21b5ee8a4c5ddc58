// The variables of a coordinate method. Each is a list of vectors of the data: columns, with the intercept's ones as the
// last, or rows. Every vector has a value, and the partitions hold X · values.
import { formatExcerpt, SystemError } from '../../../base/errors.ts';
import { groupBy, upTo } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { f64 } from '../../core/solver/buffers.ts';
import { recordLayout } from '../run-record.ts';
import type { AnyCoordinates, Options } from './types.ts';

export const countWeights = ({ intercept }: AnyCoordinates, { columns }: Samples): number =>
  columns + (intercept === true ? 1 : 0);

const countVectors = (method: AnyCoordinates, data: Samples): number =>
  method.variables === 'rows' ? data.rows : countWeights(method, data);

export const centresColumns = ({ intercept, variables }: AnyCoordinates): boolean =>
  intercept === true && variables !== 'rows';

/**
 * The mean that is subtracted from each column, or 0. A centred column does not depend on the intercept, nor on others
 * through its mean. Only columns that are stored for all rows are centred, so that sparse ones stay sparse.
 */
export function listCentres(moments: Float64Array, { rows, columns }: Samples): Float64Array {
  const counts = moments.subarray(columns + 1);
  return moments.slice(0, columns).map((sum, j) => (counts[j] === rows ? sum / rows : 0));
}

export function layOutBuffers(method: AnyCoordinates, setup: Setup<Options>) {
  const data = setup.data as Samples;
  return {
    '#values': f64(countVectors(method, data)),
    '#squaredNorms': f64(countVectors(method, data)),
    // The sum of each column, and then its number of entries.
    '#moments': f64(centresColumns(method) ? 2 * countWeights(method, data) : 0),
    // The weights of the columns, unless they are the values.
    '#weights': f64(method.variables === 'rows' ? countWeights(method, data) : 0),
    ...recordLayout,
  };
}
export type Buffers = ReturnType<typeof layOutBuffers>;

export type Variables = {
  readonly count: number;
  /** The intercept's variable, or −1. */
  readonly intercept: number;
  listVectors(variable: number): readonly number[];
};

function findGroups(method: AnyCoordinates, { options, data }: Setup<Options>): number[][] {
  const setup = { options, data: data as Samples };
  const groups = groupBy(upTo(setup.data.columns), (column) => {
    const key: unknown = method.group!(column, setup);
    if (typeof key === 'string' || Number.isFinite(key)) return key;
    const rule = 'group must return a number or a string';
    throw new SystemError('ERR_PROGRAM', `${rule}, got ${formatExcerpt(key)} for column ${column}`);
  });
  return [...groups.values(), ...(method.intercept === true ? [[setup.data.columns]] : [])];
}

export function listVariables(method: AnyCoordinates, setup: Setup<Options>): Variables {
  const groups = method.group && findGroups(method, setup);
  const count = groups?.length ?? countVectors(method, setup.data as Samples);
  return {
    count,
    intercept: method.intercept === true && method.variables !== 'rows' ? count - 1 : -1,
    listVectors: (variable) => groups?.[variable] ?? [variable],
  };
}

/** The only element of a variable's list, for the member `name` of a context. @throws ERR_PROGRAM for a group */
export function requireSingle<T>(list: readonly T[], name: string, plural: string): T {
  if (list.length === 1) return list[0]!;
  const rule = `ctx.${name} is for a variable with one column, and this group has ${list.length}`;
  throw new SystemError('ERR_PROGRAM', `${rule}\nuse ctx.${plural}`);
}

/** @throws ERR_PROGRAM for a member of a context that exists only for the other kind of variables */
export function refuseMember(name: string, needed: 'rows' | 'columns', remedy: string): never {
  throw new SystemError('ERR_PROGRAM', `ctx.${name} needs variables: '${needed}'\n${remedy}`);
}
