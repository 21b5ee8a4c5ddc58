// HTTP requests to the server of one address, with retries. After a transient failure the caller can resume.
import { randomInt } from 'node:crypto';
import { createReadStream } from 'node:fs';
import http, { type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import https from 'node:https';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { isError } from '../../base/built-ins.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { abortedError } from '../parse/stream.ts';
import type { AwsKeys } from './aws-config.ts';
import { readAwsAccount } from './credentials.ts';
import {
  isExpired,
  isMisconfigured,
  isMissingStatus,
  isServerAbsent,
  isTransient,
  ResponseError,
  RetriesExhausted,
} from './failure.ts';
import { createRetryPolicy, type RetryPolicy, type RetryTimes } from './retry.ts';
import { createTokenTarget, resolveTarget, type RemoteTarget } from './target.ts';
import { assumeRole, expireKeys, type PostForm } from './role-sessions.ts';

export type HttpReply = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: IncomingMessage;
};

export type HttpRequest = {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly headers?: Readonly<Record<string, string>>;
  /** Return a 404 or 410 response to the caller instead of throwing. */
  readonly allowsMissing?: boolean;
  /** Query of a ListObjectsV2 request, which goes to the bucket of the address. */
  readonly listing?: URLSearchParams;
  /** The body, if it is not a file. */
  readonly text?: string;
  /** File to upload. */
  readonly content?: { readonly place: string; readonly bytes: number };
};

export type Connection = {
  /** The address as shown in messages. */
  readonly name: string;
  /**
   * Retries a request until `use` succeeds on the response. `nextRequest` is called for each attempt, so it can resume with
   * another range. `use` reports received bytes to `retry`.
   * @throws ERR_DATA if the server refuses or retries run out; ERR_CONFIG instead for PUT and DELETE
   */
  send<T>(
    nextRequest: () => HttpRequest,
    use: (reply: HttpReply, retry: RetryPolicy) => Promise<T>,
  ): Promise<T>;
  /** A connection to another file on the same server. It shares these sockets, and closes with them. */
  openSibling(address: string): Connection;
  close(): void;
};

/** The servers that have answered this process. If one of them refuses a connection, it is restarting. */
const knownServers = new Set<string>();

const chooseErrorCode = ({ method }: HttpRequest) => (method === 'GET' ? 'ERR_DATA' : 'ERR_CONFIG');

async function readShortBody(body: IncomingMessage): Promise<string> {
  let text = '';
  for await (const chunk of body as AsyncIterable<Buffer>) {
    text += chunk.toString('latin1');
    if (text.length > limits.remoteErrorBodyBytes) break;
  }
  return text;
}

/** Extracts only the error code from an S3 error body; the rest may contain secrets. */
const readErrorCode = async (body: IncomingMessage): Promise<string> =>
  /<Code>(\w{1,100})<\/Code>/.exec(await readShortBody(body))?.[1] ?? '';

/** Returns an error that may be retried. @throws ERR_ABORTED if aborted; rethrows a `SystemError`, which is final */
function toRetryableError(thrown: unknown, signal: AbortSignal): Error {
  if (signal.aborted) throw abortedError();
  const error = isError(thrown) ? thrown : new Error(String(thrown));
  if (error instanceof SystemError) throw error;
  return error;
}

/** The error for a request that is not retried any more. */
function createNetworkError(name: string, failed: HttpRequest, error: Error): SystemError {
  const done = { GET: 'read', POST: 'asked for credentials', PUT: 'written', DELETE: 'written' }[
    failed.method
  ];
  const problem = `${name}: cannot be ${done}: ${error.message}`;
  return new SystemError(chooseErrorCode(failed), `${problem}\ncheck the address and the network`, {
    cause: new RetriesExhausted(error.message),
  });
}

type Transport = {
  readonly agents: { readonly 'http:': http.Agent; readonly 'https:': https.Agent };
  readonly signal: AbortSignal;
  readonly silenceMs: number;
};

/** Sends one request, and resolves when the response headers arrive. */
async function request(
  { method, headers = {}, content, text, listing }: HttpRequest,
  target: RemoteTarget,
  { agents, signal, silenceMs, keys }: Transport & { readonly keys: AwsKeys | undefined },
): Promise<HttpReply> {
  const length = content === undefined ? {} : { 'content-length': String(content.bytes) };
  const signed = await target.sign(
    method,
    { 'user-agent': 'perpetuum', ...length, ...headers },
    listing,
    keys,
  );
  const isPlain = signed.url.protocol === 'http:';
  return new Promise((resolve, reject) => {
    const options = {
      method,
      // Not signed, because gateways in front of a bucket rewrite this header.
      headers: { 'accept-encoding': 'identity', ...signed.headers },
      agent: agents[isPlain ? 'http:' : 'https:'],
      signal,
      timeout: silenceMs,
    };
    const sent = (isPlain ? http : https).request(signed.url, options, (body) =>
      resolve({ status: body.statusCode ?? 0, headers: body.headers, body }),
    );
    const seconds = silenceMs / 1000;
    sent.on('timeout', () => sent.destroy(new Error(`no data received for ${seconds} s`)));
    sent.on('response', () => knownServers.add(target.server));
    sent.on('error', reject);
    if (content === undefined) sent.end(text);
    else pipeline(createReadStream(content.place), sent).catch(reject);
  });
}

