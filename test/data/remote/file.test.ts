// Reading a URL from a server with injected faults.
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { brotliCompressSync, deflateRawSync, deflateSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { createScratchFiles } from '../../../src/data/convert/scratch.ts';
import { openConnection } from '../../../src/data/remote/connection.ts';
import type { RetryTimes } from '../../../src/data/remote/retry.ts';
import { openRemoteFile } from '../../../src/data/remote/file.ts';
import { serveFiles, type Fault, type FileServer } from '../../helpers/file-server.ts';
import type { RemoteFile } from '../../../src/base/files/address.ts';

const part = limits.remotePartBytes;
const quick = { ...limits, remotePauseMinMs: 1, remotePauseMaxMs: 4 };
/** Gives up soon. */
const hasty = { ...quick, remoteStallMs: 300 };

type Opened = {
  readonly server: FileServer;
  open(path?: string, times?: RetryTimes): Promise<RemoteFile>;
};

/** A server with one file, `/a`, whose address has a secret in its query. */
async function withFile(
  bytes: Uint8Array,
  body: (opened: Opened) => Promise<void>,
  fault?: Fault,
): Promise<void> {
  const server = await serveFiles({ a: bytes });
  server.fault = fault;
  const scratch = createScratchFiles();
  const abort = new AbortController();
  const opened = {
    server,
    async open(path = '/a', times = quick) {
      const from = openConnection(`${server.url}${path}?key=SECRET`, abort.signal, times);
      return openRemoteFile(from, await scratch.create());
    },
  };
  try {
    await body(opened);
  } finally {
    abort.abort();
    await server.close();
    await scratch.close();
  }
}

const readWhole = async (file: RemoteFile) => {
  await file.fetchRange(0, file.bytes);
  return readFile(file.place);
};

async function captureFailure(work: Promise<unknown>): Promise<string> {
  const error = await work.then(
    () => assert.unreachable('it was read') as never,
    (thrown: unknown) => thrown as Error & { code: string },
  );
  assert.not.match(error.message, 'SECRET');
  return `${error.code} ${error.message}`;
}

/** Sends only some bytes of a file, and breaks the connection. */
function sendSome(response: ServerResponse, headers: object, some: Uint8Array): void {
  response.writeHead(206, { ...headers });
  response.write(some, () => response.destroy());
}

test('remote file: fetches only the requested ranges plus read-ahead', async () => {
  const bytes = randomBytes(12 * part + 17);
  await withFile(bytes, async ({ server, open }) => {
    const file = await open();
    assert.is(file.bytes, bytes.length);
    await file.fetchRange(0, 20, file.bytes);
    const read = await readFile(file.place);
    assert.is(read.length, bytes.length);
    assert.ok(read.subarray(0, part).equals(bytes.subarray(0, part)));
    const asked = server.requests.length;
    assert.ok(asked <= 1 + limits.remotePartsAhead, `${asked} requests`);
    await file.fetchRange(11 * part, file.bytes);
    assert.ok((await readFile(file.place)).subarray(11 * part).equals(bytes.subarray(11 * part)));
    assert.ok((await readWhole(file)).equals(bytes));
    assert.is(server.requests.length, 14, 'one for the size, and one for each part');
  });
});

test('remote file: without read-ahead, only the missing bytes of a range are fetched', async () => {
  const bytes = randomBytes(100);
  await withFile(bytes, async ({ server, open }) => {
    const file = await open();
    await file.fetchRange(40, 50);
    await file.fetchRange(10, 20);
    await file.fetchRange(15, 60);
    const ranges = server.requests.slice(1).map(({ range }) => range!.slice('bytes='.length));
    assert.equal(ranges.sort(), ['10-19', '20-39', '40-49', '50-59']);
    assert.ok((await readWhole(file)).equals(bytes));
  });
});

test('remote file: a compressed response is decompressed', async () => {
  const text = Buffer.from('plan,months\nfree,3\n'.repeat(9000));
  // Some servers send deflated data without the header of zlib.
  const encodings = [
    ['br', brotliCompressSync],
    ['deflate', deflateSync],
    ['deflate', deflateRawSync],
  ] as const;
  for (const [encoding, compress] of encodings) {
    const named: Fault = (_, response) => {
      response.setHeader('content-encoding', encoding);
      return false;
    };
    const read = async ({ open }: Opened) =>
      assert.ok((await readWhole(await open())).equals(text));
    await withFile(compress(text), read, named);
    await withFile(
      text,
      async ({ open }) =>
        assert.match(await captureFailure(open()), /^ERR_DATA .*corrupt or truncated/),
      named,
    );
  }
});

test('remote file: requests to a busy server are retried', async () => {
  const fault: Fault = (_, response, count) => {
    if (count % 2 === 0) return false;
    response.writeHead(503, { 'retry-after': '0' }).end('later');
    return true;
  };
  const bytes = randomBytes(1000);
  await withFile(
    bytes,
    async ({ open }) => assert.ok((await readWhole(await open())).equals(bytes)),
    fault,
  );
});

test('remote file: an interrupted response resumes at its last byte', async () => {
  const bytes = randomBytes(3 * part);
  let sent = 0;
  const fault: Fault = ({ range = '' }, response) => {
    const [first = 0, last = 0] = /(\d+)-(\d+)/.exec(range)?.slice(1).map(Number) ?? [];
    const size = last + 1 - first;
    sent += Math.min(size, 1_500_000);
    if (size <= 1_500_000) return false;
    const headers = {
      'content-length': size,
      'content-range': `bytes ${first}-${last}/${bytes.length}`,
    };
    sendSome(response, { ...headers, etag: '"1"' }, bytes.subarray(first, first + 1_500_000));
    return true;
  };
  await withFile(
    bytes,
    async ({ server, open }) => {
      server.tag = '"1"';
      assert.ok((await readWhole(await open())).equals(bytes));
      // What was on its way when a connection broke is sent twice.
      assert.ok(sent >= bytes.length && sent < 2 * bytes.length, `${sent} bytes`);
    },
    fault,
  );
});

test('remote file: without range support, one download is reused, even if interrupted', async () => {
  const bytes = randomBytes(3_000_000);
  await withFile(bytes, async ({ server, open }) => {
    server.hasRanges = false;
    assert.ok((await readWhole(await open())).equals(bytes));
    assert.is(server.requests.length, 2);
    server.fault = (_, response, count) => {
      if (count !== 4) return false;
      response.writeHead(200, { 'content-length': bytes.length, etag: server.tagOf('/a') });
      response.write(bytes.subarray(0, 1_000_000), () => response.destroy());
      return true;
    };
    assert.ok((await readWhole(await open())).equals(bytes));
    assert.is(server.requests.length, 5);
  });
});

test('remote file: the size of the file may be unknown', async () => {
  const bytes = randomBytes(500_000);
  const fault: Fault = (_, response) => {
    response.writeHead(200);
    response.write(bytes.subarray(0, 1000));
    response.end(bytes.subarray(1000));
    return true;
  };
  await withFile(
    bytes,
    async ({ open }) => assert.ok((await readWhole(await open())).equals(bytes)),
    fault,
  );
});

test('remote file: an empty file is read', async () => {
  await withFile(Buffer.alloc(0), async ({ open }) => {
    const file = await open();
    assert.is(file.bytes, 0);
    assert.is((await readWhole(file)).length, 0);
  });
});

test('remote file: a change during the read is an error', async () => {
  const bytes = randomBytes(9 * part);
  await withFile(bytes, async ({ server, open }) => {
    const file = await open();
    await file.fetchRange(0, 1);
    const changed = Buffer.from(bytes);
    changed.write('other', 8 * part);
    server.files.set('/a', changed);
    const failure = await captureFailure(readWhole(file));
    assert.match(failure, /^ERR_DATA http:.*\/a: the file changed while it was being read\n/);
  });
});

test('remote file: a file that is shorter than the server says is an error', async () => {
  const fault: Fault = ({ range }, response) => {
    const isFirst = range === 'bytes=0-0';
    const headers = { 'content-length': isFirst ? 1 : 100, 'content-range': 'bytes 0-99/100' };
    if (isFirst) response.writeHead(206, headers).end('a');
    else sendSome(response, headers, Buffer.alloc(50));
    return true;
  };
  await withFile(
    Buffer.alloc(50),
    async ({ open }) => {
      const failure = await captureFailure(readWhole(await open('/a', hasty)));
      assert.match(failure, /^ERR_DATA http:.*\/a: cannot be read: /);
    },
    fault,
  );
});

test('remote file: redirects are followed, cached and limited', async () => {
  const bytes = randomBytes(2 * part);
  const fault: Fault = ({ path }, response) => {
    if (path === '/a') return false;
    const location = path === '/moved' ? '/a' : '/circle';
    response.writeHead(302, { location }).end();
    return true;
  };
  await withFile(
    bytes,
    async ({ server, open }) => {
      assert.ok((await readWhole(await open('/moved'))).equals(bytes));
      assert.is(server.requests.filter(({ path }) => path === '/moved').length, 1);
      assert.match(await captureFailure(open('/circle')), /the server returned 302/);
      assert.ok(server.requests.length < 20);
    },
    fault,
  );
});

test('remote file: an HTTP error reports the URL, the status and advice', async () => {
  const fault: Fault = ({ path }, response) => {
    if (path === '/absent') return false;
    response.writeHead(403).end('<Error><Code>AccessDenied</Code><Key>SECRET</Key></Error>');
    return true;
  };
  await withFile(
    Buffer.alloc(1),
    async ({ server, open }) => {
      assert.match(
        await captureFailure(open('/absent')),
        /absent: the server returned 404 NoSuchKey\n/,
      );
      assert.match(
        await captureFailure(open()),
        /a: the server returned 403 AccessDenied\n.*signed/,
      );
      assert.is(server.requests.length, 2, 'a refusal is final');
      await server.close();
      assert.match(await captureFailure(open('/a', hasty)), /cannot be read: .*ECONNREFUSED/);
    },
    fault,
  );
});

test('remote file: a stalled server times out, and a stalled connection is replaced', async () => {
  const bytes = randomBytes(1000);
  const fault: Fault = ({ path }, _, count) => path !== '/a' || count === 1;
  await withFile(
    bytes,
    async ({ open }) => {
      const silence = { remoteSilenceMs: 100 };
      assert.ok((await readWhole(await open('/a', { ...quick, ...silence }))).equals(bytes));
      const failure = await captureFailure(open('/silent', { ...hasty, ...silence }));
      assert.match(failure, /cannot be read: no data received for 0.1 s/);
    },
    fault,
  );
});

test.run();
