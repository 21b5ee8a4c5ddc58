// The part of WebAssembly that is used here. TypeScript's `dom` library would also add a second `Worker` and a window.
declare namespace WebAssembly {
  type MemoryDescriptor = { initial: number; maximum: number; shared?: boolean };
  class Memory {
    constructor(descriptor: MemoryDescriptor);
    readonly buffer: SharedArrayBuffer;
  }
  class Module {
    constructor(bytes: Uint8Array);
    static exports(module: Module): { name: string; kind: string }[];
    static imports(module: Module): { module: string; name: string; kind: string }[];
    static customSections(module: Module, name: string): ArrayBuffer[];
  }
  class Instance {
    constructor(
      module: Module,
      // `env`: built-in and users' kernels. `kernel`: the module of src/engine/wasm/repeat.ts. `a`: Emscripten modules.
      imports?: { env: { memory: Memory } } | { kernel: { call: unknown } } | { a: object },
    );
    readonly exports: Record<string, unknown>;
  }
  class RuntimeError extends Error {}
  class LinkError extends Error {}
  function validate(bytes: Uint8Array): boolean;
  function compile(bytes: Uint8Array): Promise<Module>;
}
