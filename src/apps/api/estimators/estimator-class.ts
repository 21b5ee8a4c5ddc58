// Makes the estimator classes of the library: they hold options, and have `clone` and `fit`.
import { runTable } from '../../../models/core/options/run-options.ts';
import type { OptionTable } from '../../../models/core/options/options.ts';
import { estimatorInfos } from './estimator-info.ts';
import { createParamRules, type ClassSpec, type ModelSpec } from '../options/estimator-params.ts';
import { registerEstimator } from '../fitted/fitted-params.ts';
import { findFitted, type Fitted } from '../fitted/fitted.ts';
import {
  dropLabels,
  checkExtraArguments,
  dropMapArguments,
  requireOptionsObject,
  toKeyTree,
  rejectUnknownOptions,
  copyOptions,
  type KeyTree,
} from '../options/resolve-options.ts';
import {
  addInheritedParams,
  keepAcceptedParams,
  transientOptions,
} from '../options/saved-params.ts';
import { findContinuedModel, isEmptyBatch } from './empty-batch.ts';
import type { Batches } from './partial-fit.ts';
import { unfittedPrototype } from './unfitted.ts';
import { findAdvice } from '../options/option-advice.ts';
import type { FitOptions } from './estimator.ts';
import { splitSignal, type AbortOptions } from '../options/abort-options.ts';
import { pickMetadata } from '../inputs/row-metadata.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';
import type { LooseModel } from '../../../models/core/model.ts';
import { applyWording } from '../../../base/errors.ts';
import { libraryWording } from '../options/option-names.ts';
import { runMethod } from '../calls/life-cycle.ts';
import { captureOptions } from '../calls/capture-options.ts';
import { withWarnings } from '../calls/warnings.ts';
import type { EstimatorConstructor } from '../fitted/row-types.ts';

/** The members that all estimators have. */
export interface BaseEstimator<Params> {
  /** The options that were passed to the constructor. */
  readonly params: Params;
  /**
   * Returns a new estimator with the same options, except for `changes`.
   * @example const deeper = estimator.clone({ maxDepth: 8 });
   */
  clone(changes?: Params): this;
}

/** The members of the library's own estimators. */
export interface BuiltInEstimator<Params> extends BaseEstimator<Params> {
  /** Returns a copy of `params`. */
  getParams(): Params;
  /** Changes options of this estimator, and returns it. Fitted models and running fits keep their options. */
  setParams(changes: Params): this;
}

/** Metadata that `load` needs to open the saved models of an estimator class. */
export type LoadSpec = {
  /** True if the models predict a column: `load` then opens them without the class. */
  readonly predicts?: boolean;
  /** For a supervised class: true if its models predict classes. */
  readonly classifies?: boolean;
  readonly open: (fitted: Fitted) => object | Promise<object>;
};

export type ClassLoadSpec = LoadSpec & {
  /** The model's name, and its task if the class selects one. */
  readonly of: string;
  readonly spec: ClassSpec;
  readonly create: (params: object) => BaseEstimator<object>;
  /** Creates the estimator of a loaded model. `effective`: the result of `restoreParams`. */
  readonly restore: (params: object, effective?: object, fitted?: Fitted) => BaseEstimator<object>;
  /** All options of a saved model, with defaults and tuned values, as this class takes them. */
  readonly restoreParams: (fitted: Fitted) => object;
  /** The names of all options that the class accepts. */
  readonly listKeys: () => readonly string[];
};

/** The `LoadSpec` of an estimator class. Undefined if `type` is not such a class. */
export const findLoadSpec = (type: unknown): ClassLoadSpec | undefined =>
  (type as { readonly loading?: ClassLoadSpec } | undefined)?.loading;

/** After a replay, `fitted` has the same settings as the earlier model, and takes its place. */
const listLastingParams = (params: FitOptions, fitted: object) => ({
  ...Object.fromEntries(Object.entries(params).filter(([name]) => !transientOptions.has(name))),
  ...(params.settings && { settings: fitted }),
});

/** Its `length` must count all its parameters, so none may have a default value. */
type FitMethod = (...data: never[]) => Promise<object>;

/** Checks the options of a call. @throws ERR_CONFIG */
export type CallCheck = (options: unknown, keys: KeyTree) => void;

type Implementation = LoadSpec & {
  /** Makes the methods, such as `fit`, from the options of the model. */
  readonly createMembers: (
    options: never,
    check: CallCheck,
    batches: Batches,
  ) => Readonly<Record<string, FitMethod>>;
};

