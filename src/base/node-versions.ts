// The versions of Node.js that the package runs on, as in `engines` of package.json.

const oldestMajor = 26;

export const supportedNodeVersions = `${oldestMajor} or newer`;

/** `version`: as in `process.versions.node`. */
export const isSupportedNode = (version: string): boolean =>
  Number.parseInt(version) >= oldestMajor;
