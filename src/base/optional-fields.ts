// Objects without undefined fields, for types with exact optional properties.

type Present<T> = { readonly [Name in keyof T]?: Exclude<T[Name], undefined> };

export const omitUndefined = <T extends object>(fields: T) =>
  Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== undefined),
  ) as Present<T>;

/** `{ [name]: fields }` without the undefined fields, or `{}` if all are undefined. */
export function optionalGroup<K extends string, T extends object>(name: K, fields: T) {
  const defined = omitUndefined(fields);
  const part = Object.keys(defined).length === 0 ? {} : { [name]: defined };
  return part as { readonly [Name in K]?: Present<T> };
}
