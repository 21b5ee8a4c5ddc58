// A page's downloads and table input. A table comes from the `file` input, by drag and drop, or pasted as cells.
import { byId } from '../../../base/page/dom.ts';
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

export function download(name: string, type: string, content: BlobPart): void {
  const href = URL.createObjectURL(new Blob([content], { type }));
  const link = document.createElement('a');
  link.href = href;
  link.download = name;
  link.click();
  URL.revokeObjectURL(href);
}
