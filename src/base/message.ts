// Messages that name options. The command line and the library spell an option differently, so a message holds the
// option's key until the interface that shows it is known:
//
//     msg`use --solver als or --no-bias`  ──>  use --solver als or --no-bias
//                                         ──>  use solver: 'als' or bias: false
//
// Only the literal parts of a template name options. Inserted strings, such as users' column names, are never changed.
//
// A message may also quote the user's data, with `markCell`. The terminal and a thrown error show the cell. Whatever is
// kept, such as a model, a log or a line of `--json`, gets the message from `omitCells`.
//
// A warning about the data may carry its code, by `withCode`. That is a part too, so it stays when the message is embedded.
import { pushAll } from './lists.ts';

/** An option in a message, by its flag without the dashes: `max-iter`, `no-header`. */
type OptionReference = { readonly option: string };
type QuotedCell = { readonly cell: string; readonly omitted?: string };
/** The kinds of warnings about the data that a program can tell from the rest. */
export type DataWarningCode = 'SKIPPED_ROWS' | 'SUSPECTED_LEAK' | 'UNKNOWN_CATEGORY';
type Part = string | OptionReference | QuotedCell | { readonly code: DataWarningCode };

/** Text for people. It is plain data, and can be sent to other threads and hosts. */
export type Message = string | { readonly parts: readonly Part[] };

/** Spells an option, followed by the text up to the next option, which may begin with the option's value. */
export type Wording = (option: string, following: string) => string;

const commandLineWording: Wording = (option, following) => `--${option}${following}`;

const listParts = (message: Message): readonly Part[] =>
  typeof message === 'string' ? [message] : message.parts;

/** Strings and other parts alternate in the result, which begins and ends with a string. */
function fromParts(parts: readonly Part[]): Message {
  const merged: Part[] = [];
  let text = '';
  for (const part of parts) {
    if (typeof part === 'string') {
      text += part;
    } else {
      merged.push(text, part);
      text = '';
    }
  }
  return merged.length === 0 ? text : { parts: [...merged, text] };
}

/** Marks text from the user's data that no model needs: a cell of an unused column, or a line of a file. */
export const markCell = (cell: string): Message => fromParts([{ cell }]);

/** `, such as "cell"`, of which nothing remains where cells are omitted. */
export const markExample = (quotedCell: string): Message =>
  fromParts([{ cell: `, such as ${quotedCell}`, omitted: '' }]);

export const withCode = (code: DataWarningCode, message: Message): Message =>
  fromParts([{ code }, ...listParts(message)]);

export const findCode = (message: Message): DataWarningCode | undefined =>
  listParts(message).find((part) => typeof part === 'object' && 'code' in part)?.code;

/** The message as it may be kept or shared. */
export const omitCells = (message: Message): Message =>
  fromParts(
    listParts(message).map((part) =>
      typeof part === 'object' && 'cell' in part ? (part.omitted ?? '…') : part,
    ),
  );

/** A template may quote an invalid option, which can be any object, or null. */
const hasParts = (value: unknown): value is Exclude<Message, string> => 'parts' in Object(value);

/** A flag, or the dashes of one whose name is the template's next value. */
const flagPattern = /(?<![\w-])--(C\b|[a-z][a-z\d]*(?:-[a-z\d]+)*|$)/;

/** Creates a message from a template, in which `--name` and `--${name}` are options. */
export function msg(
  literals: TemplateStringsArray,
  ...values: readonly (Message | number | boolean | undefined)[]
): Message {
  const parts = literals.flatMap((literal, i): Part[] => {
    const value = i < values.length ? values[i] : '';
    const inserted = hasParts(value) ? value : String(value);
    const pieces = literal.split(flagPattern);
    const own = pieces.map((piece, at) =>
      at % 2 === 0 ? piece : { option: piece || formatMessage(inserted) },
    );
    return pieces.at(-2) === '' ? own : [...own, ...listParts(inserted)];
  });
  return fromParts(parts);
}

export function joinMessages(messages: readonly Message[], separator: string): Message {
  return fromParts(messages.flatMap((one, i) => [i === 0 ? '' : separator, ...listParts(one)]));
}

/** The text of a message, by default as the command line shows it. */
export function formatMessage(message: Message, wording = commandLineWording): string {
  const parts = listParts(message);
  return parts
    .map((part, i) => {
      if (typeof part === 'string') return i === 0 ? part : '';
      const following = parts[i + 1] as string;
      if ('option' in part) return wording(part.option, following);
      return 'cell' in part ? part.cell + following : following;
    })
    .join('');
}

/** Services log every message. No reader needs more characters than this. */
const maxMessageLength = 4000;

/** Cuts the middle out of a long text: the problem is at its start, and the remedy at its end. */
export function boundLength(text: string): string {
  if (text.length <= maxMessageLength) return text;
  const end = maxMessageLength / 4;
  return `${text.slice(0, maxMessageLength - end - 3)} … ${text.slice(-end)}`.toWellFormed();
}

/** The flags that a message names, without dashes. */
export function listOptions(message: Message): string[] {
  return listParts(message).flatMap((part) =>
    typeof part === 'object' && 'option' in part ? [part.option] : [],
  );
}

/** The lines of a message. The first states the problem, and the others give advice. */
export function splitLines(message: Message): [Message, ...Message[]] {
  const lines: Part[][] = [[]];
  for (const part of listParts(message)) {
    const [first = '', ...others] = typeof part === 'string' ? part.split('\n') : [part];
    lines.at(-1)!.push(first);
    pushAll(
      lines,
      others.map((text) => [text]),
    );
  }
  return lines.map(fromParts) as [Message, ...Message[]];
}

/** The messages without repetitions, in their order. */
export function dedupeMessages(messages: readonly Message[]): Message[] {
  return [...new Map(messages.map((one) => [formatMessage(one), one])).values()];
}

/** Edits the text between the options, for example to replace the path of a local copy by its URL. */
export function editText(message: Message, edit: (text: string) => string): Message {
  return fromParts(
    listParts(message).map((part) => (typeof part === 'string' ? edit(part) : part)),
  );
}
