// Maps a position in compiled JavaScript to its source, through the `.map` file beside it. For the errors of users' programs.
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { attempt } from '../attempt.ts';

/** Lines and columns count from 1, as in a stack trace. */
export type SourcePosition = {
  readonly url: string;
  readonly line: number;
  readonly column: number;
};

/** Returns `position` itself if its file has no readable source map. */
export function mapToSource(position: SourcePosition): SourcePosition {
  const { url, line, column } = position;
  const mapped = attempt(() => {
    const payload = JSON.parse(readFileSync(new URL(`${url}.map`), 'utf8')) as SourceMap['payload'];
    const entry = new SourceMap(payload).findEntry(line - 1, column - 1);
    if (!('originalSource' in entry)) return undefined;
    const source = new URL(entry.originalSource, url).href;
    return { url: source, line: entry.originalLine + 1, column: entry.originalColumn + 1 };
  });
  return mapped?.url.startsWith('file:') ? mapped : position;
}
