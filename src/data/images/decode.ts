// Decodes image files to pixels. Imported on first use, because the JPEG and WebP decoders are WebAssembly modules.
import parsePng from 'pngjs/lib/parser-sync.js';
import { decodeBmp } from './bmp.ts';
import { jpegModule, openJpeg, openWebp, webpModule } from './codecs.ts';
import { decodeGif } from './gif.ts';
import { detectImageFormat, WIDE_BITS, type ImageFormat } from './header.ts';
import { decodeTiff } from './tiff.ts';
import type { Pixels } from './pixels.ts';

/** A decoder of libjpeg or libwebp, compiled to WebAssembly. */
type Codec = { decode(bytes: Uint8Array, ...orientArgs: readonly boolean[]): Pixels | null };

const decoderMessages: string[] = [];

/** Returns a decode function that starts its codec lazily. `orientArgs`: extra arguments that rotate images upright. */
function createDecoder(open: typeof openJpeg, binary: Uint8Array, orientArgs: readonly boolean[]) {
  let codec: Promise<Codec> | undefined;
  const start = () =>
    open({
      noInitialRun: true,
      printErr: (text) => void decoderMessages.push(text),
      instantiateWasm(imports, use) {
        const module = new WebAssembly.Module(binary);
        const instance = new WebAssembly.Instance(module, imports);
        use(instance);
        return instance.exports;
      },
    });
  return async (bytes: Uint8Array): Promise<Pixels | undefined> => {
    const decoder = await (codec ??= start());
    decoderMessages.length = 0;
    try {
      return decoder.decode(bytes, ...orientArgs) ?? undefined;
    } catch {
      // The decoder aborted without cleaning up its memory, so the next file gets a new one.
      codec = undefined;
      return undefined;
    }
  };
}

const readJpeg = createDecoder(openJpeg, jpegModule, [true]);
const readWebp = createDecoder(openWebp, webpModule, []);

async function decodeJpeg(bytes: Uint8Array): Promise<Pixels | string | undefined> {
  const pixels = await readJpeg(bytes);
  // libjpeg only warns about a truncated file, and fills it up with grey pixels.
  if (decoderMessages.some((text) => /premature end of jpeg/i.test(text))) return undefined;
  const isCmyk = decoderMessages.some((text) => /color conversion/i.test(text));
  return pixels ?? (isCmyk ? 'it uses CMYK colors: save it as RGB' : undefined);
}

/** The flag of an animation, in the header of WebP's extended format. */
const ANIMATED = 2;

function decodeWebp(bytes: Buffer): Promise<Pixels | undefined> | string {
  const isAnimated = bytes.toString('latin1', 12, 16) === 'VP8X' && (bytes[20]! & ANIMATED) !== 0;
  return isAnimated ? 'it is animated: save a single frame' : readWebp(bytes);
}

type Decode = (
  bytes: Buffer,
  deep: boolean,
) => Pixels | string | undefined | Promise<Pixels | string | undefined>;

const decoders: Readonly<Record<ImageFormat, Decode>> = {
  PNG: (bytes, deep) => parsePng(bytes, { skipRescale: deep && bytes[24] === WIDE_BITS }),
  JPEG: decodeJpeg,
  WebP: decodeWebp,
  BMP: decodeBmp,
  GIF: decodeGif,
  TIFF: decodeTiff,
};

/** Returns the upright pixels, or a string with the reason for a failure. `deep`: keep 16-bit channels. */
export async function decodeImage(bytes: Buffer, deep: boolean): Promise<Pixels | string> {
  const format = detectImageFormat(bytes);
  try {
    return (format && (await decoders[format](bytes, deep))) ?? DAMAGED;
  } catch {
    return DAMAGED;
  }
}

const DAMAGED = 'it is corrupt or truncated';
