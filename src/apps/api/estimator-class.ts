// Makes the estimator classes of the library: they hold options, and have `clone` and `fit`.
import { camelCase, type OptionTable } from '../../models/core/options.ts';
import { runTable } from '../../models/core/run-options.ts';
import type { OperatingPoint } from '../../models/metrics/positive-class.ts';
import { estimatorInfos, type RoleColumns } from './estimator-info.ts';
import { registerEstimator } from './fitted-params.ts';
import type { Fitted } from './fitted.ts';
import { fitOptionKeys } from './estimator.ts';
import { resolveOptions, toKeyTree, checkExtraArguments, type KeyTree } from './resolve-options.ts';

type EstimatorSpec = {
  readonly name: string;
  readonly table: OptionTable;
  /** Valid options that are not in the table. */
  readonly more?: KeyTree;
};

/** The members that all estimators have. */
export interface BaseEstimator<Params> {
  /** The options that were passed to the constructor. */
  readonly params: Params;
  /**
   * Returns a new estimator with the same options, except for `changes`.
   * @example const deeper = estimator.clone({ depth: 8 });
   */
  clone(changes?: Params): this;
}

/** Metadata that `load` needs to open the saved models of an estimator class. */
export type LoadSpec = {
  /** The task of the models, if the class selects one. */
  readonly task?: string | undefined;
  /** True if the models predict a column: `load` then opens them without the class. */
  readonly predicts?: boolean;
  readonly open: (fitted: Fitted) => object | Promise<object>;
};

type ClassLoadSpec = LoadSpec & {
  /** The model's name, and its task if the class selects one. */
  readonly of: string;
  /** Gives a loaded model the estimator that its saved options describe. */
  readonly restoreEstimator: <Model extends object>(model: Model, fitted: Fitted) => Model;
};

/** The `LoadSpec` of an estimator class. Undefined if `type` is not such a class. */
export const findLoadSpec = (type: object): ClassLoadSpec | undefined =>
  (type as { readonly loading?: ClassLoadSpec }).loading;

/** Options that belong to one call. A fitted model that kept them would keep earlier models and closures alive. */
const transientOptions = new Set(['warmStart', 'signal', 'onProgress', 'onMessage']);

const omitTransient = (params: object) =>
  Object.fromEntries(Object.entries(params).filter(([name]) => !transientOptions.has(name)));

/** The saved options of a model, by their names in the library. */
function readSavedParams({ table }: EstimatorSpec, { options, training, facts }: Fitted): object {
  const named = Object.entries(options).map(([name, value]) => [camelCase(name), value] as const);
  const own = named.filter(([name]) => name !== 'task' && Object.hasOwn(table, name));
  const { seed } = training;
  const point = facts['operatingPoint'] as OperatingPoint | undefined;
  return {
    ...Object.fromEntries(own),
    ...(seed !== undefined && { seed }),
    ...(point && { positive: point.label, threshold: point.threshold }),
  };
}

/** Its `length` must count all its parameters, so none may have a default value. */
type FitMethod = (...data: never[]) => Promise<object>;

/** Builds an estimator class. `createMembers` makes its methods, such as `fit`, from the options that `spec` lists. */
export function createEstimatorClass<
  Instance extends BaseEstimator<object> & { readonly fit: unknown },
>(
  spec: EstimatorSpec,
  createMembers: (params: Instance['params']) => Readonly<Record<string, FitMethod>>,
  loading: LoadSpec,
): new (options?: Instance['params']) => Instance {
  const { task } = loading;
  const table: OptionTable = { ...runTable, ...spec.table };
  const info = {
    prefixes: [''],
    positiveOption: spec.more?.['positive'] && 'positive',
    findOption: (name: string) => table[name],
  };
  const keys = {
    ...toKeyTree(Object.keys(spec.table)),
    ...spec.more,
    ...fitOptionKeys,
  };
  class Estimator {
    static readonly loading: ClassLoadSpec = {
      ...loading,
      of: task === undefined ? spec.name : `${spec.name} ${task}`,
      restoreEstimator: (model, fitted) =>
        registerEstimator(model, new Estimator(readSavedParams(spec, fitted))),
    };
    readonly params: object;

    constructor(options: object = {}) {
      resolveOptions(spec.name, options, keys);
      this.params = options;
      const { weights, group = task === 'ranking' ? 'qid' : undefined } =
        this.params as RoleColumns;
      const columns = {
        ...('weights' in table && { weights }),
        ...('group' in table && { group }),
      };
      estimatorInfos.set(this, { ...info, columns });
      for (const [name, fit] of Object.entries(createMembers(options))) {
        const method: FitMethod = async (...data) => {
          checkExtraArguments(name, data.slice(fit.length));
          return registerEstimator(await fit(...data), new Estimator(omitTransient(options)));
        };
        Object.assign(this, { [name]: method });
      }
    }

    clone(changes?: object): Estimator {
      return new Estimator({ ...this.params, ...changes });
    }
  }
  return Estimator as unknown as new (options?: Instance['params']) => Instance;
}
