// Parses the config and credentials files of the AWS tools. Pure.
//
//   [profile work]              section "profile work"
//   services = own              key "services"
//   [services own]
//   s3 =
//     endpoint_url = https://…  key "s3.endpoint_url"

export type Section = Readonly<Record<string, string>>;

export type AwsKeys = {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
};

/** `[ profile  "a b" ]` is named `profile a b`. */
const normalizeName = (header: string) => header.trim().replace(/^(\S+)\s+(["']?)(.*)\2$/, '$1 $3');

/** The sections of a file by name. */
export function parseAwsConfig(text: string): ReadonlyMap<string, Section> {
  const sections = new Map<string, Record<string, string>>();
  let section: Record<string, string> = {};
  /** The last key without a value. Lines that are indented further belong to it. */
  let parent: { readonly key: string; readonly indent: number } | undefined;
  for (const raw of text.replace(/^\ufeff/, '').split(/\r?\n/)) {
    const line = raw.replace(/(^|\s)[#;].*/, '');
    const header = /^\s*\[([^\]]*)\]/.exec(line)?.[1];
    if (header !== undefined) {
      const name = normalizeName(header);
      section = sections.get(name) ?? {};
      sections.set(name, section);
      parent = undefined;
    }
    const [, spaces = '', name, value = ''] =
      /^(\s*)([\w.-]+)\s*[=:\s]\s*(.*?)\s*$/.exec(line) ?? [];
    if (name === undefined) continue;
    const [key, indent] = [name.toLowerCase(), spaces.length];
    if (parent !== undefined && indent > parent.indent) section[`${parent.key}.${key}`] = value;
    else {
      section[key] = value;
      parent = value === '' ? { key, indent } : undefined;
    }
  }
  return sections;
}
