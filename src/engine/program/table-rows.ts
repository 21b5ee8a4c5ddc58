// The array type of the rows that a program reads from its tables.
import type { TableSpec } from '../parameter-server/types.ts';
import type { TableRow } from '../parameter-server/views.ts';

export type { TableRow, TableView } from '../parameter-server/views.ts';

type DeclaredType<Spec> = Spec extends unknown ? Spec['type' & keyof Spec] : never;

/** `Float32Array`, unless one of the declared tables may have the type `i32`. */
export type DeclaredRow<Tables extends readonly TableSpec[]> =
  'i32' extends DeclaredType<Tables[number]> ? TableRow : Float32Array;
