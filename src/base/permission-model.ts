// Explains a refusal of Node's permission model (`--permission`), which no retry and no other location can overcome.
import { isError } from './built-ins.ts';

type Refusal = NodeJS.ErrnoException & { readonly resource?: string };

/** A message that names the flag to add. Undefined for any other error. */
export function describeRefusal(thrown: unknown): string | undefined {
  if (!isError(thrown)) return undefined;
  const { code, message, resource, syscall } = thrown as Refusal;
  if (code !== 'ERR_ACCESS_DENIED') return undefined;
  // Node names the flag, except when it looks up a host name.
  const flag = syscall === 'getaddrinfo' ? '--allow-net' : /--allow-[a-z-]+/.exec(message)?.[0];
  if (flag === undefined) return undefined;
  const what = resource ? `access to ${resource}` : 'this operation';
  return `Node's permission model denies ${what}\nstart node with ${flag}${flag.includes('-fs-') ? ' for that path' : ''}`;
}
