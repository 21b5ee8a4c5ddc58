// Recognises files by their first bytes: formats that are read, and formats that another program must convert
// first.
import { advice } from '../../base/platform-advice.ts';
import { detectPackedFormat } from '../../base/packed-formats.ts';
import { isImage, detectUnsupportedImage } from '../images/header.ts';
import type { UnsupportedFormat } from './errors.ts';
import type { Wrapping } from '../tasks.ts';

type Signature = readonly [begins: string, is: Wrapping | UnsupportedFormat];

const pandasHint = (read: string) =>
  `write its table as Parquet, in Python: pandas.${read}("FILE").to_parquet("data.parquet")`;
export const spreadsheetHint = 'open it in a spreadsheet and save it as xlsx or CSV';

/** Files of Stata 8 to 12 start with a version byte (113 to 115) and a byte-order flag. */
const stataMagics = [
  '<stata_dta>',
  ...[...'qrs'].flatMap((version) => [`${version}\x01\x01\0`, `${version}\x02\x01\0`]),
];

/** The signatures are Latin-1 strings: one character per byte. */
const signatures: readonly Signature[] = [
  ['\x1f\x8b', 'gzip'],
  ['\x93NUMPY', 'npy'],
  ['PK\x07\x08', { description: 'a multi-part zip', remedy: 'unpack it: 7z x FILE' }],
  ['7z\xbc\xaf\x27\x1c', { description: 'a 7z archive', remedy: 'unpack it: 7z x FILE' }],
  ['Rar!\x1a\x07', { description: 'a rar archive', remedy: 'unpack it: unrar x FILE' }],
  ['\x04\x22\x4d\x18', { description: 'compressed by lz4', remedy: 'unpack it: lz4 -d FILE data' }],
  ['LZIP\x01', { description: 'compressed by lzip', remedy: 'unpack it: lzip -d FILE' }],
  [
    '\x1f\x9d',
    { description: 'compressed by compress', remedy: 'unpack it: gzip -dc FILE > data' },
  ],
  ['\x5d\0\0', { description: 'compressed by lzma', remedy: `unpack it: ${advice.unpackLzma}` }],
  [
    '\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1',
    { description: 'a legacy (xls) or password-protected workbook', remedy: spreadsheetHint },
  ],
  ['\x89HDF\r\n\x1a\n', { description: 'an HDF5 file', remedy: pandasHint('read_hdf') }],
  ['%PDF-', { description: 'a PDF', remedy: 'extract its text: pdftotext -layout FILE data.txt' }],
  [
    'SQLite format 3\0',
    {
      description: 'an SQLite database',
      remedy: 'write a table as CSV: sqlite3 -header -csv FILE "select * from TABLE" > data.csv',
    },
  ],
  ['FEA1\0', { description: 'a Feather file of version 1', remedy: pandasHint('read_feather') }],
  [
    'Obj\x01',
    { description: 'an Avro file', remedy: 'write its records as JSON lines: avro-tools tojson' },
  ],
  ...stataMagics.map((magic): Signature => [
    magic,
    { description: 'a Stata file', remedy: pandasHint('read_stata') },
  ]),
  ['$FL2', { description: 'an SPSS file', remedy: pandasHint('read_spss') }],
  [
    '\0\0\0\0\0\0\0\0\0\0\0\0\xc2\xea\x81\x60',
    { description: 'a SAS file', remedy: pandasHint('read_sas') },
  ],
  [
    'MATLAB 5.0 MAT-file',
    {
      description: 'a MATLAB file',
      remedy: 'write its table as CSV, in MATLAB: writetable or writematrix',
    },
  ],
  ...['RDX2\n', 'RDX3\n', 'X\n\0\0\0\x02', 'X\n\0\0\0\x03'].map((magic): Signature => [
    magic,
    {
      description: 'an R data file',
      remedy: 'write its table as CSV, in R: write.csv(table, "data.csv")',
    },
  ]),
  [
    'version https://git-lfs.github.com/spec/',
    { description: 'a Git LFS pointer, not the data', remedy: 'fetch the data: git lfs pull' },
  ],
];

const tar = { description: 'a tar archive', remedy: 'unpack it: tar xf FILE' };
/** Pickle protocol versions, stored in the second byte. */
const PROTOCOLS = [2, 3, 4, 5];
const pickle = {
  description: 'a Python pickle',
  remedy: pandasHint('read_pickle'),
};

/** Format by the first bytes of a file; undefined when they match none. */
export function matchSignature(head: Buffer): Wrapping | UnsupportedFormat | undefined {
  const text = head.toString('latin1', 0, 512);
  const match =
    detectPackedFormat(text) ?? signatures.find(([magic]) => text.startsWith(magic))?.[1];
  if (match !== undefined) return match;
  // An encrypted page begins with its length.
  if (text.startsWith('PARE\x15') || (/^PAR[E1]/.test(text) && text.startsWith('\0\0', 6)))
    return { description: 'an encrypted Parquet file', remedy: 'write it without encryption' };
  if (isImage(head)) {
    const remedy = 'pass image files or their folder to a model such as cnn';
    return { description: 'an image', remedy };
  }
  const image = detectUnsupportedImage(head);
  if (image !== undefined) {
    const description = `an image in the unsupported format ${image}`;
    return { description, remedy: 'convert it to PNG: magick FILE image.png' };
  }
  if (text.startsWith('ustar', 257)) return tar;
  return head[0] === 0x80 && PROTOCOLS.includes(head[1] ?? 0) ? pickle : undefined;
}
