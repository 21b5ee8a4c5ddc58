// perpetuum predict MODELDIR --page FILE: writes a standalone HTML page that embeds the model and predicts with it.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expandOneArgument } from '../../../jobs/read/job-wildcards.ts';
import { openAny } from '../../../models/anywhere/all-models.ts';
import { attempt } from '../../../base/attempt.ts';
import { throwConfigError, SystemError } from '../../../base/errors.ts';
import { writeFileAtomic } from '../../../base/files/atomic-file.ts';
import { formatTruncatedList } from '../../../base/lists.ts';
import { describeEarlyStop } from '../../../models/core/save/early-stop.ts';
import { requireSingleTarget } from '../../../models/core/save/targets.ts';
import {
  canHavePage,
  containsTrainingRows,
  listIdentifyingColumns,
  renderModelPage,
} from '../../../jobs/apply/model-page.ts';
import { guardOutputs } from '../../../jobs/guard/output-guard.ts';
import { cardName, pendingWeightsName, weightsName } from '../../../models/store/model-folder.ts';
import { loadLatestFolder } from '../../../models/store/saved.ts';
import { parseCard, type ModelCard } from '../../../models/store/card.ts';
import { formatPageHint } from '../results/written.ts';

type ModelPageRequest = {
  readonly modelDirectory: string;
  readonly file: string;
  readonly title: string | undefined;
  /** True if the user agrees that rows of the training data, or names of people, may be in the page. */
  readonly isConfirmed: boolean;
};

function read(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (cause) {
    const next = 'MODELDIR is a model saved by perpetuum train --out';
    throw new SystemError('ERR_CHECKPOINT', `${path} cannot be read: ${next}`, { cause });
  }
}

/** The files of a saved model. @throws ERR_CHECKPOINT */
function readModel(directory: string): { readonly card: ModelCard; readonly weights: Buffer } {
  const [path, file] = [join(directory, cardName), join(directory, weightsName)];
  const { card } = parseCard(path, read(path).toString());
  // New weights keep their temporary name until they have replaced the old ones.
  const pending = join(directory, pendingWeightsName(card.modelHash));
  const weights = attempt(() => readFileSync(pending)) ?? read(file);
  if (createHash('sha256').update(weights).digest('hex') === card.modelHash)
    return { card, weights };
  const rule = `${file} does not match ${cardName}`;
  throw new SystemError('ERR_CHECKPOINT', `${rule}: train and save the model again`);
}

/** @throws ERR_CONFIG unless the model was trained on a table with column names */
function checkColumns(card: ModelCard, directory: string): void {
  if (canHavePage(card)) return;
  const rule = `--page: ${directory} was trained on unnamed columns, which the page cannot match to a table`;
  throwConfigError(`${rule}\ntrain it on a file with a header`);
}

/** @throws ERR_CONFIG if the page would reveal rows or people of the training data */
function checkPrivacy(card: ModelCard): void {
  if (containsTrainingRows(card)) {
    const rule = `--page: this ${card.model} model contains training rows, and so would the page`;
    throwConfigError(`${rule}; add --yes to write it anyway`);
  }
  const names = listIdentifyingColumns(card).map((name) => `"${name}"`);
  if (names.length === 0) return;
  const rule = `--page: the page would list the values of ${formatTruncatedList(names)}, which may identify people`;
  throwConfigError(`${rule}\nadd --yes to write it anyway, or train again with --drop`);
}

/** Writes the page; returns a line for the terminal. @throws ERR_CONFIG, ERR_CHECKPOINT, ERR_LIMIT */
export async function writeModelPage(
  request: ModelPageRequest,
  warn: (text: string) => void,
): Promise<string> {
  const { file, isConfirmed } = request;
  const modelDirectory = await expandOneArgument(request.modelDirectory);
  await guardOutputs({
    inputs: [{ path: modelDirectory, folder: 'model' }],
    outputs: [{ option: '--page', path: file, kind: 'page' }],
  });
  const { card, weights } = await loadLatestFolder(modelDirectory, () =>
    Promise.resolve(readModel(modelDirectory)),
  );
  const warning = describeEarlyStop(modelDirectory, card);
  if (warning !== undefined) warn(warning);
  requireSingleTarget(card.facts, '--page');
  checkColumns(card, modelDirectory);
  if (!isConfirmed) checkPrivacy(card);
  // Checked here: otherwise only the readers of the page would learn that its model cannot be opened.
  openAny(card, weights);
  await writeFileAtomic(file, `--page ${file}`, [renderModelPage(card, weights, request.title)]);
  return formatPageHint(file, ', or share the file');
}
