// The dashboard of a live run: the page, and the lines of the run as server-sent events.
//
//   run ── line ──▶ backlog ── all so far ──▶ a new client
//              └──▶ pending, per client ── every pageUpdateMs, if the client keeps up ──▶ client
import type { ServerResponse } from 'node:http';
import { once } from 'node:events';
import { limits } from '../../../base/limits.ts';
import type { LogLine } from '../log-line.ts';
import { formatPrometheusMetrics, metricsContentType } from '../metrics.ts';
import { Run } from '../reading/run.ts';
import type { LineListener } from '../run-lines.ts';
import { Backlog, PendingLines } from './backlog.ts';
import { runsPage } from './html.ts';
import { startLoopbackServer, type Routes } from './loopback.ts';
import { loadToken } from './token.ts';

type Client = { readonly response: ServerResponse; readonly pending: PendingLines };

const message = (texts: readonly string[]) => `data: [${texts.join(',')}]\n\n`;

function flush({ response, pending }: Client): void {
  // A slow client gets its lines later, or is disconnected: it never delays the run.
  if (response.writableNeedDrain) return;
  const texts = pending.take();
  if (texts.length > 0) response.write(message(texts));
}

export type Dashboard = LineListener & { readonly address: string };

type DashboardOptions = {
  /** 0 picks a free port. */
  readonly port: number;
  readonly name: string;
  /** File with the token for the URL. Without it, a new token is generated. */
  readonly tokenFile?: string | undefined;
};

/** @throws ERR_CONFIG when the port cannot be opened, or the token file cannot be used */
export async function startDashboard(options: DashboardOptions): Promise<Dashboard> {
  const { port, name, tokenFile } = options;
  const token = tokenFile === undefined ? undefined : loadToken(tokenFile);
  const clients = new Set<Client>();
  const backlog = new Backlog();
  const page = runsPage({ live: true, runs: [{ name, lines: [] }] });
  const run = new Run();
  const sendPage = (response: ServerResponse) => {
    response.setHeader('content-type', 'text/html; charset=utf-8').end(page);
  };
  const sendMetrics = (response: ServerResponse) => {
    response.setHeader('content-type', metricsContentType).end(formatPrometheusMetrics(run));
  };
  const sendEvents = (response: ServerResponse) => {
    const client = { response, pending: new PendingLines() };
    clients.add(client);
    response.on('close', () => clients.delete(client));
    response.writeHead(200, { 'content-type': 'text/event-stream' });
    response.write(`retry: ${limits.pageRetryMs}\n${message(backlog.texts())}`);
  };
  const routes: Routes = new Map([
    ['', sendPage],
    ['metrics', sendMetrics],
    ['events', sendEvents],
  ]);
  const server = await startLoopbackServer(port, routes, token);
  const flushTimer = setInterval(() => clients.forEach(flush), limits.pageUpdateMs);
  return {
    address: server.address,
    line(line: LogLine) {
      const text = JSON.stringify(line);
      backlog.add(line, text);
      run.add(line);
      for (const client of clients) {
        client.pending.add(line, text);
        // The client then reconnects, and gets the backlog.
        if (client.pending.isFull) client.response.destroy();
      }
    },
    async end() {
      clearInterval(flushTimer);
      const closed = [...clients].map(({ response, pending }) => {
        response.end(message(pending.take()));
        return once(response, 'close');
      });
      // Clients that have not read everything after `pageCloseMs` are disconnected.
      const late = setTimeout(server.close, limits.pageCloseMs);
      await Promise.all(closed);
      clearTimeout(late);
      server.close();
    },
  };
}
