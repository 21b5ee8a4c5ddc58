// Ranks all items for some users by the `predict` of a user's program. The partitions share the users. A single user's list is
// made on the caller's thread, so it takes a clock for each range of the items, and the event loop can turn in between.
//
//   users, their excluded items, the candidates ─▶ lists: users × (length, top items, their scores) as f64
import { formatExcerpt, SystemError } from '../../base/errors.ts';
import type { RatingRow } from '../../engine/dataset/rows/ratings.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { PartitionWork, Program } from '../../engine/program/program.ts';
import type { ScoredItem, Tensor } from '../core/model.ts';
import { toTrainedTables, type TrainedTables } from './row-list.ts';
import { splitRange } from '../../base/ranges.ts';

export type TopItemsOptions = {
  readonly tensors: readonly Tensor[];
  readonly options: unknown;
  readonly top: number;
  /** The items that may be recommended, as i32. */
  readonly candidates: { readonly at: number; readonly count: number };
  /** The index of each user, and its excluded items as i32. */
  readonly users: readonly { readonly user: number; readonly at: number; readonly count: number }[];
};

type ScorePair = (tables: TrainedTables, row: RatingRow, options: unknown) => unknown;

const viewList = ({ i32 }: Arena, { at, count }: TopItemsOptions['candidates']) =>
  i32.subarray(at / 4, at / 4 + count);

/** A user's list: its length, then `top` items and `top` scores, best first. */
function viewTopItems({ f64 }: Arena, lists: number, top: number, position: number) {
  const start = lists / 8 + position * (1 + 2 * top);
  const view = (first: number, length: number) =>
    f64.subarray(start + first, start + first + length);
  return { length: view(0, 1), items: view(1, top), scores: view(1 + top, top) };
}

export function readTopItems(...place: Parameters<typeof viewTopItems>): ScoredItem[] {
  const { length, items, scores } = viewTopItems(...place);
  return Array.from(items.subarray(0, length[0]), (item, i) => ({ item, score: scores[i]! }));
}

const clockItems = 1024;

const countClocks = ({ users, candidates }: TopItemsOptions) =>
  users.length === 1 ? Math.max(1, Math.ceil(candidates.count / clockItems)) : 1;

export function createTopItemsProgram(
  score: ScorePair,
): Program<TopItemsOptions, PartitionWork, TrainedTables> {
  return {
    name: 'recommendations',
    tables: () => [],
    clocks: ({ options }) => countClocks(options),
    buffers: ({ options: { users, top } }) => [
      { name: 'lists', bytes: 8 * Math.max(1, users.length) * (1 + 2 * top) },
    ],
    start: ({ arena, options }) => toTrainedTables(arena, options.tensors),
    push(ctx, { partition }) {
      const { arena, options, state: tables } = ctx;
      const { top, users, candidates } = options;
      const { first, last } = splitRange(candidates.count, countClocks(options), ctx.clock);
      for (let position = partition; position < users.length; position += ctx.partitions) {
        ctx.poll();
        const { user, ...known } = users[position]!;
        const excluded = new Set(viewList(arena, known));
        const { length, items, scores } = viewTopItems(arena, ctx.buffer('lists'), top, position);
        const row = { number: position, user, item: 0, rating: NaN };
        let count = ctx.clock === 0 ? 0 : length[0]!;
        for (const item of viewList(arena, candidates).subarray(first, last)) {
          if (excluded.has(item)) continue;
          row.item = item;
          const value = score(tables, row, options.options) as number;
          if (!Number.isFinite(value)) throw invalidScoreError(row, value);
          if (count === top && value <= scores[top - 1]!) continue;
          count = Math.min(top, count + 1);
          let at = count - 1;
          for (; at > 0 && scores[at - 1]! < value; at--) {
            scores[at] = scores[at - 1]!;
            items[at] = items[at - 1]!;
          }
          scores[at] = value;
          items[at] = item;
        }
        length[0] = count;
      }
    },
  };
}

function invalidScoreError({ user, item }: RatingRow, value: unknown): SystemError {
  const pair = `the user ${user} and the item ${item}`;
  const text = `predict must return a finite number, got ${formatExcerpt(value)} for ${pair}`;
  return new SystemError('ERR_PROGRAM', text);
}
