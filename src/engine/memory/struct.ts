// Reads and writes the structs of kernels by field name. The build writes their layouts to bindings/.
import { assert } from '../../base/assert.ts';
import { allocateCleared, type Arena } from './arena.ts';
import type { ArrayType } from './arrays.ts';

type Field = { readonly type: string; readonly offset: number };
export type Struct = { readonly bytes: number; readonly fields: Readonly<Record<string, Field>> };

/** The fields that an arena has a view for. The others, such as u64, have only their offsets. */
type FieldName<S extends Struct> = {
  [Name in keyof S['fields']]: S['fields'][Name]['type'] extends ArrayType ? Name : never;
}[keyof S['fields']] &
  string;

export type FieldValues<S extends Struct> = { readonly [Name in FieldName<S>]?: number | boolean };

export type StructView<S extends Struct> = {
  readonly at: number;
  get(name: FieldName<S>): number;
  /** Leaves the other fields as they are. */
  set(values: FieldValues<S>): void;
};

/** The struct at the address `at`. A hot loop adds `struct.fields.NAME.offset` to its addresses instead. */
export function viewStruct<S extends Struct>(
  views: Pick<Arena, ArrayType>,
  struct: S,
  at: number,
): StructView<S> {
  return {
    at,
    get(name) {
      const { type, offset } = struct.fields[name]!;
      const view = views[type as ArrayType];
      return view[(at + offset) / view.BYTES_PER_ELEMENT]!;
    },
    set(values) {
      let name: FieldName<S>;
      for (name in values) {
        const field = struct.fields[name];
        assert(field !== undefined, 'the struct has every field that is set');
        const view = views[field.type as ArrayType];
        view[(at + field.offset) / view.BYTES_PER_ELEMENT] = Number(values[name]);
      }
    },
  };
}

/** Allocates a struct with these values, and zeros in its other fields. Returns its address. */
export function allocateStruct<S extends Struct>(
  arena: Arena,
  struct: S,
  values: FieldValues<S>,
): number {
  const at = allocateCleared(arena, struct.bytes);
  viewStruct(arena, struct, at).set(values);
  return at;
}
