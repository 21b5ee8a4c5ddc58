// Lines that stay at the bottom of a terminal while text scrolls above them. Pure: methods return the text to
// write. It overwrites the old lines in a single write, so that nothing flickers. The cursor is left at the start of
// the lines, because terminals preserve that position when they rewrap after a resize.
const [toEndOfLine, toEndOfScreen] = ['\x1b[K', '\x1b[J'];

export class StatusLines {
  #rows = 0;
  /** True if the text above does not end with a newline. */
  #midLine = false;

  /** Replaces the lines; each is narrower than the terminal. */
  draw(lines: readonly string[]): string {
    const start = this.#midLine ? '\n' : '\r';
    this.#midLine = false;
    this.#rows = lines.length;
    const up = lines.length > 1 ? `\x1b[${lines.length - 1}A` : '';
    return `${start}${lines.join(`${toEndOfLine}\n`)}${toEndOfScreen}${up}\r`;
  }

  /** Writes `text`, then draws `lines` below it. Skips `lines` if `text` ends in mid-line, since more may follow. */
  writeAbove(text: string, lines: readonly string[]): string {
    const output = this.#rows > 0 ? `\r${toEndOfScreen}${text}` : text;
    const ends = text.endsWith('\n');
    if (ends && lines.length > 0) {
      this.#midLine = false;
      return output + this.draw(lines);
    }
    this.#rows = 0;
    this.#midLine = !ends;
    return output;
  }

  /** Removes the lines. */
  end(): string {
    const cleanup = this.#rows > 0 ? `\r${toEndOfScreen}` : this.#midLine ? '\n' : '';
    this.#rows = 0;
    this.#midLine = false;
    return cleanup;
  }
}
