// HTTP requests to the server of one address, with retries. After a transient failure the caller can resume.
import { randomInt } from 'node:crypto';
import { createReadStream, readFileSync } from 'node:fs';
import http, { type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import https from 'node:https';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { aborted } from '../parse/stream.ts';
import { accountOf } from './credentials.ts';
import { createPatience, type Patience, type Times } from './patience.ts';
import { targetOf, type Target } from './target.ts';

export type Reply = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: IncomingMessage;
};

export type Ask = {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  readonly headers?: Readonly<Record<string, string>>;
  /** Return a 404 or 410 response to the caller instead of throwing. */
  readonly mayLack?: boolean;
  /** File to upload. */
  readonly content?: { readonly place: string; readonly bytes: number };
};

export type Connection = {
  /** The address as shown in messages. */
  readonly name: string;
  /**
   * Retries a request until `use` succeeds on the response. `ask` is called for each attempt, so it can resume with
   * another range. `use` reports received bytes to `patience`.
   * @throws ERR_DATA if the server refuses or retries run out; ERR_CONFIG instead for PUT and DELETE
   */
  send<T>(ask: () => Ask, use: (reply: Reply, patience: Patience) => Promise<T>): Promise<T>;
  close(): void;
};

/** A transient failure, worth a retry. */
class PassingError extends Error {
  readonly askedMs: number | undefined;

  constructor(message: string, askedMs?: number) {
    super(message);
    this.askedMs = askedMs;
  }
}

const passing = new Set([408, 425, 429, 500, 502, 503, 504]);
/** DNS, port and certificate errors: a retry does not help. */
const lasting =
  /^(ENOTFOUND|ECONNREFUSED|ERR_INVALID|ERR_TLS|CERT_|UNABLE_|SELF_SIGNED|DEPTH_ZERO)/;

const codeOf = ({ method }: Ask) => (method === 'GET' ? 'ERR_DATA' : 'ERR_CONFIG');

const textAt = (path: string) => attempt(() => readFileSync(path, 'utf8')) ?? '';

/** Extracts only the error code from an S3 error body; the rest may contain secrets. */
async function reasonIn(body: IncomingMessage): Promise<string> {
  let text = '';
  for await (const piece of body as AsyncIterable<Buffer>) {
    text += piece.toString('latin1');
    if (text.length > limits.remoteRefusalBytes) break;
  }
  const code = /<Code>(\w{1,100})<\/Code>/.exec(text)?.[1];
  return code === undefined ? '' : ` ${code}`;
}

/** Returns an error that may be retried. @throws ERR_ABORTED if aborted; rethrows a `SystemError`, which is final */
function passedOver(thrown: unknown, signal: AbortSignal): Error {
  if (signal.aborted) throw aborted();
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  if (error instanceof SystemError) throw error;
  return error;
}

type Link = {
  readonly agents: { readonly 'http:': http.Agent; readonly 'https:': https.Agent };
  readonly signal: AbortSignal;
  readonly silenceMs: number;
};

/** Sends one request, and resolves when the response headers arrive. */
async function request(
  { method, headers = {}, content }: Ask,
  target: Target,
  { agents, signal, silenceMs }: Link,
): Promise<Reply> {
  const length = content === undefined ? {} : { 'content-length': String(content.bytes) };
  const signed = await target.sign(method, { 'user-agent': 'perpetuum', ...length, ...headers });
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
    sent.on('timeout', () => sent.destroy(new Error(`nothing came for ${seconds} s`)));
    sent.on('error', reject);
    if (content === undefined) sent.end();
    else pipeline(createReadStream(content.place), sent).catch(reject);
  });
}

function openAgents(): Link['agents'] {
  // Node applies HTTPS_PROXY and similar variables only to its global agent, so pass them on.
  const proxyEnv = process.env['NODE_USE_ENV_PROXY'] === '1' ? process.env : undefined;
  const settings = { keepAlive: true, maxSockets: limits.remoteConnections, proxyEnv };
  return { 'http:': new http.Agent(settings), 'https:': new https.Agent(settings) };
}

export function openConnection(
  address: string,
  signal: AbortSignal,
  times: Times = limits,
): Connection {
  const target = targetOf(address, () => accountOf(process.env, textAt));
  const { name } = target;
  let hasAnswered = false;
  const agents = openAgents();

  /** Sends a request and follows redirects. Throws on an error status. */
  async function answered(ask: Ask): Promise<Reply> {
    for (let redirects = 0; ; redirects++) {
      const reply = await request(ask, target, {
        agents,
        signal,
        silenceMs: times.remoteSilenceMs,
      });
      hasAnswered = true;
      const { status, headers, body } = reply;
      if (status < 300 || status === 416) return reply;
      if (redirects < limits.remoteRedirects && target.corrected(reply)) {
        body.resume();
        continue;
      }
      const isAbsent = status === 404 || status === 410;
      if (isAbsent && ask.mayLack === true) return reply;
      const what = `the server answers ${status}${await reasonIn(body)}`;
      if (passing.has(status)) {
        throw new PassingError(what, 1000 * (Number(headers['retry-after']) || 0));
      }
      const remedy = isAbsent ? 'check the address' : target.remedy;
      throw new SystemError(codeOf(ask), `${name}: ${what}\n${remedy}`);
    }
  }

  return {
    name,
    async send(ask, use) {
      const patience = createPatience(times);
      for (;;) {
        const asked = ask();
        try {
          return await use(await answered(asked), patience);
        } catch (thrown) {
          const error = passedOver(thrown, signal);
          const { code = '' } = error as NodeJS.ErrnoException;
          const askedMs = error instanceof PassingError ? error.askedMs : undefined;
          const draw = randomInt(1000) / 1000;
          const isFinal = !hasAnswered && lasting.test(code);
          const pauseMs = isFinal
            ? undefined
            : patience.failed({ nowMs: performance.now(), draw, askedMs });
          if (pauseMs === undefined) {
            const done = asked.method === 'GET' ? 'read' : 'written';
            const why = `${name}: cannot be ${done}: ${error.message}`;
            throw new SystemError(codeOf(asked), `${why}\ncheck the address and the network`);
          }
          await sleep(pauseMs, undefined, { signal }).catch((stopped) => {
            throw passedOver(stopped, signal);
          });
        }
      }
    },
    close() {
      for (const agent of Object.values(agents)) agent.destroy();
    },
  };
}
