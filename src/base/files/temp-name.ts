// Names of temporary files that are renamed into place. They are random: containers that share a folder have the same
// process ids, and often the same host name.

/** A path next to `path` that no other process uses, or has used. */
export function makeTempName(path: string): string {
  const random = Buffer.from(crypto.getRandomValues(new Uint8Array(8))).toString('hex');
  return `${path}.new-${random}`;
}

/** True for a name from `makeTempName`, or from earlier releases, which used a process id and a counter. */
export const isTempName = (name: string): boolean => /\.new-([0-9a-f]{16}|\d+-\d+)$/.test(name);