function createAgents({ ca }: RemoteTarget): Transport['agents'] {
  // With --use-env-proxy or NODE_USE_ENV_PROXY, Node gives the proxy variables only to its global agent.
  const { proxyEnv } = https.globalAgent.options as { readonly proxyEnv?: NodeJS.ProcessEnv };
  const settings = { keepAlive: true, maxSockets: limits.remoteConnections, proxyEnv };
  return { 'http:': new http.Agent(settings), 'https:': new https.Agent({ ...settings, ca }) };
}

/** How long to retry a failure, if that is shorter than usual; 0 if it is final. */
function limitRetries(error: Error, { server, firstContactMs }: RemoteTarget): number | undefined {
  if (knownServers.has(server)) return undefined;
  return isMisconfigured(error) ? 0 : isServerAbsent(error) ? firstContactMs : undefined;
}

export function openConnection(
  address: string,
  signal: AbortSignal,
  times: RetryTimes = limits,
): Connection {
  return connect(resolveTarget(address, readAwsAccount), signal, times);
}

/** Returns a function that posts forms to the token service of a bucket. */
const createTokenClient =
  ({ ca }: RemoteTarget, signal: AbortSignal): PostForm =>
  async (role, form, { keys, isOptional }) => {
    const text = form.toString();
    const once = { ...limits, remoteStallMs: 0, remoteSilenceMs: limits.credentialsRenewalMs };
    const connection = connect(
      createTokenTarget(role, { keys, body: text, ca }),
      signal,
      isOptional ? once : limits,
    );
    const headers = { 'content-type': 'application/x-www-form-urlencoded' };
    try {
      return await connection.send(
        () => ({ method: 'POST', headers, text }),
        ({ body }) => readShortBody(body),
      );
    } catch (thrown) {
      // Other connections may be waiting for this exchange. They retry a plain error.
      throw signal.aborted ? new Error('the request for credentials was cancelled') : thrown;
    } finally {
      connection.close();
    }
  };

function chooseRemedy(error: ResponseError, { remedy }: RemoteTarget): string {
  if (isExpired(error)) return 'the credentials have expired: renew them';
  return isMissingStatus(error.status) ? 'check the address' : remedy;
}

function connect(
  target: RemoteTarget,
  signal: AbortSignal,
  times: RetryTimes,
  agents = createAgents(target),
): Connection {
  const { name, role, reloadKeys } = target;
  const transport = { agents, signal, silenceMs: times.remoteSilenceMs };

  /** Sends a request and follows redirects, with new keys if they have expired. Throws on an error status. */
  async function sendWithRedirects(httpRequest: HttpRequest): Promise<HttpReply> {
    for (let redirects = 0; ; redirects++) {
      const keys = role && (await assumeRole(role, createTokenClient(target, signal), Date.now()));
      const reply = await request(httpRequest, target, { ...transport, keys });
      const { status, headers, body } = reply;
      if (status < 300 || status === 416) return reply;
      if (redirects < limits.remoteRedirects && target.applyRedirect(reply)) {
        body.resume();
        continue;
      }
      if (isMissingStatus(status) && httpRequest.allowsMissing === true) return reply;
      const retryAfterMs = 1000 * (Number(headers['retry-after']) || 0);
      const cause = new ResponseError(status, await readErrorCode(body), retryAfterMs);
      if (isTransient(cause)) throw cause;
      if (reloadKeys && isExpired(cause) && redirects < limits.remoteAttemptsMin) {
        expireKeys(keys);
        reloadKeys();
        continue;
      }
      const message = `${name}: ${cause.message}\n${chooseRemedy(cause, target)}`;
      throw new SystemError(chooseErrorCode(httpRequest), message, { cause });
    }
  }

  return {
    name,
    async send(nextRequest, use) {
      const retry = createRetryPolicy(times);
      for (;;) {
        const attempt = nextRequest();
        try {
          return await use(await sendWithRedirects(attempt), retry);
        } catch (thrown) {
          const error = toRetryableError(thrown, signal);
          const pauseMs = retry.nextDelay({
            nowMs: performance.now(),
            jitter: randomInt(1000) / 1000,
            retryAfterMs: error instanceof ResponseError ? error.retryAfterMs : undefined,
            withinMs: limitRetries(error, target),
          });
          if (pauseMs === undefined) throw createNetworkError(name, attempt, error);
          await sleep(pauseMs, undefined, { signal }).catch((stopped) => {
            throw toRetryableError(stopped, signal);
          });
        }
      }
    },
    openSibling: (address) =>
      connect(resolveTarget(address, readAwsAccount), signal, times, agents),
    close() {
      for (const agent of Object.values(agents)) agent.destroy();
    },
  };
}
