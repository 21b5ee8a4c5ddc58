// The parts of a workbook as XML tags, each with the text that follows it.
import { Parser } from 'htmlparser2';
import { limits } from '../../../base/limits.ts';

export type XmlTag = {
  /** Name of the tag, without the prefix of its namespace; `/row` closes an element, `row/` is an empty one. */
  name: string;
  readonly attributes: Readonly<Record<string, string>>;
  /** Text up to the next tag. */
  text: string;
};

/** Decodes the `_x000D_` form that spreadsheets use. */
export const unescapeXml = (text: string): string =>
  text.includes('_x')
    ? text.replace(/_x([\dA-Fa-f]{4})_/g, (_, hex: string) =>
        String.fromCharCode(parseInt(hex, 16)),
      )
    : text;

const dropPrefix = (name: string) => name.slice(name.indexOf(':') + 1);

/** The value of an attribute, in any namespace. */
export function readAttribute({ attributes }: XmlTag, name: string): string | undefined {
  for (const key in attributes)
    if (key.endsWith(name) && dropPrefix(key) === name && !key.startsWith('xmlns:'))
      return unescapeXml(attributes[key]!);
  return undefined;
}

/** Elements that are left out with their content: pronunciation guides, and extensions that have a fallback. */
const IGNORED = new Set(['rPh', 'Choice']);

/** Decodes UTF-8, or UTF-16 with a byte order mark. As XML requires, each line break becomes a line feed. */
async function* decodeXml(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let held = '';
  for await (const chunk of chunks) {
    const encoding = chunk[0] === 0xff ? 'utf-16le' : chunk[0] === 0xfe ? 'utf-16be' : 'utf-8';
    decoder ??= new TextDecoder(encoding, { fatal: true });
    const text = held + decoder.decode(chunk, { stream: true });
    held = text.endsWith('\r') ? '\r' : '';
    yield text.slice(0, text.length - held.length).replace(/\r\n?/g, '\n');
  }
}

/** Tokenizes a stream of XML bytes, and yields its tags in batches. */
export async function* tokenizeXml(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<readonly XmlTag[]> {
  const tags: XmlTag[] = [{ name: '', attributes: {}, text: '' }];
  const add = (name: string, attributes = {}) => void tags.push({ name, attributes, text: '' });
  let ignoredDepth = 0;
  const parser = new Parser(
    {
      onopentag(prefixed, attributes) {
        const name = dropPrefix(prefixed);
        if (ignoredDepth > 0 || IGNORED.has(name)) ignoredDepth += 1;
        else add(name, attributes);
      },
      onclosetag(name, isEmpty) {
        if (ignoredDepth > 0) ignoredDepth -= 1;
        else if (isEmpty) tags.at(-1)!.name += '/';
        else add(`/${dropPrefix(name)}`);
      },
      ontext(text) {
        if (ignoredDepth === 0) tags.at(-1)!.text += text;
      },
    },
    { xmlMode: true },
  );
  let unfinished = 0;
  for await (const text of decodeXml(chunks)) {
    parser.write(text);
    unfinished = tags.length > 1 ? 0 : unfinished + text.length;
    if (unfinished > limits.lineBytesMax)
      throw new RangeError(`a string can have at most ${limits.lineBytesMax} bytes`);
    // The text of the last tag may continue.
    yield tags.splice(0, tags.length - 1);
  }
  yield tags;
}
