// Saves the weights of a large model in several files, called parts. Each host writes its own rows straight from
// memory. Rows that are scattered over the hosts, as in mf, are exchanged so that each host writes a range.
// Rank 0 also writes the rows of hosts that cannot access the folder. The card lists the parts and is written last: only
// then is the model complete.
//
//   weights-1f….safetensors   vectors: rows 0 … 3,999,743           by rank 0, with the tensors that every host has
//   weights-7c….safetensors   vectors: rows 3,999,744 …             by rank 1
//   model.json                parts: [{ file, bytes, sha256 }, …]
//
// Each part is a complete safetensors file, whose header gives the offsets of its rows in the format of
// torch.distributed.checkpoint. Parts consist of whole blocks of rows. Blocks are the same on any number of hosts, so
// the hash of the model is, too.
import { createHash } from 'node:crypto';
import { free } from '../../base/free.ts';
import { limits } from '../../base/limits.ts';
import { rangeOf, type Range } from '../../base/ranges.ts';
import { alone } from '../../base/together.ts';
import { headerOf } from './safetensors.ts';
import { sizeOf } from './tensors.ts';
import type { ModelCard, Part } from './card.ts';
import { blockRows, hashBytes, hashOf, placesKey } from './filed-rows.ts';
import type { Tensor } from '../core/model.ts';
import { arrivingName, type WeightsPlace } from './model-folder.ts';
import { collectRows } from '../core/exchange.ts';
import { isShared } from './windows.ts';
import type { Crew } from './crew.ts';

type Slice = { readonly tensor: Tensor; readonly rows: Range };
type Planned = {
  readonly slices: readonly Slice[];
  /** `by`: rank of the host that writes the part. `isCollected`: other hosts send the rows to that host. */
  readonly by: number;
  readonly isCollected: boolean;
};

/** Sent by each host to the others: its row range of each tensor, and whether it can write parts. */
type Member = { readonly own: readonly (Range | null)[]; readonly writes: boolean };

/**
 * Cuts the rows of a host into slices of whole blocks. A block with rows of several hosts goes to the first of these
 * hosts.
 */
function cut({ rows, rowBytes }: ReturnType<typeof sizeOf>, own: Range): readonly Range[] {
  const step = blockRows(rowBytes);
  const most = step * Math.max(1, Math.floor(limits.partBytes / (step * Math.max(1, rowBytes))));
  const [first = 0, last = 0] = [own.first, own.last].map((row) =>
    Math.min(rows, Math.ceil(row / step) * step),
  );
  // A tensor without rows has a slice, too.
  const length = Math.max(rows === 0 ? 1 : 0, Math.ceil((last - first) / most));
  return Array.from({ length }, (_, i) => {
    return { first: first + i * most, last: Math.min(last, first + (i + 1) * most) };
  });
}

/** The hosts that write the tensor with this index, each with its rows. */
function sharesOf(tensor: Tensor, index: number, members: readonly Member[]) {
  const { rows } = sizeOf(tensor);
  const all = { first: 0, last: rows };
  if (!isShared(tensor)) return [{ rows: all, by: 0, isCollected: false }];
  if (tensor.own !== undefined) {
    return members.map(({ own, writes }, host) => {
      return { rows: own[index] ?? all, by: writes ? host : 0, isCollected: !writes };
    });
  }
  const writers = members.flatMap(({ writes }, host) => (writes ? [host] : []));
  return writers.map((by, i) => ({
    rows: rangeOf(rows, writers.length, i),
    by,
    isCollected: true,
  }));
}

/** Assigns the rows of all tensors to files. Every host computes the same plan. */
function planParts(tensors: readonly Tensor[], members: readonly Member[]): readonly Planned[] {
  const parts: (Planned & { readonly slices: Slice[]; bytes: number })[] = [];
  const add = (slice: Slice, kind: Pick<Planned, 'by' | 'isCollected'>) => {
    const bytes = (slice.rows.last - slice.rows.first) * sizeOf(slice.tensor).rowBytes;
    const open = parts.findLast(
      ({ by, isCollected }) => by === kind.by && isCollected === kind.isCollected,
    );
    const isTwice = open?.slices.some(({ tensor }) => tensor === slice.tensor);
    if (open === undefined || isTwice || open.bytes + bytes > limits.partBytes) {
      parts.push({ ...kind, slices: [slice], bytes });
      return;
    }
    open.slices.push(slice);
    open.bytes += bytes;
  };
  for (const [i, tensor] of tensors.entries()) {
    for (const { rows: share, ...kind } of sharesOf(tensor, i, members)) {
      for (const rows of cut(sizeOf(tensor), share)) add({ tensor, rows }, kind);
    }
  }
  return parts;
}

