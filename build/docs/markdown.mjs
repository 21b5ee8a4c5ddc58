// Small pieces of Markdown, for the generators of the reference.
export const code = (text) => `\`${text}\``;

export const formatLink = (title, target) =>
  target === undefined ? title : `[${title}](${target})`;

/** The link target of a heading on the same page. */
export const toAnchor = (title) => `#${title.toLowerCase().replaceAll(' ', '-')}`;

/** Writes 100000 as 100,000, but leaves dates, fractions and typed values unchanged. */
export const groupDigits = (text) =>
  text.replaceAll(/(?<![\d./=-])\d{4,}/g, (digits) => Number(digits).toLocaleString('en-US'));

const formatRow = (cells) =>
  `|${cells.map((cell) => (cell === '' ? ' ' : ` ${cell.replaceAll('|', '\\|')} `)).join('|')}|`;

/** The lines of a table. */
export const formatTable = (header, rows) => [
  formatRow(header),
  `|${'---|'.repeat(header.length)}`,
  ...rows.map(formatRow),
];

/** Joins blocks of lines with blank lines, and leaves out empty blocks. */
export const joinBlocks = (blocks) =>
  blocks
    .filter((lines) => lines.length > 0)
    .flatMap((lines, i) => (i > 0 ? ['', ...lines] : lines));
