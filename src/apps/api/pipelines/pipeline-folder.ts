// Saves a pipeline in a folder. A save replaces the folders of both parts whole, so they may hold nothing of the user's.
import { readdirSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { attempt } from '../../../base/attempt.ts';
import { configError, SystemError } from '../../../base/errors.ts';
import { requireLocalPath } from '../../../base/files/address.ts';
import { writeFileAtomic } from '../../../base/files/atomic-file.ts';
import type { LockWait } from '../../../base/files/locked-folder.ts';
import { replaceEntries } from '../../../base/files/staged-folder.ts';
import { dropSystemFiles } from '../../../base/files/system-files.ts';
import { formatTruncatedList } from '../../../base/lists.ts';
import { pipelineCardName } from '../../../models/store/library-models.ts';
import { cardName, isModelFile } from '../../../models/store/model-folder.ts';
import type { BaseModel } from '../fitted/fitted-model.ts';
import { addSignal } from '../options/abort-options.ts';
import { formatPipelineCard } from './pipeline-card.ts';
import { partNames, pipelineLayout } from './pipeline-layout.ts';
import { PipelineModel, type listPipelineParts } from './pipeline-model.ts';

/** The paths below the part at `path` that no save has written. */
function listForeignFiles(path: string): readonly string[] {
  const names = attempt(() => dropSystemFiles(readdirSync(path)));
  if (names === undefined) return [path];
  const isPipeline = names.includes(pipelineCardName);
  return names.flatMap((name) => {
    if (isPipeline && partNames.includes(name)) return listForeignFiles(join(path, name));
    return name === pipelineCardName || isModelFile(name) ? [] : [join(path, name)];
  });
}

/** `names`: the entries of the folder. @throws ERR_CONFIG unless it is empty, or holds a pipeline */
function checkFolder(directory: string, names: readonly string[]): void {
  if (names.length === 0) return;
  const parts = partNames.filter((name) => names.includes(name));
  // Invalid JSON may be a damaged card.
  const card = attempt(
    () => JSON.parse(readFileSync(join(directory, pipelineCardName), 'utf8')) as unknown,
  );
  const isCard = !card || typeof (card as { format?: unknown }).format === 'number';
  if (!names.includes(pipelineCardName) || parts.length === 0 || !isCard)
    throw configError(`${directory} must be empty, or hold a pipeline to replace`, names[0]);
  const foreign = parts.flatMap((name) => listForeignFiles(join(directory, name)));
  if (foreign.length === 0) return;
  const rule = `a save would remove files that are not part of the pipeline: ${formatTruncatedList(foreign)}`;
  throw new SystemError('ERR_CONFIG', `${rule}\nmove them to ${directory} itself, or elsewhere`);
}

/** Replaces the pipeline in `directory`. @throws ERR_CONFIG, ERR_LIMIT, ERR_ABORTED */
export function savePipeline(
  directory: string,
  { parts, fields }: ReturnType<typeof listPipelineParts>,
  wait: LockWait,
): Promise<void> {
  const what = `the pipeline ${directory}`;
  requireLocalPath(directory, what, 'save it in a folder, and upload that');
  const check = (names: readonly string[]) => checkFolder(directory, names);
  return replaceEntries(
    directory,
    { what, layout: pipelineLayout, check, ...wait },
    async (staging) => {
      const partCards = new Map<string, string>();
      for (const [name, part] of parts) {
        await (part as Pick<BaseModel, 'save'>).save(
          join(staging, name),
          addSignal({}, wait.signal),
        );
        const ownName = part instanceof PipelineModel ? pipelineCardName : cardName;
        partCards.set(name, await readFile(join(staging, name, ownName), 'utf8'));
      }
      const card = formatPipelineCard(fields, partCards);
      await writeFileAtomic(join(staging, pipelineCardName), what, [card]);
    },
  );
}
