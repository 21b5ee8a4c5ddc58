// The permissions that a new file takes over from the files that it replaces.
import type { Stats } from 'node:fs';
import { open, stat, type FileHandle } from 'node:fs/promises';

export type Permissions = Pick<Stats, 'mode' | 'uid' | 'gid'>;

/** The mode for a file of another group, whose members get only what everybody has. */
export const restrictGroup = (mode: number): number => mode & (0o7707 | ((mode & 0o7) << 3));

/** What all of these paths allow, with the owner of the first. Undefined if none of them exists. */
export async function readPermissions(paths: readonly string[]): Promise<Permissions | undefined> {
  const all = await Promise.all(paths.map((path) => stat(path).catch(() => undefined)));
  const found = all.filter((stats) => stats !== undefined);
  if (found.length === 0) return undefined;
  const { uid, gid } = found[0]!;
  const modes = found.map((stats) => (stats.gid === gid ? stats.mode : restrictGroup(stats.mode)));
  return { mode: modes.reduce((a, b) => a & b, 0o7777), uid, gid };
}

/** Sets owner, group and mode, as far as this process and the file system allow. */
export async function applyPermissions(file: FileHandle, { mode, uid, gid }: Permissions) {
  // Only root may give a file away, but a member of the group may keep that.
  await file
    .chown(uid, gid)
    .catch(() => file.chown(-1, gid))
    .catch(() => undefined);
  const hasGroup = (await file.stat()).gid === gid;
  await file.chmod(hasGroup ? mode : restrictGroup(mode)).catch(() => undefined);
}

/** As `applyPermissions`, for a closed file or a folder. A folder stays writable for its owner, who must replace it. */
export async function applyPermissionsAt(path: string, permissions: Permissions | undefined) {
  // Windows cannot open folders.
  const file = permissions && (await open(path, 'r').catch(() => undefined));
  if (permissions === undefined || file === undefined) return;
  try {
    const ownerBits = (await file.stat()).isDirectory() ? 0o700 : 0;
    await applyPermissions(file, { ...permissions, mode: permissions.mode | ownerBits });
  } finally {
    await file.close();
  }
}
