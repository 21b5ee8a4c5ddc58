// Turns rows into the codes of PCA or the truncated SVD and back, and measures what they keep.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { sumOverParts } from '../../../engine/dataset/rows/parts.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import { computeMoments } from '../../core/parallel/moments.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { project } from '../project.ts';
import type { PcaFacts } from './train.ts';
import { computeWhiteningFactors } from './whiten.ts';

const locateTensors = (trained: TrainedModel<PcaFacts>) => ({
  count: trained.facts.nComponents,
  vectors: tensorAddress(trained, 'components'),
  scales: tensorAddress(trained, 'scales'),
  means: tensorAddress(trained, 'means'),
});

/** Address of the vectors whose products with a row are its codes; with --whiten they are scaled. */
function getCodingVectors(
  { host: { arena, kernels } }: Session,
  trained: TrainedModel<PcaFacts>,
): number {
  const { nComponents, features, ...facts } = trained.facts;
  const vectors = tensorAddress(trained, 'components');
  const factors = computeWhiteningFactors(facts);
  if (factors === undefined) return vectors;
  const whitened = arena.allocate(nComponents * features * 4 + 16);
  arena.copy(whitened, vectors, nComponents * features * 4);
  factors.forEach((factor, t) => kernels.f32_scale(features, factor, whitened + t * features * 4));
  return whitened;
}

const describeCodes = (facts: PcaFacts) => {
  return { name: 'component', columns: facts.nComponents };
};

async function restore(session: Session, trained: TrainedModel<PcaFacts>, codes: Samples) {
  const { decodeRows } = await import('../restore.ts');
  const { features: columns, ...facts } = trained.facts;
  const lengths = computeWhiteningFactors(facts)?.map((factor) => (factor > 0 ? 1 / factor : 0));
  const decoder = { ...locateTensors(trained), columns, ...(lengths && { lengths }) };
  return decodeRows(session, codes, decoder);
}

/** Σ s² (x − mean)² over all rows and columns. */
async function sumSquaredDeviations(
  session: Session,
  data: Samples,
  { means, scales }: Pick<ReturnType<typeof locateTensors>, 'means' | 'scales'>,
): Promise<number> {
  const { f32 } = session.host.arena;
  const moments = await computeMoments(session, data);
  let total = 0;
  for (let j = 0; j < data.columns; j++) {
    const [mean, scale] = [f32[means / 4 + j]!, f32[scales / 4 + j]!];
    const squares = moments.squares(j) - 2 * mean * moments.sum(j) + data.rows * mean ** 2;
    total += scale ** 2 * Math.max(0, squares);
  }
  return total;
}

export const codes = { of: describeCodes, restore };

export async function predict(session: Session, trained: TrainedModel<PcaFacts>, data: Samples) {
  const addresses = locateTensors(trained);
  const vectors = getCodingVectors(session, trained);
  const { values } = await project(session, data, { ...addresses, vectors });
  return { kind: 'codes', ...describeCodes(trained.facts), values } as const;
}

/** The sum of the squared codes of all rows. */
export async function sumCodeSquares(
  session: Session,
  trained: TrainedModel<PcaFacts>,
  data: Samples,
) {
  const addresses = { ...locateTensors(trained), vectors: getCodingVectors(session, trained) };
  const [squares = 0] = await sumOverParts(session, data, async (part) => {
    return [(await project(session, part, addresses)).squares];
  });
  return squares;
}

export async function evaluate(session: Session, trained: TrainedModel<PcaFacts>, data: Samples) {
  const addresses = locateTensors(trained);
  const total = await sumSquaredDeviations(session, data, addresses);
  const unwhitened = { ...trained, facts: { ...trained.facts, whiten: false } };
  const squares = await sumCodeSquares(session, unwhitened, data);
  return {
    explained: total > 0 ? Math.min(1, squares / total) : 1,
    distance: Math.max(0, total - squares) / data.rows,
  };
}
