// User texts (labels, names of columns and files) made safe for a terminal. Control characters would move the
// cursor or change colours, and direction marks reorder the text around them, so both are shown as escapes.

/** Control characters (C0, DEL, C1), line and paragraph separators, and bidi overrides and isolates. */
const unsafeCharacters = /[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu;

const shortEscapes: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

const escapeCharacter = (character: string) =>
  shortEscapes[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Fast test for text that needs no escapes. */
const plain = /^[ -~]*$/;

/** The text in one line, with escapes such as `\u001b[31m` for a colour and `\t` for a tab. JSON keeps its meaning. */
export function printable(text: string): string {
  return plain.test(text) ? text : text.replace(unsafeCharacters, escapeCharacter);
}

/** Like `printable`, but keeps line breaks. */
export function printableLines(text: string): string {
  return text.split('\n').map(printable).join('\n');
}
