// The versions of Node.js that the package runs on, as in `engines` of package.json. Those in between lack
// `process.getBuiltinModule`.

export const supportedNodeVersions = '20.19 or a later 20, or 22.3 or newer';

/** `version`: as in `process.versions.node`. */
export function isSupportedNode(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return major > 22 || (major === 22 && minor >= 3) || (major === 20 && minor >= 19);
}
