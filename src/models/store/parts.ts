// Saves the weights of a large model in several files, called parts. Each host writes its own rows straight from
// memory, and a share of the tensors that every host has. Rows that are scattered over the hosts, as in mf, are exchanged so that
// each host writes a range. Rank 0 also writes the rows of hosts that cannot access the folder.
// The card lists the parts and is written last: only then is the model complete.
//
//   weights-1f….safetensors   vectors: rows 0 … 3,999,743           by rank 0
//   weights-7c….safetensors   vectors: rows 3,999,744 …             by rank 1
//   model.json                parts: [{ file, bytes, sha256 }, …]
//
// Each part is a complete safetensors file, whose header gives the offsets of its rows in the format of
// torch.distributed.checkpoint. Parts consist of whole blocks of rows. Blocks are the same on any number of hosts, so
// the hash of the model is, too.
import { createHash } from 'node:crypto';
import { freeBuffer } from '../../base/free.ts';
import { limits } from '../../base/limits.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import { singleHostComm } from '../../base/collective.ts';
import { encodeSafetensorsHeader } from './safetensors.ts';
import { tensorSize } from './tensors.ts';
import type { ModelCard, WeightsPart } from './card.ts';
import { rowsPerBlock, hashBytes, sha256Digest, shardingInfoKey } from './on-disk-rows.ts';
import type { Tensor } from '../core/model.ts';
import { pendingWeightsName, type WeightsDestination } from './model-folder.ts';
import {
  exchangeSlices,
  gatherTensorRows,
  type TensorSlice as Slice,
} from '../core/save/exchange.ts';
import { createBlockHasher } from './hashing.ts';
import { isShardedTensor } from './windows.ts';
import type { HostGroup } from './host-group.ts';

type PlannedPart = {
  readonly slices: readonly Slice[];
  /** `writer`: rank of the host that writes the part. `isCollected`: other hosts send the rows to that host. */
  readonly writer: number;
  readonly isCollected: boolean;
};

/** Sent by each host to the others: its row range of each tensor, and whether it can write parts. */
type HostInfo = { readonly ranges: readonly (Range | null)[]; readonly canWrite: boolean };

/**
 * Splits the rows of a host into slices of whole blocks. A block with rows of several hosts goes to the first of these
 * hosts.
 */
function splitIntoSlices(
  { rows, rowBytes }: ReturnType<typeof tensorSize>,
  local: Range,
): readonly Range[] {
  const step = rowsPerBlock(rowBytes);
  const maxRows = step * Math.max(1, Math.floor(limits.partBytes / (step * Math.max(1, rowBytes))));
  const [first = 0, last = 0] = [local.first, local.last].map((row) =>
    Math.min(rows, Math.ceil(row / step) * step),
  );
  // A tensor without rows has a slice, too.
  const length = Math.max(rows === 0 ? 1 : 0, Math.ceil((last - first) / maxRows));
  return Array.from({ length }, (_, i) => {
    return { first: first + i * maxRows, last: Math.min(last, first + (i + 1) * maxRows) };
  });
}

/** The hosts that write the tensor with this index, each with its rows. */
function assignWriters(tensor: Tensor, index: number, hosts: readonly HostInfo[]) {
  const { rows, rowBytes } = tensorSize(tensor);
  const all = { first: 0, last: rows };
  const isSharded = isShardedTensor(tensor);
  if (!isSharded && rows <= rowsPerBlock(rowBytes))
    return [{ rows: all, writer: 0, isCollected: false }];
  if (tensor.own !== undefined) {
    return hosts.map(({ ranges, canWrite }, host) => {
      return { rows: ranges[index] ?? all, writer: canWrite ? host : 0, isCollected: !canWrite };
    });
  }
  const writers = hosts.flatMap(({ canWrite }, host) => (canWrite ? [host] : []));
  return writers.map((writer, i) => ({
    rows: splitRange(rows, writers.length, i),
    writer,
    isCollected: isSharded,
  }));
}

