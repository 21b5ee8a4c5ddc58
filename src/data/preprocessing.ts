// The fitted preprocessing of a training set: everything that turns later data into the numbers that the model was
// trained on. It is fitted once, when the training set is loaded, is never changed, and is saved among the model's
// facts. Readers take it as their `like` option. A training set is its own preprocessing.
import type { Corpus, Dataset, Ratings, Samples } from '../engine/dataset/dataset.ts';

type Variants = {
  readonly samples: Pick<
    Samples,
    | 'storage'
    | 'columns'
    | 'base'
    | 'classes'
    | 'scale'
    | 'schema'
    | 'columnOffsets'
    | 'image'
    | 'weightColumn'
    | 'labelOffset'
    | 'labelScale'
  > & {
    /** Rows are read with their remainders (engine/dataset/rows/remainders.ts). */
    readonly hasRemainders?: true;
  };
  readonly corpus: Pick<
    Corpus,
    | 'words'
    | 'vocabulary'
    | 'base'
    | 'sets'
    | 'cut'
    | 'phrases'
    | 'labelColumn'
    | 'textRules'
    | 'legacyTypes'
  > & { readonly classes?: readonly string[] };
  readonly ratings: Pick<
    Ratings,
    | 'users'
    | 'items'
    | 'userBase'
    | 'itemBase'
    | 'userIds'
    | 'itemIds'
    | 'columns'
    | 'labelOffset'
    | 'legacyTypes'
  > & {
    /** Which integer ids have ratings, as a saved model has it (models/factors/mf/counts.ts). */
    readonly userRated?: string | undefined;
    readonly itemRatings?: string | undefined;
  };
};

export type Preprocessing<Kind extends Dataset['kind']> = Variants[Kind];

type WithFacts = { readonly facts: Readonly<Record<string, unknown>> };
type ResidentTensor = {
  readonly name: string;
  readonly shape: readonly number[];
  readonly at: number;
};

/** What is needed of a saved model. The text ids of ratings are tensors, which must be in the host's memory. */
type SavedModelParts = {
  readonly samples: WithFacts;
  readonly corpus: WithFacts;
  readonly ratings: WithFacts & { readonly tensors: readonly ResidentTensor[] };
};

function extractIds({ facts, tensors }: SavedModelParts['ratings']): Variants['ratings'] {
  const {
    users,
    items,
    userBase,
    itemBase,
    columns,
    labelOffset,
    legacyTypes,
    userRated,
    itemRatings,
  } = facts as Variants['ratings'];
  const findIds = (name: 'userIds' | 'itemIds') => {
    const ids = tensors.find((tensor) => tensor.name === name);
    return ids && { [name]: { at: ids.at, bytes: ids.shape[0] ?? 0, table: 0 } };
  };
  const texts = { ...findIds('userIds'), ...findIds('itemIds') };
  return {
    users,
    items,
    userBase,
    itemBase,
    ...(columns && { columns }),
    ...(labelOffset !== undefined && { labelOffset }),
    ...(legacyTypes && { legacyTypes }),
    ...texts,
    userRated,
    itemRatings,
  };
}

type WeightFacts = Pick<Samples, 'schema' | 'weightColumn'> & {
  readonly exposure?: number;
  readonly combiner?: unknown;
  readonly targets?: readonly { readonly facts: WeightFacts }[];
};

/** The index of the weight column. Earlier releases marked it only in the schema, as a number that files may lack. */
export function findWeightColumn({
  schema,
  exposure,
  targets,
  weightColumn,
  combiner,
}: WeightFacts) {
  // Such a number of an ensemble is the exposure of a member.
  if (combiner !== undefined) return weightColumn;
  const exposed = exposure ?? targets?.[0]?.facts.exposure;
  const column = schema?.features.find(
    ({ kind, aside, to }) => kind === 'number' && aside === true && to !== exposed,
  );
  return weightColumn ?? column?.to;
}

const extractors: {
  readonly [Kind in keyof SavedModelParts]: (saved: SavedModelParts[Kind]) => Variants[Kind];
} = {
  samples: ({ facts }) =>
    ({
      ...facts,
      weightColumn: findWeightColumn(facts),
      columns: facts['features'],
    }) as Variants['samples'],
  corpus: ({ facts }) =>
    ({ classes: [], vocabulary: [], ...facts }) as unknown as Variants['corpus'],
  ratings: extractIds,
};

/** The preprocessing that a model was saved with. */
export const extractPreprocessing = <Kind extends Dataset['kind']>(
  kind: Kind,
  saved: SavedModelParts[Kind],
): Preprocessing<Kind> => extractors[kind](saved);

/** The values of f32 are up to 2^−23 of their size apart. This range has at least 64 such steps. */
const MIN_RELATIVE_RANGE = 2 ** -17;

/** The offset for ratings that lie so far from 0 that f32 loses their differences; else undefined. */
export function fitRatingOffset({ minimum, maximum }: Ratings): number | undefined {
  const size = Math.abs(minimum);
  const mayDiffer = maximum > minimum || size > 2 ** 24;
  return mayDiffer && maximum - minimum < MIN_RELATIVE_RANGE * size ? minimum : undefined;
}
