// Turns the request of a training that resumes an old checkpoint into one that today's model continues it with.
import type { Dataset } from '../../engine/dataset/dataset.ts';
import { withTarget } from '../../engine/dataset/targets.ts';
import type { LooseModel, Session, TrainRequest } from '../core/model.ts';
import { kebabCase, resolveOptions, type OptionTable } from '../core/options/options.ts';
import type { SettingMap } from '../core/settings/settings.ts';
import { upgradeMlr } from './linear.ts';
import type { OldCheckpoint, Upgrade, Upgrader } from './upgrade.ts';

/** By the name of the model. */
const upgraders: Readonly<Record<string, Upgrader<never, never>>> = {
  mlr: upgradeMlr,
};

type Request = TrainRequest<Dataset>;
type UpgradedModel = Pick<LooseModel, 'name' | 'options'> & { readonly table?: OptionTable };

const toSettingMap = ({ settings = {} }: Upgrade): SettingMap =>
  Object.fromEntries(
    Object.entries(settings).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, { value, source: 'rule', by: 'old checkpoint' }]],
    ),
  );

/** All hosts must call this. */
export async function upgradeRequest(
  session: Session,
  { model, request }: { readonly model: UpgradedModel; readonly request: Request },
  old: OldCheckpoint,
): Promise<Request> {
  const options = resolveOptions(model.table ?? {}, request.options);
  const upgrade = async (data: Dataset): Promise<Upgrade> =>
    (await upgraders[model.name]?.(session, { ...request, data, options } as never, old)) ?? {};
  const { data, replayed } = request;
  const whole = await upgrade(data);
  const targets = { ...replayed?.targets };
  if (data.kind === 'samples') {
    for (const target of data.targets ?? []) {
      const own = toSettingMap(await upgrade(withTarget(data, target)));
      targets[target.name] = { ...own, ...targets[target.name] };
    }
  }
  const settings = toSettingMap(whole);
  const open = Object.entries(settings)
    .map(([name, { value }]) => [kebabCase(name), value] as const)
    .filter(([name]) => request.options[name] === undefined && !('targets' in data))
    .filter(([name]) => model.options.some((option) => option.name === name));
  return {
    ...request,
    ...(whole.from && { from: whole.from }),
    options: { ...request.options, ...Object.fromEntries(open) } as Request['options'],
    replayed: { ...replayed, options: { ...settings, ...replayed?.options }, targets },
  };
}
