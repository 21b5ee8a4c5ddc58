// Creates SVG elements as DOM nodes, so that they can have click listeners. Other pictures are built as markup.
import type { Child } from '../../../../base/page/dom.ts';

export function svg(
  name: string,
  attributes: Readonly<Record<string, string | number>>,
  ...children: readonly Child[]
): SVGElement {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, String(value));
  element.append(...children);
  return element;
}
