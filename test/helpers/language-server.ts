// Asks TypeScript's language server what an editor shows when the pointer rests on a word.
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packageFolder } from './command.ts';

type Message = {
  readonly id?: number | string;
  readonly method?: string;
  readonly result?: unknown;
};

function startServer(folder: string) {
  const compiler = join(packageFolder, 'node_modules/typescript/bin/tsc');
  const server = spawn(process.execPath, [compiler, '--lsp', '--stdio'], { cwd: folder });
  const send = (message: object) => {
    const body = JSON.stringify({ jsonrpc: '2.0', ...message });
    server.stdin.write(`Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`);
  };
  const waiting = new Map<Message['id'], (result: unknown) => void>();
  let unread = Buffer.alloc(0);
  server.stdout.on('data', (chunk: Buffer) => {
    unread = Buffer.concat([unread, chunk]);
    for (;;) {
      const [header, length] = /^Content-Length: (\d+)\r\n\r\n/.exec(unread.toString()) ?? [];
      const end = (header?.length ?? Infinity) + Number(length);
      if (!(end <= unread.length)) return;
      const { id, method, result } = JSON.parse(
        unread.subarray(header!.length, end).toString(),
      ) as Message;
      unread = unread.subarray(end);
      if (method === undefined) waiting.get(id)?.(result);
      else if (id !== undefined) send({ id, result: null });
    }
  });
  const request = (method: string, params?: object) =>
    new Promise((resolve) => {
      waiting.set(waiting.size + 1, resolve);
      send({ id: waiting.size, method, params });
    });
  return { send, request, stop: () => server.stdin.end() };
}

/** The hover text at each `§` of a program, which is written to `folder`. */
export async function readHovers(folder: string, marked: string): Promise<string[]> {
  const text = marked.replaceAll('§', '');
  const file = join(folder, 'program.mts');
  const compilerOptions = { strict: true, module: 'nodenext', allowImportingTsExtensions: true };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  writeFileSync(file, text);
  const { send, request, stop } = startServer(folder);
  try {
    const rootUri = pathToFileURL(folder).href;
    await request('initialize', { processId: process.pid, rootUri, capabilities: {} });
    send({ method: 'initialized', params: {} });
    const uri = pathToFileURL(file).href;
    const textDocument = { uri, languageId: 'typescript', version: 1, text };
    send({ method: 'textDocument/didOpen', params: { textDocument } });
    const hovers: string[] = [];
    for (const [line, code] of marked.split('\n').entries()) {
      if (!code.includes('§')) continue;
      const position = { line, character: code.indexOf('§') };
      const hover = await request('textDocument/hover', { textDocument: { uri }, position });
      hovers.push((hover as { contents: { value: string } }).contents.value);
    }
    return hovers;
  } finally {
    stop();
  }
}
