// PNG files of every kind, and JPEG files with Exif, for the tests of images.
import { readFileSync } from 'node:fs';
import { crc32, deflateSync } from 'node:zlib';
import { join } from 'node:path';
import { root } from './source-tree.ts';

function chunk(name: string, data: Uint8Array): Buffer {
  const bytes = Buffer.alloc(data.length + 12);
  bytes.writeUInt32BE(data.length, 0);
  bytes.write(name, 4, 'latin1');
  bytes.set(data, 8);
  bytes.writeUInt32BE(crc32(bytes.subarray(4, -4)), data.length + 8);
  return bytes;
}

export type PngKind = {
  readonly colours: 'grey' | 'rgb' | 'palette' | 'grey+alpha' | 'rgb+alpha';
  /** Bits of a channel. */
  readonly depth: 1 | 2 | 4 | 8 | 16;
  /** For palettes: red, green, blue by number. */
  readonly palette?: readonly number[];
};

const types = { grey: 0, rgb: 2, palette: 3, 'grey+alpha': 4, 'rgb+alpha': 6 } as const;
const channelCounts = { grey: 1, rgb: 3, palette: 1, 'grey+alpha': 2, 'rgb+alpha': 4 } as const;

/** A PNG file of rows of samples: each channel of each pixel, from 0 to 2^depth − 1. */
export function pngFile(rows: readonly (readonly number[])[], kind: PngKind): Buffer {
  const { colours, depth, palette } = kind;
  const head = Buffer.alloc(13);
  head.writeUInt32BE((rows[0]?.length ?? 0) / channelCounts[colours], 0);
  head.writeUInt32BE(rows.length, 4);
  head.set([depth, types[colours]], 8);
  const lines = rows.map((row) => {
    const line = Buffer.alloc(1 + Math.ceil((row.length * depth) / 8));
    row.forEach((value, i) => {
      if (depth === 16) line.writeUInt16BE(value, 1 + 2 * i);
      else line[1 + ((i * depth) >> 3)]! |= value << (8 - depth - ((i * depth) & 7));
    });
    return line;
  });
  return Buffer.concat([
    Buffer.from('\x89PNG\r\n\x1a\n', 'latin1'),
    chunk('IHDR', head),
    ...(palette === undefined ? [] : [chunk('PLTE', Uint8Array.from(palette))]),
    chunk('IDAT', deflateSync(Buffer.concat(lines))),
    chunk('IEND', new Uint8Array(0)),
  ]);
}

/** A picture of 24 × 16 pixels: white, black at its upper left, red at its lower right. */
export function picture(name: string): Buffer {
  return readFileSync(join(root, 'test/testdata/images', name));
}

/** The JPEG file with an Exif orientation: 1 to 8. */
export function withOrientation(jpeg: Buffer, orientation: number, little: boolean): Buffer {
  const exif = Buffer.alloc(40);
  const [u16, u32] = little
    ? [exif.writeUInt16LE.bind(exif), exif.writeUInt32LE.bind(exif)]
    : [exif.writeUInt16BE.bind(exif), exif.writeUInt32BE.bind(exif)];
  exif.writeUInt16BE(0xffe1, 0);
  exif.writeUInt16BE(exif.length - 2, 2);
  exif.write('Exif\0\0', 4, 'latin1');
  exif.write(little ? 'II*\0' : 'MM\0*', 10, 'latin1');
  u32(8, 14); // where the tags are
  u16(1, 18); // how many
  u16(0x0112, 20);
  u16(3, 22); // a short number
  u32(1, 24);
  u16(orientation, 28);
  return Buffer.concat([jpeg.subarray(0, 2), exif, jpeg.subarray(2)]);
}
