// The state of each partition, `ctx.local`: typed arrays in the memory that all threads of a host share. So it moves with
// its partition to another thread, and is saved like a buffer.
//
//   #own   partition 0: u, x │ partition 1: u, x │ …     each array begins at a multiple of 16 bytes
import { SystemError } from '../../base/errors.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import { countRecords } from '../dataset/dataset.ts';
import { selectLoadedParts } from '../dataset/rows/loaded.ts';
import { align } from '../memory/address.ts';
import type { Arena } from '../memory/arena.ts';
import { viewArray, detectArrayType, type ArrayType } from '../memory/arrays.ts';
import type { AnyProgram, LocalState, Setup } from '../program/program.ts';

/** Checkpoints store the state under this name. */
export const partitionStateBuffer = '#own';

type Field = {
  readonly name: string;
  readonly type: ArrayType;
  readonly length: number;
  readonly byteOffset: number;
};

/** The fields of a partition, and its bytes [first, last) of the buffer. */
type PartitionState = Range & { readonly fields: readonly Field[] };

/** Indexed by partition. */
export type PartitionStatePlan = readonly PartitionState[];

function countPartitionRows({ data, partitions }: Setup<unknown>, partition: number): number {
  if (data.kind === 'samples' && data.loaded) {
    return selectLoadedParts(data.loaded, partitions, partition).reduce(
      (sum, { rows }) => sum + rows,
      0,
    );
  }
  const { first, last } = splitRange(countRecords(data), partitions, partition);
  return last - first;
}

/** The initial state of each partition; undefined if the program keeps nothing. @throws ERR_PROGRAM */
export function createInitialStates(
  program: AnyProgram,
  setup: Setup<unknown>,
): readonly LocalState[] | undefined {
  if (program.local === undefined) return undefined;
  return Array.from({ length: setup.partitions }, (_, partition) => {
    const state: unknown = program.local?.(setup, {
      partition,
      rows: countPartitionRows(setup, partition),
    });
    if (typeof state === 'object' && state !== null) return validateState(state as LocalState);
    const rule = 'local must return typed arrays by name';
    const actual = state === undefined ? 'nothing' : `a ${typeof state}`;
    throw new SystemError(
      'ERR_PROGRAM',
      `${rule}, got ${actual}\nwrite local: () => ({ u: new Float64Array(9) })`,
    );
  });
}

function validateState(state: LocalState): LocalState {
  const invalid = Object.keys(state).find((name) => detectArrayType(state[name]) === undefined);
  if (invalid === undefined) return state;
  const types = 'Float32Array, Float64Array, Int32Array, Uint32Array or Uint8Array';
  throw new SystemError('ERR_PROGRAM', `local: "${invalid}" must be a ${types}`);
}

/** Lays the arrays out in the buffer. */
export function planStates(states: readonly LocalState[]): PartitionStatePlan {
  let end = 0;
  return states.map((state) => {
    const first = end;
    const fields = Object.entries(state).map(([name, { length, byteLength }]): Field => {
      const byteOffset = end;
      end += align(byteLength, 16);
      return { name, type: detectArrayType(state[name])!, length, byteOffset };
    });
    return { first, last: end, fields };
  });
}

export const stateBytes = (plan: PartitionStatePlan): number => plan.at(-1)?.last ?? 0;

/** Bytes of the buffer that belong to some partitions. */
export function findStateRange(plan: PartitionStatePlan, partitions: Range): Range {
  const selected = plan.slice(partitions.first, partitions.last);
  return { first: selected[0]?.first ?? 0, last: selected.at(-1)?.last ?? 0 };
}

type StateLayout = {
  readonly ownState: PartitionStatePlan | undefined;
  readonly buffers: Readonly<Record<string, number>>;
};

/** The state of a partition, in this thread's view of the memory. */
export function openPartitionState(
  arena: Pick<Arena, 'memory'>,
  { ownState = [], buffers }: StateLayout,
): (partition: number) => LocalState {
  const cache = new Map<number, LocalState>();
  const at = buffers[partitionStateBuffer] ?? 0;
  return (partition) => {
    const cached = cache.get(partition);
    if (cached !== undefined) return cached;
    const fields = ownState[partition]?.fields ?? [];
    const arrays = fields.map(({ name, type, length, byteOffset }) => {
      return [name, viewArray(arena, type, { at: at + byteOffset, length })] as const;
    });
    const state = Object.fromEntries(arrays);
    cache.set(partition, state);
    return state;
  };
}

/** Copies the initial values into the buffer. */
export function fillStates(
  arena: Pick<Arena, 'memory'>,
  layout: StateLayout,
  states: readonly LocalState[],
): void {
  const getState = openPartitionState(arena, layout);
  states.forEach((state, partition) => {
    const target = getState(partition);
    for (const [name, values] of Object.entries(state)) target[name]!.set(values);
  });
}

/** Stand-in for `ctx.local` in scheduled programs. Reading a field throws an error that says what to use instead. */
export function createStateTrap({ ownState = [] }: Pick<StateLayout, 'ownState'>): LocalState {
  const names = ownState[0]?.fields.map(({ name }) => name) ?? [];
  const get = (name: string) => () => {
    const rule = `ctx.local.${name}: a worker of a program with a schedule has several partitions`;
    const remedy = 'for (const part of ctx.rows().partitions) part.local has the state of each';
    throw new SystemError('ERR_PROGRAM', `${rule}\n${remedy}`);
  };
  return Object.defineProperties(
    {},
    Object.fromEntries(names.map((name) => [name, { enumerable: true, get: get(name) }])),
  );
}
