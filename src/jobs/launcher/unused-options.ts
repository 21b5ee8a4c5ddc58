// Warnings about options of a launch that have no effect on its hosts, for `perpetuum launch` and `train({ hosts })`.
import { msg, type Message } from '../../base/message.ts';
import { formatFlagList } from '../../models/core/options/unused.ts';

/** The options that the user gave. */
type GivenOptions = {
  readonly port?: number | undefined;
  readonly portRange?: unknown;
  readonly secret?: string | undefined;
  readonly insecure?: boolean | undefined;
  readonly joinTimeout?: number | undefined;
  readonly ssh?: string | undefined;
};

export function listUnusedOptions(
  { port, portRange, secret, insecure, joinTimeout, ssh }: GivenOptions,
  { size, usesSsh }: { readonly size: number; readonly usesSsh: boolean },
): readonly Message[] {
  const warn = (options: Readonly<Record<string, unknown>>, reason: string) => {
    const names = Object.keys(options).filter((name) => options[name]);
    const verb = names.length > 1 ? 'have' : 'has';
    return names.length === 0 ? [] : [msg`${formatFlagList(names)} ${verb} no effect ${reason}`];
  };
  const network = { port, 'port-range': portRange, secret, insecure, 'join-timeout': joinTimeout };
  return [
    ...(size > 1 ? [] : warn(network, 'with one host')),
    ...(usesSsh ? [] : warn({ ssh }, 'because no host is started over SSH')),
  ];
}
