// Lets the ranks of a run find rank 0 and get the secret that authenticates them, if neither was given: by their
// launcher (pmi-rendezvous.ts), or by a file of their machine (file-rendezvous.ts). No port is guessed, and processes of
// another launch cannot join.
//
//   rank 0     begin: listens at a free port ──── announce ──▶ ┐
//   rank 1…    find ◀───────────────────────────────────────── ┘  port, secret
import type { ClusterConfig } from '../../base/cluster-config.ts';

/** What a rank needs to connect to rank 0. */
export type RendezvousResult = Pick<ClusterConfig, 'rankZero' | 'runId'> & {
  readonly secret: Uint8Array;
};

export type Rendezvous = {
  /** For rank 0: returns its own address with port 0, which lets it choose one. */
  begin(): Promise<RendezvousResult>;
  /** For rank 0: publishes its port. @throws ERR_PEER_LOST when the others cannot be told. */
  announce(port: number): Promise<void>;
  /** For other ranks: waits for rank 0. @throws ERR_PEER_LOST when it is not there in time. */
  find(): Promise<RendezvousResult>;
  /** Call it once all ranks have met, or the run is over. */
  close(): void;
};
