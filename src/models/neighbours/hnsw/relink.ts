// Makes the points reachable that a search for their own row has missed. Few nodes link to such a point.
import type { Arena } from '../../../engine/memory/arena.ts';
import { findTensor } from '../../core/warm-start/axes.ts';
import type { PointModel } from '../stored.ts';
import { addLink, viewLinks } from './connect.ts';
import { describeSpace } from './searcher.ts';

/**
 * Returns a function that adds a link to a missed point. `found`: the points that its search has returned, the nearest first.
 * That search follows the links of each, so one link from any of them is enough.
 */
export function createRelinker(arena: Arena, model: PointModel) {
  const space = describeSpace(model.facts, (name) => findTensor(model, name)!.at);
  const readLinks = (point: number) => viewLinks(arena, space, point);
  // A copy has no links, and is found with the first of its kind.
  const isNode = (point: number) => readLinks(point)[0]! >= 0;
  return (point: number, found: Int32Array): void => {
    const lists = isNode(point) ? Array.from(found.filter(isNode), readLinks) : [];
    const list = lists.find((links) => links.includes(-1)) ?? lists[0];
    if (list) addLink(list, point);
  };
}