/** The last block of a slice may include rows of other hosts. Gathers each such block on the host that writes it. */
async function collectEnds(
  crew: Crew,
  tensors: readonly Tensor[],
  { members, parts }: { readonly members: readonly Member[]; readonly parts: readonly Planned[] },
): Promise<ReadonlyMap<Slice, Uint8Array>> {
  const ends = new Map<Slice, Uint8Array>();
  for (const { by, isCollected, slices } of parts) {
    for (const slice of isCollected ? [] : slices) {
      const { tensor, rows } = slice;
      const own = members[by]!.own[tensors.indexOf(tensor)];
      if (!own || rows.last <= own.last) continue;
      const step = blockRows(sizeOf(tensor).rowBytes);
      const first = Math.floor((rows.last - 1) / step) * step;
      ends.set(slice, await collectRows(crew, tensor, { first, last: rows.last }, by));
    }
  }
  return ends;
}

/** Blocks that are collected at a time. */
const collectedBlocks = 16;

/** Cuts a slice into the windows that are read or collected at a time. */
function windowsIn({ tensor, rows }: Slice, { isCollected }: Planned): readonly Slice[] {
  const most = blockRows(sizeOf(tensor).rowBytes) * (isCollected ? collectedBlocks : 1);
  return Array.from({ length: Math.ceil((rows.last - rows.first) / most) }, (_, i) => {
    const first = rows.first + i * most;
    return { tensor, rows: { first, last: Math.min(rows.last, first + most) } };
  });
}

/**
 * Gathers the rows that this host writes for other hosts, and yields them in order, one window (row range) at a time.
 * Every host must run this generator to its end. In each round every writing host receives a window before any host
 * writes, so that they hash and write in parallel.
 */
async function* collectWindows(crew: Crew, parts: readonly Planned[]): AsyncGenerator<Uint8Array> {
  const queues = new Map<number, readonly Slice[]>();
  for (const part of parts.filter(({ isCollected }) => isCollected)) {
    const windows = part.slices.flatMap((slice) => windowsIn(slice, part));
    queues.set(part.by, [...(queues.get(part.by) ?? []), ...windows]);
  }
  const turns = Math.max(0, ...[...queues.values()].map(({ length }) => length));
  for (let turn = 0; turn < turns; turn++) {
    let own: Uint8Array | undefined;
    for (const [host, { [turn]: window }] of queues) {
      const bytes = window && (await collectRows(crew, window.tensor, window.rows, host));
      if (host === crew.rank) own = bytes;
    }
    if (own !== undefined) yield own;
  }
}

/** Where a host gets the rows of its parts, besides its own memory. */
type Sources = {
  readonly ends: ReadonlyMap<Slice, Uint8Array>;
  readonly collected: AsyncGenerator<Uint8Array>;
};

/** The blocks of a part, on the host that writes it. Each is valid until the next is asked for. */
async function* blocksOf(crew: Crew, part: Planned, { ends, collected }: Sources) {
  const here = { ...crew, talk: alone };
  for (const slice of part.slices) {
    const { rowBytes } = sizeOf(slice.tensor);
    const blockBytes = blockRows(rowBytes) * rowBytes;
    for (const { tensor, rows } of windowsIn(slice, part)) {
      const end = rows.last === slice.rows.last ? ends.get(slice) : undefined;
      const bytes = part.isCollected
        ? ((await collected.next()).value as Uint8Array)
        : (end ?? (await collectRows(here, tensor, rows, crew.rank)));
      for (let at = 0; at < bytes.length; at += blockBytes) {
        yield bytes.subarray(at, at + blockBytes);
      }
      if (part.isCollected) free(bytes);
    }
  }
}

