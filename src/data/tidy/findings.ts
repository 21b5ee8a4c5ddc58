// What the tidy stage (stage.ts) has found in a file, as plain data for threads and hosts.
import { markCell, msg, type Message } from '../../base/message.ts';

/** What tells a comment from a row. `numeric`: the columns of numbers. */
export type CommentRule = {
  readonly signs: readonly string[];
  readonly delimiter: string;
  readonly width: number;
  readonly numeric: readonly number[];
};

/** What tells a copy of the header from a row. `names`: in lower case, a line for each. A copy has one of the `needles`. */
export type HeaderRule = {
  readonly names: string;
  readonly delimiter: string;
  readonly needles: readonly string[];
};

export type Tidying = {
  readonly notes: readonly Message[];
  readonly comments?: CommentRule | undefined;
  /** Byte offsets of the totals between the rows, ascending. */
  readonly totalsAt?: readonly number[] | undefined;
  /** If every line is a row: the texts in the totals and notes that training would drop. */
  readonly summaryCells?: readonly string[] | undefined;
  readonly header?: HeaderRule | undefined;
};

/** Every note of the stage names the option that turns it off. */
export const formatTidyNote = (text: Message): Message => msg`${text}; disable with --no-tidy`;

export const quoteLine = (text: string): Message => markCell(`"${text.trim().slice(0, 40)}"`);

export function describeTitles(count: number, first: string): Message {
  const what = count === 1 ? 'line 1 is' : `${count} lines are`;
  return formatTidyNote(msg`${what} above the table and skipped (${quoteLine(first)})`);
}

export const repeatedHeadersNote = formatTidyNote(
  'dropped copies of the header line between the rows',
);

/** Number of files whose notes are shown. */
const FILES_SHOWN = 5;

/** The notes on the files of a load, as warnings. `repeatedHeader`: the number of copies of the header that it dropped. */
export function listTidyNotes(
  files: readonly { readonly path: string; readonly tidying?: Tidying | undefined }[],
  { repeatedHeader = 0 } = {},
): Message[] {
  const noted = files.filter(({ tidying }) => tidying !== undefined && tidying.notes.length > 0);
  const notes = noted
    .slice(0, FILES_SHOWN)
    .flatMap(({ path, tidying }) => tidying!.notes.map((note) => msg`${path}: ${note}`));
  if (repeatedHeader > 0) notes.push(msg`${files[0]!.path}: ${repeatedHeadersNote}`);
  if (noted.length <= FILES_SHOWN) return notes;
  return [...notes, formatTidyNote(`${noted.length} files in all have such lines`)];
}
