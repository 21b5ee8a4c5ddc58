// Requests to the server of one address. After a passing failure, the caller goes on where the answer broke off.
import { randomInt } from 'node:crypto';
import { createReadStream, readFileSync } from 'node:fs';
import http, { type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import https from 'node:https';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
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
  /** The answer that there is no such file is one to use. */
  readonly mayLack?: boolean;
  /** File that is sent. */
  readonly content?: { readonly place: string; readonly bytes: number };
};

export type Connection = {
  /** The address in messages. */
  readonly name: string;
  /**
   * Sends requests until `use` has what it needs of an answer. It may ask for another part each time, and reports
   * what has arrived. @throws ERR_DATA for a refusal, or when nothing comes any more; ERR_CONFIG if a file was sent
   */
  send<T>(ask: () => Ask, use: (reply: Reply, patience: Patience) => Promise<T>): Promise<T>;
  close(): void;
};

/** An answer that another request may improve on. */
class PassingError extends Error {
  readonly askedMs: number | undefined;

  constructor(message: string, askedMs?: number) {
    super(message);
    this.askedMs = askedMs;
  }
}

const passing = new Set([408, 425, 429, 500, 502, 503, 504]);
/** Errors of a name, a port or a certificate: they do not pass while somebody waits. */
const lasting =
  /^(ENOTFOUND|ECONNREFUSED|ERR_INVALID|ERR_TLS|CERT_|UNABLE_|SELF_SIGNED|DEPTH_ZERO)/;

const codeOf = ({ method }: Ask) => (method === 'GET' ? 'ERR_DATA' : 'ERR_CONFIG');

const textAt = (path: string) => attempt(() => readFileSync(path, 'utf8')) ?? '';

/** Name that S3 gives to the reason of a refusal. Other parts of its text may have secrets. */
async function reasonIn(body: IncomingMessage): Promise<string> {
  let text = '';
  for await (const piece of body as AsyncIterable<Buffer>) {
    text += piece.toString('latin1');
    if (text.length > limits.remoteRefusalBytes) break;
  }
  const code = /<Code>(\w{1,100})<\/Code>/.exec(text)?.[1];
  return code === undefined ? '' : ` ${code}`;
}

/** @throws ERR_ABORTED, or what the request met with, if it is final */
function passedOver(thrown: unknown, signal: AbortSignal): Error {
  if (signal.aborted) throw new SystemError('ERR_ABORTED', 'loading was aborted by its signal');
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  if (error instanceof SystemError) throw error;
  return error;
}

type Link = {
  readonly agents: { readonly 'http:': http.Agent; readonly 'https:': https.Agent };
  readonly signal: AbortSignal;
  readonly silenceMs: number;
};

/** Sends one request, and returns the beginning of its answer. */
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
      // Not signed: gateways before a bucket write it anew.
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
  // Node asks its own agent alone to take HTTPS_PROXY and the like.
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

  /** An answer that is neither a redirect nor a refusal. */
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
