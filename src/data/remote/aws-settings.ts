// Looks up the settings of the AWS tools, and notes those that have no effect.

export type Section = Readonly<Record<string, string | undefined>>;

export type AwsSettings = {
  readonly env: Section;
  readonly profileName: string;
  /** A key that is indented under `s3 =` is named `s3.KEY`. */
  readonly profile: Section;
  /** The [services] section that the profile names. */
  readonly services: Section | undefined;
  /** They are shown as a warning, and in the error if the server refuses. */
  readonly notes: Set<string>;
};

/** `label`: the setting as messages name it. */
export type Setting = { readonly label: string; readonly value: string };

/** The first that is set of these environment variables, keys of the profile, and `services.` keys of that section. */
export function findSetting(settings: AwsSettings, ...names: readonly string[]) {
  const { env, profile, services } = settings;
  const found = names.map((name) => {
    if (/^[A-Z]/.test(name)) return { label: name, value: env[name] };
    const [, key] = /^services\.(.*)/.exec(name) ?? [];
    if (key === undefined) return { label: `${name} in the AWS profile`, value: profile[name] };
    return { label: `${key} in [services ${profile['services']}]`, value: services?.[key] };
  });
  return found.find((setting): setting is Setting => Boolean(setting.value));
}

/** The usual pair of a variable and a key. */
export const nameBoth = (key: string) => [`AWS_${key.toUpperCase()}`, key];

/** The value of a setting, if it is one of `values`. Of a list of preferences, the first counts. */
export function readChoice<const T extends string>(
  settings: AwsSettings,
  names: readonly string[],
  values: readonly T[],
): T | undefined {
  const found = findSetting(settings, ...names);
  const choice = values.find((value) => value === found?.value.split(',')[0]!.toLowerCase());
  if (found && !choice)
    settings.notes.add(`${found.label} supports ${values.join(', ')}; got "${found.value}"`);
  return choice;
}

export const isEnabled = (settings: AwsSettings, names: readonly string[]): boolean =>
  readChoice(settings, names, ['false', 'true']) === 'true';
