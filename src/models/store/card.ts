// model.json, the card of a saved model: its metadata (`facts`) and how it was trained. A checksum covers the whole card, and
// `modelHash` covers the weights. Cards saved by older versions have no checksum.
import { upgradeGivenParams } from '../../base/stored-names/estimators.ts';
import { fromStoredOptions, toStoredOptions } from '../../base/stored-names/options.ts';
import { cardTrainingShape, translateResult } from '../../base/stored-names/results.ts';
import { redactStrings } from '../../base/files/address.ts';
import { forgetStoredCode } from '../../base/program-path.ts';
import { attempt } from '../../base/attempt.ts';
import { computeChecksum, verifyChecksum } from '../../base/checksum.ts';
import { limits } from '../../base/limits.ts';
import { SystemError } from '../../base/errors.ts';
import { getThresholds } from '../../data/cells/thresholds.ts';
import { listOffsets } from '../../data/offsets/saved.ts';
import { downgradeFacts, upgradeFacts } from '../../base/stored-names/facts.ts';
import { type AnyFacts, findListedOffset } from '../core/model/facts.ts';
import type { EnsembleFacts } from '../ensemble/stored.ts';
import { cardKeys } from './card-keys.ts';
import { isVectorIndex } from './library-models.ts';

/** Facts of the preprocessing that a reader of format 3 would ignore, and then predict wrongly. */
const FORMAT_4_FACTS: readonly string[] = ['labelOffset', 'columnOffsets', 'whitensAll'];

function needsFormat4(facts: AnyFacts): boolean {
  const targets = facts.targets ?? [];
  return (
    FORMAT_4_FACTS.some((name) => facts[name] !== undefined) ||
    listOffsets(facts).length > 0 ||
    targets.some((target) => needsFormat4(target.facts))
  );
}

/** True if a reader of format 4 would ignore how a column is read: its time zone, merged spellings, tags, or target encoding. */
function needsFormat5(facts: AnyFacts): boolean {
  if (facts['targetEncoded'] === true) return true;
  const features = facts.schema?.features ?? [];
  return features.some(
    (feature) =>
      feature.merged === true ||
      (feature.part?.of === 'choice' && feature.part.list === true) ||
      (feature.kind === 'date' && (feature.form?.zone ?? 'UTC') !== 'UTC'),
  );
}

/** True if a reader of format 5 would count the neighbours' votes equally, instead of by inverse distance. */
function needsFormat6(facts: AnyFacts): boolean {
  const targets = facts.targets ?? [];
  return facts['votes'] === 'distance' || targets.some((target) => needsFormat6(target.facts));
}

/** True if a reader of format 6 would split tags into words, or measure Euclidean distances instead of others. */
const needsFormat7 = ({ schema, metric, program }: AnyFacts): boolean =>
  (metric !== undefined && program === undefined) ||
  schema?.features.some((feature) => 'separator' in feature) === true;

/**
 * True for an ensemble, which a reader of format 7 does not know, and for base margins, several quantiles, a graph index
 * and the inner product, which it would omit or refuse.
 */
const needsFormat8 = ({
  combiner,
  baseMargin,
  quantiles,
  hnsw,
  metric,
  program,
}: AnyFacts): boolean =>
  ((combiner ?? baseMargin ?? quantiles ?? hnsw) !== undefined || metric === 'inner-product') &&
  program === undefined;

/**
 * True if a reader of format 8 would clip a stack's log odds at another probability, ignore a recommender's trends, a range factor, remainders, thresholds or the
 * sign of a margin, lose the offsets of a list or a member, find no date to count days from, or not know the interval of trees,
 * the code of unknown categories or sparse landmarks.
 */
function needsFormat9(facts: AnyFacts): boolean {
  if (facts.program !== undefined) return false;
  const members = facts['combiner'] === undefined ? [] : (facts as EnsembleFacts).members;
  return (
    facts['recency'] !== undefined ||
    (facts['rangeFactor'] ?? facts['hasRangeFactors'] ?? facts.hasRemainders) !== undefined ||
    facts.textRules?.dropsElisions === true ||
    (facts.baseMargin?.isNegated ?? findListedOffset(facts) === 'exposure') ||
    members.some((member) => (member.facts.baseMargin ?? member.facts.exposure) !== undefined) ||
    facts.schema?.features.some((feature) => getThresholds(feature)?.length) ||
    (facts.schema?.named === false &&
      facts.schema.features.some(({ part }) => part?.of === 'days' && part.since !== '')) ||
    facts.schema?.features.some((feature) => 'otherCode' in feature) ||
    (facts.kernel === 'rbf' && 'entries' in facts) ||
    ('trees' in facts && 'low' in Object(facts['interval'])) ||
    members.some(({ inputs }) => inputs?.some((input) => 'minProbability' in input)) ||
    [...members, ...(facts.targets ?? [])].some((part) => needsFormat9(part.facts))
  );
}

