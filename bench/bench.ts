// What all benchmarks share: sizes for a smoke run and a real one, and tables in Markdown.
export const smoke = process.argv.includes('--smoke');

/** A size: small in a smoke run, which only shows that the benchmark still works. */
export function parameter(_name: string, smokeValue: number, realValue: number): number {
  return smoke ? smokeValue : realValue;
}

/** Prints a table in Markdown. */
export function table(title: string, header: readonly string[], rows: readonly string[][]): void {
  const line = (cells: readonly string[]) => `| ${cells.join(' | ')} |`;
  const rule = header.map((_, i) => (i === 0 ? '---' : '---:'));
  console.log([`## ${title}`, '', line(header), line(rule), ...rows.map(line), ''].join('\n'));
}

/** Three digits, without an exponent. */
export function digits(value: number): string {
  if (!Number.isFinite(value)) return '-';
  return Number(value.toPrecision(3)).toLocaleString('en-US', { maximumSignificantDigits: 3 });
}

/** A failure is printed and fails the benchmark, but the other measurements go on. */
export async function reportFailure(
  name: string,
  measure: () => Promise<void> | void,
): Promise<void> {
  try {
    await measure();
  } catch (error) {
    console.log(`FAILED: ${name}\n`);
    process.stderr.write(`${String(error)}\n`);
    process.exitCode = 1;
  }
}
