// Addresses are URLs given instead of paths: https://host/data.csv, s3://bucket/folder/data.csv. Their credentials are
// removed from everything that is shown or written.
import { resolve } from 'node:path';
import { SystemError } from '../errors.ts';
import { editText, msg, type Message } from '../message.ts';

/** A file of a table. `inner`: its path below the folder that was named, if it was found in one. */
export type PartFile = { readonly path: string; readonly inner?: string };

/** The files that a path stands for. */
export type FileList = {
  readonly parts: readonly PartFile[];
  readonly warnings?: readonly (string | undefined)[];
};

/** By path. A job lists each path once, so all its loads read the same files, even while a folder grows. */
export type FileLists = Map<string, FileList>;

export type RemoteFile = {
  /** Path of the local copy. */
  readonly place: string;
  /** Set for a prefix or a wildcard. Its copy is a folder, and its bytes are those of the parts, which have their own entries. */
  readonly parts?: readonly PartFile[];
  readonly warning?: string | undefined;
  readonly bytes: number;
  /** Changes when the file is replaced, as far as the server reveals that. */
  readonly version?: string | undefined;
  /**
   * Resolves once the bytes [first, last) are in the local copy. `until`: read-ahead may go up to this byte.
   * @throws ERR_DATA, ERR_LIMIT, ERR_ABORTED
   */
  fetchRange(first: number, last: number, until?: number): Promise<void>;
  /** For a part: frees the disk space of its copy. Bytes that are needed later are fetched again. */
  evict?(): Promise<void>;
};

/** Remote files, keyed by the name that messages show. */
export type RemoteFiles = ReadonlyMap<string, RemoteFile>;

/** Local path of a file: its local copy if it is remote, else `path` itself. */
export const toLocalPath = (remote: RemoteFiles | undefined, path: string): string =>
  remote?.get(path)?.place ?? path;

/** A scheme needs at least two letters, to tell it from a Windows drive. */
const addressStart = /^[a-z][a-z\d+.-]{1,31}:\/\//i;

export const isAddress = (path: string): boolean => addressStart.test(path);

export const isS3 = (address: string): boolean => /^s3:\/\//i.test(address);

/** Makes a path absolute; an address is returned unchanged. */
export const absolutePath = (path: string): string => (isAddress(path) ? path : resolve(path));

/** A password may have an unescaped / ? or #, as AWS keys do. What follows the colon is then no port. */
const userInfo = /^([^:/]+:\/\/)(?:[^/?#]*@|[^/?#:[]*:(?!\d*(?:[/?#]|$))[^@]*@)/;

/**
 * Strips the user, password and query from an address, since they may be secret. An S3 address has no query, and its
 * key may contain a question mark, which is kept. Local paths are returned unchanged.
 */
export function redactAddress(address: string): string {
  if (!isAddress(address)) return address;
  const anonymous = address.replace(userInfo, '$1');
  return isS3(anonymous) ? anonymous : anonymous.replace(/[?#][^]*/, '');
}

/** Splits a command-line argument such as `--test=URL` before its address, which may contain spaces, or be empty. */
export function splitArgument(argument: string): readonly [prefix: string, address: string] {
  const start = argument.search(/\b[a-z][a-z\d+.-]{1,31}:\/\//i);
  return start < 0 ? [argument, ''] : [argument.slice(0, start), argument.slice(start)];
}

export function redactArgument(argument: string): string {
  const [prefix, address] = splitArgument(argument);
  return prefix + redactAddress(address);
}

/** A copy of JSON data in which every string is redacted like an argument. */
export const redactStrings = <T>(data: T): T =>
  JSON.parse(JSON.stringify(data), (_, value: unknown) =>
    typeof value === 'string' ? redactArgument(value) : value,
  ) as T;

/** Strips the secrets from all addresses in a sentence. */
export const redactSecrets = (text: string): string =>
  text.replace(/\b[a-z][a-z\d+.-]{1,31}:\/\/\S+/gi, redactAddress);

/** `what`: the path as it was given, such as `--log DIR`. @throws ERR_CONFIG if it is an address */
export function requireLocalPath(path: string, what: Message, remedy: string): void {
  if (!isAddress(path)) return;
  const rule = msg`${editText(what, redactSecrets)} must be on this machine`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\n${remedy}`);
}
