// Makes the model classes of the library: they hold options, and have `clone` and `fit`.
import type { Fitted } from './fitted.ts';
import { optionNames, warnOfUnknown, type Known } from './unknown-options.ts';

export type Fitting<Params, Members> = Members & {
  /** The options passed to the constructor. */
  readonly params: Params;
  /** The same model with other options. */
  clone(changes?: Params): Fitting<Params, Members>;
};

/** Metadata that `load` needs to open the saved models of an estimator class. */
export type Loading = {
  /** The task of the models, if the class selects one. */
  readonly task?: string | undefined;
  /** True if the models predict a column: `load` then opens them without the class. */
  readonly predicts?: boolean;
  readonly open: (fitted: Fitted) => object | Promise<object>;
};

/** The `Loading` of an estimator class, with its model name in `of`. Undefined if `type` is not such a class. */
export const loadingOf = (type: object): (Loading & { readonly of: string }) | undefined =>
  (type as { readonly loading?: Loading & { readonly of: string } }).loading;

/** Builds an estimator class. `membersFor` makes its methods, such as `fit`, from the options that `known` lists. */
export function classOf<Params extends object, Members extends { readonly fit: unknown }>(
  known: Known,
  membersFor: (params: Params) => Members,
  loading: Loading,
): new (options?: Params) => Fitting<Params, Members> {
  const { task } = loading;
  const of = task === undefined ? known.name : `${known.name} ${task}`;
  const Class = class Model {
    static readonly loading = { ...loading, of };
    readonly params: Params;

    constructor(options: Params = {} as Params) {
      warnOfUnknown(known.name, optionNames(known), options);
      this.params = options;
      Object.assign(this, membersFor(options));
    }

    clone(changes?: Params): Model {
      return new Model({ ...this.params, ...changes });
    }
  };
  return Class as unknown as new (options?: Params) => Fitting<Params, Members>;
}