/** Assigns the rows of all tensors to files. Every host computes the same plan. */
function planParts(tensors: readonly Tensor[], hosts: readonly HostInfo[]): readonly PlannedPart[] {
  const parts: (PlannedPart & { readonly slices: Slice[]; bytes: number })[] = [];
  const add = (slice: Slice, kind: Pick<PlannedPart, 'writer' | 'isCollected'>) => {
    const bytes = (slice.rows.last - slice.rows.first) * tensorSize(slice.tensor).rowBytes;
    const current = parts.findLast(
      ({ writer, isCollected }) => writer === kind.writer && isCollected === kind.isCollected,
    );
    const isTwice = current?.slices.some(({ tensor }) => tensor === slice.tensor);
    if (current === undefined || isTwice || current.bytes + bytes > limits.partBytes) {
      parts.push({ ...kind, slices: [slice], bytes });
      return;
    }
    current.slices.push(slice);
    current.bytes += bytes;
  };
  for (const [i, tensor] of tensors.entries()) {
    for (const { rows: share, ...kind } of assignWriters(tensor, i, hosts)) {
      for (const rows of splitIntoSlices(tensorSize(tensor), share)) add({ tensor, rows }, kind);
    }
  }
  return parts;
}

/** The last block of a slice may include rows of other hosts. Gathers each such block on the host that writes it. */
async function gatherBoundaryBlocks(
  group: HostGroup,
  tensors: readonly Tensor[],
  {
    members: hosts,
    parts,
  }: { readonly members: readonly HostInfo[]; readonly parts: readonly PlannedPart[] },
): Promise<ReadonlyMap<Slice, Uint8Array>> {
  const queues = hosts.map((): (Slice & { readonly of: Slice })[] => []);
  for (const { writer, isCollected, slices } of parts) {
    for (const slice of isCollected ? [] : slices) {
      const { tensor, rows } = slice;
      const local = hosts[writer]!.ranges[tensors.indexOf(tensor)];
      if (!local || rows.last <= local.last) continue;
      const step = rowsPerBlock(tensorSize(tensor).rowBytes);
      const first = Math.floor((rows.last - 1) / step) * step;
      queues[writer]!.push({ tensor, rows: { first, last: rows.last }, of: slice });
    }
  }
  const ends = new Map<Slice, Uint8Array>();
  for await (const block of gatherWindows(group, queues))
    ends.set(queues[group.rank]![ends.size]!.of, block);
  return ends;
}

/** Blocks that are collected at a time. */
const collectedBlocks = 16;

/** Splits a slice into the windows that are read or collected at a time. */
function splitIntoWindows({ tensor, rows }: Slice, { isCollected }: PlannedPart): readonly Slice[] {
  const maxRows = rowsPerBlock(tensorSize(tensor).rowBytes) * (isCollected ? collectedBlocks : 1);
  return Array.from({ length: Math.ceil((rows.last - rows.first) / maxRows) }, (_, i) => {
    const first = rows.first + i * maxRows;
    return { tensor, rows: { first, last: Math.min(rows.last, first + maxRows) } };
  });
}

/**
 * Gathers the rows that this host writes for other hosts, and yields them in order, one window (row range) at a time.
 * Every host must run this generator to its end. In each round every writing host receives a window before any host
 * writes, so that they hash and write in parallel. `queues`: the windows of each host.
 */
async function* gatherWindows(
  group: HostGroup,
  queues: readonly (readonly Slice[])[],
): AsyncGenerator<Uint8Array> {
  for (let round = 0; queues.some(({ length }) => round < length); round++) {
    const windows = queues.map((queue) => queue[round]);
    const received = await exchangeSlices(group, windows);
    if (windows[group.rank] !== undefined) yield received;
  }
}

/** The windows that other hosts send to `writer`. */
const listCollectedWindows = (parts: readonly PlannedPart[], writer: number) =>
  parts
    .filter((part) => part.isCollected && part.writer === writer)
    .flatMap((part) => part.slices.flatMap((slice) => splitIntoWindows(slice, part)));

/** Where a host gets the rows of its parts, besides its own memory. */
type Sources = {
  readonly boundaryBlocks: ReadonlyMap<Slice, Uint8Array>;
  readonly collected: AsyncGenerator<Uint8Array>;
};

/** The blocks of a part, on the host that writes it. Each is valid until the next is asked for. */
async function* readBlocks(
  group: HostGroup,
  part: PlannedPart,
  { boundaryBlocks, collected }: Sources,
) {
  const localGroup = { ...group, comm: singleHostComm };
  for (const slice of part.slices) {
    const { rowBytes } = tensorSize(slice.tensor);
    const blockBytes = rowsPerBlock(rowBytes) * rowBytes;
    for (const { tensor, rows } of splitIntoWindows(slice, part)) {
      const end = rows.last === slice.rows.last ? boundaryBlocks.get(slice) : undefined;
      const bytes = part.isCollected
        ? ((await collected.next()).value as Uint8Array)
        : (end ?? (await gatherTensorRows(localGroup, tensor, rows, group.rank)));
      for (let at = 0; at < bytes.length; at += blockBytes) {
        yield bytes.subarray(at, at + blockBytes);
      }
      if (part.isCollected) freeBuffer(bytes);
    }
  }
}

