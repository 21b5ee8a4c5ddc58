// The script of a map's page: it keeps the viewport, the colours and the selected rows, and draws when they change.
import { byId, h, setStyles } from '../../../base/page/dom.ts';
import { listRowColors, mixColors, noColor } from './colors.ts';
import { listenToGestures, resetView, zoomStep } from './gestures.ts';
import { createLegend, createRowDetails, createRowList } from './legend.ts';
import { drawScatter, findNearestRow, type Points } from './scatter.ts';
import { createRowSelector } from './selection.ts';
import type { Coloring, MapData } from './types.ts';
import { toScreen, zoomBy, type Point, type Viewport } from './viewport.ts';

const data = JSON.parse(byId('data').textContent) as MapData;
const canvas = byId('plot') as HTMLCanvasElement;
const context = canvas.getContext('2d')!;
const search = byId('search') as HTMLInputElement;
const selectRows = createRowSelector(data);
const [clusters] = data.colorings;

const measureSide = (values: readonly number[]) =>
  2 * values.reduce((most, value) => Math.max(most, Math.abs(value)), 0.01);
const extent = { x: measureSide(data.x), y: measureSide(data.y) };

/** The rows from top to bottom: the pixels are then written in their order, and no category hides the others. */
const order = Int32Array.from(data.y.keys()).sort((a, b) => data.y[a]! - data.y[b]!);

function selectPoints(rows: Int32Array): Points {
  const select = (values: readonly number[]) =>
    new Float32Array(rows).map((_, i) => values[rows[i]!]!);
  return { x: select(data.x), y: select(data.y), rows };
}

let viewport: Viewport = { width: 1, height: 1, extent, center: { x: 0, y: 0 }, zoom: 1 };
let coloring: Coloring = clusters;
/** The code of the category that is selected in the legend. */
let code: number | undefined;
/** The rows that stand out. */
let highlighted: ReadonlySet<number> | undefined;
let scene = { ...selectPoints(order), colors: new Int32Array(), background: 0 };
/** The points that the pointer can find. */
let reachable: Points = scene;
let image = new ImageData(1, 1);
let isFramePending = false;

const locateRow = (row: number) => toScreen(viewport, { x: data.x[row]!, y: data.y[row]! });

/** Writes the number of each cluster at its typical row, unless that of a larger one is there. */
function drawClusterLabels(): void {
  const { color, backgroundColor, fontFamily } = getComputedStyle(canvas);
  const density = canvas.width / viewport.width;
  context.setTransform(density, 0, 0, density, 0, 0);
  Object.assign(context, { font: `600 13px ${fontFamily}`, lineWidth: 3, lineJoin: 'round' });
  Object.assign(context, { fillStyle: color, strokeStyle: backgroundColor });
  Object.assign(context, { textAlign: 'center', textBaseline: 'middle' });
  const placed: Point[] = [];
  for (const { label, typical } of clusters.categories) {
    const { x, y } = locateRow(typical!);
    if (x < 0 || x > viewport.width || y < 0 || y > viewport.height) continue;
    if (placed.some((other) => Math.abs(other.x - x) < 24 && Math.abs(other.y - y) < 14)) continue;
    placed.push({ x, y });
    context.strokeText(label, x, y);
    context.fillText(label, x, y);
  }
}

function draw(): void {
  drawScatter(image, scene, viewport);
  context.putImageData(image, 0, 0);
  if (coloring === clusters) drawClusterLabels();
}

function showRow(row: number | undefined): void {
  const [tip, ring] = [byId('tip'), byId('ring')];
  ring.hidden = row === undefined;
  tip.replaceChildren(...(row === undefined ? [] : createRowDetails(data, coloring, row)));
  if (row === undefined) return;
  const { x, y } = locateRow(row);
  const place = (at: number, size: number, room: number) =>
    `${Math.max(0, at + 14 + size <= room ? at + 14 : at - 14 - size)}px`;
  setStyles(ring, { left: `${x}px`, top: `${y}px` });
  setStyles(tip, {
    left: place(x, tip.offsetWidth, viewport.width),
    top: place(y, tip.offsetHeight, viewport.height),
  });
}

