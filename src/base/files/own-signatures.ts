// Recognizes the results of every release by their first bytes. Under a name that the user has not given, a result
// replaces only such a file.
import { attempt } from '../attempt.ts';
import { withBytes } from './bytes.ts';

/** Enough for the types of a kernel module, which precede its imports. */
const headBytes = 16_384;

const signatures = [
  // Pages.
  /^<!doctype html>\s+<html lang="en">\s+<head>(\s+<meta [^>]+>){2}\s+<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'sha256-[^']+'; script-src 'sha256-[^"]+; img-src data:; connect-src /,
  // The other files of a profile.
  // Below the root, ours have a thread, and those of Node.js a script or a name in parentheses.
  /^\{"nodes":\[\{"id":1,[^}]+\}[^}]+\},\{"id":2,"callFrame":\{"functionName":"[^"(]+","scriptId":"0","url":""/,
  /^\{"\$schema":"[^"]+","name":"[^]*?","exporter":"perpetuum /,
  /^perpetuum capture /,
  // Kernel modules, which import a shared memory.
  // oxlint-disable-next-line no-control-regex -- a binary format
  /^\0asm[^]*\x03env\x06memory\x02\x03/,
];

/** True for a page, a file of a profile, or a compiled kernel. */
export function isOwnResult(path: string): boolean {
  const head = attempt(() => withBytes(path, ({ read }) => read(0, headBytes).toString('latin1')));
  return signatures.some((signature) => signature.test(head ?? ''));
}
