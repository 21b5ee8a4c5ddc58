// A page's downloads and table input. A table comes from the `file` input, by drag and drop, or pasted as cells.
import { byId, h } from '../../../base/page/dom.ts';
import type { TableFile } from './read-table.ts';

export function onTable(handle: (table: TableFile) => void): void {
  const handleFile = async (file: File | null | undefined) => {
    if (file) handle({ name: file.name, bytes: new Uint8Array(await file.arrayBuffer()) });
  };
  const input = byId('file') as HTMLInputElement;
  input.addEventListener('change', () => void handleFile(input.files?.[0]));
  document.addEventListener('dragover', (event) => event.preventDefault());
  document.addEventListener('drop', (event) => {
    event.preventDefault();
    void handleFile(event.dataTransfer?.files[0]);
  });
  document.addEventListener('paste', (event) => {
    const text = event.clipboardData?.getData('text') ?? '';
    if (text.includes('\n')) handle({ name: 'cells', bytes: new TextEncoder().encode(text) });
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

/** Shows a choice of encodings below the status line. It stays until another table comes, so that a choice can be corrected. */
export function offerEncodings(
  { name, bytes, encoding }: TableFile,
  handle: (table: TableFile) => void,
): void {
  if (encoding !== undefined) return;
  const options = Object.entries(encodings).map(([value, script]) =>
    h('option', { value }, `${script} (${value})`),
  );
  const select = h('select', { id: 'encoding', autocomplete: 'off' }, ...options);
  select.addEventListener('change', () => handle({ name, bytes, encoding: select.value }));
  const label = h('label', { for: 'encoding' }, 'Choose the encoding of the file');
  byId('encodings').replaceChildren(h('p', { class: 'choice' }, label, ' ', select));
}

/** Removes the choice of encodings, unless `table` comes from it. */
export function resetEncodings({ encoding }: TableFile): void {
  if (encoding === undefined) byId('encodings').replaceChildren();
}

export function download(name: string, type: string, content: BlobPart): void {
  const href = URL.createObjectURL(new Blob([content], { type }));
  const link = document.createElement('a');
  link.href = href;
  link.download = name;
  link.click();
  URL.revokeObjectURL(href);
}
