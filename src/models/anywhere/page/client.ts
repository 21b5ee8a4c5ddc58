// Script of a model's page: takes a table, and shows and saves predictions. The model is embedded; there is no server.
import { byId } from '../../../base/page/dom.ts';
import { wantedIn } from '../../metrics/wanted.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import { openAny } from '../all-models.ts';
import { onTable } from './files.ts';
import { tableIn } from './predictions.ts';
import { readLines, type GivenTable } from './separated.ts';
import { showPredictions } from './view.ts';
import { countOffsetDigits } from '../../core/label-offset.ts';

/** Data that the command has written into the page. */
export type PageData = {
  readonly card: { readonly model: string; readonly facts: { readonly schema: Schema } };
  /** weights.safetensors in base64. */
  readonly weights: string;
  readonly label: string;
  readonly columns: readonly string[];
};

const { card, weights, label, columns } = JSON.parse(byId('data').textContent) as PageData;
const model = openAny(
  card,
  Uint8Array.from(atob(weights), (sign) => sign.charCodeAt(0)),
);
const { facts } = card;
const wanted = wantedIn(facts);
const offsetDigits = countOffsetDigits(facts);
const shown = {
  model,
  wanted,
  offsetDigits,
  schema: facts.schema,
  label,
  columns,
  rowsAtOnce: 100,
};
const names = new Set(columns);

async function take(given: GivenTable): Promise<void> {
  const [said, result] = [byId('said'), byId('result')];
  const tell = (text: string) => (said.textContent = text);
  said.className = '';
  result.replaceChildren();
  try {
    const table = tableIn(await readLines(given, names), columns);
    tell(await showPredictions(shown, table, result, tell));
  } catch (error) {
    said.className = 'wrong';
    tell((error as Error).message);
  }
}

onTable((table) => void take(table));