function headOf(slices: readonly Slice[]): Uint8Array {
  const places = slices.map(({ tensor: { name, shape }, rows }) => {
    return [name, { saved_offsets: shape.map((_, i) => (i === 0 ? rows.first : 0)) }] as const;
  });
  const tensors = slices.map(({ tensor: { name, shape, type = 'F32' }, rows }) => {
    return { name, type, shape: shape.map((size, i) => (i === 0 ? rows.last - rows.first : size)) };
  });
  return headerOf(tensors, { [placesKey]: JSON.stringify(Object.fromEntries(places)) });
}

async function writePart(
  place: WeightsPlace,
  { slices }: Planned,
  blocks: AsyncIterable<Uint8Array>,
): Promise<Part> {
  const file = await place.open();
  const hashes: Uint8Array[] = [];
  let bytes = 0;
  const write = async (piece: Uint8Array) => {
    hashes.push(hashOf(piece));
    bytes += piece.length;
    await file.write(piece);
  };
  try {
    await write(headOf(slices));
    for await (const block of blocks) await write(block);
    const sha256 = Buffer.concat(hashes);
    const name = arrivingName(hashOf(sha256).toString('hex'));
    await file.finish(name);
    return { file: name, bytes, sha256: sha256.toString('base64') };
  } finally {
    await file.discard();
  }
}

/** The hash of a model in parts: it covers the tensors block by block, and does not depend on where the parts begin. */
function hashModel(
  tensors: readonly Tensor[],
  planned: readonly Planned[],
  parts: readonly Part[],
): string {
  const hash = createHash('sha256');
  hash.update(JSON.stringify(tensors.map(({ name, type = 'F32', shape }) => [name, type, shape])));
  const found = planned.flatMap(({ slices }, i) => {
    const hashes = Buffer.from(parts[i]!.sha256, 'base64');
    let at = hashBytes;
    return slices.map(({ tensor, rows }) => {
      const from = at;
      at += hashBytes * Math.ceil((rows.last - rows.first) / blockRows(sizeOf(tensor).rowBytes));
      return { tensor, first: rows.first, hashes: hashes.subarray(from, at) };
    });
  });
  for (const tensor of tensors) {
    const own = found.filter((one) => one.tensor === tensor).sort((a, b) => a.first - b.first);
    for (const { hashes } of own) hash.update(hashes);
  }
  return hash.digest('hex');
}

/** `names`: for each part, the names of the tensors that it has rows of. */
type PartsWritten = Required<Pick<ModelCard, 'modelHash' | 'parts'>> & {
  readonly names: readonly (readonly string[])[];
};

/**
 * Writes a model in parts, and returns the parts on every host. All hosts of the crew call it; `place` is undefined
 * on hosts that cannot write, and always defined on rank 0.
 */
export async function writeParts(
  crew: Crew,
  tensors: readonly Tensor[],
  place: WeightsPlace | undefined,
): Promise<PartsWritten> {
  const { talk, rank } = crew;
  const own = tensors.map((tensor) => tensor.own ?? null);
  const members = await talk.exchange<Member>({ own, writes: place !== undefined });
  const planned = planParts(tensors, members);
  const ends = await collectEnds(crew, tensors, { members, parts: planned });
  const collected = collectWindows(crew, planned);
  const written: (readonly [number, Part])[] = [];
  // Parts made of this host's own rows are written first, because they need no waiting for other hosts.
  const order = [...planned.entries()].sort(([, a], [, b]) => +a.isCollected - +b.isCollected);
  for (const [i, part] of order.filter(([, { by }]) => by === rank)) {
    written.push([i, await writePart(place!, part, blocksOf(crew, part, { ends, collected }))]);
  }
  // Sends the rows that other hosts still need.
  await collected.next();
  const all = new Map((await talk.exchange(written)).flat());
  const parts = planned.map((_, i) => all.get(i)!);
  const names = planned.map(({ slices }) => slices.map(({ tensor }) => tensor.name));
  return { modelHash: hashModel(tensors, planned, parts), parts, names };
}
