export function readSignatures(
  readSource: (path: string) => string,
): { source: string; name: string; parameters: string[]; text: string }[];
