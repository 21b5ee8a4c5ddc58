// Makes the model classes of the library: they hold options, and have `clone` and `fit`.
import type { Fitted } from './fitted.ts';
import { listOptionNames, warnAboutUnknownOptions, type EstimatorSpec } from './unknown-options.ts';

export type EstimatorInstance<Params, Members> = Members & {
  /** The options passed to the constructor. */
  readonly params: Params;
  /** The same model with other options. */
  clone(changes?: Params): EstimatorInstance<Params, Members>;
};

/** Metadata that `load` needs to open the saved models of an estimator class. */
export type LoadSpec = {
  /** The task of the models, if the class selects one. */
  readonly task?: string | undefined;
  /** True if the models predict a column: `load` then opens them without the class. */
  readonly predicts?: boolean;
  readonly open: (fitted: Fitted) => object | Promise<object>;
};

/** The `LoadSpec` of an estimator class, with its model name in `of`. Undefined if `type` is not such a class. */
export const findLoadSpec = (type: object): (LoadSpec & { readonly of: string }) | undefined =>
  (type as { readonly loading?: LoadSpec & { readonly of: string } }).loading;

/** Builds an estimator class. `createMembers` makes its methods, such as `fit`, from the options that `spec` lists. */
export function createEstimatorClass<
  Params extends object,
  Members extends { readonly fit: unknown },
>(
  spec: EstimatorSpec,
  createMembers: (params: Params) => Members,
  loading: LoadSpec,
): new (options?: Params) => EstimatorInstance<Params, Members> {
  const { task } = loading;
  const of = task === undefined ? spec.name : `${spec.name} ${task}`;
  const Class = class Model {
    static readonly loading = { ...loading, of };
    readonly params: Params;

    constructor(options: Params = {} as Params) {
      warnAboutUnknownOptions(spec.name, listOptionNames(spec), options);
      this.params = options;
      Object.assign(this, createMembers(options));
    }

    clone(changes?: Params): Model {
      return new Model({ ...this.params, ...changes });
    }
  };
  return Class as unknown as new (options?: Params) => EstimatorInstance<Params, Members>;
}
