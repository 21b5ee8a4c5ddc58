// Solving user rows needs item rows, and vice versa. This file fetches those rows of the other side. A single host has
// all rows in one array. With several hosts, each processes its parts in rounds. For each round it gets copies of the
// rows that the round's ratings refer to, and drops them afterwards.
//
//   hosts of the other side's parts ── rows that the round needs ──▶ near: copies, in row order
//                                                                      (the round's ratings index into them)
//
//   userNeeds, itemNeeds   a bitmap of needed rows for each round of each host: assembly/models/mf-near.ts
//   near                   a piece for each host, with its copies. ccd uses it even on a single host: it holds the
//                          current block of each row, followed by the last changes of that block
import { rangeOf, type Range } from '../../../../base/ranges.ts';
import type { Dataset } from '../../../../engine/dataset/dataset.ts';
import type { BufferSpec, Context, Setup } from '../../../../engine/program/program.ts';
import {
  balanced,
  everywhere,
  hostParts,
  itemsOf,
  onHosts,
  onParts,
  runPhase,
  type Run,
  type Scheduler,
  type Shares,
  type Walk,
} from '../../../core/parallel/parts.ts';
import { choiceBytes } from '../choice-sizes.ts';
import { otherSide, ratingsOf, sides, sizeOf, type Side } from '../layout.ts';
import { segments } from '../prepare.ts';
import { partRange, shownAt } from '../spread.ts';
import { rowsShape, type RowsOptions } from './layout.ts';
import type { RowsContext } from './context.ts';

/** Selects what to copy from the other side's rows: whole rows, or one block of their columns. */
export type Near = {
  readonly side: Side;
  readonly name: 's' | 'Choices';
  /** Index of the block, or −1 for whole rows. */
  readonly block: number;
};

type Sized = Pick<Setup<RowsOptions>, 'data' | 'options' | 'hosts' | 'workers'>;

const eachOf = (setup: Omit<Sized, 'hosts' | 'workers'>, name: Near['name']) =>
  name === 'Choices' ? choiceBytes(setup) : rowsShape(setup).rowBytes;

/** Number of rounds in which a host goes through its parts. The result does not depend on it. */
export function roundsOf(setup: Omit<Sized, 'workers'>): number {
  const { options, hosts } = setup;
  if (hosts.length === 1) return 1;
  const { users, items, count } = ratingsOf(setup);
  const { grid, rowBytes } = rowsShape(setup);
  const rows = Math.min(Math.max(users, items), count / hosts.length);
  const wanted = Math.ceil((rows * rowBytes) / options.nearBytes);
  return Math.max(1, Math.min(wanted, Math.floor(grid / hosts.length)));
}

/** Approximate bytes of the copies on a host, and of copies that are being sent to others. */
export function copiedBytes(setup: Omit<Sized, 'workers'>): number {
  const { options, hosts } = setup;
  const { users, items, count } = ratingsOf(setup);
  const { b, rowBytes } = rowsShape(setup);
  const most = Math.max(users, items);
  if (hosts.length === 1) return options.solver === 'ccd' ? 8 * b * most : 0;
  return 2 * rowBytes * Math.min(most, count / hosts.length / roundsOf(setup));
}

/** Parts that a host processes in a round. */
function partsIn(ctx: Sized, host: number, round: number): Range {
  const { first, last } = hostParts(ctx, rowsShape(ctx).grid, host);
  const own = rangeOf(last - first, roundsOf(ctx), round);
  return { first: first + own.first, last: first + own.last };
}

/** Bytes of one round's bitmap of needed rows. */
const needBytes = (setup: { readonly data: Dataset }, side: Side) =>
  (Math.floor(sizeOf(setup, otherSide(side)) / 32) + 1) * 8;

export function nearBuffers(setup: Setup<RowsOptions>): readonly BufferSpec[] {
  const { hosts } = setup;
  if (hosts.length === 1) return [];
  const all = hosts.length * roundsOf(setup);
  return sides.map((side) => ({ name: `${side}Needs`, bytes: all * needBytes(setup, side) }));
}

