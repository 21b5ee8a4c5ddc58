// The files and folders that an operating system leaves among the user's own. They are never data, never part of a
// checkpoint's hash, and never a reason to refuse an output folder. Nothing removes them.

const patterns = [
  // macOS: the Finder, extended attributes on other file systems and in archives, and the root of a volume.
  /\.DS_Store|\.localized|Icon\r|\._.+|\.AppleDouble|__MACOSX/,
  /\.(Spotlight-V100|DocumentRevisions-V100|fseventsd|Trashes|TemporaryItems|VolumeIcon\.icns|apdisk)/,
  // Windows: Explorer, the root of a volume, and the streams of a file that was copied out of NTFS.
  /desktop\.ini|(eh)?thumbs(_vista)?\.db|\$RECYCLE\.BIN|System Volume Information/,
  /^.+[:\uf03a](Zone\.Identifier|encryptable)/,
  // Linux: the root of a volume, file managers, and deleted files that are still open on NFS or FUSE.
  /lost\+found|\.Trash(-\d+)?|\.directory|\.(nfs|fuse_hidden)[\da-f]{8,}/,
  // Synology's file servers: thumbnails and metadata, in every folder.
  /@eaDir/,
];

const systemName = new RegExp(`^(${patterns.map(({ source }) => source).join('|')})$`, 'i');

/** True if the last step of `path` is such a file or folder. */
export const isSystemFile = (path: string): boolean =>
  systemName.test(path.split(/[/\\]/).findLast(Boolean) ?? '');

/** The entries of a folder without such files. */
export const dropSystemFiles = (names: readonly string[]): string[] =>
  names.filter((name) => !systemName.test(name));

/** Named paths without those that a shell's wildcard has picked up by accident. If nothing else is named, they stay. */
export const dropSystemPaths = (paths: readonly string[]): readonly string[] =>
  paths.every(isSystemFile) ? paths : paths.filter((path) => !isSystemFile(path));

/** True for the entries of an input folder that are never read. */
export const isHiddenName = (name: string): boolean =>
  name.startsWith('.') || systemName.test(name);
