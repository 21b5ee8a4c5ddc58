// Makes the estimator classes that have no model in the registry: their `fit` is a function on the calling thread.
import type { FitOptions } from './estimator.ts';
import { registerEstimator } from '../fitted/fitted-params.ts';
import {
  checkExtraArguments,
  requireOptionsObject,
  rejectUnknownOptions,
  type KeyTree,
} from '../options/resolve-options.ts';
import { estimatorInfos, snapshotEstimator, type EstimatorInfo } from './estimator-info.ts';
import { fitAndApply } from './fit-and-apply.ts';
import { unfittedPrototype } from './unfitted.ts';
import { splitSignal, type AbortOptions } from '../options/abort-options.ts';
import { pickMetadata } from '../inputs/row-metadata.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';
import { runMethod } from '../calls/life-cycle.ts';
import { captureOptions } from '../calls/capture-options.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';

type PlainSpec<Params> = {
  readonly name: string;
  readonly keys: KeyTree;
  readonly fit: (
    params: Params,
    args: { X: never; y: never; call: never } & AbortOptions,
  ) => Promise<object>;
  /** Its models have `transform`, so the class has `fitTransform`. */
  readonly transforms?: boolean;
  /** `fit` returns the model of another class, whose options it keeps. */
  readonly delegates?: boolean;
  readonly positiveOption?: EstimatorInfo['positiveOption'];
};

type FitArguments = [X: never, y: never, call: never];

function fitTransform(
  this: { fit(...args: FitArguments): Promise<object> },
  ...args: FitArguments
) {
  const run = fitAndApply(this.fit.bind(snapshotEstimator(this)), 'transform', {});
  return runMethod(args, (captured) => run(...captured));
}

export function definePlainEstimator<Instance extends { readonly params: object }>(
  spec: PlainSpec<Instance['params']>,
): new (options?: Instance['params']) => Instance {
  type Params = Instance['params'];
  const { name, keys, delegates = false } = spec;
  class Estimator {
    params: Params;
    #callOptions: AbortOptions;

    constructor(options = {} as Params, ...extra: unknown[]) {
      requireOptionsObject(name, options, keys);
      checkExtraArguments(name, extra);
      const captured = captureOptions(options);
      // Cross-validations set these in every step of a pipeline.
      const { threads: _threads, signal, onWarning, ...own } = { ...captured } as FitOptions;
      this.#callOptions = omitUndefined({ signal, onWarning });
      rejectUnknownOptions(name, own, keys);
      this.params = delegates ? captured : own;
      estimatorInfos.set(this, {
        prefixes: [''],
        metadata: pickMetadata<MetadataOptions>(this.params),
        positiveOption: spec.positiveOption,
        findOption: () => undefined,
        snapshot: () => (this.constructor === Estimator ? this.clone() : this),
      });
    }

    clone(changes?: Params): Estimator {
      requireOptionsObject('clone', changes, keys);
      return new Estimator({
        ...this.#callOptions,
        ...this.params,
        ...changes,
      });
    }

    setParams(changes: Params): this {
      const changed = this.clone(changes);
      [this.params, this.#callOptions] = [changed.params, changed.#callOptions];
      return this;
    }

    getParams(): Params {
      return { ...this.params };
    }

    fit(...args: FitArguments): Promise<object> {
      return runMethod(args, (captured) => this.#fit(...captured), this.#callOptions);
    }

    async #fit(X: never, second: never, third: never): Promise<object> {
      const { params } = this;
      const [[, y, call], signal] = splitSignal(
        third === undefined ? [X, second] : [X, second, third],
        this.#callOptions.signal,
      );
      const model = await spec.fit(params, { X, y, call: call!, signal });
      return delegates ? model : registerEstimator(model, new Estimator(params));
    }
  }
  if (spec.transforms)
    Object.defineProperty(Estimator.prototype, 'fitTransform', {
      value: fitTransform,
      writable: true,
    });
  Object.setPrototypeOf(Estimator.prototype, unfittedPrototype);
  return Object.defineProperty(Estimator, 'name', { value: name }) as never;
}
