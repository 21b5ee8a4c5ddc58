// Chains a transformer and an estimator: the estimator learns from the transformer's output.
//
//     const model = await pipeline(new Lda({ topics: 20 }), new Logistic()).fit(texts, labels);
//     await model.predict(['another text']);
import { configError } from '../../base/errors.ts';
import { estimatorInfos } from './estimator-info.ts';
import { registerEstimator } from './fitted-params.ts';
import { PipelineModel, readLabelColumn, type FinalModel } from './pipeline-model.ts';
import { withRowList } from './row-list.ts';
import { omitColumn } from './selection.ts';
import { readValidationRows, type FitCallOptions } from './validation-rows.ts';
import type { Row } from '../../models/anywhere/cells.ts';

/** A transformer: an estimator whose fitted model has `transform`, such as `Pca` or `Lda`. */
export type Step<Input, Output> = {
  /** Fits the transformer. It also gets the labels, which most transformers ignore. */
  fit(X: Input, y: never): Promise<{ transform(X: Input): Promise<Output> }>;
};

type Prefixed<Prefix extends string, Params> = {
  readonly [Name in keyof Params as `${Prefix}.${Name & string}`]?: Params[Name];
};

/** The options of a pipeline's parts, as `'step.components'` and `'model.lambda'`. */
export type PipelineParams<StepParams, ModelParams> = Prefixed<'step', StepParams> &
  Prefixed<'model', ModelParams>;

/** A transformer and an estimator that are fitted, tuned and saved as one. */
export interface Pipeline<Input, Y, P, Params = object> {
  /** The options of both parts, with the prefixes `step.` and `model.`. */
  readonly params: Params;
  /** Returns a new pipeline with the same options, except for `changes`. */
  clone(changes?: Params): this;
  /** Fits the transformer, and then the estimator to the transformed rows. */
  fit(X: Input, y: Y, options?: FitCallOptions): Promise<PipelineModel<Input, Y, P>>;
}

/** A part of a pipeline. A user's own part may lack `params` and `clone`. */
type Part = { readonly params?: object; clone?(changes: never): Part; fit?: unknown };
type Parts = Readonly<Record<'step' | 'model', Part>>;

const partNames = ['step', 'model'] as const;

/** Splits `step.components` into the part and its option. @throws ERR_CONFIG for another prefix */
function splitName(name: string): readonly [keyof Parts, string] {
  const part = partNames.find((prefix) => name.startsWith(`${prefix}.`));
  if (part !== undefined) return [part, name.slice(part.length + 1)];
  throw configError('an option of a pipeline must begin with "step." or "model."', name);
}

function cloneParts(parts: Parts, changes: object): Parts {
  const named = Object.entries(changes).map(
    ([name, value]) => [...splitName(name), value] as const,
  );
  const clone = (name: keyof Parts) => {
    const own = named.filter(([part]) => part === name).map(([, ...entry]) => entry);
    if (own.length === 0) return parts[name];
    const cloned = parts[name].clone?.(Object.fromEntries(own) as never);
    if (cloned !== undefined) return cloned;
    throw configError(`the ${name} of the pipeline needs a clone method to change`, own[0]![0]);
  };
  return { step: clone('step'), model: clone('model') };
}

type Fittable<Model> = { fit(X: unknown, y: unknown, options?: FitCallOptions): Promise<Model> };

/** The transformer reads the rows twice. A transformer of the user's may take any input, which is passed on as it is. */
const withRows = <T>(parts: Parts, X: unknown, use: (rows: unknown) => Promise<T>) =>
  estimatorInfos.has(parts.step) ? withRowList(X, undefined, use) : use(X);

async function fitParts(parts: Parts, X: unknown, y: unknown, options: FitCallOptions) {
  // The library's transformers would learn from the label column, and their output has no columns by name.
  const target = typeof y === 'string' && estimatorInfos.has(parts.step) ? y : undefined;
  const labels = target === undefined ? y : readLabelColumn(X, target);
  const features = target === undefined ? X : (X as Row[]).map((row) => omitColumn(row, target));
  const step = await (parts.step as Fittable<PipelineModel['step']>).fit(features, labels);
  const rows = readValidationRows(options, y);
  const validation =
    rows &&
    (await withRows(parts, rows.X, async (held) => ({
      X: (await step.transform(held)) as object,
      y:
        target !== undefined && typeof rows.y === 'string' ? readLabelColumn(held, rows.y) : rows.y,
    })));
  const final = parts.model as Fittable<PipelineModel['model']>;
  const model = await final.fit(
    await step.transform(features),
    labels,
    validation && { validation },
  );
  return new PipelineModel(step, model, target);
}

/** The pipeline of two estimators. */
export function createPipeline(parts: Parts): Pipeline<unknown, unknown, unknown> {
  const named = partNames.flatMap((part) =>
    Object.entries(parts[part].params ?? {}).map(([name, value]: [string, unknown]) => [
      `${part}.${name}`,
      value,
    ]),
  );
  const params = Object.fromEntries(named) as object;
  const created: Pipeline<unknown, unknown, unknown> = {
    params,
    clone: (changes = {}) => createPipeline(cloneParts(parts, changes)),
    fit: async (X, y, options = {}) =>
      registerEstimator(
        await withRows(parts, X, (rows) => fitParts(parts, rows, y, options)),
        created,
      ),
  };
  const infos = { step: estimatorInfos.get(parts.step), model: estimatorInfos.get(parts.model) };
  estimatorInfos.set(created, {
    // A user's own part may not be safe to fit several times at once.
    prefixes: partNames.some((part) => !infos[part]?.prefixes.length)
      ? []
      : partNames.flatMap((part) => infos[part]!.prefixes.map((prefix) => `${part}.${prefix}`)),
    findOption(name) {
      const [part, option] = splitName(name);
      return infos[part]?.findOption(option);
    },
  });
  return created;
}

/**
 * Chains a transformer and an estimator. For more steps, pass another pipeline as `model`.
 * @example const model = await pipeline(new Pca({ components: 10 }), new Logistic()).fit(X, y);
 */
export function pipeline<Input, Output, Y, P, StepParams = object, ModelParams = object>(
  step: Step<Input, Output> & { readonly params?: StepParams },
  model: {
    readonly params?: ModelParams;
    fit(X: Output, y: Y): Promise<FinalModel<Output, Y, P>>;
  },
): Pipeline<Input, Y, P, PipelineParams<StepParams, ModelParams>> {
  return createPipeline({ step, model } as Parts) as never;
}
