// Modules of the user whose functions a built-in program calls. A push cannot await an import, so a thread imports them first.
type Exports = Readonly<Record<string, unknown>>;

const exportsByUrl = new Map<string, Exports>();

export async function importUserModules(urls: readonly string[] = []): Promise<void> {
  for (const url of urls) exportsByUrl.set(url, (await import(url)) as Exports);
}

/** The exports of a module that this thread has imported. */
export const getUserModule = (url: string): Exports => exportsByUrl.get(url)!;
