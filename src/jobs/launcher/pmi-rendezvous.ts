// Ranks find each other through their launcher's PMI, on any number of machines. The launcher's connections are not
// encrypted, so the secret is encrypted for each rank.
//
//   everyone   put key-R: a public key of its own        barrier
//   rank 0     put for-R: where it listens and the secret, sealed for rank R
//                                                        barrier
//   rank R     get for-R
import { createCipheriv, createDecipheriv, createHmac, diffieHellman } from 'node:crypto';
import { createPublicKey, generateKeyPairSync, randomBytes, type KeyObject } from 'node:crypto';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { RendezvousResult, Rendezvous } from './rendezvous.ts';
import type { Pmi } from './pmi.ts';
import { generateSecret } from './secret.ts';

export type PmiOptions = {
  readonly pmi: Pmi;
  readonly rank: number;
  readonly size: number;
  /** The name by which the others reach this host. */
  readonly host: string;
  readonly port: number;
  readonly timeoutMs: number;
};

const cipher = 'chacha20-poly1305';
const nonceBytes = 12;
const tagBytes = 16;

const exportPublicKey = (key: KeyObject) => key.export({ format: 'jwk' }).x ?? '';

function deriveKey(privateKey: KeyObject, other: string, launch: string): Buffer {
  const publicKey = createPublicKey({
    key: { kty: 'OKP', crv: 'X25519', x: other },
    format: 'jwk',
  });
  const shared = diffieHellman({ privateKey, publicKey });
  return createHmac('sha256', shared).update(`perpetuum ${launch}`).digest();
}

function seal(key: Buffer, text: string): string {
  const nonce = randomBytes(nonceBytes);
  const sealing = createCipheriv(cipher, key, nonce, { authTagLength: tagBytes });
  const body = Buffer.concat([sealing.update(text, 'utf8'), sealing.final()]);
  return Buffer.concat([nonce, sealing.getAuthTag(), body]).toString('base64url');
}

function unseal(key: Buffer, sealed: string): string {
  const bytes = Buffer.from(sealed, 'base64url');
  const body = bytes.subarray(nonceBytes + tagBytes);
  const opening = createDecipheriv(cipher, key, bytes.subarray(0, nonceBytes), {
    authTagLength: tagBytes,
  });
  opening.setAuthTag(bytes.subarray(nonceBytes, nonceBytes + tagBytes));
  return Buffer.concat([opening.update(body), opening.final()]).toString('utf8');
}

type Announcement = { readonly host: string; readonly port: number; readonly secret: string };

export function createPmiRendezvous({
  pmi,
  rank,
  size,
  host,
  port,
  timeoutMs,
}: PmiOptions): Rendezvous {
  const { privateKey, publicKey } = generateKeyPairSync('x25519');
  const secret = generateSecret();
  let launch = '';
  const enter = async () => {
    launch = await pmi.begin();
    await pmi.put(`key-${rank}`, exportPublicKey(publicKey));
  };
  const withTimeout = <T>(action: () => Promise<T>) =>
    new Promise<T>((resolve, reject) => {
      const fail = () => {
        const what = `not all ${size} ranks joined within ${timeoutMs / 1000} s`;
        const next = msg`check their output, or increase --join-timeout`;
        reject(new SystemError('ERR_PEER_LOST', msg`${what}\n${next}`));
      };
      const timer = setTimeout(fail, timeoutMs);
      void action()
        .then(resolve, reject)
        .finally(() => clearTimeout(timer));
    });
  return {
    async begin() {
      await enter();
      return { rankZero: { host, port }, secret, runId: launch };
    },
    announce: (listenPort) =>
      withTimeout(async () => {
        await pmi.barrier();
        const announcement: Announcement = {
          host,
          port: listenPort,
          secret: Buffer.from(secret).toString('hex'),
        };
        for (let to = 1; to < size; to++) {
          const key = deriveKey(privateKey, await pmi.get(`key-${to}`), launch);
          await pmi.put(`for-${to}`, seal(key, JSON.stringify(announcement)));
        }
        await pmi.barrier();
        await pmi.end();
      }),
    find: () =>
      withTimeout(async (): Promise<RendezvousResult> => {
        await enter();
        await pmi.barrier();
        await pmi.barrier();
        const key = deriveKey(privateKey, await pmi.get('key-0'), launch);
        const announcement = JSON.parse(unseal(key, await pmi.get(`for-${rank}`))) as Announcement;
        await pmi.end();
        const sharedSecret = new Uint8Array(Buffer.from(announcement.secret, 'hex'));
        return {
          rankZero: { host: announcement.host, port: announcement.port },
          secret: sharedSecret,
          runId: launch,
        };
      }),
    close: () => void pmi.end(),
  };
}
