// The archives in which the package stores its kernels and the code of its processes and threads. The files of an
// archive are similar, so they are compressed together: build/bundles/embedded.mjs writes it.
//
//   one line of JSON, [[name, bytes], …]  │  the files' contents, concatenated, as one Brotli stream

export type PackageArchive = {
  has(name: string): boolean;
  /** The contents of a file, or undefined if the archive has no such file. */
  read(name: string): Buffer | undefined;
};

export function openPackageArchive(archive: Buffer): PackageArchive {
  // Not imported: most threads open no archive, and should not load zlib.
  const { brotliDecompressSync } = process.getBuiltinModule('node:zlib');
  const indexEnd = archive.indexOf('\n');
  const index = JSON.parse(archive.toString('utf8', 0, indexEnd)) as [string, number][];
  let total = 0;
  const ranges = new Map(index.map(([name, bytes]) => [name, [total, (total += bytes)] as const]));
  // Files are read at startup. A thread should not hold all of them for the rest of its life.
  let decompressed: WeakRef<Buffer> | undefined;
  return {
    has: (name) => ranges.has(name),
    read(name) {
      const range = ranges.get(name);
      if (range === undefined) return undefined;
      const contents =
        decompressed?.deref() ??
        brotliDecompressSync(archive.subarray(indexEnd + 1), { chunkSize: total + 64 });
      decompressed = new WeakRef(contents);
      return Buffer.from(contents.subarray(...range));
    },
  };
}