function describeEstimator(
  model: ModelSpec & Partial<Pick<LooseModel, 'input' | 'weightRules'>>,
  spec: ClassSpec,
  options: MetadataOptions & { readonly group?: string },
  toStandardName: (name: string) => string,
) {
  const table: OptionTable = { ...runTable, ...model.table, ...spec.options };
  const { group: groups = spec.task === 'ranking' ? 'qid' : undefined } = options;
  return {
    prefixes: [''],
    positiveOption: model.more?.['positive'] && 'positive',
    findOption: (name: string) => table[name] ?? table[toStandardName(name)],
    metadata: pickMetadata({ ...options, groups }),
    lacks: [
      ...(model.weightRules ? [] : (['sampleWeight'] as const)),
      ...(model.input === 'corpus' ? (['groups', 'time'] as const) : []),
    ],
  };
}

/** `isParam`: true for an option of the constructor. */
const createCallCheck =
  ({ name: className }: ClassSpec, isParam: (name: string) => boolean): CallCheck =>
  (options, keys) =>
    rejectUnknownOptions(`${className}.fit`, options, keys, (name) =>
      isParam(name) ? 'pass it to the constructor' : findAdvice(name, []),
    );

type MethodContext = {
  readonly bind: (options: object) => Readonly<Record<string, FitMethod>>;
  readonly check: CallCheck;
  readonly register: (fitted: object) => object;
  readonly model: ModelSpec;
  readonly batches: Batches;
};

/** The public methods, such as `fit`. A call with a signal of its own runs as if the estimator had that signal. */
function createMethods(options: object, { bind, check, register, ...series }: MethodContext) {
  const { signal: own } = options as AbortOptions;
  const methods = Object.entries(bind(options)).map(([name, usual]) => {
    const run = async (args: never[]) => {
      const [data, signal] = splitSignal(args, own);
      const fit =
        signal === own ? usual : bind(copyOptions(options, { ...options, signal }))[name]!;
      const [next, ...others] = dropMapArguments(data.slice(fit.length));
      for (const argument of [fit.length === 1 ? dropLabels(next) : next, ...others])
        check(argument, {});
      const kept = isEmptyBatch(data) && (await findContinuedModel(name, options, series));
      if (kept) return kept;
      try {
        return register(await fit(...data));
      } catch (error) {
        throw applyWording(error, libraryWording);
      }
    };
    const method: FitMethod = (...args) => runMethod(args, run, options);
    return [name, method] as const;
  });
  return Object.fromEntries(methods);
}

/** Builds an estimator class. */
export function createEstimatorClass<
  Instance extends BaseEstimator<object> & { readonly fit: unknown },
>(
  model: ModelSpec,
  spec: ClassSpec,
  implementation: Implementation,
): EstimatorConstructor<Instance> {
  const { createMembers, ...loading } = implementation;
  const rules = createParamRules(model, spec);
  const check = createCallCheck(spec, rules.has);
  class Estimator {
    static readonly loading: ClassLoadSpec = {
      ...loading,
      spec,
      of: spec.task === undefined ? model.name : `${model.name} ${spec.task}`,
      create: (params) => new Estimator(params),
      restore(params, effective, fitted) {
        const accepted = keepAcceptedParams(params as never, rules.resolve, effective as never);
        return new Estimator(fitted ? addInheritedParams(accepted, fitted, rules) : accepted);
      },
      restoreParams: rules.restore,
      listKeys: rules.listKeys,
    };
    params!: object;
    readonly #batches: Batches = { count: 0 };

    constructor(params: object = {}, ...extra: unknown[]) {
      checkExtraArguments(spec.name, extra);
      this.#configure(params);
    }

    #configure(given: object, batches = this.#batches): void {
      const params: AbortOptions = rules.dropReplaced(captureOptions(given));
      const options = withWarnings(params?.onWarning, () => rules.resolve(params));
      this.params = params;
      estimatorInfos.set(this, {
        ...describeEstimator(model, spec, options, rules.toStandardName),
        // A user's subclass may have state that cannot be copied.
        snapshot: () =>
          this.constructor === Estimator ? Object.assign(new Estimator(params), this) : this,
      });
      const bind = (own: object) => createMembers(own as never, check, batches);
      const register = (fitted: object) => {
        const [own, contents] = [listLastingParams(params, fitted), findFitted(fitted)];
        const all = contents ? addInheritedParams(own, contents, rules) : own;
        return registerEstimator(fitted, new Estimator(all));
      };
      Object.assign(this, createMethods(options, { bind, check, register, model, batches }));
    }

    clone(changes?: object): Estimator {
      requireOptionsObject('clone', changes, toKeyTree(rules.listKeys()));
      return new Estimator(rules.merge(this.params, { ...changes }));
    }

    setParams(changes: object): this {
      requireOptionsObject('setParams', changes, toKeyTree(rules.listKeys()));
      this.#configure(rules.merge(this.params, { ...changes }));
      return this;
    }

    getParams(): object {
      return { ...this.params };
    }
  }
  Object.defineProperty(Estimator, 'name', { value: spec.name });
  Object.setPrototypeOf(Estimator.prototype, unfittedPrototype);
  return Estimator as unknown as EstimatorConstructor<Instance>;
}
