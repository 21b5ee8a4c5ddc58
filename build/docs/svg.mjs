// Drawing of the manual's charts as SVG, for light and for dark pages.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../setup.mjs';

export const width = 760;
const themes = [
  {
    name: '',
    ink: '#1f2328',
    soft: '#656d76',
    line: '#d0d7de',
    hues: ['#0969da', '#bc4c00', '#1a7f37', '#8250df', '#bf3989', '#9a6700'],
  },
  {
    name: '-dark',
    ink: '#e6edf3',
    soft: '#9198a1',
    line: '#3d444d',
    hues: ['#4493f8', '#db6d28', '#3fb950', '#ab7df8', '#db61a2', '#d29922'],
  },
];

export const median = (values) => {
  const sorted = [...values].sort((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
};

const escapeXml = (text) => String(text).replaceAll('&', '&amp;').replaceAll('<', '&lt;');
export const round = (value) => Number(value.toFixed(1));
export const text = (x, y, words, { fill, anchor = 'start', size = 13 }) =>
  `<text x="${round(x)}" y="${round(y)}" fill="${fill}" text-anchor="${anchor}" font-size="${size}">${escapeXml(words)}</text>`;
/** Dots as one path: a line of no length with round ends is a dot. */
export const dots = (points, { fill, size = 5, opacity = 0.75 }) =>
  `<path d="${points.map(([x, y]) => `M${round(x)} ${round(y)}h0`).join('')}" stroke="${fill}" stroke-opacity="${opacity}" stroke-width="${size}" stroke-linecap="round" fill="none"/>`;
export const lines = (strokes, { fill, size = 1, opacity = 1 }) =>
  `<path d="${strokes.map(([x, y, u, v]) => `M${round(x)} ${round(y)}L${round(u)} ${round(v)}`).join('')}" stroke="${fill}" stroke-opacity="${opacity}" stroke-width="${size}" fill="none"/>`;

/** A picture of `height` pixels for each theme, as pairs of a path and its contents. */
export const renderPicture = (name, height, paint) =>
  themes.map((theme) => {
    const body = paint(theme).flat(Infinity).join('\n');
    const head = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="system-ui, sans-serif">`;
    return [`docs/images/${name}${theme.name}.svg`, `${head}\n${body}\n</svg>\n`];
  });

export function draw(name, height, paint) {
  for (const [path, svg] of renderPicture(name, height, paint))
    writeFileSync(join(root, path), svg);
}

/**
 * The grid, ticks and titles of a plot in `box`. An axis has a `title`, its `ticks`, `locate` from a value to a pixel, and
 * optionally `format`.
 */
export function axes({ left, top, right, bottom }, { x, y }, { soft, line }) {
  const style = { fill: soft, anchor: 'middle', size: 12 };
  const [titleX, titleY] = [left - (y.margin ?? 40), (top + bottom) / 2];
  return [
    x.ticks.map((tick) => [
      lines([[x.locate(tick), top, x.locate(tick), bottom]], { fill: line, opacity: 0.6 }),
      text(x.locate(tick), bottom + 16, x.format?.(tick) ?? tick, style),
    ]),
    y.ticks.map((tick) => [
      lines([[left, y.locate(tick), right, y.locate(tick)]], { fill: line, opacity: 0.6 }),
      text(left - 6, y.locate(tick) + 4, y.format?.(tick) ?? tick, { ...style, anchor: 'end' }),
    ]),
    lines(
      [
        [left, top, left, bottom],
        [left, bottom, right, bottom],
      ],
      { fill: soft },
    ),
    text((left + right) / 2, bottom + 36, x.title, style),
    `<g transform="rotate(-90 ${titleX} ${titleY})">${text(titleX, titleY, y.title, style)}</g>`,
  ];
}

/** Maps the values from `low` to `high` onto the pixels from `start` to `end`. */
export const scaleLinearly =
  ([low, high], [start, end]) =>
  (value) =>
    start + ((end - start) * (value - low)) / (high - low);

/** An upper estimate of a text's width: the reader's system chooses the font. */
export const estimateWidth = (words, size) => 0.56 * size * String(words).length;

/** A row of keys. Each is a pair: a function that draws its mark at x and y, and its words. */
export function legend(left, y, keys, { fill, size = 12 }) {
  let next = left;
  return keys.map(([drawMark, words]) => {
    const x = next;
    next += 30 + estimateWidth(words, size);
    return [drawMark(x + 6, y - size / 3), text(x + 16, y, words, { fill, size })];
  });
}
