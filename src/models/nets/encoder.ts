// The layers of an autoencoder up to its code, as a separate network. Without the decoder, which has an output for every
// column, a sparse row takes time only for its nonzero values.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { findTensor } from '../core/warm-start/axes.ts';
import { tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import { codeLayer, type NetFacts } from './stored.ts';

/** A sparse first layer does not centre the columns, so its bias becomes b − Σ_j s_j m_j W_j. */
function centreBias({ host: { arena, kernels } }: Session, trained: TrainedModel<NetFacts>) {
  const bias = findTensor(trained, 'bias1')!;
  const units = bias.shape[0]!;
  const [means, scales, weights] = ['means', 'scales', 'weights1'].map((name) =>
    tensorAddress(trained, name),
  );
  const at = arena.allocate(4 * units + 16);
  arena.copy(at, bias.at, 4 * units);
  for (let j = 0; j < trained.facts.features; j++) {
    const centre = arena.f32[scales! / 4 + j]! * arena.f32[means! / 4 + j]!;
    kernels.f32_axpy(units, -centre, weights! + 4 * j * units, at);
  }
  return trained.tensors.map((tensor) => (tensor === bias ? { ...bias, at } : tensor));
}

/** The network whose outputs are the codes of rows with this `storage`. */
export function createEncoder(
  session: Session,
  trained: TrainedModel<NetFacts>,
  { storage }: Pick<Samples, 'storage'>,
): TrainedModel<NetFacts> {
  const { facts } = trained;
  const [code, sparse] = [codeLayer(facts), storage === 'csr'];
  return {
    model: trained.model,
    facts: {
      ...facts,
      task: 'regression',
      hiddenLayerSizes: facts.hiddenLayerSizes.slice(0, code),
      outputs: facts.hiddenLayerSizes[code]!,
      sparse,
    },
    tensors: sparse ? centreBias(session, trained) : trained.tensors,
  };
}
