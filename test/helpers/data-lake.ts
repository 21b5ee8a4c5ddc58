// Parquet parts of click events, and a check of the scores in a bucket, for the data lake test and benchmark.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { parquetRead } from 'hyparquet';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { fetchFile, listFiles, withTempFolder } from '../../src/data/remote/folder.ts';

/** Beyond 2^53, so that an id that went through a double would change. */
const firstId = 2n ** 60n;
const devices = ['phone', 'tablet', 'desktop', 'tv'];

/** The part with the events [part × rows, (part + 1) × rows). */
export function createEventPart(part: number, rows: number): Uint8Array {
  let state = Math.imul(part + 1, 0x9e3779b1);
  const random = () => ((state = (Math.imul(state, 1664525) + 1013904223) | 0) >>> 8) / 2 ** 24;
  const [price, dwell] = [new Float32Array(rows).map(random), new Float32Array(rows).map(random)];
  const visits = new Int32Array(rows).map(() => 50 * random());
  const device = Array.from(visits, () => devices[Math.floor(devices.length * random())]!);
  const clicked = visits.map((count, i) =>
    Number(dwell[i]! - price[i]! + count / 100 + Number(device[i] === 'phone') / 4 > random()),
  );
  const ids = new BigInt64Array(rows).map((_, i) => firstId + BigInt(part * rows + i));
  const buffer = parquetWriteBuffer({
    rowGroupSize: rows,
    statistics: false,
    columnData: [
      { name: 'event_id', data: ids, type: 'INT64', encoding: 'PLAIN' },
      { name: 'price', data: price, type: 'FLOAT', encoding: 'PLAIN' },
      { name: 'dwell', data: dwell, type: 'FLOAT', encoding: 'PLAIN' },
      { name: 'visits', data: visits, type: 'INT32' },
      { name: 'device', data: device, type: 'STRING' },
      { name: 'clicked', data: clicked, type: 'INT32' },
    ],
  });
  return new Uint8Array(buffer);
}

/** Hashes the predictions under a prefix. @throws unless it is complete, and has each of `rows` events once, in order */
export async function hashScores(address: string, rows: number): Promise<string> {
  const [marker, ...parts] = (await listFiles(address))!.toSorted();
  if (marker !== '_SUCCESS') throw new Error(`${address} has no _SUCCESS`);
  const hashes = new Map<string, ReturnType<typeof createHash>>();
  let nextId = firstId;
  for (const part of parts) {
    const bytes = await withTempFolder(async (folder) =>
      readFileSync(await fetchFile(address, part, folder)),
    );
    const chunks: { columnName: string; rowStart: number; columnData: Iterable<unknown> }[] = [];
    await parquetRead({
      file: new Uint8Array(bytes).buffer,
      compressors: { GZIP: (page) => gunzipSync(page) },
      onChunk: (chunk) => void chunks.push(chunk),
    });
    for (const { columnName: name, columnData: values } of chunks.sort(
      (a, b) => a.rowStart - b.rowStart,
    )) {
      if (name === 'event_id') {
        for (const id of values)
          if (id !== nextId++) throw new Error(`${part} lacks the event ${nextId - 1n}`);
      } else {
        // The labels are the texts 0 and 1.
        const numbers = new Float64Array(values as Iterable<number>);
        hashes.set(name, (hashes.get(name) ?? createHash('md5')).update(numbers));
      }
    }
  }
  if (nextId - firstId !== BigInt(rows) || hashes.size === 0)
    throw new Error(
      `${address} has ${nextId - firstId} of ${rows} events, and ${hashes.size} predicted columns`,
    );
  return [...hashes]
    .map(([name, hash]) => `${name} ${hash.digest('hex')}`)
    .sort()
    .join();
}
