// HTTP requests to the server of one address, with retries. After a transient failure the caller can resume.
import { randomInt } from 'node:crypto';
import { createReadStream } from 'node:fs';
import http, { type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import https from 'node:https';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { onAbort } from '../../base/abort.ts';
import { isError } from '../../base/built-ins.ts';
import { SystemError, toPermissionError } from '../../base/errors.ts';
import { redactAddress } from '../../base/files/address.ts';
import { limits } from '../../base/limits.ts';
import { abortedError } from '../parse/stream.ts';
import { readProxyOptions, type AwsIdentity, type AwsKeys } from './credentials.ts';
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
import { resolveTarget, type RemoteTarget } from './target.ts';

export type HttpReply = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: IncomingMessage;
};

export type HttpRequest = {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  readonly headers?: Readonly<Record<string, string>>;
  /** Return a 404 or 410 response to the caller instead of throwing. */
  readonly allowsMissing?: boolean;
  /** Query of a ListObjectsV2 request, which goes to the bucket of the address. */
  readonly listing?: URLSearchParams;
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

/** The servers that have accepted the role of the container or instance. */
const privateServers = new Set<string>();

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

/** Returns an error that may be retried. @throws ERR_ABORTED if aborted; rethrows a `SystemError` or a refusal of Node, which are final */
function toRetryableError(thrown: unknown, signal: AbortSignal): Error {
  if (signal.aborted) throw abortedError();
  const error = toPermissionError(thrown) ?? (isError(thrown) ? thrown : new Error(String(thrown)));
  if (error instanceof SystemError) throw error;
  return error;
}

/** The error for a request that is not retried any more. */
function createNetworkError(name: string, failed: HttpRequest, error: Error): SystemError {
  const done = failed.method === 'GET' ? 'read' : 'written';
  const problem = `${name}: cannot be ${done}: ${error.message}`;
  return new SystemError(chooseErrorCode(failed), `${problem}\ncheck the address and the network`, {
    cause: new RetriesExhausted(error.message),
    isUnanswered: !isMisconfigured(error),
  });
}

type Transport = {
  readonly agents: { readonly 'http:': http.Agent; readonly 'https:': https.Agent };
  readonly signal: AbortSignal;
  readonly silenceMs: number;
};

/** Sends one request, and resolves when the response headers arrive. */
async function request(
  { method, headers = {}, content, listing }: HttpRequest,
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
      ca: target.ca,
    };
    const sent = (isPlain ? http : https).request(signed.url, options, (body) =>
      resolve({ status: body.statusCode ?? 0, headers: body.headers, body }),
    );
    const seconds = silenceMs / 1000;
    sent.on('timeout', () => sent.destroy(new Error(`no data received for ${seconds} s`)));
    sent.on('response', () => knownServers.add(target.server));
    sent.on('error', reject);
    if (content === undefined) sent.end();
    else pipeline(createReadStream(content.place), sent).catch(reject);
  });
}

function createAgents(): Transport['agents'] {
  const settings = { keepAlive: true, maxSockets: limits.remoteConnections, ...readProxyOptions() };
  return { 'http:': new http.Agent(settings), 'https:': new https.Agent(settings) };
}

/** How long to retry a failure, if that is shorter than usual; 0 if it is final. */
function limitRetries(error: Error, { server, firstContactMs }: RemoteTarget): number | undefined {
  if (knownServers.has(server)) return undefined;
  return isMisconfigured(error) ? 0 : isServerAbsent(error) ? firstContactMs : undefined;
}

/** The SDK takes no signal, and a credentials program may wait for its user. */
function awaitKeys(identity: AwsIdentity, signal: AbortSignal): Promise<AwsKeys | undefined> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const giveUp = () => {
      const problem = `${identity.label} gave no credentials within ${limits.credentialsWaitMs / 1000} s`;
      reject(new SystemError('ERR_CONFIG', `${problem}\ncheck whether it waits for a sign-in`));
    };
    const timer = setTimeout(giveUp, limits.credentialsWaitMs).unref();
    const stopListening = onAbort(signal, () => reject(abortedError()));
    void identity
      .getKeys()
      .then(resolve, reject)
      .finally(() => {
        clearTimeout(timer);
        stopListening();
      });
  });
}

