// Fits and clones a pipeline of two parts, a transformer and an estimator. Longer pipelines nest these.
import { withCallerStack } from '../caller-stack.ts';
import { configError } from '../../../base/errors.ts';
import {
  estimatorInfos,
  snapshotEstimator,
  type RoleColumns,
} from '../estimators/estimator-info.ts';
import { addHiddenEntries, registerEstimator } from '../fitted/fitted-params.ts';
import { PipelineModel, readLabelColumn, applyStep } from './pipeline-model.ts';
import { withRowList, readInSlices } from '../inputs/row-list.ts';
import {
  readValidationRows,
  type FitCallOptions,
  resolveFitOptions,
} from '../estimators/validation-rows.ts';
import {
  carryRowValues,
  hasColumn,
  isPosition,
  lacksColumn,
  omitColumns,
  readRoleColumns,
  readValues,
  type Data,
} from '../inputs/selection.ts';
import { requireSavedMargin } from '../fitted/library-model.ts';
import {
  findBaseMargins,
  hasMarginColumn,
  lacksMarginColumns,
  listMarginColumns,
  toMarginOption,
} from '../inputs/base-margins.ts';
import {
  attachRowValues,
  findMarginNames,
  findRowValues,
  listMargins,
  parseRowValues,
} from '../inputs/row-values.ts';
import {
  captureData,
  captureInput,
  captureLabels,
  captureRowOptions,
  keepCaptured,
} from '../inputs/capture-input.ts';
import { throwIfAborted } from '../../../base/abort.ts';
import { addSignal, checkSignal, type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { runToCompletion } from '../../../base/steps.ts';
import { requireOptionsObject } from '../options/resolve-options.ts';

/** A part of a pipeline. A user's own part may lack `params` and `clone`. */
export type Part = { readonly params?: object; clone?(changes: never): Part; fit?: unknown };
type Parts = Readonly<Record<'step' | 'model', Part>>;

export type Chain = {
  readonly params: object;
  clone(changes?: object): Chain;
  fit(X: unknown, y: unknown, options?: FitCallOptions): Promise<PipelineModel>;
};

const partNames = ['step', 'model'] as const;

/** Splits `step.nComponents` into the part and its option. @throws ERR_CONFIG for another prefix */
function splitName(name: string): readonly [keyof Parts, string] {
  const part = partNames.find((prefix) => name.startsWith(`${prefix}.`));
  if (part !== undefined) return [part, name.slice(part.length + 1)];
  throw configError('an option of a pipeline must begin with "step." or "model."', name);
}

/** @throws ERR_CONFIG if there are changes, and the part has no `clone` */
export function clonePart(
  name: string,
  part: Part,
  changes: readonly (readonly [string, unknown])[],
): Part {
  if (changes.length === 0) return snapshotEstimator(part);
  const cloned = part.clone?.(Object.fromEntries(changes) as never);
  if (cloned !== undefined) return cloned;
  throw configError(`the ${name} of the pipeline needs a clone method to change`, changes[0]![0]);
}

function cloneParts(parts: Parts, changes: object): Parts {
  requireOptionsObject('clone', changes, { 'step.…': true, 'model.…': true });
  const named = Object.entries(changes).map(
    ([name, value]) => [...splitName(name), value] as const,
  );
  const clone = (name: keyof Parts) => {
    const own = named.filter(([part]) => part === name).map(([, ...entry]) => entry);
    return clonePart(name, parts[name], own);
  };
  return { step: clone('step'), model: clone('model') };
}

type Fittable<Model> = { fit(X: unknown, y?: unknown, options?: FitCallOptions): Promise<Model> };

/** The transformer reads the rows twice. A transformer of the user's may take any input, which is passed on as it is. */
const withRows = <T>(
  parts: Parts,
  { X, signal }: { X: unknown } & AbortOptions,
  use: (rows: unknown) => Promise<T>,
) => (estimatorInfos.has(parts.step) ? withRowList(X, signal, use) : use(X));

/** The columns with weights and groups that a part names. A position refers to the part's own input, so it is left out. */
function findNamedColumns(part: Part): RoleColumns {
  const columns = Object.entries(estimatorInfos.get(part)?.columns ?? {});
  return Object.fromEntries(columns.filter(([, name]) => name !== undefined && !isPosition(name)));
}

/**
 * Takes the final model's weights, groups and times out of the rows, because the transformer's output has none of their
 * columns. A user's transformer gets the rows as they are, since it may pass the columns on.
 */
function* separateRowValues(parts: Parts, X: unknown, options: FitCallOptions) {
  const { weights, group, margin: own } = findNamedColumns(parts.model);
  const { baseMargin, ...others } = options;
  const named = findMarginNames(baseMargin);
  const margin = named ?? findMarginNames(own);
  const readColumn = (name: string, option: string) => readValues(X as Data, name, option);
  const lists = named === undefined ? options : others;
  const { offsets, ...given } = {
    ...findRowValues(X),
    ...(yield* parseRowValues(lists, readColumn)),
  };
  if (offsets && hasMarginColumn(X, margin))
    throw configError('baseMargin must be a column or a list', 'both');
  const hidden = estimatorInfos.has(parts.step)
    ? [weights, group, ...listMarginColumns(X, margin)]
    : [];
  const { weights: stepWeights } = findNamedColumns(parts.step);
  const names = [...hidden, options.sampleWeight, options.groups].filter(
    (name) => name !== stepWeights,
  );
  /** The values for the output of the transformer, without those of columns that it still has. */
  function* selectValues(output: unknown) {
    const isLost = (name: unknown): name is string =>
      hasColumn(X, name) && lacksColumn(output, name);
    const lost = {
      ...(isLost(weights) && { sampleWeight: weights }),
      ...(isLost(group) && { groups: group }),
      ...(hasMarginColumn(X, margin) &&
        lacksMarginColumns(output, margin) && { baseMargin: margin }),
      isColumn: (name: string) => hasColumn(X, name),
    };
    return { ...(yield* parseRowValues(lost, readColumn)), ...given, ...(offsets && { offsets }) };
  }
  return { features: yield* omitColumns(X, names), given, selectValues, margin };
}

/** The second parameter of a user's transformer may be a setting with a default value, which labels must not replace. */
function fitStep<Model>(
  step: Fittable<Model>,
  X: unknown,
  { labels, signal }: { labels: unknown } & AbortOptions,
) {
  if (!estimatorInfos.has(step)) return step.fit.length >= 2 ? step.fit(X, labels) : step.fit(X);
  return step.fit(X, labels, ...(signal ? [{ signal }] : []));
}

async function fitParts(parts: Parts, X: unknown, y: unknown, options: FitCallOptions) {
  const { signal } = options;
  // The library's transformers would learn from the label column, and their output has no columns by name.
  const target = typeof y === 'string' && estimatorInfos.has(parts.step) ? y : undefined;
  function* start() {
    const labels = target === undefined ? y : yield* readLabelColumn(X, target);
    const { given, selectValues, margin, ...separated } = yield* separateRowValues(
      parts,
      X,
      options,
    );
    const features = keepCaptured(
      X,
      // The margins are for the final model only.
      attachRowValues(yield* omitColumns(separated.features, [target]), given, findRowValues(X)),
    );
    const fitting = fitStep(parts.step as Fittable<PipelineModel['step']>, features, {
      labels,
      signal,
    });
    return Promise.resolve(fitting).then((step) => ({
      step,
      labels,
      features,
      selectValues,
      margin,
    }));
  }
  // A user's transformer gets rows that are not captured, so it must get them at once.
  const { step, labels, features, selectValues, margin } = await (estimatorInfos.has(parts.step)
    ? readInSlices(X, start(), signal)
    : runToCompletion(start()));
  const transform = (data: unknown) => applyStep(step, data, { signal, next: parts.model });
  const rows = readValidationRows(options, y);
  const transformHeld = async (held: unknown) => {
    const output = (await transform(held)) as object;
    const isLost = hasMarginColumn(held, margin) && lacksMarginColumns(output, margin);
    return carryRowValues(output, {
      ...(await runCooperatively(readRoleColumns(held, findNamedColumns(parts.model)), signal)),
      ...findRowValues(held),
      ...rows!.values,
      ...(isLost && findBaseMargins(held, { name: margin! }, undefined)),
    });
  };
  const validation =
    rows &&
    (await withRows(parts, { X: rows.X, signal }, async (held) => ({
      X: await transformHeld(held),
      y:
        target !== undefined && typeof rows.y === 'string'
          ? await runCooperatively(readLabelColumn(held, rows.y), signal)
          : rows.y,
    })));
  const final = parts.model as Fittable<PipelineModel['model']>;
  const output = await transform(features);
  const input = carryRowValues(output, await runCooperatively(selectValues(output), signal));
  throwIfAborted(signal);
  const call = addSignal(
    {
      ...(validation && { validation }),
      ...toMarginOption(options.baseMargin),
    },
    estimatorInfos.has(final) ? signal : undefined,
  );
  const model = await final.fit(input, labels, ...(Object.keys(call).length > 0 ? [call] : []));
  if (options.baseMargin ?? findRowValues(input).offsets) requireSavedMargin(model);
  return new PipelineModel(step, model, target);
}

/** The pipeline of two estimators. */
export function createPipeline(parts: Parts): Chain {
  const listParams = () =>
    partNames.flatMap((part) =>
      Object.entries(parts[part].params ?? {}).map(([name, value]: [string, unknown]) => [
        `${part}.${name}`,
        value,
      ]),
    );
  const created: Chain = {
    get params() {
      const params = Object.fromEntries(listParams()) as object;
      for (const part of partNames) addHiddenEntries(params, parts[part].params ?? {}, `${part}.`);
      return params;
    },
    clone: (changes = {}) => createPipeline(cloneParts(parts, changes)),
    async fit(X, y, options) {
      // A user's own transformer gets its input as it is.
      const copying = estimatorInfos.has(parts.step) ? parts.step.params : { copy: false };
      const call = captureRowOptions(resolveFitOptions(options));
      checkSignal(call.signal, X);
      const [labels, given] = [captureLabels(y), readValidationRows(call, y)];
      const captured = given && captureInput(given, copying);
      const validation = captured && {
        X: captured.X,
        y: captured.y,
        sampleWeight: captured.values?.weights,
        baseMargin: captured.values?.offsets && listMargins(captured.values.offsets),
      };
      const current = cloneParts(parts, {});
      const fit = (rows: unknown) => fitParts(current, rows, labels, { ...call, validation });
      return registerEstimator(
        await withCallerStack(() =>
          withRows(parts, { X: captureData(X, copying), signal: call.signal }, fit),
        ),
        createPipeline(current),
      );
    },
  };
  const infos = { step: estimatorInfos.get(parts.step), model: estimatorInfos.get(parts.model) };
  estimatorInfos.set(created, {
    // A user's own part may not be safe to fit several times at once.
    prefixes: partNames.some((part) => !infos[part]?.prefixes.length)
      ? []
      : partNames.flatMap((part) => infos[part]!.prefixes.map((prefix) => `${part}.${prefix}`)),
    columns: findNamedColumns(parts.model),
    positiveOption: infos.model?.positiveOption && `model.${infos.model.positiveOption}`,
    snapshot: () => created.clone(),
    findOption(name) {
      const [part, option] = splitName(name);
      return infos[part]?.findOption(option);
    },
  });
  return created;
}
