// Keeps a share of the update of k-means: each centre moves that part of the way. See core/warm-start/limit-update.ts.
import type { TrainedModel } from '../core/model.ts';
import type { Refit } from '../core/warm-start/axes.ts';
import { copyFloats, replaceFloats } from '../core/warm-start/open-scales.ts';

const readSizes = ({ facts }: TrainedModel) => facts['sizes'] as readonly number[] | undefined;

export const blendCentres: NonNullable<Refit['blend']> = (
  { host: { arena } },
  { from, fitted, share, data: { columns }, newColumns },
) => {
  const saved = copyFloats(arena, from, 'centres');
  const { seen } = from.facts;
  const centres = copyFloats(arena, fitted, 'centres').map((value, at) =>
    newColumns?.[at % columns] === 1 ? value : saved[at]! + share * (value - saved[at]!),
  );
  const sizes = readSizes(fitted)!.map((size, k) => size + (readSizes(from)?.[k] ?? 0));
  const facts = { ...fitted.facts, sizes, ...(seen?.means.length === columns && { seen }) };
  return replaceFloats(arena, { ...fitted, facts }, { centres });
};
