// Lays out the map's circles. Area shows a topic's size, and position its similarity to others. Circles are then
// pushed apart until they hardly overlap. Lengths are in thousandths of the map's width.
// The layout is deterministic.
import { maxBy, minBy } from '../../../../base/lists.ts';
import type { Point } from '../similarity.ts';
import { mapHeight } from './types.ts';

export type Circle = { readonly x: number; readonly y: number; readonly radius: number };

const mapWidth = 1000;
/** Share of the map that circles cover. */
const coverage = 0.5;
const minRadius = 7;
const margin = 4;
const rounds = 300;

type MovableCircle = { x: number; y: number; readonly radius: number };

const clamp = (value: number, low: number, high: number) => Math.max(low, Math.min(high, value));

function clampToMap(circle: MovableCircle): void {
  circle.x = clamp(circle.x, circle.radius + margin, mapWidth - circle.radius - margin);
  circle.y = clamp(circle.y, circle.radius + margin, mapHeight - circle.radius - margin);
}

/** Moves two overlapping circles apart, by half of their overlap. */
function separate(a: MovableCircle, b: MovableCircle): void {
  const [dx, dy] = [b.x - a.x, b.y - a.y];
  const distance = Math.hypot(dx, dy);
  const overlap = a.radius + b.radius + margin - distance;
  if (overlap <= 0) return;
  const [ux, uy] = distance > 0 ? [dx / distance, dy / distance] : [1, 0];
  // The larger circle moves less.
  const share = b.radius / (a.radius + b.radius);
  const step = 0.5 * overlap;
  a.x -= ux * step * share;
  a.y -= uy * step * share;
  b.x += ux * step * (1 - share);
  b.y += uy * step * (1 - share);
}

/** Circles for topics at `points`, with areas in proportion to `shares`. */
export function layOutCircles(
  points: readonly Point[],
  shares: readonly number[],
): readonly Circle[] {
  const extent = (coordinate: (point: Point) => number) => {
    const values = points.map(coordinate);
    const low = minBy(values);
    return { low, size: maxBy(values) - low || 1 };
  };
  const [xs, ys] = [extent(({ x }) => x), extent(({ y }) => y)];
  const circles: MovableCircle[] = points.map(({ x, y }, k) => ({
    x: points.length === 1 ? mapWidth / 2 : (mapWidth * (x - xs.low)) / xs.size,
    y: points.length === 1 ? mapHeight / 2 : (mapHeight * (y - ys.low)) / ys.size,
    radius: Math.max(
      minRadius,
      Math.sqrt((shares[k]! * coverage * mapWidth * mapHeight) / Math.PI),
    ),
  }));
  circles.forEach(clampToMap);
  for (let round = 0; round < rounds; round++) {
    circles.forEach((a, i) => {
      for (const b of circles.slice(i + 1)) separate(a, b);
    });
    circles.forEach(clampToMap);
  }
  return circles;
}
