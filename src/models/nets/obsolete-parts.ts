// Checkpoints of earlier releases may have a part `peers`: the optimizer states of other hosts, for layers whose gradients
// were sent as factors. No buffer takes it any more, so these layers resume with their weights and fresh moments.
import type { Snapshot } from '../../engine/program/passes.ts';
import type { Session } from '../core/model.ts';

const dropPeers = <Part>(parts: Readonly<Record<string, Part>>) =>
  Object.fromEntries(Object.entries(parts).filter(([name]) => name.split(' ')[0] !== 'peers'));

const cleanSnapshot = (snapshot: Snapshot): Snapshot => ({
  ...snapshot,
  parts: dropPeers(snapshot.parts),
  ...(snapshot.filed && { filed: dropPeers(snapshot.filed) }),
});

/** A session whose runs resume without the obsolete parts. */
export function dropObsoleteParts(session: Session): Session {
  const { checkpointer } = session;
  if (checkpointer === undefined) return session;
  const begin: typeof checkpointer.begin = (program) => {
    const begun = checkpointer.begin(program);
    return { ...begun, resume: begun.resume && cleanSnapshot(begun.resume) };
  };
  return { ...session, checkpointer: { ...checkpointer, begin } };
}
