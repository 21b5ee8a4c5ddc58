// A pipeline of named steps, as in scikit-learn. It nests two-part pipelines, which do the fitting and the saving.
import { configError } from '../../../base/errors.ts';
import { estimatorInfos } from '../estimators/estimator-info.ts';
import { fitAndApply } from '../estimators/fit-and-apply.ts';
import { getEstimator, registerEstimator } from '../fitted/fitted-params.ts';
import { fittedSteps, type PipelineModel } from './pipeline-model.ts';
import { clonePart, createPipeline, type Chain, type Part } from './pipeline-parts.ts';
import { unfittedPrototype } from '../estimators/unfitted.ts';
import type { FitCallOptions } from '../estimators/validation-rows.ts';
import {
  requireOptionsObject,
  toKeyTree,
  rejectUnknownOptions,
} from '../options/resolve-options.ts';
import { declareCalls } from '../calls/declare-calls.ts';

type NamedStep = readonly [name: string, step: Part | 'passthrough' | null];

const isActive = (entry: NamedStep): entry is readonly [string, Part] =>
  entry[1] !== 'passthrough' && entry[1] !== null;

/** The fitted first part of a pipeline that has only an estimator. */
export const identityStep = {
  transform: (X: unknown) => Promise.resolve(X),
  transformOne: (row: unknown) => row,
};

const identity: Part = { fit: () => Promise.resolve(identityStep) };

/** @throws ERR_CONFIG */
function checkSteps(steps: readonly NamedStep[]): void {
  const rule =
    "a Pipeline takes named estimators, as in new Pipeline([['pca', new PCA()], ['model', new Ridge()]])";
  if (!Array.isArray(steps) || steps.length === 0) throw configError(rule, 'no list of steps');
  steps.forEach((entry: NamedStep, at) => {
    if (
      typeof entry?.[0] !== 'string' ||
      (isActive(entry) ? !entry[1]?.fit : at === steps.length - 1)
    )
      throw configError(rule, `something else as step ${at + 1}`);
    if (/^$|__/.test(entry[0]) || steps.findIndex(([name]: NamedStep) => name === entry[0]) < at)
      throw configError('the name of a step must be unique, not empty, and without "__"', entry[0]);
  });
}

/** Names each step after its class, in lower case. Repeated names get the suffixes -1, -2, … */
export function nameSteps(parts: readonly Part[]): NamedStep[] {
  const names = parts.map((part) => part.constructor?.name.toLowerCase() || 'step');
  return names.map((name, at) => {
    const count = (end?: number) => names.slice(0, end).filter((other) => other === name).length;
    return [count() > 1 ? `${name}-${count(at + 1)}` : name, parts[at]!];
  });
}

/** Finds the steps in the nested pipelines, and records them with their names. */
function nameFittedSteps(model: PipelineModel, names: readonly string[]) {
  let rest = (names.length === 1 ? model.model : model) as PipelineModel;
  const steps = names.map((name, at): readonly [string, object] => {
    if (at === names.length - 1) return [name, rest];
    const { step } = rest;
    rest = rest.model as PipelineModel;
    return [name, step];
  });
  fittedSteps.set(model, steps);
  return steps;
}

/** Gives a loaded pipeline its named steps, and their estimator. */
export function restoreSteps(model: PipelineModel, names: readonly string[]): PipelineModel {
  const steps = nameFittedSteps(model, names).map(([name, step]): NamedStep => [
    name,
    getEstimator(step),
  ]);
  return registerEstimator(model, new StepPipeline(steps));
}

export class StepPipeline {
  steps!: readonly NamedStep[];
  #chain!: Chain;
  /** The steps that run, each with its path in the nested pipelines, such as `model.step.`. */
  #active!: readonly { name: string; part: Part; path: string }[];

  constructor(
    given: readonly NamedStep[] | { readonly steps: readonly NamedStep[] },
    options?: object,
  ) {
    rejectUnknownOptions('Pipeline', options, { verbose: true });
    const { steps } = { steps: given, ...given };
    if (steps !== given) rejectUnknownOptions('Pipeline', given, { steps: true, verbose: true });
    this.#setSteps(steps as readonly NamedStep[]);
  }

