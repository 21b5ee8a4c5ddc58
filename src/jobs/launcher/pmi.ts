// A client for PMI-1, the protocol by which the processes of one launcher find each other. MPICH's and Intel's mpiexec
// support it, and so does srun --mpi=pmi2. It sends lines of `key=value` over an inherited socket, which only processes
// started by that launcher have.
//
//   cmd=init                ▶ ◀  cmd=response_to_init rc=0
//   cmd=get_my_kvsname      ▶ ◀  cmd=my_kvsname kvsname=…          the launch
//   cmd=put key=… value=…   ▶ ◀  cmd=put_result rc=0
//   cmd=barrier_in          ▶ ◀  cmd=barrier_out                   when all have asked
//   cmd=get key=…           ▶ ◀  cmd=get_result rc=0 value=…
//   cmd=finalize            ▶ ◀  cmd=finalize_ack                  the launcher then closes the socket
import { Socket } from 'node:net';
import { SystemError } from '../../base/errors.ts';

export type PmiResponse = ReadonlyMap<string, string>;

/** `cmd=get_result rc=0 value=a b`: a value is the rest of its line. */
export function parseResponse(line: string): PmiResponse {
  const response = new Map<string, string>();
  const [, words = '', value] = /^(.*?)(?: ?\bvalue=(.*))?$/.exec(line) ?? [];
  for (const word of words.split(' ')) {
    const at = word.indexOf('=');
    if (at > 0) response.set(word.slice(0, at), word.slice(at + 1));
  }
  if (value !== undefined) response.set('value', value);
  return response;
}

function pmiError(what: string): SystemError {
  const next = 'a launcher supports only one rendezvous: start a new one for the next run';
  return new SystemError(
    'ERR_PEER_LOST',
    `rendezvous through the launcher failed: ${what}\n${next}`,
  );
}

/** The socket that this process has inherited. */
export function openPmi(descriptor: number): Pmi {
  return new Pmi(new Socket({ fd: descriptor, readable: true, writable: true }));
}

export class Pmi {
  readonly #socket: Socket;
  readonly #waiting: { resolve(line: string): void; reject(error: Error): void }[] = [];
  #text = '';
  #failure: Error | undefined;
  #store = '';

  constructor(socket: Socket) {
    this.#socket = socket;
    this.#socket.on('data', (bytes: Buffer) => this.#onData(bytes.toString('latin1')));
    this.#socket.on('error', (error) => this.#end(error.message));
    this.#socket.on('close', () => this.#end('the connection to it is closed'));
  }

  /** Opens the connection. Returns the name of the launch. @throws ERR_PEER_LOST */
  async begin(): Promise<string> {
    await this.#request('init pmi_version=1 pmi_subversion=1', 'response_to_init');
    const response = await this.#request('get_my_kvsname', 'my_kvsname');
    this.#store = response.get('kvsname') ?? '';
    return this.#store;
  }

  async put(key: string, value: string): Promise<void> {
    await this.#request(`put kvsname=${this.#store} key=${key} value=${value}`, 'put_result');
  }

  async get(key: string): Promise<string> {
    const response = await this.#request(`get kvsname=${this.#store} key=${key}`, 'get_result');
    return response.get('value') ?? '';
  }

  /** Resolves when all processes of the launch have called `barrier`; then each can get the values that others put. */
  async barrier(): Promise<void> {
    await this.#request('barrier_in', 'barrier_out');
  }

  /** Finalises and closes the connection. A launcher treats a process that skips this as crashed. */
  async end(): Promise<void> {
    // If an earlier request is still unanswered, this one would get no answer either.
    const listens = this.#failure === undefined && this.#waiting.length === 0;
    if (listens) await this.#request('finalize', 'finalize_ack').catch(() => undefined);
    this.#socket.destroy();
  }

  async #request(command: string, expected: string): Promise<PmiResponse> {
    if (this.#failure !== undefined) throw this.#failure;
    const line = await new Promise<string>((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      this.#socket.write(`cmd=${command}\n`);
    });
    const response = parseResponse(line);
    if (response.get('cmd') === expected && (response.get('rc') ?? '0') === '0') return response;
    throw pmiError(`it answers ${line.slice(0, 100)} to ${command.split(' ')[0]}`);
  }

  #onData(text: string): void {
    const lines = (this.#text + text).split('\n');
    this.#text = lines.pop() ?? '';
    for (const line of lines) this.#waiting.shift()?.resolve(line);
  }

  #end(reason: string): void {
    this.#failure ??= pmiError(reason);
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
  }
}
