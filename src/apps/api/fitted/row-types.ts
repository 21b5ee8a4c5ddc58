// Compile-time checks of column names. `fit` notes the type of its rows in the model's type, and the model's methods
// read it from `this`. The note does not exist at run time, and does not keep one model from being assigned to another.
import type { Numbers } from '../inputs/matrix.ts';
import type { AnyRow, Table } from '../inputs/rows.ts';
import type { ImageFile } from './single-image.ts';

/** A model that was fitted on rows of this type, without their target. Its methods check the rows that they get. */
export interface FittedOn<Columns> {
  /** Only for the compiler. */
  readonly '~columns'?: { readonly type: Columns } | object;
}

/** The `this` of a method that reads a note, and can also be called without one. */
export type Noted<Note> = Note | object | void;

type Letters<Text, Found = never> = Text extends `${infer First}${infer Rest}`
  ? Letters<Rest, Found | Lowercase<First>>
  : Found;

/** Never for a union of at most one member. */
type Others<Member, All = Member> = Member extends unknown ? Exclude<All, Member> : never;

/** Those of `Key` that have the letters of `Name`, give or take one. */
type Misspellings<Name, Key> = Key extends unknown
  ? [
      Others<Exclude<Letters<Name>, Letters<Key>>> | Others<Exclude<Letters<Key>, Letters<Name>>>,
    ] extends [never]
    ? Key
    : never
  : never;

/**
 * True if a row lacks the column `Name`, and has a misspelling of it. Nothing else is certain to fail: training may drop
 * any column, and a cell may spell its value in any type, such as '34' for 34. A key may differ from its column in case.
 */
type IsMisspelt<R, Columns, Name extends string> =
  Lowercase<Name> extends Lowercase<keyof R & string>
    ? false
    : [Misspellings<Name, Exclude<keyof R & string, keyof Columns>>] extends [never]
      ? false
      : true;

/** True if a type lists the columns of its objects. An instance of an ORM's model may hide them behind `toJSON`. */
type ListsColumns<R> = string extends keyof R
  ? false
  : [keyof R & string] extends [never]
    ? false
    : 'toJSON' extends keyof R
      ? false
      : true;

/** The columns that a row of the type R misspells. */
type MisspeltColumns<R, Columns> = R extends ArrayLike<unknown> | ImageFile
  ? never
  : [R, ListsColumns<R>, ListsColumns<Columns>] extends [AnyRow, true, true]
    ? {
        [Name in keyof Columns & string]: IsMisspelt<R, Columns, Name> extends false ? never : Name;
      }[keyof Columns & string]
    : never;

type Refined<R, Columns> = unknown extends Columns
  ? R
  : [MisspeltColumns<R, Columns>] extends [never]
    ? R
    : Required<Pick<Columns, MisspeltColumns<R, Columns> & keyof Columns>>;

/**
 * A row of the type R, unless it misspells one of these columns. The first member serves generic code, in which the second is not resolved.
 */
export type CheckedRow<R, Columns> = (R & NoInfer<Columns>) | Refined<R, NoInfer<Columns>>;

/** `Data`, whose rows are checked if they are a list. */
export type CheckedData<R, Columns> =
  | readonly CheckedRow<R, Columns>[]
  | Numbers
  | (Table<R> & { readonly [Symbol.unscopables]?: never });

/** An estimator whose option `table` names these columns. Its `fit` checks that the rows have them. */
export interface NamesColumns<Name> {
  /** Only for the compiler. */
  readonly '~named'?: Name;
}

type Field<R> = R extends unknown ? keyof R & string : never;

/** How an option may name columns of R: in any case, nested, by position, or with commas between them. */
type ColumnName<R> = [ListsColumns<R>] extends [true]
  ? | Lowercase<Field<R>>
    | Uppercase<Field<R>>
    | Capitalize<Field<R>>
    | `${Field<R>}.${string}`
    | `${number}`
    | `${string},${string}`
  : string;

/** The `this` of `fit`: an estimator that names only columns of R. `keyof R` serves generic code. */
export type NamedIn<R> =
  | (NamesColumns<NoInfer<keyof R | Field<R> | ColumnName<R>>> & { readonly params: unknown })
  | void;

type ColumnList = 'columns' | 'drop' | 'categorical' | 'numeric' | 'text' | 'tags';

/** Infers the columns that `table` names. Being callable, it matches no options, and editors offer none of its members. */
type ColumnOptions<Name> = {
  (): never;
  readonly table?: { readonly [List in ColumnList]?: readonly Name[] };
};

type Configured<Instance, Name> = string extends Name ? Instance : Instance & NamesColumns<Name>;

/** The class of an estimator. */
export type EstimatorConstructor<Instance extends { readonly params: unknown }> = new <
  const Name extends string = string,
>(
  options?: Instance['params'] | ColumnOptions<Name>,
) => Configured<Instance, Name>;
