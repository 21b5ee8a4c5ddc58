// Formats the lines of `--json`.
import { jsonShapes, translateResult } from '../../base/compat/results.ts';
import { printable } from '../../base/printable.ts';

type JsonContext = {
  /** The command, which decides the fields of the event `done`. */
  readonly command?: string;
  readonly model?: string | undefined;
};

/** `printable` is needed because JSON.stringify does not escape DEL, C1 and direction marks. */
export function formatJsonLine(line: object, { command, model }: JsonContext = {}): string {
  const { event } = line as { readonly event: string };
  const kind = event === 'done' ? (command ?? event) : event;
  const fields = translateResult(line, jsonShapes[kind] ?? {}, { to: 'standard', model });
  return `${printable(JSON.stringify(fields))}\n`;
}
