// The roles that the metadata of rows can have, by the names of their options.

/** The offsets, which predictions need too. */
export const marginKeys = { baseMargin: true, exposure: true } as const;

export const metadataKeys = {
  sampleWeight: true,
  groups: true,
  time: true,
  ...marginKeys,
} as const;

export type Role = keyof typeof metadataKeys;

export const roles = Object.keys(metadataKeys) as Role[];
