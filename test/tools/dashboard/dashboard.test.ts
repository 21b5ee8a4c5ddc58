// The dashboard server: request validation, late and slow clients, and shutdown.
import { once } from 'node:events';
import { get, request, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import type { LogLine } from '../../../src/tools/dashboard/log-line.ts';
import { Backlog, PendingLines } from '../../../src/tools/dashboard/serve/backlog.ts';
import { startDashboard, type Dashboard } from '../../../src/tools/dashboard/serve/dashboard.ts';
import { startLoopbackServer, readRequest } from '../../../src/tools/dashboard/serve/loopback.ts';
import { createEndLine, createLogLines } from '../../helpers/watched.ts';

const lines = createLogLines({ clockMs: [50, 80], staleness: 1, clocks: 50 });
const last = createEndLine(lines);

async function withDashboard(body: (dashboard: Dashboard) => Promise<void>): Promise<void> {
  const dashboard = await startDashboard({ port: 0, name: 'mlr' });
  try {
    await body(dashboard);
  } finally {
    await dashboard.end?.();
  }
}

const sendRequest = async (url: string, method = 'GET'): Promise<IncomingMessage> => {
  const [response] = (await once(request(url, { method }).end(), 'response')) as [IncomingMessage];
  return response.resume();
};

/** A client of the events: those received so far, and its end. */
function listen(address: string) {
  const got: LogLine[] = [];
  let news = (): void => undefined;
  let over = false;
  get(`${address}/events`, (response) => {
    let rest = '';
    response.setEncoding('utf8');
    response.on('data', (text: string) => {
      const messages = (rest + text).split('\n\n');
      rest = messages.pop() ?? '';
      for (const one of messages) {
        got.push(...(JSON.parse(one.replace(/^(retry: \d+\n)?data: /, '')) as LogLine[]));
      }
      news();
    });
    response.on('end', () => {
      over = true;
      news();
    });
  });
  const until = async (isSo: () => boolean) => {
    while (!isSo()) await new Promise<void>((resolve) => (news = resolve));
  };
  return { got, until, ended: () => until(() => over) };
}

test('a request requires the token, a local Host header and GET', () => {
  const token = 'aBcD';
  const parseRequest = (url: string, host = '127.0.0.1:80', method = 'GET') => {
    const found = readRequest({ method, url, host }, token);
    return typeof found === 'string' ? found : found.status;
  };
  assert.is(parseRequest('/aBcD'), '');
  assert.is(parseRequest('/aBcD/events?x=1', 'localhost:9000'), 'events');
  assert.is(parseRequest('/aBcD/events', '[::1]:9000'), 'events');
  for (const url of ['/', '/events', '/abcd', '/aBcD1/events', '//aBcD', '']) {
    assert.is(parseRequest(url), 404, url);
  }
  for (const host of ['evil.example', 'localhost.evil.example', '127.0.0.1.evil.example', '']) {
    assert.is(parseRequest('/aBcD', host), 403, host);
  }
  assert.is(parseRequest('/aBcD', '127.0.0.1:80', 'POST'), 405);
});

test('the page is served only at its token URL, with a no-referrer policy', () =>
  withDashboard(async ({ address }) => {
    const page = await sendRequest(address);
    assert.is(page.statusCode, 200);
    assert.is(page.headers['referrer-policy'], 'no-referrer');
    const { origin } = new URL(address);
    assert.is((await sendRequest(`${origin}/`)).statusCode, 404);
    assert.is((await sendRequest(`${origin}/events`)).statusCode, 404);
    assert.is((await sendRequest(`${address}/nothing`)).statusCode, 404);
    assert.is((await sendRequest(address, 'POST')).statusCode, 405);
  }));

test('unusual paths return 404 without crashing the server', () =>
  withDashboard(async ({ address }) => {
    for (const path of ['__proto__', 'constructor', 'toString', 'hasOwnProperty', '%00', 'a/b']) {
      assert.is((await sendRequest(`${address}/${path}`)).statusCode, 404, path);
    }
    assert.is((await sendRequest(address)).statusCode, 200);
  }));

test('a failing handler affects only its own request', async () => {
  const site = await startLoopbackServer(
    0,
    new Map<string, (response: ServerResponse) => void | Promise<void>>([
      ['', (response) => void response.end('here')],
      ['throws', () => assert.unreachable()],
      ['rejects', () => Promise.reject(new Error('no'))],
      [
        'breaks',
        async (response) => {
          response.writeHead(200).write('half');
          return Promise.reject(new Error('no'));
        },
      ],
    ]),
  );
  try {
    assert.is((await sendRequest(`${site.address}/throws`)).statusCode, 500);
    assert.is((await sendRequest(`${site.address}/rejects`)).statusCode, 500);
    const text = await fetch(`${site.address}/breaks`)
      .then((response) => response.text())
      .catch(() => 'cut');
    assert.is(text, 'cut');
    assert.is((await sendRequest(site.address)).statusCode, 200);
  } finally {
    site.close();
  }
});

/** Sends `text` as it is. @returns all that came back until the connection was closed */
async function sent(address: string, text: string): Promise<string> {
  const { hostname, port } = new URL(address);
  const socket = connect(Number(port), hostname);
  let answer = '';
  socket.on('error', () => undefined);
  socket.on('data', (piece) => (answer += piece.toString('latin1')));
  // A server that closes with unread data resets the connection, which `once` would take for a failure.
  const closed = new Promise((resolve) => socket.on('close', resolve));
  socket.write(text);
  await closed;
  return answer;
}

/** Asks for more than a system keeps for who does not read, until the server gives up. */
async function unread(): Promise<void> {
  let given = (): void => undefined;
  const closed = new Promise<void>((resolve) => (given = resolve));
  const send = (response: ServerResponse) => {
    response.on('close', given).end(Buffer.alloc(40_000_000));
  };
  const site = await startLoopbackServer(0, new Map([['', send]]));
  const { hostname, port, pathname } = new URL(site.address);
  const deaf = connect(Number(port), hostname).pause();
  deaf.on('error', () => undefined);
  deaf.write(`GET ${pathname} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
  await closed;
  deaf.destroy();
  site.close();
}

test('stalled connections time out, even many at once', () =>
  withDashboard(async ({ address }) => {
    const { pathname } = new URL(address);
    const head = (method: string, more = '') =>
      `${method} ${pathname} HTTP/1.1\r\nHost: localhost\r\n${more}`;
    const websocket = 'Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n\x81\xff';
    const closing = 'Connection: close\r\n\r\n';
    const ended = [
      sent(address, `GET / HTTP/1.1\r\nHost: localhost\r\nX: ${'x'.repeat(100_000)}\r\n\r\n`),
      sent(address, 'no request\r\n\r\n'),
      ...['BREW', 'CONNECT', 'PATCH'].map((method) => sent(address, head(method, closing))),
      sent(address, head('GET', websocket)),
    ];
    await Promise.all(ended);
    const began = performance.now();
    const half = Array.from({ length: limits.pageConnectionsMax }, (_, i) => {
      if (i === 0) return '';
      return i % 2 === 0 ? head('GET') : head('POST', 'Content-Length: 100\r\n\r\nslow');
    });
    await Promise.all([unread(), ...half.map((text) => sent(address, text))]);
    const tookMs = performance.now() - began;
    // Node by itself looks for them every 30 s.
    assert.ok(tookMs < 4 * limits.pageRequestMs, `closed after ${tookMs} ms`);
    assert.is((await sendRequest(address)).statusCode, 200);
  }));

test('events: a late client gets the past events, then the new ones, then the end', () =>
  withDashboard(async (dashboard) => {
    const half = lines.length >> 1;
    for (const line of lines.slice(0, half)) dashboard.line(line);
    const client = listen(dashboard.address);
    await client.until(() => client.got.length > 0);
    assert.equal(client.got, lines.slice(0, half));
    for (const line of [...lines.slice(half), last]) dashboard.line(line);
    await dashboard.end?.();
    await client.ended();
    assert.equal(client.got.at(-1), last);
    const passes = (all: readonly LogLine[]) => all.filter(({ kind }) => kind === 'progress');
    assert.equal(passes(client.got), passes(lines), 'no point of the curve is lost');
  }));

test('events: a client that does not read is disconnected, and delays no other', () =>
  withDashboard(async (dashboard) => {
    const { hostname, port, pathname } = new URL(dashboard.address);
    const deaf = connect(Number(port), hostname);
    deaf.on('error', () => undefined);
    deaf.write(`GET ${pathname}/events HTTP/1.1\r\nHost: localhost\r\n\r\n`);
    const client = listen(dashboard.address);
    dashboard.line(lines[0]!);
    await client.until(() => client.got.length > 0);
    const text = 'x'.repeat(100_000);
    const said = Math.ceil((2 * limits.pagePendingBytes) / text.length);
    const gone = once(deaf, 'close');
    for (let at = 1; at <= said; at++) {
      dashboard.line({ at, rank: 0, kind: 'log', thread: 0, line: text });
      if (at % 20 === 0) await client.until(() => client.got.at(-1)?.at === at);
    }
    await client.until(() => client.got.length === said + 1);
    deaf.resume();
    await gone;
  }));

test('a port in use fails with ERR_CONFIG and an explanation', () =>
  withDashboard(async ({ address }) => {
    const port = Number(new URL(address).port);
    try {
      await startDashboard({ port, name: 'mlr' });
      assert.unreachable();
    } catch (error) {
      const { code, message } = error as { code: string; message: string };
      assert.is(code, 'ERR_CONFIG');
      assert.match(message, `cannot listen on port ${port}: it is in use by another program`);
    }
  }));

test('the backlog has a limit, and keeps the first line, all hosts, and the latest', () => {
  const backlog = new Backlog();
  const status = lines.filter(({ kind }) => kind === 'status');
  const count = Math.ceil((5 * limits.pageBacklogBytes) / JSON.stringify(status[0]).length);
  backlog.add(lines[0]!, JSON.stringify(lines[0]));
  for (let i = 0; i < count; i++) {
    const line = { ...status[i % 2]!, at: i };
    backlog.add(line, JSON.stringify(line));
  }
  const kept = backlog.texts().map((text) => JSON.parse(text) as LogLine);
  assert.ok(JSON.stringify(kept).length <= limits.pageBacklogBytes + 10_000);
  assert.ok(kept.length > count / 20);
  assert.equal(kept[0], lines[0]);
  assert.equal(
    kept.slice(-2).map(({ at }) => at),
    [count - 2, count - 1],
  );
});

test('the queue of a slow client keeps only the latest status of each host', () => {
  const pending = new PendingLines();
  for (const line of lines) pending.add(line, JSON.stringify(line));
  const waiting = pending.take().map((text) => JSON.parse(text) as LogLine);
  const status = waiting.filter(({ kind }) => kind === 'status');
  assert.equal(status, lines.filter(({ kind }) => kind === 'status').slice(-2));
  assert.is(waiting.length, lines.filter(({ kind }) => kind !== 'status').length + 2);
  assert.equal(pending.take(), []);
});

test.run();
