// Runs commands that write part folders, and reads what they wrote.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { perpetuum } from './command.ts';

export const toArguments = (line: string, hosts?: number): readonly string[] =>
  `${hosts ? `launch --local ${hosts} -- ` : ''}${line} --threads 1`.split(' ');

/** Returns the standard output of a command that must succeed. */
export async function runOnHosts(folder: string, line: string, hosts?: number): Promise<string> {
  const { code, out, err } = await perpetuum(toArguments(line, hosts), folder);
  assert.is(code, 0, `${line}: ${err}`);
  return out;
}

/** The CSV parts of a complete folder, as one file. */
export function joinParts(files: ReadonlyMap<string, Uint8Array>): string {
  const [marker, ...names] = [...files.keys()].sort();
  assert.is(marker, '_SUCCESS');
  const texts = names.map((name) => Buffer.from(files.get(name)!).toString());
  const header = texts[0]!.slice(0, texts[0]!.indexOf('\n') + 1);
  assert.ok(
    texts.every((text) => text.startsWith(header)),
    'all parts have the same header',
  );
  return header + texts.map((text) => text.slice(header.length)).join('');
}

export const readParts = (folder: string): string =>
  joinParts(new Map(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name))])));

/** A CSV file with the events [first, first + count). */
export function formatEvents(first: number, count: number): string {
  const rows = Array.from({ length: count }, (_, i) => {
    const [id, age, visits] = [first + i, (37 * (first + i)) % 61, (11 * (first + i)) % 17];
    return `e${1000 + id},${age},${visits},${age + 3 * visits + (id % 23) > 65 ? 'yes' : 'no'}\n`;
  });
  return `event_id,age,visits,clicked\n${rows.join('')}`;
}