type Needs = Sized & Pick<Context<unknown>, 'buffer'>;

/** Address of a round's bitmap of needed rows; 0 on a single host, which has all rows. */
function needsAt(
  ctx: Needs,
  side: Side,
  { host, round }: Record<'host' | 'round', number>,
): number {
  if (ctx.hosts.length === 1) return 0;
  return ctx.buffer(`${side}Needs`) + (host * roundsOf(ctx) + round) * needBytes(ctx, side);
}

/** Address of the bitmap for the round in which this host processes `part`. */
export function needsOf(ctx: RowsContext, side: Side, part: number): number {
  const { host } = ctx.state;
  let round = 0;
  while (partsIn(ctx, host, round).last <= part) round++;
  return needsAt(ctx, side, { host, round });
}

/** Finds the rows that a round of this host needs, after ratings have been sorted by the parts of the side. */
function findNeeds(ctx: RowsContext, round: number, { side }: { readonly side: Side }): void {
  const { kernels, arena, state } = ctx;
  const needs = needsAt(ctx, side, { host: state.host, round });
  const bytes = needBytes(ctx, side);
  arena.wipe(needs, bytes);
  for (const part of itemsOf(partsIn(ctx, state.host, round))) {
    segments(ctx, part, ({ count, user, item }) => {
      kernels.mf_need(count, side === 'user' ? item : user, needs);
    });
  }
  kernels.mf_count_needs(sizeOf(ctx, otherSide(side)), needs);
  ctx.share(`${side}Needs`, needs - ctx.buffer(`${side}Needs`), bytes);
}

/** Largest number of rows that a round of a host needs. */
function mostNeeded(ctx: RowsContext, host: number): number {
  const all = sides.flatMap((side) => {
    const size = sizeOf(ctx, otherSide(side));
    return Array.from({ length: roundsOf(ctx) }, (_, round) => {
      const needs = needsAt(ctx, side, { host, round });
      return needs === 0 ? size : ctx.kernels.mf_needed(size, needs);
    });
  });
  return Math.max(...all);
}

/** Byte offset of the changes within a host's `near` piece. */
const changesFrom = (ctx: RowsContext, host: number): number =>
  mostNeeded(ctx, host) * ctx.state.shape.b * 4;

/** Allocates memory for the copies on this host, after all needs are known. */
function makeNear(ctx: RowsContext, host: number): void {
  const { shape } = ctx.state;
  const block = ctx.options.solver === 'ccd' ? 2 * shape.b * 4 : 0;
  const each = ctx.hosts.length === 1 ? block : Math.max(block, choiceBytes(ctx), shape.rowBytes);
  if (each > 0) ctx.pieces('near').make(host, mostNeeded(ctx, host) * each);
}

/** Addresses of the other side's rows in a round. `changes`: for ccd, the last changes of the same rows. */
export function nearOf(ctx: RowsContext, { side, name, block }: Near) {
  const each = eachOf(ctx, name);
  const isWhole = block < 0;
  if (isWhole && ctx.hosts.length === 1)
    return { rows: shownAt(ctx, `${otherSide(side)}${name}`), each, changes: 0 };
  const near = ctx.pieces('near').at(ctx.state.host);
  if (isWhole) return { rows: near, each, changes: 0 };
  // Kernels find block B at an offset of B blocks into a row. These copies hold only block B, so the base address is
  // shifted down by B blocks.
  const bytes = ctx.state.shape.b * 4;
  return {
    rows: near - block * bytes,
    each: bytes,
    changes: near + changesFrom(ctx, ctx.state.host),
  };
}

/** A strided source to copy from: `bytes` per row, starting at address `at(part)`, with rows `stride` bytes apart. */
type Source = {
  readonly bytes: number;
  readonly stride: number;
  /** Offset in `near` at which the copies begin. */
  readonly begin: number;
  at(part: number): number;
};

