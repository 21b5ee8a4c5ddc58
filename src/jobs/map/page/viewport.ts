// The part of a map that is on the screen. Screen positions are CSS pixels from the top left corner.
export type Point = { readonly x: number; readonly y: number };

export type Viewport = {
  readonly width: number;
  readonly height: number;
  /** Width and height of the whole map. */
  readonly extent: Point;
  /** The position on the map that is in the middle of the screen. */
  readonly center: Point;
  /** 1 shows the whole map. */
  readonly zoom: number;
};

const [zoomMin, zoomMax] = [0.5, 2000];
/** Share of the screen that the whole map takes. */
const filled = 0.92;

/** A map position p is at `origin + scale * p` on the screen. */
export function computeProjection({ width, height, extent, center, zoom }: Viewport) {
  const scale = zoom * filled * Math.min(width / extent.x, height / extent.y);
  return { scale, origin: { x: width / 2 - scale * center.x, y: height / 2 - scale * center.y } };
}

export function toScreen(viewport: Viewport, { x, y }: Point): Point {
  const { scale, origin } = computeProjection(viewport);
  return { x: origin.x + scale * x, y: origin.y + scale * y };
}

/** Moves the map by screen pixels. The middle of the screen stays on the map. */
export function panBy(viewport: Viewport, shift: Point): Viewport {
  const { center, extent } = viewport;
  const { scale } = computeProjection(viewport);
  const move = (axis: keyof Point) =>
    Math.min(extent[axis] / 2, Math.max(-extent[axis] / 2, center[axis] - shift[axis] / scale));
  return { ...viewport, center: { x: move('x'), y: move('y') } };
}

/** Zooms, and keeps the screen position `fixed` in its place. */
export function zoomBy(viewport: Viewport, factor: number, fixed?: Point): Viewport {
  const zoom = Math.min(zoomMax, Math.max(zoomMin, viewport.zoom * factor));
  if (fixed === undefined) return { ...viewport, zoom };
  const growth = zoom / viewport.zoom - 1;
  const x = (viewport.width / 2 - fixed.x) * growth;
  return panBy({ ...viewport, zoom }, { x, y: (viewport.height / 2 - fixed.y) * growth });
}
