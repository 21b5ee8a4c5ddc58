// A flame graph on a canvas: boxes of levels.ts, with names if they fit. A click or Enter zooms into a box, arrow
// keys move from box to box, Escape shows all again.
import type { Frame } from '../../../engine/runtime/meter/thread-profile.ts';
import { h } from '../../../base/page/dom.ts';
import { classifyFrame, kinds, type Kind } from './kinds.ts';
import type { Level } from './levels.ts';

/** The visible part of the axis; several graphs may share one. */
export class Axis {
  from = 0;
  to = 1;
  #end = 1;
  readonly #graphs: (() => void)[] = [];

  follow(draw: () => void): void {
    this.#graphs.push(draw);
  }

  /** Sets the full range to 0 … `end`, and shows all of it. */
  measure(end: number): void {
    this.#end = end;
    this.show(0, end);
  }

  show(from: number, to: number): void {
    [this.from, this.to] = [Math.max(0, from), Math.min(this.#end, to)];
    this.redraw();
  }

  redraw(): void {
    this.#graphs.forEach((draw) => draw());
  }

  showAll(): void {
    this.show(0, this.#end);
  }
}

type Box = { readonly depth: number; readonly i: number };

export type FlameOptions = {
  readonly label: string;
  readonly axis: Axis;
  readonly frameOf: (node: number) => Frame;
  /** Describes a box, for the line below the graph. */
  readonly describe: (node: number, us: number) => string;
  /** True if a frame matches the search; undefined without a search. */
  readonly matchesSearch: (frame: Frame) => boolean | undefined;
  /** Element with the description. */
  readonly said: HTMLElement;
};

/** Font size in pixels. It scales with the root font size. */
const letterPixels = 0.75 * parseFloat(getComputedStyle(document.documentElement).fontSize);
const rowPixels = Math.round(1.6 * letterPixels);
const font = `${letterPixels}px system-ui, -apple-system, 'Segoe UI', Roboto, sans-serif`;

type Ink = Kind | 'found' | 'ink';
const inks: readonly Ink[] = [...(Object.keys(kinds) as Kind[]), 'found', 'ink'];

/** Resolves a CSS colour variable for the current light or dark scheme, so that a canvas can use it. */
function resolveColor(element: HTMLElement, name: Ink): string {
  element.style.color = `var(--${name})`;
  return getComputedStyle(element).color;
}

/** Index of the first item of a sorted list that is above `value`. */
function firstAbove(list: readonly number[], value: number): number {
  let [low, high] = [0, list.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (list[middle]! > value) high = middle;
    else low = middle + 1;
  }
  return low;
}

export class Flame {
  readonly element: HTMLCanvasElement;
  readonly #options: FlameOptions;
  #levels: readonly Level[] = [];
  #selected: Box | undefined;

  constructor(options: FlameOptions) {
    this.#options = options;
    const label = `${options.label}. Arrow keys move between frames, Enter zooms in, Escape resets the zoom`;
    this.element = h('canvas', { tabindex: 0, role: 'application', 'aria-label': label });
    options.axis.follow(() => this.draw());
    const { element } = this;
    element.addEventListener('pointermove', (event) => this.#describe(this.#boxAt(event)));
    element.addEventListener('pointerleave', () => this.#describe(this.#selected));
    element.addEventListener('click', (event) => {
      this.#selected = this.#boxAt(event);
      this.#zoom();
    });
    element.addEventListener('keydown', (event) => this.#onKey(event));
    new ResizeObserver(() => this.draw()).observe(element);
  }

  show(levels: readonly Level[]): void {
    this.#levels = levels;
    this.#selected = undefined;
    this.element.style.height = `${levels.length * rowPixels}px`;
    this.draw();
  }

  draw(): void {
    const { element } = this;
    const { clientWidth: width } = element;
    const height = this.#levels.length * rowPixels;
    if (width === 0 || height === 0) return;
    const ratio = devicePixelRatio;
    [element.width, element.height] = [width * ratio, height * ratio];
    const context = element.getContext('2d')!;
    context.scale(ratio, ratio);
    context.font = font;
    context.textBaseline = 'middle';
    const colors = new Map(inks.map((name) => [name, resolveColor(element, name)]));
    const color = (name: Ink) => colors.get(name)!;
    this.#levels.forEach((level, depth) =>
      this.#drawLevel(context, { level, depth, width, color }),
    );
  }

  #drawLevel(
    context: CanvasRenderingContext2D,
    row: { level: Level; depth: number; width: number; color: (name: Ink) => string },
  ): void {
    const { level, depth, width, color } = row;
    const { frameOf, matchesSearch, axis } = this.#options;
    const scale = width / (axis.to - axis.from);
    const y = depth * rowPixels;
    for (let i = firstAbove(level.to, axis.from); i < level.nodes.length;) {
      const left = Math.max(0, (level.from[i]! - axis.from) * scale);
      const right = Math.min(width, (level.to[i]! - axis.from) * scale);
      if (left >= width) break;
      const frame = frameOf(level.nodes[i]!);
      const isMatch = matchesSearch(frame);
      context.globalAlpha = isMatch === false ? 0.3 : 1;
      context.fillStyle = color(isMatch === true ? 'found' : classifyFrame(frame));
      context.fillRect(
        left,
        y,
        Math.max(right - left - (right - left > 3 ? 1 : 0), 0.6),
        rowPixels - 1,
      );
      if (right - left > 30) this.#write(context, frame[0], { left, right, y, ink: color('ink') });
      if (this.#selected?.depth === depth && this.#selected.i === i) {
        context.globalAlpha = 1;
        context.strokeStyle = color('ink');
        context.lineWidth = 2;
        context.strokeRect(left + 1, y + 1, Math.max(right - left - 3, 1), rowPixels - 3);
      }
      // After a box narrower than half a pixel, skip to the first box that ends beyond the current half pixel.
      const beyond = axis.from + Math.floor(right * 2 + 1) / 2 / scale;
      i = right - left < 0.5 ? Math.max(i + 1, firstAbove(level.to, beyond)) : i + 1;
    }
    context.globalAlpha = 1;
  }

  #write(
    context: CanvasRenderingContext2D,
    text: string,
    at: { left: number; right: number; y: number; ink: string },
  ): void {
    const available = at.right - at.left - 9;
    // An estimate for this font; longer text is clipped.
    const letters = Math.floor(available / (0.52 * letterPixels));
    context.save();
    context.beginPath();
    context.rect(at.left, at.y, at.right - at.left - 2, rowPixels);
    context.clip();
    context.fillStyle = at.ink;
    const shown = text.length > letters + 1 ? `${text.slice(0, Math.max(1, letters - 1))}…` : text;
    context.fillText(shown, at.left + 4, at.y + rowPixels / 2);
    context.restore();
  }

  #boxAt({ offsetX, offsetY }: MouseEvent): Box | undefined {
    const { axis } = this.#options;
    const depth = Math.floor(offsetY / rowPixels);
    const at = axis.from + (offsetX / this.element.clientWidth) * (axis.to - axis.from);
    const level = this.#levels[depth];
    if (level === undefined) return undefined;
    const i = firstAbove(level.to, at);
    return (level.from[i] ?? Infinity) <= at ? { depth, i } : undefined;
  }

  #describe(box: Box | undefined): void {
    const level = box && this.#levels[box.depth];
    const { said, describe } = this.#options;
    if (box === undefined || level === undefined) return;
    said.textContent = describe(level.nodes[box.i]!, level.to[box.i]! - level.from[box.i]!);
  }

  /** Zooms until the selected box is as wide as the graph. */
  #zoom(): void {
    const level = this.#selected && this.#levels[this.#selected.depth];
    const { axis } = this.#options;
    if (this.#selected === undefined || level === undefined) return axis.showAll();
    axis.show(level.from[this.#selected.i]!, level.to[this.#selected.i]!);
    this.#describe(this.#selected);
  }

  #onKey(event: KeyboardEvent): void {
    const box = this.#selected ?? {
      depth: 0,
      i: firstAbove(this.#levels[0]?.to ?? [], this.#options.axis.from),
    };
    const moves: Readonly<Record<string, () => Box | undefined>> = {
      ArrowLeft: () => ({ depth: box.depth, i: box.i - 1 }),
      ArrowRight: () => ({ depth: box.depth, i: box.i + 1 }),
      ArrowUp: () => this.#over(box, box.depth - 1),
      ArrowDown: () => this.#below(box),
    };
    const move = moves[event.key];
    if (move !== undefined) {
      const next = this.#selected === undefined ? box : move();
      if (next !== undefined && this.#levels[next.depth]?.nodes[next.i] !== undefined) {
        this.#selected = next;
        this.#reveal(next);
        this.#describe(next);
      }
    } else if (event.key === 'Enter') this.#zoom();
    else if (event.key === 'Escape') this.#options.axis.showAll();
    else return;
    event.preventDefault();
  }

  /** The box at another depth that contains the beginning of this one. */
  #over({ depth, i }: Box, other: number): Box | undefined {
    const at = this.#levels[depth]!.from[i]!;
    const level = this.#levels[other];
    return level && { depth: other, i: firstAbove(level.to, at) };
  }

  /** The widest child of this box. */
  #below({ depth, i }: Box): Box | undefined {
    const { from, to } = this.#levels[depth]!;
    const level = this.#levels[depth + 1];
    if (level === undefined) return undefined;
    let widest: { i: number; us: number } | undefined;
    for (let j = firstAbove(level.to, from[i]!); level.from[j]! < to[i]!; j++) {
      const us = level.to[j]! - level.from[j]!;
      if (widest === undefined || us > widest.us) widest = { i: j, us };
    }
    return widest && { depth: depth + 1, i: widest.i };
  }

  /** Moves the axis so that the box is visible. */
  #reveal({ depth, i }: Box): void {
    const { axis } = this.#options;
    const [from, to] = [this.#levels[depth]!.from[i]!, this.#levels[depth]!.to[i]!];
    const isVisible = to > axis.from && from < axis.to;
    const length = axis.to - axis.from;
    if (isVisible) axis.redraw();
    else axis.show(from - length / 10, from - length / 10 + length);
  }
}
