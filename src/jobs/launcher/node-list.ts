// Slurm's short form of host names: `n[1-3,7],login,r[01-02]-c[1-2]`.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';

function syntaxError(list: string, rule: string): SystemError {
  const next = 'it should look like n[1-3,7]; was the variable changed by hand?';
  return new SystemError('ERR_CONFIG', `node list "${list}": ${rule}\n${next}`);
}

/** Splits at the commas outside brackets. */
function splitTopLevel(list: string): readonly string[] {
  const items: string[] = [];
  let from = 0;
  let inside = false;
  for (let at = 0; at < list.length; at++) {
    const character = list[at];
    if (character === '[') {
      if (inside) throw syntaxError(list, 'brackets are nested');
      inside = true;
    } else if (character === ']') {
      if (!inside) throw syntaxError(list, 'a closing bracket is unmatched');
      inside = false;
    } else if (character === ',' && !inside) {
      items.push(list.slice(from, at));
      from = at + 1;
    }
  }
  if (inside) throw syntaxError(list, 'a bracket is not closed');
  return [...items, list.slice(from)];
}

/** `1-3,7` → 1, 2, 3, 7, with the leading zeros of the first number of a range. */
function expandRanges(inner: string, list: string): readonly string[] {
  return inner.split(',').flatMap((range) => {
    const [, low = '', high = low] = /^(\d+)(?:-(\d+))?$/.exec(range) ?? [];
    const count = Number(high) - Number(low) + 1;
    if (low === '') throw syntaxError(list, `"${range}" is neither a number nor a range`);
    if (count < 1) throw syntaxError(list, `the range ${range} is empty`);
    if (count > limits.hostsMax) throw syntaxError(list, `the range ${range} is too long`);
    const width = low.length;
    return Array.from({ length: count }, (_, i) => String(Number(low) + i).padStart(width, '0'));
  });
}

/** Expands a list to all its names, in order. @throws ERR_CONFIG for a malformed list */
export function expandNodes(list: string): readonly string[] {
  const names = splitTopLevel(list).flatMap((item) => {
    // Text and ranges alternate: a[1-2]-b[3] splits into a, 1-2, -b, 3 and an empty string.
    const parts = item.split(/[[\]]/);
    let heads: readonly string[] = [''];
    parts.forEach((part, i) => {
      const tails = i % 2 === 0 ? [part] : expandRanges(part, list);
      if (heads.length * tails.length > limits.hostsMax) throw syntaxError(list, 'it is too long');
      heads = heads.flatMap((head) => tails.map((tail) => head + tail));
    });
    return heads;
  });
  if (names.some((name) => name === '')) throw syntaxError(list, 'a name is empty');
  return names;
}
