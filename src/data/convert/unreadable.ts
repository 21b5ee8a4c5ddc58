// Explains why a named file cannot be read.
import { readdirSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { formatNoMatch } from './wildcards.ts';
import { didYouMean } from '../../base/suggest.ts';

/** In a folder with more files than this, no similar name is suggested. */
const namesMax = 1000;

function listSiblingNames(path: string): readonly string[] {
  try {
    const names = readdirSync(dirname(path));
    return names.length > namesMax ? [] : names;
  } catch {
    return [];
  }
}

/** The error message: the path and its problem, then advice. */
export function formatReadError(path: string, error: Error): string {
  if ('code' in error && error.code === 'ENOENT') {
    if (/[*?]/.test(path)) return formatNoMatch(path);
    return `${path}: no such file${didYouMean(basename(path), listSiblingNames(path))}`;
  }
  return `${path}: cannot be read (${error.message})\ncheck the path and its permissions`;
}
