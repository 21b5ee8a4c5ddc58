// The paths that calls take: strings, or URLs such as `new URL('model', import.meta.url)`.
import { fileURLToPath } from 'node:url';
import { attempt } from '../../../base/attempt.ts';
import { isUrl } from '../../../base/built-ins.ts';
import { configError } from '../../../base/errors.ts';

/** The path of a `file:` URL; any other path or URL as text. @throws ERR_CONFIG, with `rule` for another type */
export function toPath(source: unknown, rule: string): string {
  const text = isUrl(source) ? source.href : source;
  if (typeof text !== 'string') throw configError(rule, source);
  const path = text.startsWith('file://') ? attempt(() => fileURLToPath(text)) : text;
  if (path !== undefined) return path;
  throw configError('a file: URL must hold an absolute path: pass the path itself', text);
}
