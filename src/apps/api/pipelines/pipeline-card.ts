// pipeline.json, the card of a saved pipeline. It names its parts by the checksums of their cards, which name their weights.
//
//   { "format": 2, "target": the label column, if it was given by name, "names": those of named steps,
//     "offsets": the columns of base margins or exposures that bypass the transformer,
//     "parts": { "step": …, "model": … }, "checksum": … }
//
// Format 1 has neither of the last two fields.
import { attempt } from '../../../base/attempt.ts';
import { addChecksum, verifyChecksum } from '../../../base/checksum.ts';
import { SystemError } from '../../../base/errors.ts';
import { pipelineCardName } from '../../../models/store/library-models.ts';
import type { MarginOptions } from '../inputs/row-values.ts';

const format = 2;

/** What a pipeline knows besides its parts. */
export type PipelineFields = {
  readonly target?: string | undefined;
  readonly names?: readonly string[] | undefined;
  readonly offsets?: MarginOptions | undefined;
};

export type PipelineCard = PipelineFields & {
  readonly format: number;
  readonly parts?: Readonly<Record<string, string>>;
  readonly checksum?: string;
};

/** The checksum is the last field. A card with millions of categories would take long to parse. */
const readChecksum = (card: string) => /"([0-9a-f]{64})"\s*\}\s*$/.exec(card.slice(-80))![1]!;

/** `partCards`: by the name of each part, the text of its model.json or pipeline.json. */
export function formatPipelineCard(
  fields: PipelineFields,
  partCards: ReadonlyMap<string, string>,
): string {
  const parts = Object.fromEntries(
    [...partCards].map(([name, card]) => [name, readChecksum(card)]),
  );
  return `${JSON.stringify(addChecksum({ format, ...fields, parts }))}\n`;
}

/** @throws ERR_CHECKPOINT */
export function parsePipelineCard(path: string, read: () => string): PipelineCard {
  const card = attempt(() => JSON.parse(read()) as PipelineCard);
  const seal = verifyChecksum(card, ['format', 'target', 'names', 'offsets']);
  if (seal !== 'damaged' && card!.format === (seal === 'sealed' ? format : 1)) return card!;
  const rule = `${path} is corrupt, or was written by a newer version`;
  throw new SystemError('ERR_CHECKPOINT', `${rule}\nsave the pipeline again, or update perpetuum`);
}

/** Gets the card of a part: that of a model, with its `version`, or that of a pipeline. @throws ERR_CHECKPOINT */
export type PartCheck = (found: {
  readonly checksum?: string | undefined;
  readonly version?: string;
}) => void;

/** The releases that wrote format 1. */
const isOlderRelease = (version: string) => /^([01]|2\.0)\./.test(version);

/** Refuses a part that was not saved together with `card`. `source`: the pipeline, for messages. */
export const createPartCheck =
  (source: string, { parts }: PipelineCard, part: string): PartCheck =>
  ({ checksum, version }) => {
    // A card of format 1 names no part, but cannot belong to one of a later release.
    const isOlder = version === undefined ? checksum === undefined : isOlderRelease(version);
    if (parts === undefined ? isOlder : checksum === parts[part]) return;
    const rule = `${source}: ${part}/ and ${pipelineCardName} were not saved together`;
    throw new SystemError('ERR_CHECKPOINT', `${rule}\ncopy the whole pipeline, or save it again`);
  };
