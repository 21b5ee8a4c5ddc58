// Decides by their contents whether numbered files with an unknown extension, or none, are the parts of a table. They
// could also be documents or images. The probe is that of a single file, so every format that it detects can have parts.
import { constants, gunzipSync } from 'node:zlib';
import { attempt } from '../../base/attempt.ts';
import { readFirstBytes } from '../../base/files/bytes.ts';
import { isGzip } from '../../base/packed-formats.ts';
import { probeWithLayout } from '../probe/probe.ts';
import { hasNoRows, type Probe } from '../probe/shapes.ts';
import type { ProbeTask, Wrapped } from '../tasks.ts';
import { lacksExtension } from './part-names.ts';
import type { NamedFile } from './paths.ts';

const HEAD_BYTES = 16 * 1024;
const BLANKS = ' '.charCodeAt(0);

/** The start of a file, inflated if it is gzipped, as a document may be. */
function readHead(path: string): Buffer {
  const head = readFirstBytes(path, HEAD_BYTES);
  if (!isGzip(head)) return head;
  const text = gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH });
  return text.subarray(0, text.lastIndexOf('\n') + 1 || undefined);
}

function probe(path: string, purpose: ProbeTask['purpose']) {
  const task = { kind: 'probe', path, purpose } as const;
  return attempt(() => {
    const found = probeWithLayout(task);
    if (!('wrapping' in found) || found.wrapping !== 'gzip') return found;
    const head = readHead(path);
    const text = new SharedArrayBuffer(head.length);
    new Uint8Array(text).set(head);
    return probeWithLayout({ ...task, text });
  });
}

/** True for a format that no text of a document has. */
function holdsCounts(path: string): boolean {
  const found = probe(path, 'corpus');
  if (found === undefined) return false;
  return 'wrapping' in found
    ? ['parquet', 'arrow'].includes(found.wrapping)
    : ['libsvm', 'lda-c'].includes(found.format);
}

/** What the parts of a table have in common. Undefined for a file that may be prose. */
function describeRecords(found: Probe | Wrapped | undefined): string | undefined {
  if (found === undefined) return undefined;
  // An encoding says nothing about the content.
  if ('wrapping' in found) return found.wrapping === 'text' ? undefined : 'wrapped';
  if (hasNoRows(found)) return undefined;
  const { format, shape } = found;
  if (format === 'libsvm') return format;
  if (shape?.kind === 'ratings') return shape.plain ? `${format} ${shape.delimiter}` : undefined;
  if (shape?.kind !== 'csv' || shape.fields < 2) return undefined;
  const { delimiter, fields, texts } = shape;
  const hasNumbers = delimiter === BLANKS ? texts.length === 0 : texts.length < fields;
  return hasNumbers ? `${format} ${delimiter} ${fields}` : undefined;
}

/** True if the files begin with the same delimited line, and go on with rows. A later part may have gained columns. */
function shareHeader(paths: readonly string[]): boolean {
  const heads = paths.map((path) =>
    (attempt(() => readHead(path).toString('latin1')) ?? '').split(/\r?\n/, 2),
  );
  const [shorter = '', longer = ''] = heads
    .map(([line]) => line!)
    .toSorted((a, b) => a.length - b.length);
  const delimiter = /^(?!.*\0).*([,;\t|])\S/s.exec(shorter)?.[1];
  return (
    delimiter !== undefined &&
    longer.startsWith(shorter) &&
    heads.every(([, row = '']) => row === '' || row.includes(delimiter))
  );
}

const isPackedPart = (file: NamedFile) =>
  lacksExtension(file) && attempt(() => isGzip(readFirstBytes(file.path, 2))) === true;

/** The first two files decide. `mayBeDocuments`: the reader also takes each file as a document. */
export function holdRecords(files: readonly NamedFile[], mayBeDocuments: boolean): boolean {
  const sample = files.slice(0, 2);
  const paths = sample.map(({ path }) => path);
  if (mayBeDocuments) return paths.every(holdsCounts);
  const agree = (purpose: ProbeTask['purpose']) => {
    const kinds = new Set(paths.map((path) => describeRecords(probe(path, purpose))));
    return kinds.size === 1 && !kinds.has(undefined);
  };
  return sample.every(isPackedPart) || shareHeader(paths) || agree('samples') || agree('ratings');
}
