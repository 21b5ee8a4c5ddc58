// Turns the mouse, fingers and keys on a map into changes of its viewport, and into positions to look up.
import { panBy, zoomBy, type Point, type Viewport } from './viewport.ts';

type Listener = {
  move(change: (viewport: Viewport) => Viewport): void;
  /** Undefined: the pointer has left. `reach`: the distance in pixels up to which a point is meant. */
  point(position: (Point & { readonly reach: number }) | undefined): void;
};

export const zoomStep = 1.6;
const panPixels = 60;
const [mouseReach, fingerReach] = [12, 24];

export const resetView = (viewport: Viewport): Viewport => ({
  ...viewport,
  center: { x: 0, y: 0 },
  zoom: 1,
});

const keys: Readonly<Record<string, (viewport: Viewport) => Viewport>> = {
  ArrowLeft: (viewport) => panBy(viewport, { x: panPixels, y: 0 }),
  ArrowRight: (viewport) => panBy(viewport, { x: -panPixels, y: 0 }),
  ArrowUp: (viewport) => panBy(viewport, { x: 0, y: panPixels }),
  ArrowDown: (viewport) => panBy(viewport, { x: 0, y: -panPixels }),
  '+': (viewport) => zoomBy(viewport, zoomStep),
  '=': (viewport) => zoomBy(viewport, zoomStep),
  '-': (viewport) => zoomBy(viewport, 1 / zoomStep),
  '0': resetView,
};

const locate = ({ offsetX: x, offsetY: y }: MouseEvent): Point => ({ x, y });
const measure = (a: Point, b: Point) => Math.max(1, Math.hypot(a.x - b.x, a.y - b.y));

function listenToPointers(canvas: HTMLElement, { move, point }: Listener): void {
  const pressed = new Map<number, Point>();
  const pointAt = (event: PointerEvent) =>
    point({ ...locate(event), reach: event.pointerType === 'touch' ? fingerReach : mouseReach });
  canvas.addEventListener('pointerdown', (event) => {
    if (event.button !== 0) return;
    canvas.setPointerCapture(event.pointerId);
    pressed.set(event.pointerId, locate(event));
  });
  canvas.addEventListener('pointermove', (event) => {
    const [before, now] = [pressed.get(event.pointerId), locate(event)];
    if (before === undefined) return pointAt(event);
    pressed.set(event.pointerId, now);
    const other = [...pressed.values()].find((position) => position !== now);
    // With two fingers, the one at rest keeps its place on the map.
    move((viewport) =>
      other === undefined
        ? panBy(viewport, { x: now.x - before.x, y: now.y - before.y })
        : zoomBy(viewport, measure(now, other) / measure(before, other), other),
    );
  });
  canvas.addEventListener('pointerup', (event) => {
    pressed.delete(event.pointerId);
    pointAt(event);
  });
  canvas.addEventListener('pointercancel', ({ pointerId }) => pressed.delete(pointerId));
  canvas.addEventListener('pointerleave', ({ pointerType }) => {
    if (pointerType !== 'touch') point(undefined);
  });
}

export function listenToGestures(canvas: HTMLElement, listener: Listener): void {
  const { move, point } = listener;
  listenToPointers(canvas, listener);
  const onWheel = (event: WheelEvent) => {
    event.preventDefault();
    // A pinch on a touchpad comes as small steps with the control key. Some mice count lines, not pixels.
    const pixels = event.deltaY * (event.deltaMode === 0 ? 1 : 30) * (event.ctrlKey ? 4 : 1);
    move((viewport) => zoomBy(viewport, Math.exp(-pixels / 400), locate(event)));
  };
  canvas.addEventListener('wheel', onWheel, { passive: false });
  canvas.addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const change = keys[event.key];
    if (change !== undefined) move(change);
    else if (event.key === 'Escape') point(undefined);
    else if (event.key === 'Enter')
      point({ x: canvas.clientWidth / 2, y: canvas.clientHeight / 2, reach: Infinity });
    else return;
    event.preventDefault();
  });
}