/**
 * Format version of the card. 1: readable by every version of the library. 2: models with several targets, and
 * neighbours stored as lists of entries. 3: models split into parts. 4: models with one of `FORMAT_4_FACTS` or with
 * offsets in their schema, in parts or not. 5 to 9: see above. The library refuses formats that it does not know.
 */
function chooseFormatVersion(card: Pick<ModelCard, 'model' | 'facts' | 'parts'>): number {
  const { facts, parts } = card;
  if (needsFormat9(facts) || isVectorIndex(card)) return 9;
  if (needsFormat8(facts)) return 8;
  if (needsFormat7(facts)) return 7;
  if (needsFormat6(facts)) return 6;
  if (needsFormat5(facts)) return 5;
  if (needsFormat4(facts)) return 4;
  return parts !== undefined ? 3 : 'targets' in facts || 'entries' in facts ? 2 : 1;
}

/** A file with some rows of a model. `sha256`: the hashes of its header and of each block of rows, in base64. */
export type WeightsPart = {
  readonly file: string;
  readonly bytes: number;
  readonly sha256: string;
};

/** The content of model.json. `training` is read by people, and when a training continues from the model. */
export type ModelCard = {
  readonly format: number;
  readonly model: string;
  readonly version: string;
  readonly options: Readonly<Record<string, unknown>>;
  readonly facts: AnyFacts;
  readonly training: Readonly<Record<string, unknown>>;
  readonly modelHash: string;
  /** The files with the model's weights, if there are several. */
  readonly parts?: readonly WeightsPart[];
};

/** The card with its checksum. Each field is converted to text once, and again with indentation only if it is short. */
function formatCard(card: object): string {
  const fields = Object.entries(card).flatMap(([key, value]: [string, unknown]) =>
    value === undefined ? [] : { key: JSON.stringify(key), value, text: JSON.stringify(value) },
  );
  const checksum = computeChecksum(`{${fields.map(({ key, text }) => `${key}:${text}`).join()}}`);
  const lines = fields.map(({ key, value, text }) => {
    const isLong = text.length > limits.indentedCardBytes;
    return `  ${key}: ${isLong ? text : JSON.stringify(value, null, 2).replaceAll('\n', '\n  ')},\n`;
  });
  return `{\n${lines.join('')}  "checksum": "${checksum}"\n}\n`;
}

/** A custom algorithm gets its URLs unchanged, as data or as options, so they still have their secrets. */
function redactProgramCard({ options, training, facts }: Omit<ModelCard, 'format'>) {
  const { options: own } = facts as { readonly options?: object };
  const redacted = redactStrings({ options, training });
  return { ...redacted, facts: { ...facts, ...(own && { options: redactStrings(own) }) } };
}

/** Files have the names that the fields of `training` had in the first release. */
function translateTraining<Card extends Pick<ModelCard, 'model' | 'facts' | 'training'>>(
  card: Card,
  to: 'released' | 'standard',
): Card {
  const model = 'program' in card.facts ? undefined : card.model;
  return { ...card, training: translateResult(card.training, cardTrainingShape, { to, model }) };
}

/** What the card of an ensemble keeps of a member's, in `training.members`. */
export type MemberCard = Pick<ModelCard, 'version' | 'options' | 'training'>;

export function toMemberCard(card: MemberCard & Pick<ModelCard, 'model' | 'facts'>): MemberCard {
  const { version, options, training } = translateTraining(card, 'released');
  return { version, options: toStoredOptions(card.model, options), training };
}

export const fromMemberCard = (card: ModelCard): ModelCard => translateTraining(card, 'standard');

