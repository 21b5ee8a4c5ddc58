// Metadata of the training data, saved with the model of a user's program so that later data is read with the same
// classes and columns.
import type { Corpus, Dataset, Ratings } from '../../../engine/dataset/dataset.ts';
import { classMetadata, columnMetadata } from '../define.ts';
import type { Tensor, AnyFacts } from '../model.ts';
import { localSamples } from '../parallel/rows.ts';

const corpusMetadata = (data: Corpus) => ({
  words: data.words,
  base: data.base,
  ...classMetadata(data),
  vocabulary: data.vocabulary,
  ...(data.cut && { cut: data.cut }),
  ...(data.textRules && { textRules: data.textRules }),
  ...(data.legacyTypes && { legacyTypes: true }),
});

const ratingMetadata = ({ users, items, userBase, itemBase, columns, legacyTypes }: Ratings) => ({
  users,
  items,
  userBase,
  itemBase,
  ...(columns !== undefined && { columns }),
  ...(legacyTypes && { legacyTypes }),
});

export function datasetMetadata(data: Dataset): AnyFacts {
  if (data.kind === 'corpus') return corpusMetadata(data);
  return data.kind === 'ratings' ? ratingMetadata(data) : columnMetadata(data);
}

/** The text ids of users and items as byte tensors, one id per line. */
export function idTensors({ userIds, itemIds }: Ratings): Tensor[] {
  return [userIds, itemIds].flatMap((ids, i) =>
    ids === undefined
      ? []
      : [{ name: ['userIds', 'itemIds'][i]!, shape: [ids.bytes], at: ids.at, type: 'U8' }],
  );
}

/** This host's part of the data. Ratings are returned whole, because every host has them. */
export function localData(data: Dataset): Dataset {
  if (data.kind === 'samples') return localSamples(data);
  if (data.kind === 'ratings') return data;
  const documents = data.blocks.reduce((sum, block) => sum + block.documents, 0);
  return { ...data, documents, first: 0 };
}
