// A page's downloads and table input. A table comes from a file input, by drag and drop, or pasted as cells.
import { button, h } from '../../../base/page/dom.ts';
import type { TableFile } from './read-table.ts';

type TableHandler = (table: TableFile) => void;

/** The table that the user has given last. An earlier one may take longer to read, and is then dropped. */
let latest: Blob | undefined;

async function readLatest(name: string, blob: Blob, handle: TableHandler): Promise<void> {
  latest = blob;
  const bytes = new Uint8Array(await blob.arrayBuffer());
  if (blob === latest) handle({ name, bytes });
}

/** A button that opens the browser's choice of a file. */
export function createFileButton(
  { id, text, kind }: Readonly<Record<'id' | 'text' | 'kind', string>>,
  handle: TableHandler,
): HTMLElement {
  const accept = '.csv,.tsv,.txt,.xlsx,.json,.jsonl,.ndjson,.gz';
  const input = h('input', { type: 'file', id, accept, hidden: true });
  input.addEventListener('change', () => {
    const [file] = input.files!;
    // Otherwise the same path, with a repaired file, would be no change.
    input.value = '';
    if (file) void readLatest(file.name, file, handle);
  });
  return h(
    'span',
    {},
    button({ class: kind }, () => input.click(), text),
    input,
  );
}

/** Takes the tables that are dropped or pasted on the page. One line that is pasted into a field stays there. */
export function onDropOrPaste(handle: TableHandler): void {
  document.addEventListener('dragover', (event) => event.preventDefault());
  document.addEventListener('drop', (event) => {
    event.preventDefault();
    const file = event.dataTransfer?.files[0];
    if (file) void readLatest(file.name, file, handle);
  });
  document.addEventListener('paste', (event) => {
    const { clipboardData, target } = event;
    const text = clipboardData?.getData('text') ?? '';
    const isField = target instanceof HTMLInputElement && target.type === 'text';
    // A spreadsheet ends even a single cell with a line break.
    if (!(isField ? text.trim() : text).includes('\n')) return;
    event.preventDefault();
    void readLatest('pasted cells', new Blob([text]), handle);
  });
}

/** Encodings that spreadsheets write, by their names in `TextDecoder`. */
const encodings = {
  'utf-8': 'Unicode',
  'windows-1252': 'Western European',
  'windows-1250': 'Central European',
  'windows-1251': 'Cyrillic',
  'windows-1253': 'Greek',
  'windows-1254': 'Turkish',
  'windows-1255': 'Hebrew',
  'windows-1256': 'Arabic',
  'windows-1257': 'Baltic',
  'windows-1258': 'Vietnamese',
  'windows-874': 'Thai',
  shift_jis: 'Japanese',
  gb18030: 'Simplified Chinese',
  big5: 'Traditional Chinese',
  'euc-kr': 'Korean',
  macintosh: 'Western European, Mac',
  'utf-16le': 'Unicode',
  'utf-16be': 'Unicode',
};

/** A choice of encodings for a file that is not valid text. It stays once it is made, so that it can be corrected. */
export function renderEncodings(
  { name, bytes, encoding }: TableFile,
  isInvalidText: boolean,
  handle: TableHandler,
): readonly HTMLElement[] {
  if (encoding === undefined && !isInvalidText) return [];
  const options = Object.entries(encodings).map(([value, script]) =>
    h('option', { value, selected: value === encoding }, `${script} (${value})`),
  );
  const select = h('select', { autocomplete: 'off' }, ...options);
  select.addEventListener('change', () => handle({ name, bytes, encoding: select.value }));
  return [
    h('p', { class: 'encodings' }, h('label', {}, 'Choose the encoding of the file ', select)),
  ];
}

export function download(name: string, type: string, content: BlobPart): void {
  const href = URL.createObjectURL(new Blob([content], { type }));
  const link = document.createElement('a');
  link.href = href;
  link.download = name;
  link.click();
  URL.revokeObjectURL(href);
}
