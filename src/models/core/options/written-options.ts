// The type of the options that a program writes, derived from their table: that of a model, or of a job.
import type { ClassWeightList, QuantileLevels, UserCode } from '../../../base/option-text.ts';
import type { OptionTable } from './options.ts';

type Declarations = Readonly<Record<string, Pick<OptionTable[string], 'default' | 'types'>>>;

/** A program may also write a structured value as its text. */
type Written<Value> = Value extends ClassWeightList
  ? `${string}=${string}`
  : Value extends UserCode | QuantileLevels
    ? never
    : Value extends object
      ? string
      : Value;

type Intersect<Union> = (Union extends unknown ? (each: Union) => void : never) extends (
  all: infer All,
) => void
  ? All
  : never;

/** Without aliases it is `unknown`: an empty object type would let any value pass as options. */
type AliasSettings<Aliases> = [Aliases] extends [never] ? unknown : Partial<Intersect<Aliases>>;

export type WrittenOptions<Table extends Declarations> = {
  readonly [Name in keyof Table]?:
    | Written<NonNullable<Table[Name]['default']>>
    | NonNullable<Table[Name]['types']>['takes'];
} & AliasSettings<NonNullable<Table[keyof Table]['types']>['aliases']>;
