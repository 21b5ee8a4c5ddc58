// Removes the temporary folders of a host process that was killed before it could remove them itself.
import { rmSync } from 'node:fs';
import type { FromHost } from './channel.ts';

export class TempFolders {
  readonly #folders = new Set<string>();

  onMessage(message: FromHost): void {
    if (message.kind === 'folder') this.#folders.add(message.path);
  }

  /** To be called when the process is gone. */
  remove(): void {
    for (const path of this.#folders) {
      try {
        rmSync(path, { recursive: true, force: true });
      } catch {
        // Ignored: a failed cleanup must not hide the result of the run.
      }
    }
    this.#folders.clear();
  }
}
