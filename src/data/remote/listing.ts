// Lists the objects of a bucket, with ListObjectsV2. Older servers answer with version 1, which pages by marker.
import { text as readText } from 'node:stream/consumers';
import { decodeXML } from 'entities/decode';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Connection } from './connection.ts';
import { RetriesExhausted } from './failure.ts';

export type ListedObject = {
  readonly key: string;
  readonly bytes: number;
  readonly version: string;
};

/** Splits s3://bucket/key into `s3://bucket` and the key. */
export function splitAddress(address: string) {
  const [, bucket = '', key = ''] = /^([^:]+:\/\/[^/]*)\/?([^]*)/.exec(address) ?? [];
  return { bucket, key };
}

const readElement = (xml: string, name: string): string =>
  decodeXML(new RegExp(`<${name}>([^<]*)</${name}>`).exec(xml)?.[1] ?? '');

/** One page of the objects whose keys begin with `prefix`. `next`: the query of the following page, if there is one. @throws ERR_DATA */
export async function listPage(
  bucket: Connection,
  prefix: string,
  query: Readonly<Record<string, string>>,
) {
  const listing = new URLSearchParams({
    ...(!('marker' in query) && { 'list-type': '2' }),
    prefix,
    ...query,
  });
  const xml = await bucket.send(
    () => ({ method: 'GET', listing }),
    async ({ body }) => {
      const text = await readText(body);
      const isCut =
        /<ListBucketResult[^<>]*(?<!\/)>/.test(text) && !text.includes('</ListBucketResult>');
      if (isCut) throw new Error('the listing is truncated');
      return text;
    },
  );
  if (!xml.includes('<ListBucketResult')) {
    const rule = `${bucket.name}: the server does not list its files`;
    throw new SystemError('ERR_DATA', `${rule}\npass the address of each file`);
  }
  const all = xml
    .split('<Contents>')
    .slice(1)
    .map((entry) => ({
      key: readElement(entry, 'Key'),
      bytes: Number(readElement(entry, 'Size')),
      version: readElement(entry, 'ETag'),
    }));
  const token = readElement(xml, 'NextContinuationToken');
  const flag = readElement(xml, 'IsTruncated').trim().toLowerCase();
  const isTruncated = flag === '' ? token !== '' : flag === 'true';
  const marker = readElement(xml, 'NextMarker') || (all.at(-1)?.key ?? '');
  const next: typeof query = token === '' ? { marker } : { 'continuation-token': token };
  return {
    objects: all.filter(({ key }) => key.startsWith(prefix)),
    next: isTruncated ? next : undefined,
  };
}

/** All objects whose keys begin with `prefix`. @throws ERR_DATA, ERR_LIMIT */
export async function listObjects(
  bucket: Connection,
  prefix: string,
): Promise<readonly ListedObject[]> {
  // Some servers repeat the marker's object on the next page.
  const all = new Map<string, ListedObject>();
  const cursors = new Set(['']);
  for (let pages = 0, query = {}; pages < limits.remoteListingPages; pages++) {
    const { objects, next } = await listPage(bucket, prefix, query);
    for (const object of objects) all.set(object.key, object);
    if (next === undefined) return [...all.values()];
    if (cursors.size === cursors.add(Object.values(next).join()).size) {
      const rule = `${bucket.name}: the listing is truncated after ${all.size} files, and the server does not continue it`;
      throw new SystemError('ERR_DATA', `${rule}\npass the address of each file`, {
        cause: new RetriesExhausted(rule),
      });
    }
    query = next;
  }
  const rule = `${bucket.name}: a listing has at most ${limits.remoteListingPages} pages`;
  const actual = `found more than ${all.size} files under "${prefix}"`;
  throw new SystemError('ERR_LIMIT', `${rule}; ${actual}\npass a longer prefix`);
}
