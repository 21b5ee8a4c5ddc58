// Mirrors a remote file in a local sparse file. Parts are fetched on demand, several at a time. If the server does not
// support range requests, the whole file is downloaded at once.
import { createReadStream } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createBrotliDecompress, createInflate, createInflateRaw } from 'node:zlib';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Range } from '../../base/ranges.ts';
import { readFirstBytes } from '../../base/files/bytes.ts';
import type { RemoteFile } from '../../base/files/address.ts';
import type { Connection, HttpReply } from './connection.ts';
import type { RetryPolicy } from './retry.ts';
import { toDamagedFileError } from '../convert/errors.ts';
import { assertUnpackedSize } from '../convert/compression/size-limit.ts';
import { reserveScratchBytes, writeScratchBytes } from '../convert/scratch.ts';

/** The offset at which a response body starts, and the size of the whole file if the server reports it. */
type Extent = { readonly first: number; readonly bytes: number | undefined };

function parseExtent({ status, headers }: HttpReply): Extent {
  const range = /^bytes (?:(\d+)-\d+|\*)\/(\d+|\*)/.exec(headers['content-range'] ?? '');
  if (status === 206 || status === 416) {
    const [, first, bytes] = range ?? [];
    return {
      first: Number(first ?? 0),
      bytes: bytes === '*' || bytes === undefined ? undefined : Number(bytes),
    };
  }
  const length = headers['content-length'];
  return { first: 0, bytes: length === undefined ? undefined : Number(length) };
}

/** Identifies the version of a file by its ETag or modification time, and its size. */
const identifyVersion = ({ headers }: HttpReply, { bytes }: Extent): string =>
  [headers.etag ?? headers['last-modified'] ?? '', bytes ?? ''].join(' ');

const WRITE_BUFFER_BYTES = 1 << 20;

/** A buffered sequential writer that starts at offset `first`. */
function createWriter(place: string, first: number) {
  let chunks: Buffer[] = [];
  let pending = 0;
  let written = first;
  const flush = async () => {
    const bytes = Buffer.concat(chunks);
    [chunks, pending] = [[], 0];
    await writeScratchBytes(place, bytes, written);
    written += bytes.length;
  };
  return {
    /** Byte at which the next chunk begins. */
    at: () => written + pending,
    async write(chunk: Buffer) {
      chunks.push(chunk);
      pending += chunk.length;
      if (pending >= WRITE_BUFFER_BYTES) await flush();
    },
    flush,
  };
}

export function changedFileError(name: string): SystemError {
  const rule = `${name}: the file changed while it was being read`;
  return new SystemError('ERR_DATA', `${rule}\nretry once it is complete`);
}

type Download = { readonly from: Connection; readonly to: string; readonly version: string };

/** Downloads the bytes [first, last) to the same offsets in the file; by default to the end. Returns the end offset. */
function fetchBytes({ from, to, version }: Download, first: number, last = Infinity) {
  const { at, write, flush } = createWriter(to, first);
  const take = async (chunks: AsyncIterable<Buffer>, begin: number, retry: RetryPolicy) => {
    let next = begin;
    for await (const chunk of chunks) {
      const fresh = chunk.subarray(Math.max(0, at() - next), Math.max(0, last - next));
      next += chunk.length;
      retry.onBytes(fresh.length);
      if (fresh.length > 0) await write(fresh);
      if (next > last) break;
    }
  };
  const store = async (reply: HttpReply, retry: RetryPolicy): Promise<number> => {
    const extent = parseExtent(reply);
    if (identifyVersion(reply, extent) !== version) throw changedFileError(from.name);
    // The response may start too early (a server without ranges restarts at 0). Starting too late leaves a gap.
    if (extent.first > at()) {
      throw new Error(`the server sends byte ${extent.first} instead of byte ${at()}`);
    }
    // Flush even if the response breaks off, so that a retry can resume.
    await take(reply.body, extent.first, retry).finally(flush);
    const end = Math.min(last, extent.bytes ?? at());
    if (at() < end) throw new Error(`the response ended at byte ${at()} of ${end}`);
    return at();
  };
  const range = () => `bytes=${at()}-${last === Infinity ? '' : last - 1}`;
  return from.send(() => ({ method: 'GET', headers: { range: range() } }), store);
}

