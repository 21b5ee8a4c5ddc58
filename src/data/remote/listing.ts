// Lists the objects of a bucket, with ListObjectsV2.
import { text as readText } from 'node:stream/consumers';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { decodeEntities } from '../convert/tables/xml.ts';
import type { Connection } from './connection.ts';

export type ListedObject = { readonly key: string; readonly bytes: number };

/** Splits s3://bucket/key into `s3://bucket` and the key. */
export function splitAddress(address: string) {
  const [, bucket = '', key = ''] = /^([^:]+:\/\/[^/]*)\/?([^]*)$/.exec(address) ?? [];
  return { bucket, key };
}

const readElement = (xml: string, name: string): string =>
  decodeEntities(new RegExp(`<${name}>([^<]*)</${name}>`).exec(xml)?.[1] ?? '');

/** One page of the objects whose keys begin with `prefix`. `token` is '' on the last page. @throws ERR_DATA */
export async function listPage(
  bucket: Connection,
  prefix: string,
  query: Readonly<Record<string, string>>,
) {
  const listing = new URLSearchParams({ 'list-type': '2', prefix, ...query });
  const xml = await bucket.send(
    () => ({ method: 'GET', listing }),
    ({ body }) => readText(body),
  );
  if (!xml.includes('<ListBucketResult')) {
    const rule = `${bucket.name}: the server does not list its files`;
    throw new SystemError('ERR_DATA', `${rule}\npass the address of each file`);
  }
  const objects = xml
    .split('<Contents>')
    .slice(1)
    .map((entry) => ({ key: readElement(entry, 'Key'), bytes: Number(readElement(entry, 'Size')) }))
    .filter(({ key }) => key.startsWith(prefix));
  return { objects, token: readElement(xml, 'NextContinuationToken') };
}

/** All objects whose keys begin with `prefix`. @throws ERR_DATA, ERR_LIMIT */
export async function listObjects(
  bucket: Connection,
  prefix: string,
): Promise<readonly ListedObject[]> {
  const all: ListedObject[] = [];
  for (let pages = 0, query = {}; pages < limits.remoteListingPages; pages++) {
    const { objects, token } = await listPage(bucket, prefix, query);
    all.push(...objects);
    if (token === '') return all;
    query = { 'continuation-token': token };
  }
  const rule = `${bucket.name}: a listing has at most ${limits.remoteListingPages} pages`;
  const actual = `found more than ${all.length} files under "${prefix}"`;
  throw new SystemError('ERR_LIMIT', `${rule}; ${actual}\npass a longer prefix`);
}
