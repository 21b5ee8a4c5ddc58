// A minimal XML tokenizer for the parts of a workbook: yields each tag with the text that follows it.

import { limits } from '../../../base/limits.ts';

export type XmlTag = {
  /** Name of the tag, without the prefix of its namespace; `/row` closes an element, `row/` is an empty one. */
  readonly name: string;
  readonly attributes: string;
  /** Text up to the next tag. */
  readonly text: string;
};

/** Named character entities of XML and HTML. */
export const entities: Readonly<Record<string, string>> = {
  lt: '<',
  gt: '>',
  amp: '&',
  quot: '"',
  apos: "'",
};

/** Decodes named and numeric entities: `&amp;`, `&#10;`, `&#xA;`. */
export function decodeEntities(text: string): string {
  return text.includes('&')
    ? text.replace(
        /&(?:#x([\da-f]+)|#(\d+)|(\w+));/gi,
        (all, hex?: string, digits?: string, name?: string) => {
          if (name !== undefined) return entities[name] ?? all;
          const code = hex === undefined ? Number(digits) : parseInt(hex, 16);
          return code < 0x110000 ? String.fromCodePoint(code) : all;
        },
      )
    : text;
}

/** Decodes entities, and the `_x000D_` form that spreadsheets use. */
export function unescapeXml(text: string): string {
  const plain = decodeEntities(text);
  if (!plain.includes('_x')) return plain;
  return plain.replace(/_x([\dA-F]{4})_/gi, (_, hex: string) =>
    String.fromCharCode(parseInt(hex, 16)),
  );
}

const patterns = new Map<string, RegExp>();

export function readAttribute({ attributes }: XmlTag, name: string): string | undefined {
  const pattern =
    patterns.get(name) ?? new RegExp(`(?:^|[\\s:])${name}\\s*=\\s*(?:"([^"]*)"|'([^']*)')`);
  patterns.set(name, pattern);
  const match = pattern.exec(attributes);
  const value = match?.[1] ?? match?.[2];
  return value === undefined ? undefined : unescapeXml(value);
}

/** Tokenizes a stream of XML bytes, and yields its tags in batches. */
export async function* tokenizeXml(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<readonly XmlTag[]> {
  const decoder = new TextDecoder();
  const tags = (text: string): XmlTag[] =>
    Array.from(text.matchAll(/<(\/?)(?:[\w.-]+:)?([\w.-]+)([^>]*?)(\/?)>([^<]*)/g), (match) => {
      const [, closes = '', name = '', attributes = '', empty = '', following = ''] = match;
      return { name: closes + name + empty, attributes, text: following };
    });
  let rest = '';
  for await (const chunk of chunks) {
    const text = rest + decoder.decode(chunk, { stream: true });
    const end = Math.max(text.lastIndexOf('<'), 0);
    rest = text.slice(end);
    if (rest.length > limits.lineBytesMax)
      throw new RangeError('it contains a string that is too long');
    yield tags(text.slice(0, end));
  }
  yield tags(rest);
}
