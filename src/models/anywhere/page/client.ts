// Script of a model's page: takes a table, and shows and saves predictions. The model is embedded; there is no server.
import { byId } from '../../../base/page/dom.ts';
import { isInvalidText } from '../../../base/text-decoder.ts';
import { readPositiveClass } from '../../metrics/positive-class.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import { openAny } from '../all-models.ts';
import { offerEncodings, onTable, resetEncodings } from './files.ts';
import { findTable } from './predictions.ts';
import { readLines, type TableFile } from './read-table.ts';
import { showPredictions } from './view.ts';
import { countOffsetDigits } from '../../core/prepare/label-offset.ts';
import type { SharedFacts } from '../../core/model/facts.ts';

/** Data that the command has written into the page. */
export type PageData = {
  readonly card: {
    readonly model: string;
    readonly facts: SharedFacts & { readonly schema: Schema };
  };
  /** weights.safetensors in base64. */
  readonly weights: string;
  readonly label: string;
  readonly columns: readonly string[];
};

const { card, weights, label, columns } = JSON.parse(byId('data').textContent) as PageData;
const model = openAny(
  card,
  Uint8Array.from(atob(weights), (character) => character.charCodeAt(0)),
);
const { facts } = card;
const positiveClass = readPositiveClass(facts);
const offsetDigits = countOffsetDigits(facts);
const view = {
  model,
  positiveClass,
  offsetDigits,
  schema: facts.schema,
  label,
  columns,
  pageSize: 100,
};
const names = new Set(columns);

async function handleTable(file: TableFile): Promise<void> {
  const [status, result] = [byId('said'), byId('result')];
  const setStatus = (text: string) => (status.textContent = text);
  status.className = '';
  result.replaceChildren();
  resetEncodings(file);
  try {
    const table = findTable(await readLines(file, names), columns);
    setStatus(await showPredictions(view, table, result, setStatus));
  } catch (error) {
    status.className = 'wrong';
    const { message } = error as Error;
    if (!isInvalidText(error)) return void setStatus(message);
    // The second line has advice for the command line.
    setStatus(message.split('\n')[0]!);
    offerEncodings(file, (table) => void handleTable(table));
  }
}

onTable((table) => void handleTable(table));
