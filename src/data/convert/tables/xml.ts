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
    ? text.replace(/_x([\dA-F]{4})_/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)))
    : text;

const dropPrefix = (name: string) => name.slice(name.indexOf(':') + 1);

/** The value of an attribute, in any namespace. */
export function readAttribute({ attributes }: XmlTag, name: string): string | undefined {
  for (const key in attributes)
    if (key.endsWith(name) && dropPrefix(key) === name) return unescapeXml(attributes[key]!);
  return undefined;
}

/** Tokenizes a stream of XML bytes, and yields its tags in batches. */
export async function* tokenizeXml(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<readonly XmlTag[]> {
  const tags: XmlTag[] = [{ name: '', attributes: {}, text: '' }];
  const add = (name: string, attributes = {}) => void tags.push({ name, attributes, text: '' });
  const parser = new Parser(
    {
      onopentag: (name, attributes) => add(dropPrefix(name), attributes),
      onclosetag(name, isEmpty) {
        if (isEmpty) tags.at(-1)!.name += '/';
        else add(`/${dropPrefix(name)}`);
      },
      ontext: (text) => void (tags.at(-1)!.text += text),
    },
    { xmlMode: true },
  );
  const decoder = new TextDecoder('utf-8', { fatal: true });
  let unfinished = 0;
  for await (const chunk of chunks) {
    parser.write(decoder.decode(chunk, { stream: true }));
    unfinished = tags.length > 1 ? 0 : unfinished + chunk.length;
    if (unfinished > limits.lineBytesMax)
      throw new RangeError(`a string can have at most ${limits.lineBytesMax} bytes`);
    // The text of the last tag may continue.
    yield tags.splice(0, tags.length - 1);
  }
  yield tags;
}