function encodePartHeader(slices: readonly Slice[]): Uint8Array {
  const offsets = slices.map(({ tensor: { name, shape }, rows }) => {
    return [name, { saved_offsets: shape.map((_, i) => (i === 0 ? rows.first : 0)) }] as const;
  });
  const tensors = slices.map(({ tensor: { name, shape, type = 'F32' }, rows }) => {
    return { name, type, shape: shape.map((size, i) => (i === 0 ? rows.last - rows.first : size)) };
  });
  return encodeSafetensorsHeader(tensors, {
    [shardingInfoKey]: JSON.stringify(Object.fromEntries(offsets)),
  });
}

async function writePart(
  destination: WeightsDestination,
  { slices }: PlannedPart,
  blocks: AsyncIterable<Uint8Array>,
): Promise<WeightsPart> {
  const file = await destination.open();
  const hasher = createBlockHasher();
  let bytes = 0;
  const write = async (chunk: Uint8Array) => {
    bytes += chunk.length;
    await Promise.all([hasher.add(chunk), file.write(chunk)]);
  };
  try {
    await write(encodePartHeader(slices));
    for await (const block of blocks) await write(block);
    const sha256 = await hasher.finish();
    const name = pendingWeightsName(sha256Digest(sha256).toString('hex'));
    await file.finish(name);
    return { file: name, bytes, sha256: sha256.toString('base64') };
  } finally {
    await file.discard();
  }
}

/** The hash of a model in parts: it covers the tensors block by block, and does not depend on where the parts begin. */
function hashModel(
  tensors: readonly Tensor[],
  planned: readonly PlannedPart[],
  parts: readonly WeightsPart[],
): string {
  const hash = createHash('sha256');
  hash.update(JSON.stringify(tensors.map(({ name, type = 'F32', shape }) => [name, type, shape])));
  const hashed = planned.flatMap(({ slices }, i) => {
    const hashes = Buffer.from(parts[i]!.sha256, 'base64');
    let at = hashBytes;
    return slices.map(({ tensor, rows }) => {
      const from = at;
      at +=
        hashBytes * Math.ceil((rows.last - rows.first) / rowsPerBlock(tensorSize(tensor).rowBytes));
      return { tensor, first: rows.first, hashes: hashes.subarray(from, at) };
    });
  });
  for (const tensor of tensors) {
    const tensorSlices = hashed
      .filter((slice) => slice.tensor === tensor)
      .sort((a, b) => a.first - b.first);
    for (const { hashes } of tensorSlices) hash.update(hashes);
  }
  return hash.digest('hex');
}

/** `names`: for each part, the names of the tensors that it has rows of. */
type PartsWritten = Required<Pick<ModelCard, 'modelHash' | 'parts'>> & {
  readonly names: readonly (readonly string[])[];
};

/**
 * Writes a model in parts, and returns the parts on every host. All hosts of the group call it; `destination` is undefined
 * on hosts that cannot write, and always defined on rank 0.
 */
export async function writeParts(
  group: HostGroup,
  tensors: readonly Tensor[],
  destination: WeightsDestination | undefined,
): Promise<PartsWritten> {
  const { comm, rank } = group;
  const ranges = tensors.map((tensor) => tensor.own ?? null);
  const hosts = await comm.allGather<HostInfo>({ ranges, canWrite: destination !== undefined });
  const planned = planParts(tensors, hosts);
  const boundaryBlocks = await gatherBoundaryBlocks(group, tensors, {
    members: hosts,
    parts: planned,
  });
  const collected = gatherWindows(
    group,
    hosts.map((_, writer) => listCollectedWindows(planned, writer)),
  );
  const written: (readonly [number, WeightsPart])[] = [];
  // Parts made of this host's own rows are written first, because they need no waiting for other hosts.
  const order = [...planned.entries()].sort(([, a], [, b]) => +a.isCollected - +b.isCollected);
  for (const [i, part] of order.filter(([, { writer }]) => writer === rank)) {
    written.push([
      i,
      await writePart(destination!, part, readBlocks(group, part, { boundaryBlocks, collected })),
    ]);
  }
  // Sends the rows that other hosts still need.
  await collected.next();
  const all = new Map((await comm.allGather(written)).flat());
  const parts = planned.map((_, i) => all.get(i)!);
  const names = planned.map(({ slices }) => slices.map(({ tensor }) => tensor.name));
  return { modelHash: hashModel(tensors, planned, parts), parts, names };
}