  #setSteps(steps: readonly NamedStep[]): void {
    checkSteps(steps);
    this.steps = [...steps];
    const active = steps.filter(isActive);
    this.#active = active.map(([name, part], at) => ({
      name,
      part,
      path: at < active.length - 1 ? `${'model.'.repeat(at)}step.` : 'model.'.repeat(at || 1),
    }));
    const parts = [...(active.length === 1 ? [identity] : []), ...active.map(([, part]) => part)];
    this.#chain = parts.reduceRight((model, step) => createPipeline({ step, model })) as Chain;
    estimatorInfos.set(this, {
      ...estimatorInfos.get(this.#chain)!,
      snapshot: () => this.clone(),
      findOption: (key) => {
        const { name, option } = this.#splitKey(key);
        return estimatorInfos.get(this.namedSteps[name] as Part)?.findOption(option);
      },
    });
  }

  get params(): object {
    return this.#chain.params;
  }

  get namedSteps(): Record<string, NamedStep[1]> {
    return Object.fromEntries(this.steps);
  }

  setParams(changes: Readonly<Record<string, unknown>>): this {
    this.#setSteps(this.clone(changes).steps);
    return this;
  }

  getParams(): object {
    return Object.fromEntries(
      this.#active.flatMap(({ name, part }) =>
        Object.entries(part.params ?? {}).map(([option, value]: [string, unknown]) => [
          `${name}__${option}`,
          value,
        ]),
      ),
    );
  }

  /** The step and the option of a key. The option is empty for the step itself. @throws ERR_CONFIG */
  #splitKey(key: string): { name: string; option: string } {
    const names = this.steps.map(([name]) => name);
    const [name = '', ...rest] = key.split('__');
    if (names.includes(name)) return { name, option: rest.join('__') };
    const step = this.#active.find(({ path }) => key.startsWith(path));
    if (step) return { name: step.name, option: key.slice(step.path.length) };
    throw configError(`an option of this pipeline must begin with ${names.join('__ or ')}__`, key);
  }

  clone(changes: Readonly<Record<string, unknown>> = {}): StepPipeline {
    requireOptionsObject('clone', changes, toKeyTree(Object.keys(this.namedSteps)));
    const keys = Object.keys(changes).map((key) => ({ key, ...this.#splitKey(key) }));
    return new StepPipeline(
      this.steps.map(([name, step]) => {
        const entry = [name, Object.hasOwn(changes, name) ? changes[name] : step] as NamedStep;
        const own = keys.filter((each) => each.name === name && each.option !== '');
        if (!isActive(entry)) return entry;
        return [
          name,
          clonePart(
            name,
            entry[1],
            own.map(({ option, key }) => [option, changes[key]]),
          ),
        ];
      }),
    );
  }

  async fit(X: unknown, y: unknown, options?: FitCallOptions): Promise<PipelineModel> {
    const current = this.clone();
    const model = await this.#chain.fit(X, y, options);
    nameFittedSteps(
      model,
      current.#active.map(({ name }) => name),
    );
    return registerEstimator(model, current);
  }

  fitTransform(X: unknown, y: never, options: never): Promise<object> {
    return this.#fitAndApply('transform')(X, y, options);
  }

  fitPredict(X: unknown, y: never, options: never): Promise<object> {
    return this.#fitAndApply('predict')(X, y, options);
  }

  #fitAndApply(method: 'transform' | 'predict') {
    return fitAndApply(this.fit.bind(this.clone()), method, {
      copy: estimatorInfos.has(this.#active[0]!.part),
    });
  }
}

declareCalls(StepPipeline, { fit: true, fitTransform: true, fitPredict: true });

Object.defineProperty(StepPipeline, 'name', { value: 'Pipeline' });
Object.setPrototypeOf(StepPipeline.prototype, unfittedPrototype);
