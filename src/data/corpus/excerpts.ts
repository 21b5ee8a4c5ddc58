// Excerpts of documents for pages. The few that are shown are re-read from their files, so no text stays in memory.
import type { Session } from '../load/session.ts';
import { splitCells } from '../probe/cells.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import { matchHeaderLine } from '../tidy/header-copies.ts';
import { isCommentLine } from '../tidy/comments.ts';
import { findDocumentColumns } from './columns.ts';
import { rereadLines } from './reread.ts';
import type { CorpusOptions } from './options.ts';

/** Maximum length of an excerpt in graphemes: a letter with its accents is one, and so is a family emoji. */
const CHARACTERS = 200;
/** Code units that are examined for an excerpt: allows 40 per grapheme. */
const EXCERPT_CHARACTERS = 40 * CHARACTERS;

let segmenter: Intl.Segmenter | undefined;

/** Shortens a text to one line. `isWhole`: `text` is the whole document, not only its start. */
export function createExcerpt(text: string, isWhole: boolean): string {
  segmenter ??= new Intl.Segmenter('en', { granularity: 'grapheme' });
  const line = text.replace(/\s+/gu, ' ').trim();
  const characters: string[] = [];
  for (const { segment } of segmenter.segment(line)) {
    if (characters.length === CHARACTERS) return `${characters.join('').trimEnd()}…`;
    characters.push(segment);
  }
  // The last grapheme may be cut off, so it is dropped.
  return isWhole ? line : `${characters.slice(0, -1).join('').trimEnd()}…`;
}

const isBlank = (line: string) => /^[ \t\r]*$/.test(line);

/** How to get documents from a file: each line of plain text, or the text field of each row of a table. */
function createDocumentReader(probe: Probe, options: CorpusOptions) {
  if (probe.format !== 'csv') return { first: 1, isDocument: () => true, extractText: String };
  const { textField: text } = findDocumentColumns(probe, options);
  const { tidying } = probe;
  const delimiter = String.fromCharCode((probe.shape as CsvShape).delimiter);
  return {
    first: probe.dataLine,
    isDocument: (line: string) =>
      !isBlank(line) &&
      !isCommentLine(line, tidying) &&
      matchHeaderLine(line, tidying) === undefined,
    extractText: (line: string) => splitCells(line, delimiter)[text] ?? '',
  };
}

/** `documents`: indices of the requested documents, ascending. */
export async function readExcerpts(
  session: Session,
  probes: readonly Probe[],
  documents: readonly number[],
  options: CorpusOptions,
): Promise<ReadonlyMap<number, string>> {
  const excerpts = new Map<number, string>();
  let document = 0;
  for (const probe of probes) {
    const { first, isDocument, extractText } = createDocumentReader(probe, options);
    let number = 0;
    for await (const lines of rereadLines(session, probe.path)) {
      for (const line of lines) {
        number += 1;
        if (number < first || !isDocument(line)) continue;
        if (document === documents[excerpts.size]) {
          const text = extractText(line);
          const prefix = text.slice(0, EXCERPT_CHARACTERS);
          excerpts.set(document, createExcerpt(prefix, prefix === text));
        }
        document += 1;
      }
      if (excerpts.size === documents.length) return excerpts;
    }
  }
  return excerpts;
}
