// Incremental SHA-256 (FIPS 180-4). The browser's own `crypto.subtle` needs a page served over TLS, and all bytes at
// once.
const blockBytes = 64;
const lengthBytes = 8;

/** SHA-256's constants: for each of the first 64 primes, the first 32 fractional bits of `root(prime)`. */
function fractions(root: (prime: number) => number): Uint32Array {
  const primes: number[] = [];
  for (let n = 2; primes.length < 64; n++) if (primes.every((p) => n % p !== 0)) primes.push(n);
  return Uint32Array.from(primes, (prime) => (root(prime) % 1) * 2 ** 32);
}

const constants = fractions(Math.cbrt);
const beginning = fractions(Math.sqrt).subarray(0, 8);

const turned = (x: number, bits: number) => (x >>> bits) | (x << (32 - bits));

function addBlock(state: Uint32Array, block: DataView, words: Uint32Array): void {
  for (let i = 0; i < 16; i++) words[i] = block.getUint32(4 * i);
  for (let i = 16; i < 64; i++) {
    const [early, late] = [words[i - 15]!, words[i - 2]!];
    const first = turned(early, 7) ^ turned(early, 18) ^ (early >>> 3);
    const second = turned(late, 17) ^ turned(late, 19) ^ (late >>> 10);
    words[i] = words[i - 16]! + first + words[i - 7]! + second;
  }
  let [a, b, c, d, e, f, g, h] = state as unknown as [
    number,
    number,
    number,
    number,
    number,
    number,
    number,
    number,
  ];
  for (let i = 0; i < 64; i++) {
    const chosen = (e & f) ^ (~e & g);
    const most = (a & b) ^ (a & c) ^ (b & c);
    const first =
      h + (turned(e, 6) ^ turned(e, 11) ^ turned(e, 25)) + chosen + constants[i]! + words[i]!;
    const second = (turned(a, 2) ^ turned(a, 13) ^ turned(a, 22)) + most;
    [h, g, f, e, d, c, b, a] = [g, f, e, (d + first) | 0, c, b, a, (first + second) | 0];
  }
  [a, b, c, d, e, f, g, h].forEach((x, i) => (state[i]! += x));
}

export function createSha256() {
  const state = beginning.slice();
  const words = new Uint32Array(64);
  const block = new Uint8Array(blockBytes);
  const view = new DataView(block.buffer);
  let length = 0;
  const add = (bytes: Uint8Array) => {
    for (let at = 0; at < bytes.length;) {
      const used = length % blockBytes;
      const some = bytes.subarray(at, at + blockBytes - used);
      block.set(some, used);
      at += some.length;
      length += some.length;
      if (length % blockBytes === 0) addBlock(state, view, words);
    }
  };
  return {
    add,
    /** The hash in hexadecimal. Nothing can be added afterwards. */
    end(): string {
      const bits = BigInt(length) * 8n;
      const filled = (length + 1 + lengthBytes) % blockBytes;
      const padding = new Uint8Array(1 + ((blockBytes - filled) % blockBytes) + lengthBytes);
      padding[0] = 0x80;
      new DataView(padding.buffer).setBigUint64(padding.length - lengthBytes, bits);
      add(padding);
      return Array.from(state, (x) => x.toString(16).padStart(8, '0')).join('');
    },
  };
}
