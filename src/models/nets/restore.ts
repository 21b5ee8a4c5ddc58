// Decodes rows from their codes by running an autoencoder's decoder as a separate network. The decoder outputs
// scaled columns, so its last layer is changed to return them in the units of the data.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import type { Session, Tensor, TrainedModel } from '../core/model.ts';
import type { CodePredictions } from '../core/predict/predictions.ts';
import { computeOutputs } from './predict.ts';
import { codeLayer, type NetFacts } from './stored.ts';

/** A copy of the last layer that undoes the column scaling: it returns x = z / s + m instead of z. */
function undoScaling(
  { host: { arena } }: Session,
  trained: TrainedModel<NetFacts>,
  layer: Layer,
): Layer {
  const { f32 } = arena;
  const [means, scales] = [
    tensorAddress(trained, 'means') / 4,
    tensorAddress(trained, 'scales') / 4,
  ];
  const [inputs = 0, units = 0] = layer.weights.shape;
  const copy = (tensor: Tensor, rows: number): Tensor => {
    const at = arena.allocate(rows * units * 4 + 16);
    arena.copy(at, tensor.at, rows * units * 4);
    return { ...tensor, at };
  };
  const scaled = { weights: copy(layer.weights, inputs), bias: copy(layer.bias, 1) };
  for (let j = 0; j < units; j++) {
    const scale = f32[scales + j]!;
    const factor = scale > 0 ? 1 / scale : 0;
    for (let i = 0; i < inputs; i++) f32[scaled.weights.at / 4 + i * units + j]! *= factor;
    f32[scaled.bias.at / 4 + j] = f32[scaled.bias.at / 4 + j]! * factor + f32[means + j]!;
  }
  return scaled;
}

type Layer = { readonly weights: Tensor; readonly bias: Tensor };

function createDecoder(session: Session, trained: TrainedModel<NetFacts>): TrainedModel<NetFacts> {
  const { arena } = session.host;
  const facts = trained.facts;
  const code = codeLayer(facts);
  const features = facts.hiddenLayerSizes[code]!;
  const find = (name: string) => trained.tensors.find((tensor) => tensor.name === name)!;
  const layers = facts.hiddenLayerSizes.slice(code).map((_, i): Layer => {
    const number = code + 2 + i;
    return { weights: find(`weights${number}`), bias: find(`bias${number}`) };
  });
  layers.push(undoScaling(session, trained, layers.pop()!));
  const filledTensor = (name: string, value: number): Tensor => {
    const at = arena.allocate((features + 16) * 4);
    arena.f32.fill(value, at / 4, at / 4 + features + 16);
    return { name, shape: [features], at };
  };
  return {
    model: trained.model,
    facts: {
      ...facts,
      task: 'regression',
      features,
      hiddenLayerSizes: facts.hiddenLayerSizes.slice(code + 1),
    },
    tensors: [
      filledTensor('means', 0),
      filledTensor('scales', 1),
      ...layers.flatMap(({ weights, bias }, i) => [
        { ...weights, name: `weights${i + 1}` },
        { ...bias, name: `bias${i + 1}` },
      ]),
    ],
  };
}

/** @throws ERR_CONFIG for a network that predicts classes or numbers */
export function describeCodes(facts: NetFacts) {
  const { task, hiddenLayerSizes } = facts;
  if (task === 'autoencoder')
    return { columns: hiddenLayerSizes[codeLayer({ hiddenLayerSizes })]! };
  throw new SystemError(
    'ERR_CONFIG',
    msg`only a network trained with --task autoencoder can reconstruct rows`,
  );
}

/** The columns that an autoencoder restores from codes. */
export const restoreNet = (
  session: Session,
  trained: TrainedModel<NetFacts>,
  codes: Samples,
): Promise<CodePredictions> => computeOutputs(session, createDecoder(session, trained), codes);