/** Requests the first byte, to learn the file size and whether the server supports ranges. */
function probeServer(from: Connection) {
  const request = { method: 'GET', headers: { range: 'bytes=0-0' } } as const;
  return from.send(
    () => request,
    (reply) => {
      const extent = parseExtent(reply);
      // An empty file has no first byte.
      const isEmpty = reply.status === 416;
      const hasRanges = reply.status === 206 && extent.bytes !== undefined;
      if (hasRanges || isEmpty) reply.body.resume();
      else reply.body.destroy();
      const bytes = isEmpty ? 0 : extent.bytes;
      const encoding = reply.headers['content-encoding'];
      return Promise.resolve({
        bytes,
        hasRanges,
        version: identifyVersion(reply, extent),
        encoding,
      });
    },
  );
}

/**
 * Returns a function that fetches a byte range, with read-ahead. Each byte is fetched once, and no request spans two
 * parts of `remotePartBytes`.
 */
function createPartFetcher(download: Download): RemoteFile['fetchRange'] {
  const { remotePartBytes, remotePartsAhead } = limits;
  /** The requests within each part, in the order of their bytes. */
  const parts: (Range & { readonly done: Promise<number> })[][] = [];
  const requestGaps = (part: number, range: Range) => {
    const requests = (parts[part] ??= []);
    const end = Math.min(range.last, (part + 1) * remotePartBytes);
    for (let i = 0, at = Math.max(range.first, part * remotePartBytes); at < end; i++) {
      const last = Math.min(requests[i]?.first ?? end, end);
      if (at < last) {
        const done = fetchBytes(download, at, last);
        // A read-ahead error is thrown later, when those bytes are needed.
        done.catch(() => undefined);
        requests.splice(i, 0, { first: at, last, done });
      }
      at = Math.max(at, requests[i]!.last);
    }
  };
  return async (first, last, until = last) => {
    for (let i = Math.floor(first / remotePartBytes); i * remotePartBytes < last; i++) {
      for (let ahead = 0; ahead < remotePartsAhead; ahead++)
        requestGaps(i + ahead, { first, last: until });
      const needed = parts[i]!.filter((request) => request.first < last && request.last > first);
      await Promise.all(needed.map(({ done }) => done));
    }
  };
}

/** `deflate` should have a zlib header (RFC 9110), but some servers send raw deflate data. */
function createInflater(path: string) {
  const head = readFirstBytes(path, 2);
  const hasHeader = head.length === 2 && (head[0]! & 15) === 8 && head.readUInt16BE(0) % 31 === 0;
  return hasHeader ? createInflate() : createInflateRaw();
}

/**
 * Content encodings that a server may use for a stored file, regardless of Accept-Encoding. Unlike gzip, these two
 * cannot be detected later from the first bytes.
 */
const decoders = { br: () => createBrotliDecompress(), deflate: createInflater };

const needsDecoding = (encoding = ''): encoding is keyof typeof decoders =>
  Object.hasOwn(decoders, encoding);

/** Downloads an encoded file to a temporary path and decodes it. Returns the decoded size. @throws ERR_DATA */
async function decode(download: Download, encoding: keyof typeof decoders): Promise<number> {
  const { from, to } = download;
  const { at, write, flush } = createWriter(to, 0);
  const place = `${to}.packed`;
  await writeFile(place, '', { flag: 'wx', mode: 0o600 });
  try {
    const size = await fetchBytes({ ...download, to: place }, 0);
    await pipeline(
      createReadStream(place),
      decoders[encoding](place),
      async (chunks: AsyncIterable<Buffer>) => {
        for await (const chunk of chunks) {
          assertUnpackedSize(from.name, size, at() + chunk.length);
          await write(chunk);
        }
      },
    );
    await flush();
    return at();
  } catch (error) {
    throw toDamagedFileError(from.name, error);
  } finally {
    await rm(place, { force: true });
  }
}

/** `to`: an existing file. `usesRanges`: false to download the file at once, in one request. @throws ERR_DATA, ERR_CONFIG if it cannot be read */
export async function openRemoteFile(
  from: Connection,
  to: string,
  usesRanges = true,
): Promise<RemoteFile> {
  const { bytes, hasRanges, version, encoding } = await probeServer(from);
  const download = { from, to, version };
  if (needsDecoding(encoding) && bytes !== 0) {
    return {
      place: to,
      bytes: await decode(download, encoding),
      fetchRange: () => Promise.resolve(),
    };
  }
  if (usesRanges && hasRanges && bytes !== undefined) {
    await reserveScratchBytes(to, bytes);
    return { place: to, bytes, version, fetchRange: createPartFetcher(download) };
  }
  const all = bytes === 0 ? 0 : await fetchBytes(download, 0);
  return { place: to, bytes: all, version, fetchRange: () => Promise.resolve() };
}
