// Thread code of the mailbox actor. The loop is in src/engine/mailbox.
import { transfer } from 'comlink';
import { createMailboxActor } from '../src/engine/mailbox/actor.ts';
import { serveActor, type ServeThread } from '../src/engine/supervisor/actor-entry.ts';

export const serve: ServeThread = (keep) =>
  serveActor((boot) => createMailboxActor(boot, transfer), keep);
