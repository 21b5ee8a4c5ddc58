// Reads and writes test/coverage.tsv: the functions of src that each test file ran when it was recorded.
//
//   src/base/steps.ts <TAB> NAME NAME …     numbers the functions, in the order of the lines
//   data-fuzz <TAB> BITS                    a bit for each function, deflated, in base64
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { root } from '../setup.mjs';

const path = join(root, 'test/coverage.tsv');

/** `keys`: the functions as `PATH NAME`. `bitsByTest`: a test's bits may end before the keys do. */
export function readCoverage() {
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
  const [keys, bitsByTest] = [[], new Map()];
  for (const [, head, cell] of text.matchAll(/^(.+)\t(.+)$/gm)) {
    if (head.includes('/')) keys.push(...cell.split(' ').map((name) => `${head} ${name}`));
    else bitsByTest.set(head, inflateRawSync(Buffer.from(cell, 'base64')));
  }
  return { keys, bitsByTest };
}

/** The names of the tests that ran a file's function, or without `name` any function of the file. */
export function findCovering({ keys, bitsByTest }, file, name) {
  const isMeant = (key) => (name ? key === `${file} ${name}` : key.startsWith(`${file} `));
  const indexes = keys.flatMap((key, index) => (isMeant(key) ? index : []));
  const hasRun = (bits) => indexes.some((index) => bits[index >> 3] & (1 << (index & 7)));
  return [...bitsByTest].filter(([, bits]) => hasRun(bits)).map(([test]) => test);
}

function formatKeys(keys) {
  const lines = [];
  for (const [file, name] of keys.map((key) => key.split(' '))) {
    if (lines.at(-1)?.startsWith(`${file}\t`)) lines[lines.length - 1] += ` ${name}`;
    else lines.push(`${file}\t${name}`);
  }
  return lines;
}

function packBits(indexes) {
  const bits = Buffer.alloc((indexes.reduce((a, b) => Math.max(a, b), -1) >> 3) + 1);
  for (const index of indexes) bits[index >> 3] |= 1 << (index & 7);
  return bits;
}

/**
 * Replaces the lines of the `measured` tests (the keys that each ran, by name), and drops those that are not in `names`.
 * New functions are appended, so the other lines stay as they are. If no line stays, the numbering starts over.
 */
export function recordCoverage(names, measured) {
  const old = readCoverage();
  const isKept = (name) => old.bitsByTest.has(name) && !measured.has(name);
  const ran = [...new Set([...measured.values()].flat())];
  const keys = [...new Set([...(names.some(isKept) ? old.keys : []), ...ran.sort()])];
  const indexByKey = new Map(keys.map((key, index) => [key, index]));
  const lines = names.toSorted().flatMap((name) => {
    const indexes = measured.get(name)?.map((key) => indexByKey.get(key));
    const bits = indexes ? packBits(indexes) : old.bitsByTest.get(name);
    return bits ? `${name}\t${deflateRawSync(bits, { level: 9 }).toString('base64')}` : [];
  });
  const header = '# Written by npm run test:full -- --record; see build/tests/coverage.mjs.';
  writeFileSync(path, [header, ...formatKeys(keys), ...lines, ''].join('\n'));
}
