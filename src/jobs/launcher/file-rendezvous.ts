// Ranks on one machine find each other through a file, to which rank 0 writes its port and a secret. The file's name is
// derived from the launch, and other users cannot read it.
import { createHash } from 'node:crypto';
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { createLockHolder, isLockHeld, startHeartbeat } from '../../base/files/lock.ts';
import type { LockHolder } from '../../base/files/lock.ts';
import { makeTempName } from '../../base/files/temp-name.ts';
import { ensurePrivateFolder } from '../../base/private-folder.ts';
import type { RendezvousResult, Rendezvous } from './rendezvous.ts';
import { generateSecret } from './secret.ts';

export type FileRendezvousOptions = {
  /** An id that all ranks of the launch share, and no other current launch on this machine has. */
  readonly launch: string;
  readonly timeoutMs: number;
  /** Folder for the file. Default: the choice of `ensurePrivateFolder`. */
  readonly directory?: string | undefined;
};

type Announcement = LockHolder & { readonly port: number; readonly secret: string };

const host = '127.0.0.1';
const pollMs = 25;

/** Reads the file that rank 0 wrote. Undefined if it is unreadable, or if rank 0 is not running. */
async function readAnnouncement(file: string): Promise<Announcement | undefined> {
  if (!(await isLockHeld(file))) return undefined;
  return attempt(() => JSON.parse(readFileSync(file, 'utf8')) as Announcement);
}

export function createFileRendezvous({
  launch,
  timeoutMs,
  directory,
}: FileRendezvousOptions): Rendezvous {
  const name = createHash('sha256').update(launch).digest('hex').slice(0, 32);
  const file = join(ensurePrivateFolder(directory), name);
  const secret = generateSecret();
  let stopHeartbeat: (() => void) | undefined;
  let closed = false;
  return {
    begin: () => Promise.resolve({ rankZero: { host, port: 0 }, secret, runId: launch }),
    announce(port) {
      const announcement: Announcement = {
        ...createLockHolder(),
        port,
        secret: Buffer.from(secret).toString('hex'),
      };
      const temp = makeTempName(file);
      writeFileSync(temp, JSON.stringify(announcement), { mode: 0o600 });
      renameSync(temp, file);
      stopHeartbeat ??= startHeartbeat(file);
      return Promise.resolve();
    },
    async find(): Promise<RendezvousResult> {
      const deadlineMs = performance.now() + timeoutMs;
      while (!closed && performance.now() < deadlineMs) {
        const announcement = await readAnnouncement(file);
        if (announcement !== undefined) {
          const sharedSecret = new Uint8Array(Buffer.from(announcement.secret, 'hex'));
          return {
            rankZero: { host, port: announcement.port },
            secret: sharedSecret,
            runId: launch,
          };
        }
        await new Promise((resolve) => setTimeout(resolve, pollMs));
      }
      const what = `rank 0 of ${launch} did not join within ${timeoutMs / 1000} s`;
      const next = msg`check its output, or increase --join-timeout`;
      throw new SystemError('ERR_PEER_LOST', msg`${what}\n${next}`);
    },
    close() {
      closed = true;
      if (stopHeartbeat === undefined) return;
      stopHeartbeat();
      stopHeartbeat = undefined;
      rmSync(file, { force: true });
    },
  };
}
