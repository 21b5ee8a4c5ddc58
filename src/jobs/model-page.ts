// Builds a self-contained HTML page that embeds a model and predicts in the browser.
import { text as script } from '../models/anywhere/page/client.ts?page';
import { neededColumns } from '../models/anywhere/page/predictions.ts';
import { text as style } from '../models/anywhere/page/style.css?page';
import { pageFile } from '../base/page/document.ts';
import { escaped } from '../base/page/escaped.ts';
import type { Schema } from '../engine/dataset/schema.ts';
import type { ModelCard } from '../models/store/card.ts';

type Card = Pick<ModelCard, 'model' | 'facts'>;

const schemaOf = ({ facts }: Card) => facts['schema'] as Schema | undefined;

/** True for models of tables with named columns: the page matches columns by name. */
export const canHavePage = (card: Card): boolean => schemaOf(card)?.named === true;

/** True if the weights of a model contain rows of its training data. */
export const hasRows = ({ model, facts }: Card): boolean =>
  model === 'neighbours' || facts['kernel'] === 'rbf';

const categoriesShown = 8;

/** Tells readers of the page which facts about the training data it contains. */
function heldText(card: Card): string {
  const { features } = card.facts['schema'] as Schema;
  const texts = features.flatMap((own) =>
    own.part !== undefined
      ? []
      : 'categories' in own
        ? own.categories
        : 'words' in own
          ? own.words
          : [],
  );
  const some = texts.slice(0, categoriesShown).map((text) => `“${text}”`);
  const more = texts.length > some.length ? ` and ${texts.length - some.length} others` : '';
  const own = hasRows(card)
    ? 'This file holds rows of the data that the model was trained on'
    : 'This file holds the model, and no row of the data that it was trained on';
  const words = texts.length === 0 ? '' : `, and texts from it: ${some.join(', ')}${more}`;
  return `${own}; the names of its columns${words}.`;
}

function bodyOf(title: string, columns: readonly string[], held: string): string {
  return `<header><h1>${escaped(title)}</h1>
<p class="about">Give it a table with ${columns.map((name) => `<b>${escaped(name)}</b>`).join(', ')}, and it
predicts each row. It works without a network: what you give it stays on this computer.</p></header>
<main>
<div class="drop"><input type="file" id="file" accept=".csv,.tsv,.txt,.xlsx,.json,.jsonl,.ndjson,.gz" aria-label="A table: CSV, TSV, Excel or JSON">
<p>CSV, TSV, Excel or JSON. You can also drop the file here, or paste cells from a spreadsheet.</p></div>
<p id="said" role="status"></p>
<div id="result"></div>
<details class="holds"><summary>What is in this file?</summary><p>${escaped(held)}</p>
<p>“What decided” shows how the prediction would change if a cell was missing.</p></details>
</main>`;
}

/** @returns text of an HTML file */
export function modelPage({ model, facts }: Card, weights: Uint8Array, title?: string): string {
  // The rest of the card is left out, because it contains local paths.
  const card = { model, facts };
  const schema = schemaOf(card)!;
  const label = schema.label?.name || (model === 'kmeans' ? 'cluster' : 'prediction');
  const columns = neededColumns(schema);
  const heading = title ?? `Predict ${label}`;
  return pageFile({
    title: heading,
    style,
    script,
    body: bodyOf(heading, columns, heldText(card)),
    data: { card, weights: Buffer.from(weights).toString('base64'), label, columns },
  });
}
