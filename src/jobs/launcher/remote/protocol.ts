// Messages between the launcher and a remote host, over the standard streams of the ssh command. They include the
// messages of channel.ts: the host process is the same as a local one.
//
//   launcher                         remote: node -e (bootstrap.ts)
//            <--- stdout  a line: perpetuum-host 1 {"node":"26.15.1","cores":8,"code":"HASH"}
//   stdin    ---> u32 length, and the package under Brotli; length 0 if the host has it from an earlier launch
//                 the package: u32 length of a list, list of [path, bytes], the files
//            <--- alive                while the package arrives
//                                    writes them to a folder of its own, and becomes the agent:
//   frames   ---> start                forks the host process from there
//            ---> job, stop            to the host process
//            ---> beat                 every limits.aliveMs
//            <--- ready, event, …      from the host process
//            <--- notice               SIGTERM, from the agent or the host process: the machine is about to shut down
//            <--- note                 a message for the user
//            <--- exit                 the host process is gone, and the folder too; the last frame
//            <--- stderr               output of all remote processes, unchanged
//
// If stdin ends or falls silent, the launcher is gone: the agent kills the host process, removes the folder and exits.
// If the agent itself is killed, the host process removes the folder and exits.
import type { FromHost, ToHost } from '../channel.ts';

export type ToAgent =
  /** `entry`: the host's entry file in the package. `cwd`: the working directory, used if it exists on the host. */
  /** `wideTiles`: the launcher's PERPETUUM_WIDE_TILES. */
  | {
      readonly kind: 'start';
      readonly entry: string;
      readonly cwd: string;
      readonly wideTiles: string | undefined;
      /** If false, SIGTERM ends the agent and its host process at once. */
      readonly acceptsNotice: boolean;
    }
  | { readonly kind: 'beat' }
  | ToHost;

export type FromAgent =
  | FromHost
  | { readonly kind: 'note'; readonly text: string }
  | { readonly kind: 'exit'; readonly code: number | null; readonly signal: string | null };

/** Prefix of the remote command's first line. A login shell may print other text before it. */
export const helloMark = 'perpetuum-host 1 ';

/** `code`: the SHA-256 of the package that the host has kept. */
export type Hello = { readonly node: string; readonly cores: number; readonly code?: string };

/** Data that the bootstrap hands to the agent. */
export type AgentBoot = {
  readonly folder: string;
  /** Bytes after the package that the bootstrap has already read from stdin. */
  readonly rest: Buffer;
};
