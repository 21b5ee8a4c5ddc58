// Makes one model of several trained ones. stored.ts describes the result.
import { assert } from '../../base/assert.ts';
import { throwConfigError } from '../../base/errors.ts';
import { sumBy } from '../../base/lists.ts';
import { omitUndefined } from '../../base/optional-fields.ts';
import { columnNames, featureWidth } from '../../engine/dataset/schema.ts';
import type { SampleFacts, Tensor } from '../core/model.ts';
import { mergeSchemas } from './merge-schemas.ts';
import { listInputColumns } from './shared-features.ts';
import {
  ensembleName,
  listMemberClasses,
  type Combiner,
  type EnsembleFacts,
  type MemberRole,
  type ModelWith,
  type StoredMember,
} from './stored.ts';
import { findListedOffset } from '../core/model/facts.ts';

/** `trained` has the schema of its table attached, and may lack some classes. */
export type Member<T = Tensor> = MemberRole & { readonly trained: ModelWith<T> };

type EnsembleSpec<T> = {
  readonly members: readonly Member<T>[];
  readonly combiner: Combiner;
  /** Empty for numbers. */
  readonly classes: readonly string[];
  /** The positive class. */
  readonly positiveClass?: string | undefined;
  /** The columns that the members' own were derived from. Default: the least that serve all members. */
  readonly columns?: SampleFacts | undefined;
};

/** The number of a member's columns that come from the data. */
const countOwnColumns = (member: StoredMember, classCount: number) =>
  member.facts.features - listInputColumns(member, classCount).filter((to) => to >= 0).length;

/** The columns that the ensemble reads. @throws ERR_CONFIG unless the members were fitted to the same columns */
function describeSharedColumns(members: readonly StoredMember[], classCount: number) {
  const readers = members.filter((member) => countOwnColumns(member, classCount) > 0);
  const [first = members[0]!] = readers;
  const schema = mergeSchemas(readers, classCount);
  const { base, scale, storage, image, features: width } = first.facts;
  const other = readers.find((member) =>
    schema
      ? member.facts.schema === undefined
      : countOwnColumns(member, classCount) !== countOwnColumns(first, classCount),
  );
  if (other !== undefined) {
    const rule = 'the members of an ensemble must be fitted to the same table or matrix';
    throwConfigError(`${rule}, and ${other.name} has other columns`);
  }
  if (schema === undefined) {
    const offsets = new Map(
      readers
        .toReversed()
        .flatMap(({ facts }) => facts.columnOffsets ?? [])
        .map((entry) => [entry.column, entry]),
    );
    const columnOffsets = [...offsets.values()]
      .filter(({ column }) => column < width)
      .sort((a, b) => a.column - b.column);
    const { columnNames: names } = first.facts;
    const optional = {
      ...(image && { image }),
      ...(columnOffsets.length > 0 && { columnOffsets }),
    };
    return { features: width, base, scale, storage, columnNames: names, ...optional };
  }
  const features = sumBy(schema.features, featureWidth);
  // A member that takes a category as one code may be dense where its one-hot columns are not.
  const isSparse =
    readers.some(({ facts }) => facts.storage === 'csr') ||
    schema.features.some(({ kind }) => kind === 'category');
  const names = readers.some(({ facts }) => facts.columnNames.length > 0);
  return {
    features,
    base,
    scale: 1,
    storage: isSparse ? ('csr' as const) : ('f32' as const),
    columnNames: names ? columnNames(schema) : [],
    schema,
  };
}

/** @throws ERR_CONFIG if the members do not read the same data alike */
export function assembleEnsemble<T extends { readonly name: string } = Tensor>({
  members: given,
  combiner,
  classes,
  positiveClass,
  columns,
}: EnsembleSpec<T>): ModelWith<T> & { readonly facts: EnsembleFacts } {
  const members = given.map(
    ({ trained: { model, facts }, ...role }) => ({ ...role, model, facts }) as StoredMember,
  );
  for (const [m, member] of members.entries()) {
    const { inputs = [] } = member;
    assert(
      inputs.every((input) => input.member < m),
      'the inputs of a member come before it',
    );
    assert(
      listMemberClasses(member).every((name) => classes.includes(name)) || member.weight === 0,
      'the ensemble has the classes of its members',
    );
  }
  const { exposure, baseMargin } = members.find((one) => findListedOffset(one.facts))?.facts ?? {};
  const facts: EnsembleFacts = {
    ...(columns ?? describeSharedColumns(members, classes.length)),
    ...(members.some(({ facts }) => facts.hasRemainders) && { hasRemainders: true }),
    task: classes.length > 0 ? 'classification' : 'regression',
    classes,
    ...omitUndefined({ positiveClass }),
    ...omitUndefined({
      exposure,
      baseMargin: baseMargin && omitUndefined({ width: baseMargin.width }),
    }),
    combiner,
    members,
  };
  const tensors = given.flatMap(({ trained }, m) =>
    trained.tensors.map((tensor) => ({ ...tensor, name: `${m}.${tensor.name}` })),
  );
  return { model: ensembleName, facts, tensors };
}
