// Ranks on one machine find each other through a file, to which rank 0 writes its port and a secret. The file's name is
// derived from the launch, and other users cannot read it.
import { createHash } from 'node:crypto';
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { privateFolder } from '../../base/private-folder.ts';
import { isRunning } from '../../base/running.ts';
import type { Found, Meeting } from './meeting.ts';
import { freshSecret } from './secret.ts';

export type HereOptions = {
  /** An id that all ranks of the launch share, and no other current launch on this machine has. */
  readonly launch: string;
  readonly timeoutMs: number;
  /** Folder for the file. Default: the choice of `privateFolder`. */
  readonly directory?: string | undefined;
};

type Note = { readonly pid: number; readonly port: number; readonly secret: string };

const host = '127.0.0.1';
const everyMs = 25;

/** Reads the file that rank 0 wrote. Undefined if it is unreadable, or if rank 0 is not running. */
function readNote(file: string): Note | undefined {
  try {
    const note = JSON.parse(readFileSync(file, 'utf8')) as Note;
    return isRunning(note.pid) ? note : undefined;
  } catch {
    return undefined;
  }
}

export function meetHere({ launch, timeoutMs, directory }: HereOptions): Meeting {
  const name = createHash('sha256').update(launch).digest('hex').slice(0, 32);
  const file = join(privateFolder(directory), name);
  const secret = freshSecret();
  let written = false;
  let over = false;
  return {
    begin: () => Promise.resolve({ rankZero: { host, port: 0 }, secret, runId: launch }),
    announce(port) {
      const note: Note = {
        pid: process.pid,
        port,
        secret: Buffer.from(secret).toString('hex'),
      };
      const fresh = `${file}.${process.pid}`;
      writeFileSync(fresh, JSON.stringify(note), { mode: 0o600 });
      renameSync(fresh, file);
      written = true;
      return Promise.resolve();
    },
    async find(): Promise<Found> {
      const deadlineMs = performance.now() + timeoutMs;
      while (!over && performance.now() < deadlineMs) {
        const note = readNote(file);
        if (note !== undefined) {
          const known = new Uint8Array(Buffer.from(note.secret, 'hex'));
          return { rankZero: { host, port: note.port }, secret: known, runId: launch };
        }
        await new Promise((resolve) => setTimeout(resolve, everyMs));
      }
      const what = `rank 0 of ${launch} did not come in ${timeoutMs / 1000} s`;
      const next = 'see its output; --join-timeout waits longer';
      throw new SystemError('ERR_PEER_LOST', `${what}\n${next}`);
    },
    close() {
      over = true;
      if (written) rmSync(file, { force: true });
      written = false;
    },
  };
}
