// Draws the points of a map into pixels, and finds the point under the pointer. A canvas path for each point would be
// too slow for 100,000 of them.
import { mixColors } from './colors.ts';
import { computeProjection, type Point, type Viewport } from './viewport.ts';

/** Points in the order of drawing, each with its row. */
export type Points = {
  readonly x: Float32Array;
  readonly y: Float32Array;
  readonly rows: Int32Array;
};

/** `colors` and `background` are 0xRRGGBB. */
type Scene = Points & { readonly colors: Int32Array; readonly background: number };

/** RGBA bytes, as in an `ImageData`. */
type Image = { readonly width: number; readonly height: number; readonly data: Uint8ClampedArray };

/** The radius of a point in CSS pixels. It falls with the points on the screen, which bounds the pixels to draw. */
function chooseRadius({ x, y }: Points, viewport: Viewport): number {
  const { scale, origin } = computeProjection(viewport);
  const { width, height } = viewport;
  const [left, right] = [-origin.x / scale, (width - origin.x) / scale];
  const [top, bottom] = [-origin.y / scale, (height - origin.y) / scale];
  let visible = 0;
  for (let i = 0; i < x.length; i++)
    if (y[i]! >= top && y[i]! < bottom && x[i]! >= left && x[i]! < right) visible++;
  return Math.min(4.5, Math.max(0.9, Math.sqrt((width * height) / (32 * visible))));
}

/** Only a larger disc, in pixels of the image, has a smooth edge. Mixing colours is slow, and small discs are many. */
const smoothRadius = 2;

/** The pixels of a disc as offsets from its centre: those that it fills, and those of its edge with their weights. */
function createDisc(radius: number, imageWidth: number) {
  const reach = Math.ceil(radius);
  const [filled, edge, weights]: [number[], number[], number[]] = [[], [], []];
  // A sharp disc lies off the grid, so that its size grows by single pixels.
  const shift = radius < smoothRadius ? 0.4 : 0;
  for (let down = -reach; down <= reach; down++) {
    for (let right = -reach; right <= reach; right++) {
      const cover = radius + 0.5 - Math.hypot(right - shift, down - shift);
      if (cover >= (shift > 0 ? 0.5 : 1)) filled.push(down * imageWidth + right);
      else if (shift === 0 && cover > 0) {
        edge.push(down * imageWidth + right);
        weights.push(Math.round(256 * cover));
      }
    }
  }
  const toArray = (values: number[]) => Int32Array.from(values);
  return { reach, filled: toArray(filled), edge: toArray(edge), weights: toArray(weights) };
}

const opaque = 0xff << 24;

/** The bytes of a pixel are red, green, blue and alpha: in a little-endian word, red is the lowest. */
const toPixel = (color: number) =>
  opaque | ((color & 0xff) << 16) | (color & 0xff00) | (color >> 16);

export function drawScatter(image: Image, scene: Scene, viewport: Viewport): void {
  const { width, height } = image;
  const { x, y, colors } = scene;
  const pixels = new Int32Array(image.data.buffer).fill(toPixel(scene.background));
  const density = width / viewport.width;
  const projection = computeProjection(viewport);
  const scale = density * projection.scale;
  const [originX, originY] = [density * projection.origin.x, density * projection.origin.y];
  const { reach, filled, edge, weights } = createDisc(
    density * chooseRadius(scene, viewport),
    width,
  );
  for (let i = 0; i < x.length; i++) {
    const left = originX + scale * x[i]!;
    const top = originY + scale * y[i]!;
    if (top < reach || top >= height - reach || left < reach || left >= width - reach) continue;
    const center = (top | 0) * width + (left | 0);
    const color = toPixel(colors[i]!);
    for (let k = 0; k < filled.length; k++) pixels[center + filled[k]!] = color;
    for (let k = 0; k < edge.length; k++) {
      const at = center + edge[k]!;
      pixels[at] = opaque | mixColors(pixels[at]!, color, weights[k]!);
    }
  }
}

/** The row that is nearest to a screen position, if it is within `reach` pixels. */
export function findNearestRow(
  { x, y, rows }: Points,
  viewport: Viewport,
  { reach, ...position }: Point & { readonly reach: number },
): number | undefined {
  const { scale, origin } = computeProjection(viewport);
  const mapX = (position.x - origin.x) / scale;
  const mapY = (position.y - origin.y) / scale;
  let nearest = -1;
  let least = (reach / scale) ** 2;
  for (let i = 0; i < x.length; i++) {
    const across = x[i]! - mapX;
    const down = y[i]! - mapY;
    const square = across * across + down * down;
    // Of equal points, the last is on top.
    if (square > least) continue;
    nearest = i;
    least = square;
  }
  return rows[nearest];
}
