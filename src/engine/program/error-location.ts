// Finds the line of a user's program in a stack trace, for error messages.
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { mapToSource } from '#node/base/files/source-map';

/** `push (file:///p.mjs:3:7)` or `file:///p.mjs:3:7`: the URL, line and column of a frame. */
// oxlint-disable-next-line regex/linear -- it reads the frames of a stack
const framePattern = /(file:\/\/\S+?)(?:\?[^\s:)]*)?:(\d+):(\d+)\)?$/;

/**
 * A suffix for an error message, such as `\nat p.mjs:3:7`: the innermost frame in the module at `moduleUrl`, or else in
 * a file under its folder. Empty if the stack has none.
 */
export function formatErrorLocation(stack: string, moduleUrl: string): string {
  const frames = stack.split('\n').flatMap((text) => {
    const [, url, line, column] = framePattern.exec(text) ?? [];
    return url === undefined ? [] : [{ url, line: Number(line), column: Number(column) }];
  });
  const folder = moduleUrl.slice(0, moduleUrl.lastIndexOf('/') + 1);
  const isOwn = (url: string) => url.startsWith(folder) && !url.includes('/node_modules/');
  const frame = frames.find(({ url }) => url === moduleUrl) ?? frames.find(({ url }) => isOwn(url));
  if (frame === undefined) return '';
  const { url, line, column } = mapToSource(frame);
  const path = fileURLToPath(url);
  const relativePath = relative(process.cwd(), path);
  return `\nat ${relativePath.startsWith('..') ? path : relativePath}:${line}:${column}`;
}