function sourcesOf(ctx: RowsContext, { side, name, block }: Near, host: number): readonly Source[] {
  const other = otherSide(side);
  const stride = eachOf(ctx, name);
  const rows = ctx.pieces(other + name);
  if (block < 0) return [{ bytes: stride, stride, begin: 0, at: (part) => rows.at(part) }];
  const bytes = ctx.state.shape.b * 4;
  const changes = ctx.pieces(`${other}Deltas`);
  return [
    { bytes, stride, begin: 0, at: (part) => rows.at(part) + block * bytes },
    { bytes, stride: bytes, begin: changesFrom(ctx, host), at: (part) => changes.at(part) },
  ];
}

/** Copies the rows that a round of each host needs, from the parts of this worker. */
function sendNear(
  ctx: RowsContext,
  worker: number,
  { round, ...near }: Near & { readonly round: number },
): void {
  const { kernels, state, hosts } = ctx;
  const { side } = near;
  // Copies of earlier rounds have been sent by now, so their memory is free.
  state.sent.splice(0).forEach((room) => state.rooms.give(room));
  const parts = rangeOf(state.shape.grid, ctx.workers, worker);
  if (parts.first === parts.last) return;
  const rangeIn = (part: number) => partRange(ctx, otherSide(side), part);
  hosts.forEach(({ first: receiver }, host) => {
    const asked = partsIn(ctx, host, round);
    if (asked.first === asked.last) return;
    ctx.poll();
    const needs = needsAt(ctx, side, { host, round });
    const placeOf = (row: number) => (needs === 0 ? row : kernels.mf_needed(row, needs));
    const first = placeOf(rangeIn(parts.first).first);
    const count = placeOf(rangeIn(parts.last - 1).last) - first;
    if (count === 0) return;
    for (const { bytes, stride, begin, at } of sourcesOf(ctx, near, host)) {
      const into = begin + first * bytes;
      const room = host === state.host ? undefined : state.rooms.take(count * bytes);
      const out = room?.at ?? ctx.pieces('near').at(host) + into;
      for (const part of itemsOf(parts)) {
        const rows = rangeIn(part);
        const to = out + (placeOf(rows.first) - first) * bytes;
        kernels.mf_near_rows(rows.first, rows.last, bytes, stride, needs, at(part), to);
      }
      if (room === undefined) continue;
      state.sent.push(room);
      const here = { at: out, bytes: count * bytes };
      ctx.send(receiver, here, { name: 'near', piece: host, first: into });
    }
  });
}

export const nearPhases = { needs: findNeeds, makeNear, near: sendNear };
const run: Run<typeof nearPhases> = runPhase;

/** Finds the rows that each round of a side needs, and tells all hosts. */
export function* findAllNeeds(ctx: Scheduler<RowsOptions>, side: Side): Walk<void> {
  if (ctx.hosts.length === 1) return;
  const rounds = roundsOf(ctx);
  yield* run('needs', everywhere(ctx, rounds), { side });
  ctx.share(`${side}Needs`, 0, ctx.hosts.length * rounds * needBytes(ctx, side));
}

/** Allocates the memory for the copies on every host, after all needs are known. */
export const makeAllNear = (ctx: Scheduler<RowsOptions>) => run('makeNear', onHosts(ctx));

/** Brings every host the rows that its next round needs. */
export function* bringNear(ctx: Scheduler<RowsOptions>, near: Near, round: number): Walk<void> {
  if (near.block < 0 && ctx.hosts.length === 1) return;
  yield* run('near', onParts(ctx, ctx.workers), { ...near, round });
}

/** The parts of a round for each worker, on the hosts that have them. */
export const partsOfRound = (
  ctx: Scheduler<RowsOptions>,
  round: number,
  cost?: (part: number) => number,
): Shares => balanced(ctx, (host) => itemsOf(partsIn(ctx, host, round)), cost);
