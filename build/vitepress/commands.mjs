// Finds the commands in a block of terminal text, so that the site highlights them, and its button copies only them. Pure.

/** A line with those that its backslashes continue. */
const linePattern = /(?:.*\\\n)*.*\n?/g;

/** The block in order, as commands, as `ignored` prompts, output and explanations, and as other text. */
export function splitCommands(block) {
  const lines = block.trimEnd().match(linePattern).filter(Boolean);
  const hasPrompts = lines.some((line) => line.startsWith('$ '));
  const pattern = hasPrompts
    ? /^(\$ )([^]*?)( {3,}[^\n\\]*)?(\n?)$/
    : /^()((?:npx|npm|perpetuum) [^]*?)( {3,}[^\n\\]*)?(\n?)$/;
  const parts = lines.flatMap((line) => {
    const isContinued = line.includes('\\\n');
    const [, prompt, command, explanation = '', end] = pattern.exec(line) ?? [];
    if (command === undefined) return [{ kind: hasPrompts ? 'ignored' : 'text', text: line }];
    return [
      { kind: 'ignored', text: prompt },
      // The indentation of a continued line looks like the gap before an explanation.
      { kind: 'command', text: isContinued ? command + explanation : command },
      { kind: 'ignored', text: isContinued ? '' : explanation },
      { kind: 'text', text: end },
    ];
  });
  return parts.filter(({ text }) => text !== '');
}