/** Gives the class that fitted a model, and the options that it got, their standard names; also in the members. */
function upgradeEstimators<Card extends MemberCard>(card: Card): Card {
  const { given, members } = (card.training ?? {}) as {
    readonly given?: Parameters<typeof upgradeGivenParams>[0];
    readonly members?: readonly MemberCard[];
  };
  const upgraded = {
    ...(given && { given: upgradeGivenParams(given) }),
    ...(members && { members: members.map(upgradeEstimators) }),
  };
  return { ...card, training: { ...card.training, ...upgraded } };
}

export function serializeCard(standard: Omit<ModelCard, 'format'>): string {
  const card = translateTraining({ ...standard, facts: downgradeFacts(standard) }, 'released');
  const stored =
    'program' in card.facts
      ? redactProgramCard(card)
      : { options: toStoredOptions(card.model, card.options) };
  return formatCard({ format: chooseFormatVersion(card), ...card, ...stored });
}

/** The options of a card, by their standard names. */
export const readCardOptions = ({ model, facts, options = {} }: ModelCard): ModelCard['options'] =>
  'program' in facts ? options : fromStoredOptions(model, options);

/** The facts of a card, with those that earlier releases left implicit. */
export function readCardMetadata({ facts, options, version }: ModelCard): AnyFacts {
  // Ratings and corpora have no schema with `logicalTypes`. As a fact, the mark survives saving by a later version.
  const isRatingsOrCorpus = 'userBase' in facts || 'words' in facts;
  if (isRatingsOrCorpus && version === '0.1.0') return { ...facts, legacyTypes: true };
  // For data without names, the weight column was recorded only as an option.
  const name = options?.['weights'];
  const isComplete = ['schema', 'weightColumn', 'program'].some((fact) => fact in facts);
  if (isComplete || typeof name !== 'string' || name === options['exposure']) return facts;
  const weightColumn = Number(name) - Number(facts.base);
  return Number.isInteger(weightColumn) ? { ...facts, weightColumn } : facts;
}

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

const tryParseJson = (text: string): unknown => attempt(() => JSON.parse(text) as unknown);

const sealedEnd = /"modelHash": "[0-9a-f]{64}",\s*"checksum": "[0-9a-f]{64}"\s*\}\s*$/;

/** True if a model.json belongs to another program. False for invalid JSON, which may be a damaged card. */
export function isForeignCard(text: string): boolean {
  // A card with millions of categories takes long to parse.
  if (/^\{\s*"format": \d+,\s*"model"/.test(text) && sealedEnd.test(text.slice(-200))) return false;
  const card = tryParseJson(text);
  return card !== undefined && !(isObject(card) && 'modelHash' in card && 'facts' in card);
}

/**
 * `sealed`: the card has a correct checksum, so its content is unchanged. A pipeline names its parts by their `checksum`.
 * @throws ERR_CHECKPOINT if the text is not a complete card of a known format
 */
export function parseCard(
  path: string,
  text: string,
): { readonly card: ModelCard; readonly sealed: boolean; readonly checksum?: string | undefined } {
  const remedy = 'train and save the model again';
  const refuse = (rule: string, next = remedy): never => {
    throw new SystemError('ERR_CHECKPOINT', `${path} ${rule}: ${next}`);
  };
  const json = tryParseJson(text);
  if (json === undefined) refuse('is not JSON');
  const { checksum, ...card } = (isObject(json) ? json : {}) as Partial<ModelCard> & {
    readonly checksum?: string;
  };
  const { format, model, facts, modelHash } = card;
  if (![1, 2, 3, 4, 5, 6, 7, 8, 9].includes(format!)) {
    const rule = `must have format 1, 2, 3, 4, 5, 6, 7, 8 or 9, found ${String(format)}`;
    refuse(rule, 'it was saved by another version');
  }
  if (typeof model !== 'string' || !isObject(facts) || !/^[0-9a-f]{64}$/.test(modelHash ?? '')) {
    refuse('lacks "model", "facts" or "modelHash"');
  }
  if (verifyChecksum(json, cardKeys) === 'damaged') {
    refuse('was changed after it was saved: its checksum differs', `restore it, or ${remedy}`);
  }
  const named = ('program' in facts! ? card : forgetStoredCode(card)) as ModelCard;
  return {
    card: upgradeEstimators(
      translateTraining({ ...named, facts: upgradeFacts(named) }, 'standard'),
    ),
    sealed: checksum !== undefined,
    checksum,
  };
}
