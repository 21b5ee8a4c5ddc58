// Script of a model's page: takes a table or a typed row, and shows predictions. The model is embedded; there is no server.
import { byId, h } from '../../../base/page/dom.ts';
import { createFileButton, onDropOrPaste } from './files.ts';
import { openPageModel } from './model.ts';
import type { TableFile } from './read-table.ts';
import { createRowForm } from './row-form.ts';
import { renderFilePredictions } from './view.ts';

/** Data that the command has written into the page. */
type PageData = {
  readonly card: Parameters<typeof openPageModel>[0];
  /** weights.safetensors in base64. */
  readonly weights: string;
};

const { card, weights } = JSON.parse(byId('data').textContent) as PageData;
const bytes = Uint8Array.from(atob(weights), (character) => character.charCodeAt(0));
const view = { ...openPageModel(card, bytes), pageSize: 100 };
const form = createRowForm(view);

function onFile(file: TableFile): void {
  const predictions = renderFilePredictions(view, file, { onFile, onTable: form.setBackground });
  const title = h('h2', {}, `Predictions for ${file.name}`);
  byId('result').replaceChildren(h('section', {}, title, predictions));
  title.scrollIntoView({ block: 'nearest' });
}

byId('choose').append(
  createFileButton({ id: 'file', text: 'Choose a table', kind: 'main' }, onFile),
);
byId('row').append(form.element);
onDropOrPaste(onFile);
