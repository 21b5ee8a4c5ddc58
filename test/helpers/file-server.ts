// A web server on this machine for tests: files with ranges, and whatever faults a test gives it. It also takes files,
// as a bucket with Object Lock does: only with their checksum.
import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { emptyHome, isolatedAwsVariables } from './aws-variables.ts';

export type Request = {
  readonly method: string;
  readonly path: string;
  readonly range: string | undefined;
  readonly headers: IncomingMessage['headers'];
};

/** Answers a request in its own way; false leaves it to the server. */
export type Fault = (request: Request, response: ServerResponse, count: number) => boolean;

export type FileServer = {
  readonly url: string;
  /** By path, with the slash. */
  readonly files: Map<string, Uint8Array>;
  readonly requests: Request[];
  fault: Fault | undefined;
  /** Otherwise files are sent as a whole, whatever was asked for. */
  hasRanges: boolean;
  /** Version that it names for every file; by their contents when absent. */
  tag: string | undefined;
  tagOf(path: string): string;
  close(): Promise<void>;
  /** Listens again after `close`. */
  reopen(): Promise<void>;
};

function answer(server: FileServer, { path, range }: Request, response: ServerResponse): void {
  const bytes = server.files.get(path);
  if (bytes === undefined) {
    response.writeHead(404).end('<Error><Code>NoSuchKey</Code></Error>');
    return;
  }
  const [, from, to] = /^bytes=(\d+)-(\d*)$/.exec(range ?? '') ?? [];
  const first = Number(from ?? 0);
  const end = to ? Math.min(Number(to) + 1, bytes.length) : bytes.length;
  const headers = { etag: server.tagOf(path) };
  if (from === undefined || !server.hasRanges) {
    response.writeHead(200, { ...headers, 'content-length': bytes.length }).end(bytes);
  } else if (first >= bytes.length) {
    response.writeHead(416, { ...headers, 'content-range': `bytes */${bytes.length}` }).end();
  } else {
    const extent = `bytes ${first}-${end - 1}/${bytes.length}`;
    const ranged = { ...headers, 'content-length': end - first, 'content-range': extent };
    response.writeHead(206, ranged).end(bytes.subarray(first, end));
  }
}

/** ListObjectsV2, three keys a page. */
function answerListing(
  { files }: FileServer,
  bucket: string,
  query: URLSearchParams,
  response: ServerResponse,
): void {
  const keys = [...files.keys()]
    .filter((path) => path.startsWith(`${bucket}/${query.get('prefix')}`))
    .map((path) => path.slice(bucket.length + 1))
    .filter((key) => key > (query.get('continuation-token') ?? ''))
    .sort();
  // Servers written in Go use numeric entities.
  const escape = (key: string) => key.replace(/[&<'"]/g, (sign) => `&#${sign.charCodeAt(0)};`);
  const page = keys.slice(0, 3).map((key) => {
    const { length } = files.get(`${bucket}/${key}`)!;
    return `<Contents><Key>${escape(key)}</Key><Size>${length}</Size></Contents>`;
  });
  const next =
    keys.length > 3 ? `<NextContinuationToken>${escape(keys[2]!)}</NextContinuationToken>` : '';
  response.end(`<ListBucketResult>${page.join('')}${next}</ListBucketResult>`);
}

/** CopyObject. */
function answerCopy(
  { files }: FileServer,
  [source, path]: readonly [string, string],
  response: ServerResponse,
): void {
  const bytes = files.get(decodeURIComponent(source));
  if (bytes !== undefined) files.set(path, bytes);
  response.writeHead(bytes === undefined ? 404 : 200).end(bytes && '<CopyObjectResult/>');
}

/** Undefined if the client is gone before its end. */
const readBody = (message: IncomingMessage) => buffer(message).catch(() => undefined);

/** The variables that point the library at the bucket server at `url`, and at no other. */
export const createBucketVariables = (url: string) => ({
  ...isolatedAwsVariables,
  HOME: emptyHome,
  AWS_ENDPOINT_URL_S3: url,
  AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: 'false',
  AWS_ACCESS_KEY_ID: 'AKIDEXAMPLE',
  AWS_SECRET_ACCESS_KEY: 'secret',
  AWS_REGION: 'us-east-1',
});

/** Runs `body` with these variables set in this process. */
export async function withVariables<T>(
  variables: Readonly<Record<string, string>>,
  body: () => Promise<T>,
): Promise<T> {
  const before = Object.keys(variables).map((name) => [name, process.env[name]] as const);
  Object.assign(process.env, variables);
  try {
    return await body();
  } finally {
    for (const [name, value] of before) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
  }
}

export async function serveFiles(
  files: Readonly<Record<string, string | Uint8Array>> = {},
): Promise<FileServer> {
  const http = createServer((message, response) => {
    const { method = '', url = '', headers } = message;
    const path = decodeURIComponent(url.replace(/\?.*$/, ''));
    const request = { method, path, range: headers.range, headers };
    server.requests.push(request);
    if (server.fault?.(request, response, server.requests.length) === true) return;
    const query = new URL(url, server.url).searchParams;
    if (query.has('list-type')) return answerListing(server, path, query, response);
    if (method === 'GET') return answer(server, request, response);
    void readBody(message).then((body) => {
      if (body === undefined) return;
      const source = headers['x-amz-copy-source'];
      if (source !== undefined) return answerCopy(server, [String(source), path], response);
      if (
        method === 'PUT' &&
        headers['content-md5'] !== createHash('md5').update(body).digest('base64')
      ) {
        response.writeHead(400).end('<Error><Code>InvalidRequest</Code></Error>');
        return;
      }
      if (method === 'PUT') server.files.set(path, body);
      if (method === 'DELETE') server.files.delete(path);
      response.writeHead(method === 'PUT' ? 200 : 204).end();
    });
  });
  await new Promise<void>((resolve) => http.listen(0, '127.0.0.1', resolve));
  const { port } = http.address() as AddressInfo;
  const server: FileServer = {
    url: `http://127.0.0.1:${port}`,
    files: new Map(Object.entries(files).map(([name, file]) => [`/${name}`, Buffer.from(file)])),
    requests: [],
    fault: undefined,
    hasRanges: true,
    tag: undefined,
    tagOf(path) {
      const hash = createHash('md5').update(server.files.get(path) ?? '');
      return server.tag ?? `"${hash.digest('hex')}"`;
    },
    reopen: () => new Promise((resolve) => http.listen(port, '127.0.0.1', resolve)),
    close: () =>
      new Promise((resolve) => {
        http.close(() => resolve());
        http.closeAllConnections();
      }),
  };
  return server;
}
