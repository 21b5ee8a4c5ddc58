// Builds a self-contained HTML page that embeds a model and predicts in the browser.
import { text as script } from '../../models/anywhere/page/client.ts?page';
import {
  listRequiredColumns,
  nameAllColumns,
  namePrediction,
} from '../../models/anywhere/page/columns.ts';
import { text as style } from '../../models/anywhere/page/style.css?page';
import { renderHtmlPage } from '../../base/page/document.ts';
import { escapeHtml } from '../../base/page/escape-html.ts';
import type { Schema } from '../../engine/dataset/schema.ts';
import { describeEarlyStop } from '../../models/core/save/early-stop.ts';
import { isEnsemble, type EnsembleFacts } from '../../models/ensemble/stored.ts';
import type { ModelCard } from '../../models/store/card.ts';
import { traits } from '../../models/traits/by-model.ts';

type Card = Pick<ModelCard, 'model' | 'facts'> & Partial<Pick<ModelCard, 'training'>>;

const readSchema = ({ facts }: Card) => facts.schema;

/** True for models of tables with named columns: the page matches columns by name. */
export const canHavePage = (card: Card): boolean => readSchema(card)?.named === true;

/** True if the weights of a model contain rows of its training data. */
export const containsTrainingRows = ({ model, facts }: Card): boolean =>
  isEnsemble({ model, facts })
    ? (facts as EnsembleFacts).members.some(containsTrainingRows)
    : traits[model]?.containsRows === true || facts.kernel === 'rbf';

/** More strings than this in one column may be names, IDs or rare words, rather than kinds of things. */
const kindsMax = 20;
const personColumn =
  /(^|[\W_])(e-?mail|phone|user|customer|client|patient|employee|person|(first|last|full|sur)?[\W_]?name)([\W_]?(id|name|address|number))?$/i;
const emailAddress = /^[^\s@]+@[^\s@]+\.\w+$/;

type Column = Schema['features'][number];

const listStrings = (column: Column): readonly string[] =>
  column.part !== undefined
    ? []
    : 'categories' in column
      ? column.categories
      : 'words' in column
        ? column.words
        : [];

/** The names of the columns whose stored strings may identify people. */
export function listIdentifyingColumns({ model, facts }: Card): readonly string[] {
  const { schema, classes = [] } = facts;
  const members = isEnsemble({ model, facts }) ? (facts as EnsembleFacts).members : [];
  const columns = [
    ...(schema?.features ?? []).map((column) => [column.name, listStrings(column)] as const),
    [schema?.label?.name ?? 'label', classes.filter((text) => Number.isNaN(Number(text)))] as const,
  ];
  const own = columns.filter(
    ([name, texts]) =>
      texts.length > (personColumn.test(name) ? 2 : kindsMax) ||
      texts.some((text) => emailAddress.test(text)),
  );
  return [...new Set([...own.map(([name]) => name), ...members.flatMap(listIdentifyingColumns)])];
}

const categoriesShown = 8;

/** Tells readers of the page what information from the training data it contains. */
function describeContents(card: Card): string {
  const texts = card.facts.schema!.features.flatMap(listStrings);
  const examples = texts.slice(0, categoriesShown).map((text) => `“${text}”`);
  const more =
    texts.length > examples.length ? ` and ${texts.length - examples.length} others` : '';
  const summary = containsTrainingRows(card)
    ? 'This file contains rows of the training set'
    : 'This file contains the model, but no rows of the training set';
  const words =
    texts.length === 0 ? '' : `, and strings from the data: ${examples.join(', ')}${more}`;
  return `${summary}. It also contains the column names${words}.`;
}

function renderBody(title: string, columns: readonly string[], card: Card): string {
  const warning = describeEarlyStop('This model', card);
  const note = warning === undefined ? '' : `<p><b>${escapeHtml(warning)}.</b></p>\n`;
  return `<header><h1>${escapeHtml(title)}</h1>
${note}<p class="about">Choose a table with the columns ${columns.map((name) => `<b>${escapeHtml(name)}</b>`).join(', ')} to get a prediction for each row, or type one row.
The page works offline, and your data never leaves this computer.</p></header>
<main>
<div class="drop"><p id="choose"></p>
<p>CSV, TSV, Excel or JSON. You can also drop the file here, or paste cells from a spreadsheet.</p></div>
<div id="row"></div>
<div id="result"></div>
<details class="holds"><summary>What is in this file?</summary><p>${escapeHtml(describeContents(card))}</p></details>
</main>`;
}

/** @returns text of an HTML file */
export function renderModelPage(saved: Card, weights: Uint8Array, title?: string): string {
  const { model, facts } = saved;
  // The rest of the card is left out, because it contains local paths.
  const card = { model, facts };
  const schema = nameAllColumns(readSchema(card)!);
  const columns = listRequiredColumns(schema);
  const heading = title ?? `Predict ${namePrediction(model, schema)}`;
  return renderHtmlPage({
    title: heading,
    style,
    script,
    body: renderBody(heading, columns, saved),
    data: { card, weights: Buffer.from(weights).toString('base64') },
  });
}
