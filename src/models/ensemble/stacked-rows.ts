// Stores the rows of a member, which are derived from those that its ensemble has read.
import { sumBy } from '../../base/lists.ts';
import { omitUndefined } from '../../base/optional-fields.ts';
import { computeRemainder } from '../../base/remainder.ts';
import { cellCost, forEachInSteps, type Steps } from '../../base/steps.ts';
import type { SampleBlock, Samples } from '../../engine/dataset/dataset.ts';
import { iterateExactRows } from '../../engine/dataset/rows/remainders.ts';
import { sampleRows, type SampleRow } from '../../engine/dataset/rows/samples.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { SampleFacts } from '../core/model/facts.ts';
import { countLocalRows } from '../core/parallel/rows.ts';
import {
  createMemberEncoder,
  findMemberColumns,
  type ColumnWriter,
  type Entries,
} from './member-columns.ts';
import type { StoredMember } from './stored.ts';

type Derivation = {
  readonly columns: number;
  readonly isSparse: boolean;
  /** The new columns that keep their remainders. */
  readonly remainderColumns: readonly number[] | undefined;
  /** Returns the function that writes a row. `index` counts this host's rows. */
  createEncoder(write: ColumnWriter): (row: Entries, index: number) => void;
};

type BlockWriter = {
  readonly write: ColumnWriter;
  start(rows: number): void;
  endRow(): void;
  end(): Pick<SampleBlock, 'x' | 'nonzeros' | 'rowStart' | 'index' | 'value' | 'remainders'>;
};

function createDenseWriter(arena: Arena, stride: number): BlockWriter {
  let [x, at] = [0, 0];
  let cells: Float32Array;
  return {
    write: (column, value) => void (cells[at + column] = value),
    start(rows) {
      [x, at] = [arena.allocate(4 * rows * stride + 16), 0];
      cells = arena.f32.subarray(x / 4, x / 4 + rows * stride).fill(0);
    },
    endRow: () => void (at += stride),
    end: () => ({ x, nonzeros: 0, rowStart: 0, index: 0, value: 0 }),
  };
}

function createSparseWriter(arena: Arena, columns: number): BlockWriter {
  const cells = new Float32Array(columns);
  const touched: number[] = [];
  let [starts, indices, values]: [number[], number[], number[]] = [[], [], []];
  const store = (view: 'i32' | 'f32', list: readonly number[]) => {
    const at = arena.allocate(4 * list.length + 16);
    arena[view].set(list, at / 4);
    return at;
  };
  return {
    write(column, value) {
      cells[column] = value;
      if (value !== 0) touched.push(column);
    },
    start: () => void ([starts, indices, values] = [[0], [], []]),
    endRow() {
      for (const column of touched.sort((a, b) => a - b)) {
        indices.push(column);
        values.push(cells[column]!);
      }
      touched.length = 0;
      starts.push(indices.length);
    },
    end: () => ({
      x: 0,
      nonzeros: indices.length,
      rowStart: store('i32', starts),
      index: store('i32', indices),
      value: store('f32', values),
    }),
  };
}

/** A writer that also keeps the remainders of some columns. */
function addRemainders(arena: Arena, writer: BlockWriter, columns: readonly number[]): BlockWriter {
  const [places, width] = [new Map(columns.map((column, i) => [column, i])), columns.length];
  const remainders = createDenseWriter(arena, width);
  return {
    write(column, value) {
      writer.write(column, value);
      if (places.has(column)) remainders.write(places.get(column)!, computeRemainder(value));
    },
    start: (rows) => [writer, remainders].forEach((each) => each.start(rows)),
    endRow: () => [writer, remainders].forEach((each) => each.endRow()),
    end: () => ({ ...writer.end(), remainders: { at: remainders.end().x, width } }),
  };
}

/** New features for the rows of `data`, which are in memory. Labels, weights, groups and times stay. */
function* deriveSamples(arena: Arena, data: Samples, derivation: Derivation): Steps<Samples> {
  const { columns, isSparse, remainderColumns } = derivation;
  const stride = isSparse ? 0 : 4 * Math.ceil(columns / 4);
  const plain = isSparse ? createSparseWriter(arena, columns) : createDenseWriter(arena, stride);
  const writer = remainderColumns ? addRemainders(arena, plain, remainderColumns) : plain;
  const exactRows = remainderColumns && iterateExactRows(arena, data);
  const encode = derivation.createEncoder(writer.write);
  const range = { first: data.first, last: data.first + countLocalRows(data) };
  const rows = sampleRows(arena, data, range)[Symbol.iterator]();
  const cost = 4 * cellCost + 4 * (stride + data.stride + data.nonzeros / (data.rows || 1));
  const blocks: SampleBlock[] = [];
  let index = 0;
  for (const { ones: _, remainders: __, ...block } of data.blocks) {
    writer.start(block.rows);
    yield* forEachInSteps(block.rows, cost, () => {
      const row = rows.next().value as SampleRow;
      const exact = exactRows?.next().value as Float64Array | undefined;
      const values = exact && Array.from(row.indices, (j) => exact[j]!);
      encode(values ? { indices: row.indices, values } : row, index++);
      writer.endRow();
    });
    blocks.push({ ...block, ...writer.end() });
  }
  const { schema: _schema, columnOffsets: _offsets, image: _image, ...rest } = data;
  const { weightColumn: _weights, allColumns: _all, remainderColumns: _fine, ...kept } = rest;
  const nonzeros = sumBy(blocks, (block) => block.nonzeros);
  const storage = isSparse ? 'csr' : 'f32';
  return { ...kept, storage, columns, stride, nonzeros, scale: 1, columnNames: [], blocks };
}

/** `shared`: the columns of the data. `readInputs`: the columns that a stacked member gets for a row. */
type MemberRowsSpec = {
  readonly shared: SampleFacts;
  readonly member: StoredMember;
  readonly readInputs?: (index: number) => readonly number[];
};

/** The rows of `data` with the columns of a member. */
export function* deriveMemberSamples(
  arena: Arena,
  data: Samples,
  { shared, member, readInputs = () => [] }: MemberRowsSpec,
): Steps<Samples> {
  const { features, storage, columnNames, schema, columnOffsets, image } = member.facts;
  const fine = member.facts.hasRemainders && data.remainderColumns;
  const remainderColumns = fine && findMemberColumns(shared, member, fine);
  const rows = yield* deriveSamples(arena, data, {
    remainderColumns,
    columns: features,
    isSparse: storage === 'csr',
    createEncoder(write) {
      const encode = createMemberEncoder(shared, member, write);
      return (row, index) => encode(row, readInputs(index));
    },
  });
  return {
    ...rows,
    columnNames,
    ...omitUndefined({ schema, columnOffsets, image, remainderColumns }),
  };
}
