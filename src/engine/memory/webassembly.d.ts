// The part of WebAssembly that is used here. TypeScript's `dom` library would also add a second `Worker` and a window.
declare namespace WebAssembly {
  type MemoryDescriptor = { initial: number; maximum: number; shared?: boolean };
  class Memory {
    constructor(descriptor: MemoryDescriptor);
    readonly buffer: SharedArrayBuffer;
    grow(pages: number): number;
  }
  class Module {
    constructor(bytes: Uint8Array);
    static exports(module: Module): { name: string; kind: string }[];
    static imports(module: Module): { module: string; name: string; kind: string }[];
    static customSections(module: Module, name: string): ArrayBuffer[];
  }
  class Table {
    set(index: number, value: unknown): void;
    grow(count: number, value: unknown): number;
  }
  /** `env`: kernels, and src/engine/wasm/capture.ts. `kernel`: src/engine/wasm/repeat.ts. `a`: Emscripten modules. */
  type Imports =
    | { env: { memory: Memory } | { touch: unknown } }
    | { kernel: { call: unknown } }
    | { a: object };
  class Instance {
    constructor(module: Module, imports?: Imports);
    readonly exports: Record<string, unknown>;
  }
  class RuntimeError extends Error {}
  class LinkError extends Error {}
  function validate(bytes: Uint8Array): boolean;
  function compile(bytes: Uint8Array): Promise<Module>;
}
