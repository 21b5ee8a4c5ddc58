// Recognises files by their first bytes: formats that are opened, and formats that another program must convert
// first.
import { packingOf } from '../../base/packings.ts';
import { isImage, otherFormat } from '../images/header.ts';
import type { Refusal } from './refused.ts';
import type { Wrapping } from '../tasks.ts';

type Signature = readonly [begins: string, is: Wrapping | Refusal];

const pandas = (read: string) =>
  `write its table as Parquet, in Python: pandas.${read}("FILE").to_parquet("data.parquet")`;
export const spreadsheet = 'open it in a spreadsheet and save it as xlsx or CSV';

/** Files of Stata 8 to 12 start with a version byte (113 to 115) and a byte-order flag. */
const stataBegins = [
  '<stata_dta>',
  ...[...'qrs'].flatMap((version) => [`${version}\x01\x01\0`, `${version}\x02\x01\0`]),
];

/** The signatures are Latin-1 strings: one character per byte. */
const signatures: readonly Signature[] = [
  ['\x1f\x8b', 'gzip'],
  ['\x93NUMPY', 'npy'],
  ['PK\x07\x08', { what: 'a zip in several parts', next: 'unpack it: 7z x FILE' }],
  ['7z\xbc\xaf\x27\x1c', { what: 'a 7z archive', next: 'unpack it: 7z x FILE' }],
  ['Rar!\x1a\x07', { what: 'a rar archive', next: 'unpack it: unrar x FILE' }],
  ['\x04\x22\x4d\x18', { what: 'compressed by lz4', next: 'unpack it: lz4 -d FILE data' }],
  ['LZIP\x01', { what: 'compressed by lzip', next: 'unpack it: lzip -d FILE' }],
  ['\x1f\x9d', { what: 'compressed by compress', next: 'unpack it: gzip -dc FILE > data' }],
  ['\x5d\0\0', { what: 'compressed by lzma', next: 'unpack it: xz --format=lzma -dc FILE > data' }],
  [
    '\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1',
    { what: 'an old workbook (xls), or one with a password', next: spreadsheet },
  ],
  ['\x89HDF\r\n\x1a\n', { what: 'an HDF5 file', next: pandas('read_hdf') }],
  ['%PDF-', { what: 'a PDF', next: 'take its text out: pdftotext -layout FILE data.txt' }],
  [
    'SQLite format 3\0',
    {
      what: 'an SQLite database',
      next: 'write a table as CSV: sqlite3 -header -csv FILE "select * from TABLE" > data.csv',
    },
  ],
  ['ARROW1\0\0', { what: 'an Arrow file (Feather)', next: pandas('read_feather') }],
  ['Obj\x01', { what: 'an Avro file', next: 'write its records as JSON lines: avro-tools tojson' }],
  ...stataBegins.map((begins): Signature => [
    begins,
    { what: 'a Stata file', next: pandas('read_stata') },
  ]),
  ['$FL2', { what: 'an SPSS file', next: pandas('read_spss') }],
  ['\0\0\0\0\0\0\0\0\0\0\0\0\xc2\xea\x81\x60', { what: 'a SAS file', next: pandas('read_sas') }],
  [
    'MATLAB 5.0 MAT-file',
    { what: 'a MATLAB file', next: 'write its table as CSV, in MATLAB: writetable or writematrix' },
  ],
  ...['RDX2\n', 'RDX3\n', 'X\n\0\0\0\x02', 'X\n\0\0\0\x03'].map((begins): Signature => [
    begins,
    { what: 'a file of R', next: 'write its table as CSV, in R: write.csv(table, "data.csv")' },
  ]),
  [
    'version https://git-lfs.github.com/spec/',
    { what: 'a pointer of Git LFS, not the data', next: 'fetch the data: git lfs pull' },
  ],
];

const tar = { what: 'a tar archive', next: 'unpack it: tar xf FILE' };
/** Pickle protocol versions, stored in the second byte. */
const PROTOCOLS = [2, 3, 4, 5];
const pickle = {
  what: 'a Python pickle',
  next: pandas('read_pickle'),
};

/** Format by the first bytes of a file; undefined when they match none. */
export function signatureOf(head: Buffer): Wrapping | Refusal | undefined {
  const text = head.toString('latin1', 0, 512);
  const found = packingOf(text) ?? signatures.find(([begins]) => text.startsWith(begins))?.[1];
  if (found !== undefined) return found;
  if (isImage(head)) {
    const next = 'models of rows are trained on images, as files or a folder of them';
    return { what: 'an image', next };
  }
  const image = otherFormat(head);
  if (image !== undefined) {
    const what = `an image in the format ${image}, which is not read`;
    return { what, next: 'convert it to PNG: magick FILE image.png' };
  }
  if (text.startsWith('ustar', 257)) return tar;
  return head[0] === 0x80 && PROTOCOLS.includes(head[1] ?? 0) ? pickle : undefined;
}
