// A web server for the user who started the run: on loopback, at an address that cannot be guessed. Pages of other
// sites cannot connect to it (their host names are refused) or read its answers.
import { createHash, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { generateToken } from './token.ts';

type RequestHead = {
  readonly method?: string | undefined;
  /** Such as `/TOKEN/events`. */
  readonly url?: string | undefined;
  /** The Host header: the name that the browser used. */
  readonly host?: string | undefined;
};

type Refusal = { readonly status: number; readonly text: string };

/** Allowed Host headers. Any port is accepted, since a tunnel may use another one. */
const loopbackHosts = /^(127\.0\.0\.1|localhost|\[::1\])(:\d+)?$/;

const sha256 = (text: string) => createHash('sha256').update(text).digest();

/** Returns the requested path (`events`, say, or '' for the page itself), or the reason for refusing the request. */
export function readRequest(
  { method, url = '', host = '' }: RequestHead,
  token: string,
): string | Refusal {
  if (!loopbackHosts.test(host))
    return { status: 403, text: 'Only requests to localhost are served.' };
  const [, requestToken = '', ...path] = url.replace(/\?.*/s, '').split('/');
  // Compares hashes in constant time, so that timing reveals nothing about the token.
  if (!timingSafeEqual(sha256(requestToken), sha256(token))) {
    return { status: 404, text: 'Use the full address that perpetuum printed.' };
  }
  if (method !== 'GET') return { status: 405, text: 'Only GET is allowed.' };
  return path.join('/');
}

/** Handlers by path: `events`, say, or '' for the page itself. */
export type Routes = ReadonlyMap<string, (response: ServerResponse) => void | Promise<void>>;

type LoopbackServer = {
  /** Address for a browser. */
  readonly address: string;
  /** Ends all connections. */
  close(): void;
};

const headers = {
  'cache-control': 'no-store',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
} as const;

function portError(port: number, { code, message }: NodeJS.ErrnoException): SystemError {
  const why = code === 'EADDRINUSE' ? 'it is in use by another program' : message;
  const next = 'choose another port, or omit it to get a free one';
  return new SystemError('ERR_CONFIG', `cannot listen on port ${port}: ${why}\n${next}`);
}

function refuse(response: ServerResponse, { status, text }: Refusal): void {
  response.writeHead(status, { 'content-type': 'text/plain' }).end(`${text}\n`);
}

/** Answers a request. A failure ends this response, but never the run. */
async function respond(
  route: string | Refusal,
  routes: Routes,
  response: ServerResponse,
): Promise<void> {
  try {
    if (typeof route !== 'string') return refuse(response, route);
    const handler = routes.get(route);
    if (handler === undefined) return refuse(response, { status: 404, text: 'Not found.' });
    await handler(response);
    // Limits the time that a client has to read a response. Event streams have no limit.
    if (response.writableEnded) response.setTimeout(limits.pageRequestMs);
  } catch (error) {
    if (response.headersSent) response.destroy();
    else refuse(response, { status: 500, text: `Internal error: ${String(error)}` });
  }
}

/** `port` 0 picks a free port. @throws ERR_CONFIG when the port cannot be opened */
export async function startLoopbackServer(
  port: number,
  routes: Routes,
  token = generateToken(),
): Promise<LoopbackServer> {
  const timeouts = {
    headersTimeout: limits.pageRequestMs,
    requestTimeout: limits.pageRequestMs,
    connectionsCheckingInterval: limits.pageCheckMs,
  };
  const server = createServer(timeouts, ({ method, url, headers: { host } }, response) => {
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
    // A client that disconnects is no error.
    response.on('error', () => undefined);
    void respond(readRequest({ method, url, host }, token), routes, response);
  });
  server.maxConnections = limits.pageConnectionsMax;
  try {
    server.listen(port, '127.0.0.1');
    await once(server, 'listening');
  } catch (error) {
    throw portError(port, error as NodeJS.ErrnoException);
  }
  // If the system cannot accept a connection, for lack of descriptors, the run goes on.
  server.on('error', () => undefined);
  const { port: boundPort } = server.address() as AddressInfo;
  return {
    address: `http://127.0.0.1:${boundPort}/${token}`,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}