/**
 * Sends a request and follows redirects. A role that no setting names signs a read only after a refusal: a public bucket
 * then needs neither its permission nor the search for it. Returns the response, or the refusal with its remedy.
 */
async function sendWithRedirects(
  httpRequest: HttpRequest,
  target: RemoteTarget,
  transport: Transport,
): Promise<HttpReply | { readonly cause: ResponseError; readonly remedy: string }> {
  const { identity, server } = target;
  const findKeys = async () => identity && awaitKeys(identity, transport.signal);
  let isTrial = identity?.isAmbient && httpRequest.method === 'GET' && !privateServers.has(server);
  let keys = isTrial ? undefined : await findKeys();
  for (let redirects = 0; ; redirects++) {
    const reply = await request(httpRequest, target, { ...transport, keys });
    const { status, headers, body } = reply;
    if (status < 300 && keys && identity?.isAmbient) privateServers.add(server);
    if (status < 300 || status === 416) return reply;
    if (redirects < limits.remoteRedirects && target.applyRedirect(reply, keys !== undefined)) {
      body.resume();
      continue;
    }
    if (isMissingStatus(status) && httpRequest.allowsMissing === true) return reply;
    const retryAfterMs = 1000 * (Number(headers['retry-after']) || 0);
    const cause = new ResponseError(status, await readErrorCode(body), retryAfterMs);
    if (isTransient(cause)) throw cause;
    if (isMissingStatus(status)) return { cause, remedy: 'check the address' };
    if (isExpired(cause)) return { cause, remedy: 'the credentials have expired: renew them' };
    if (!isTrial || (keys = await findKeys()) === undefined)
      return { cause, remedy: target.suggestRemedy(keys !== undefined) };
    isTrial = false;
  }
}

export function openConnection(
  address: string,
  signal: AbortSignal,
  times: RetryTimes = limits,
  agents = createAgents(),
): Connection {
  const name = redactAddress(address);
  const transport = { agents, signal, silenceMs: times.remoteSilenceMs };
  let resolved: Promise<RemoteTarget> | undefined;
  const getTarget = () => (resolved ??= resolveTarget(address));

  /** Sends a request, with new credentials if they have expired. Throws on an error status. */
  async function sendWithRenewal(httpRequest: HttpRequest): Promise<HttpReply> {
    for (let attempts = 1; ; attempts++) {
      const target = await getTarget();
      const outcome = await sendWithRedirects(httpRequest, target, transport);
      if ('body' in outcome) return outcome;
      const { cause, remedy } = outcome;
      if (!target.expire || !isExpired(cause) || attempts === limits.remoteAttemptsMin) {
        const message = `${name}: ${cause.message}\n${remedy}`;
        throw new SystemError(chooseErrorCode(httpRequest), message, { cause });
      }
      target.expire();
      resolved = undefined;
    }
  }

  return {
    name,
    async send(nextRequest, use) {
      const retry = createRetryPolicy(times);
      for (;;) {
        const attempt = nextRequest();
        try {
          return await use(await sendWithRenewal(attempt), retry);
        } catch (thrown) {
          const error = toRetryableError(thrown, signal);
          const pauseMs = retry.nextDelay({
            nowMs: performance.now(),
            jitter: randomInt(1000) / 1000,
            retryAfterMs: error instanceof ResponseError ? error.retryAfterMs : undefined,
            withinMs: limitRetries(error, await getTarget()),
          });
          if (pauseMs === undefined) throw createNetworkError(name, attempt, error);
          await sleep(pauseMs, undefined, { signal }).catch((stopped) => {
            throw toRetryableError(stopped, signal);
          });
        }
      }
    },
    openSibling: (sibling) => openConnection(sibling, signal, times, agents),
    close() {
      for (const agent of Object.values(agents)) agent.destroy();
    },
  };
}