/** Draws once before the next frame, however many events come until then. */
function requestFrame(): void {
  showRow(undefined);
  if (isFramePending) return;
  isFramePending = true;
  requestAnimationFrame(() => {
    isFramePending = false;
    draw();
  });
}

function move(change: (current: Viewport) => Viewport): void {
  viewport = change(viewport);
  requestFrame();
}

/** Colours the points. Faint ones are drawn first: those without a colour, or all but the highlighted ones. */
function paint(): void {
  const channels = getComputedStyle(canvas).backgroundColor.match(/\d+/g)!.slice(0, 3);
  const background = channels.reduce((color, channel) => 256 * color + Number(channel), 0);
  const rowColors = listRowColors(coloring);
  const isStrong = (row: number) => highlighted?.has(row) ?? rowColors[row] !== noColor;
  const strong = order.filter(isStrong);
  const rows = new Int32Array(order.length);
  rows.set(order.filter((row) => !isStrong(row)));
  rows.set(strong, order.length - strong.length);
  const faint = mixColors(background, noColor, highlighted === undefined ? 150 : 70);
  const colors = rows.map((row) => (isStrong(row) ? rowColors[row]! : faint));
  scene = { ...selectPoints(rows), colors, background };
  reachable = highlighted === undefined ? scene : selectPoints(strong);
  requestFrame();
}

/** Shows a row of the list, after moving to it if it is out of view. */
function revealRow(row: number): void {
  const { x, y } = locateRow(row);
  if (x < 0 || x > viewport.width || y < 0 || y > viewport.height)
    move((current) => ({ ...current, center: { x: data.x[row]!, y: data.y[row]! } }));
  showRow(row);
}

/** Highlights and lists the rows that the search and the legend select. */
function select(): void {
  const rows = selectRows({ query: search.value, coloring, code });
  highlighted = rows && new Set(rows);
  const label =
    coloring.kind === 'categories' &&
    code !== undefined &&
    (coloring.categories[code]?.label ?? coloring.noneLabel);
  const count = `${rows?.length.toLocaleString('en-US')} ${rows?.length === 1 ? 'row' : 'rows'}`;
  byId('count').textContent = rows
    ? count + (label === false ? '' : ` with ${coloring.name}: ${label}`)
    : '';
  byId('rows').replaceChildren(...(rows ? createRowList(data, rows, revealRow) : []));
  byId('rows').scrollTop = 0;
  paint();
}

function highlight(selected: number | undefined): void {
  code = selected;
  select();
}

function colorBy(index: number): void {
  coloring = data.colorings[index]!;
  byId('legend').replaceChildren(...createLegend(data, coloring, highlight));
  highlight(undefined);
}

function resize(): void {
  const [width, height] = [Math.max(1, canvas.clientWidth), Math.max(1, canvas.clientHeight)];
  const density = Math.min(2, devicePixelRatio);
  [canvas.width, canvas.height] = [Math.ceil(density * width), Math.ceil(density * height)];
  image = new ImageData(canvas.width, canvas.height);
  viewport = { ...viewport, width, height };
  showRow(undefined);
  draw();
}

const menu = byId('color') as HTMLSelectElement;
menu.append(...data.colorings.map(({ name }) => h('option', {}, name)));
menu.selectedIndex = data.initial;
menu.addEventListener('change', () => colorBy(menu.selectedIndex));
search.addEventListener('input', select);
byId('in').addEventListener('click', () => move((current) => zoomBy(current, zoomStep)));
byId('out').addEventListener('click', () => move((current) => zoomBy(current, 1 / zoomStep)));
byId('reset').addEventListener('click', () => move(resetView));
listenToGestures(canvas, {
  move,
  point: (position) => showRow(position && findNearestRow(reachable, viewport, position)),
});
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', paint);
colorBy(data.initial);
new ResizeObserver(resize).observe(canvas);
