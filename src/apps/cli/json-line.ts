// Formats the lines of `--json`, with the field names of their `--json-version`.
import { toJsonFields, type JsonVersion } from '../../base/compat/results.ts';
import { printable } from '../../base/printable.ts';

type JsonContext = {
  readonly jsonVersion?: JsonVersion | undefined;
  /** The command, which decides the fields of the event `done`. */
  readonly command?: string;
  readonly model?: string | undefined;
};

/** `printable` is needed because JSON.stringify does not escape DEL, C1 and direction marks. */
export function formatJsonLine(line: object, context: JsonContext = {}): string {
  const { event } = line as { readonly event: string };
  const kind = event === 'done' ? (context.command ?? event) : event;
  return `${printable(JSON.stringify(toJsonFields(kind, line, context)))}\n`;
}
