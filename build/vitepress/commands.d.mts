export function splitCommands(
  block: string,
): readonly { readonly kind: 'command' | 'ignored' | 'text'; readonly text: string }[];
