// Exports a saved model to ONNX, trees to XGBoost's JSON, or a network to PyTorch.
import { dirname, resolve } from 'node:path';
import { editMessage, throwConfigError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { makeFolder, openAtomicFile, writeFileAtomic } from '../../base/files/atomic-file.ts';
import { listOffsets } from '../../data/offsets/saved.ts';
import { sourceColumnName } from '../../engine/dataset/schema.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { countOffsetDigits, getLabelOffset } from '../core/prepare/label-offset.ts';
import type { TrainedModel } from '../core/model.ts';
import { requireSingleTarget } from '../core/save/targets.ts';
import { toStreamedTensor, writeSafetensors } from '../store/safetensors.ts';
import { listMissingCodes, measureSpacing, throwRoundedColumn } from './inputs.ts';
import { viewTensors, type ConversionTask } from './tasks.ts';
import { throwIfAborted } from '../../base/abort.ts';
import { isInFamily, listModels, treeFamilies } from '../traits/families.ts';

export type Conversion = {
  /** The paths of the source and of the result. */
  readonly from: string;
  readonly to: string;
  readonly signal: AbortSignal;
  readonly runTask: (task: ConversionTask) => Promise<unknown>;
};

/** Writes the file of an export that cannot be refused any more. */
type FileWriter = (path: string) => Promise<void>;

const createFileWriter =
  (content: unknown): FileWriter =>
  async (path) =>
    void (await writeFileAtomic(path, path, [content as Uint8Array]));

type Encoding = Pick<Conversion, 'runTask'> & { readonly arena: Arena };

type Format = {
  readonly name: string;
  /** The models whose predictions the format can give. All others are refused. */
  readonly models: readonly string[];
  /** @throws ERR_CONFIG for a part of the model that the format cannot express */
  encode(trained: TrainedModel, context: Encoding): Promise<FileWriter>;
};

/** Float32 has seven digits. With more of them spent on the offset, it resolves less than 1% of the labels' spread. */
const offsetDigitsMax = 5;

/** @throws ERR_CONFIG for a step before or after the score, in a format that holds only the score */
function requireBareScore(format: string, { facts }: TrainedModel): void {
  const { exposure, baseMargin, operatingPoint: point, schema } = facts;
  const derived = schema?.features.find(
    ({ kind, part }) => kind === 'words' || kind === 'date' || part !== undefined,
  );
  const offset = getLabelOffset(facts);
  const problem =
    (exposure !== undefined && 'would predict without the exposure of this model') ||
    (baseMargin !== undefined && 'would predict without the base margin of this model') ||
    (point !== undefined &&
      point.threshold !== 0.5 &&
      `has no decision threshold, and this model predicts ${point.label} from a probability of ${point.threshold}: train it without a threshold or costs`) ||
    (derived !== undefined &&
      `cannot compute the features that this model derives from the column "${sourceColumnName(derived)}": train on numbers and categories`) ||
    (countOffsetDigits(facts) > offsetDigitsMax &&
      `predicts 32-bit floats, which are ${measureSpacing(offset)} apart near ${offset}: subtract a constant from the target, and train again`);
  if (problem) throwConfigError(`${format} ${problem}`);
}

const onnx: Format = {
  name: 'ONNX',
  models: listModels('linear', ...treeFamilies, 'centers', 'network'),
  async encode(trained, { runTask }) {
    return createFileWriter(
      await runTask({
        format: isInFamily(trained, 'network') ? 'ONNX network' : 'ONNX',
        trained,
      }),
    );
  },
};

const xgboost: Format = {
  name: 'XGBoost',
  models: listModels(...treeFamilies),
  async encode(trained, { runTask }) {
    requireBareScore('XGBoost', trained);
    return createFileWriter(await runTask({ format: 'XGBoost', trained }));
  },
};

const pytorch: Format = {
  name: 'PyTorch',
  models: listModels('network'),
  async encode(trained, { arena }) {
    const [{ facts }, { floats }] = [trained, viewTensors(arena, trained)];
    requireBareScore('PyTorch', trained);
    for (const column of listOffsets(facts)) throwRoundedColumn('PyTorch', facts, column);
    const codes = listMissingCodes(facts.schema).join(', ');
    if (codes !== '')
      throwConfigError(
        `PyTorch would read ${codes} as a number, and this model as a missing value`,
      );
    const { sequentialTensors } = await import('./pytorch.ts');
    const tensors = sequentialTensors(facts as Parameters<typeof sequentialTensors>[0], floats);
    return async (path) => {
      const file = await openAtomicFile(path, path);
      try {
        await writeSafetensors(file, tensors.map(toStreamedTensor));
        await file.finish();
      } finally {
        await file.discard();
      }
    };
  },
};

/** @throws ERR_CONFIG unless the format gives the model's own predictions */
async function encodeModel(format: Format, context: Encoding, trained: TrainedModel) {
  const { model, facts } = trained;
  const found =
    ('program' in facts && 'a custom algorithm') ||
    (facts['kernels'] !== undefined && 'a network with custom layers') ||
    (!format.models.includes(model) && model);
  if (found)
    throwConfigError(`${format.name} export supports ${format.models.join(', ')}, got ${found}`);
  if ('quantiles' in facts)
    throwConfigError(`${format.name} export supports one quantile: train a model for each level`);
  return format.encode(trained, context);
}

/** Writes a saved model in the format that the name of the result asks for. @throws ERR_CONFIG, as `encodeModel` does */
export async function exportModel(
  arena: Arena,
  trained: TrainedModel,
  { to, runTask, signal }: Conversion,
): Promise<string> {
  const { model, facts } = trained;
  requireSingleTarget(facts, 'convert');
  const format = to.endsWith('.onnx') ? onnx : to.endsWith('.safetensors') ? pytorch : xgboost;
  const write = await encodeModel(format, { arena, runTask }, trained).catch(
    async (thrown: unknown) => {
      throwIfAborted(signal);
      const fitsOnnx =
        format !== onnx &&
        (await encodeModel(onnx, { arena, runTask }, trained).then(Boolean, () => false));
      throw fitsOnnx ? editMessage(thrown, (text) => msg`${text}\nexport it to FILE.onnx`) : thrown;
    },
  );
  throwIfAborted(signal);
  await makeFolder(dirname(resolve(to)));
  await write(to);
  return model;
}
