// A page's downloads and table input. A table comes from the `file` input, by drag and drop, or pasted as cells.
import { byId } from '../../../base/page/dom.ts';
import type { GivenTable } from './separated.ts';

export function onTable(take: (table: GivenTable) => void): void {
  const takeFile = async (file: File | null | undefined) => {
    if (file) take({ name: file.name, bytes: new Uint8Array(await file.arrayBuffer()) });
  };
  const input = byId('file') as HTMLInputElement;
  input.addEventListener('change', () => void takeFile(input.files?.[0]));
  document.addEventListener('dragover', (event) => event.preventDefault());
  document.addEventListener('drop', (event) => {
    event.preventDefault();
    void takeFile(event.dataTransfer?.files[0]);
  });
  document.addEventListener('paste', (event) => {
    const text = event.clipboardData?.getData('text') ?? '';
    if (text.includes('\n')) take({ name: 'cells', bytes: new TextEncoder().encode(text) });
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
