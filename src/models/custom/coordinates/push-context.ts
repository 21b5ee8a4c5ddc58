// What a coordinate method's `push` sees of a partition. These are classes, since an object is made for every call.
import { formatExcerpt, SystemError } from '../../../base/errors.ts';
import { viewArray } from '../../../engine/memory/arrays.ts';
import { locateColumn } from '../../linear/shared/column-file.ts';
import { multiplyColumn } from '../../linear/shared/column-products.ts';
import { computeColumnDots, type ColumnContext } from '../../linear/shared/columns.ts';
import { allocatePadded, type Part } from './parts.ts';
import type { DataVector } from './types.ts';
import { refuseMember, requireSingle } from './variables.ts';

/** A worker's memory for the arguments of kernels: two column numbers, a factor and a result. */
export type Cells = { readonly numbers: Int32Array; readonly floats: Float64Array };

type Owner = { readonly ctx: ColumnContext; readonly part: Part; readonly cells: Cells };

/** The kernels' entries alternate between index and value. Dense columns need only the list of all rows. */
function splitEntries({ ctx, part: { columns } }: Owner): NonNullable<Part['entries']> {
  const { dense, rows, nonzeros, length, addresses } = columns;
  const indices = allocatePadded(ctx, 'i32', dense ? rows : nonzeros);
  if (dense) {
    indices.forEach((_, row) => (indices[row] = row));
    const all = { at: addresses.x, length: columns.columns * length };
    return { indices, values: viewArray(ctx.arena, 'f32', all) };
  }
  const values = allocatePadded(ctx, 'f32', nonzeros);
  for (let entry = 0, word = addresses.entries / 4; entry < nonzeros; entry++) {
    indices[entry] = ctx.arena.i32[word++]!;
    values[entry] = ctx.arena.f32[word++]!;
  }
  return { indices, values };
}

class PartVector implements DataVector {
  readonly number: number;
  readonly #owner: Owner;
  #entries: Part['entries'];

  constructor(owner: Owner, number: number) {
    this.#owner = owner;
    this.number = number;
  }

  get indices(): Int32Array {
    return (this.#entries ??= this.#viewEntries()).indices;
  }

  get values(): Float32Array {
    return (this.#entries ??= this.#viewEntries()).values;
  }

  #viewEntries(): NonNullable<Part['entries']> {
    const { ctx, part } = this.#owner;
    const { indices, values } = (part.entries ??= splitEntries(this.#owner));
    const { dense, length, rows, addresses } = part.columns;
    const start = this.number * length;
    if (dense) return { indices, values: values.subarray(start, start + rows) };
    const { at, count } = locateColumn(ctx, part.columns, this.number);
    const first = (at - addresses.entries) / 8;
    const last = first + count;
    return { indices: indices.subarray(first, last), values: values.subarray(first, last) };
  }

  dot(other: ArrayLike<number> | DataVector): number {
    const { ctx, part, cells } = this.#owner;
    const { numbers, floats } = cells;
    const [list, out] = [{ at: numbers.byteOffset, count: 1 }, floats.byteOffset + 8];
    numbers[0] = this.number;
    if (other === part.scores || other === part.labels?.residuals || other === part.labels?.y) {
      computeColumnDots(ctx, part.columns, { list, v: (other as Float64Array).byteOffset, out });
    } else if (other instanceof PartVector) {
      numbers[1] = other.number;
      multiplyColumn(ctx, { ...part, cell: floats }, { single: list.at + 4, list, out });
    } else return this.#multiplyList(other as ArrayLike<number>);
    return floats[1]!;
  }

  #multiplyList(list: ArrayLike<number>): number {
    const { length } = this.#owner.part.scores;
    if (list?.length !== length) {
      const rule = `dot takes a column, or ${length} numbers like the vectors of this partition`;
      throw new SystemError('ERR_PROGRAM', `${rule}, got ${list?.length ?? formatExcerpt(list)}`);
    }
    const { indices, values } = this;
    let sum = 0;
    for (let k = 0; k < values.length; k++) sum += values[k]! * list[indices[k]!]!;
    return sum;
  }
}

const useWeights = 'if the variables are rows, push has ctx.weights, and update has ctx.y';

/** One for each partition, which `select` moves from variable to variable. */
export class PartView {
  variable = -1;
  columns: readonly DataVector[] = [];
  readonly #owner: Owner;

  constructor(owner: Owner) {
    this.#owner = owner;
  }

  select(variable: number, vectors: readonly number[]): void {
    this.variable = variable;
    this.columns = vectors.map((number) => new PartVector(this.#owner, number));
  }

  get x(): DataVector {
    return requireSingle(this.columns, 'x', 'columns');
  }

  get y(): Float64Array {
    return this.#owner.part.labels?.y ?? refuseMember('y', 'columns', useWeights);
  }

  get residuals(): Float64Array {
    return this.#owner.part.labels?.residuals ?? refuseMember('residuals', 'columns', useWeights);
  }

  get scores(): Float64Array {
    const { labels, scores } = this.#owner.part;
    return labels ? scores : refuseMember('scores', 'columns', useWeights);
  }

  get weights(): Float64Array {
    const { labels, scores } = this.#owner.part;
    const remedy = "push has ctx.scores, which is X·w, and update has the variable's ctx.value";
    return labels ? refuseMember('weights', 'rows', remedy) : scores;
  }
}
