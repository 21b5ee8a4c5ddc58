// Turns the request of a training that resumes an old checkpoint into one that today's model continues it with.
import type { Dataset } from '../../engine/dataset/dataset.ts';
import { withTarget } from '../../engine/dataset/targets.ts';
import type { LooseModel, Session, TrainRequest } from '../core/model.ts';
import { kebabCase, resolveOptions, type OptionTable } from '../core/options/options.ts';
import type { SettingMap } from '../core/settings/settings.ts';
import { upgradeElasticNet, upgradeLinear, upgradeMlr, upgradeSvm, upgradeSvr } from './linear.ts';
import {
  upgradeDml,
  upgradeFm,
  upgradeMf,
  upgradeMixture,
  upgradeNmf,
  upgradePca,
} from './factors.ts';
import { upgradeNet } from './nets.ts';
import { upgradeLda } from './topics.ts';
import { hadNegatedMargins, listSharedSettings, upgradeRows } from './shared.ts';
import { upgradeBoosting, upgradeForest } from './trees.ts';
import type { OldCheckpoint, Upgrade, Upgrader } from './upgrade.ts';

/** By the name of the model. */
const upgraders: Readonly<Record<string, Upgrader<never, never>>> = {
  cnn: upgradeNet,
  dml: upgradeDml,
  dnn: upgradeNet,
  'elastic-net': upgradeElasticNet,
  fm: upgradeFm,
  'gaussian-mixture': upgradeMixture,
  lasso: upgradeLinear,
  lda: upgradeLda,
  logistic: upgradeLinear,
  mf: upgradeMf,
  mlr: upgradeMlr,
  nmf: upgradeNmf,
  pca: upgradePca,
  svm: upgradeSvm,
  svr: upgradeSvr,
  boosting: upgradeBoosting,
  'extra-trees': upgradeForest,
  'random-forest': upgradeForest,
};

type Request = TrainRequest<Dataset>;
type UpgradedModel = Pick<LooseModel, 'name'> & { readonly table?: OptionTable };

/** The settings that the options of the training leave open. */
const toSettingMap = ({ options }: Request, settings: Upgrade): SettingMap =>
  Object.fromEntries(
    Object.entries(settings).flatMap(([name, value]) =>
      value === undefined || (options[kebabCase(name)] ?? 'auto') !== 'auto'
        ? []
        : [[name, { value, source: 'rule', by: 'old-checkpoint' }]],
    ),
  );

/** All hosts must call this. */
export async function upgradeRequest(
  session: Session,
  { model, request }: { readonly model: UpgradedModel; readonly request: Request },
  old: OldCheckpoint,
): Promise<Request> {
  const options = resolveOptions(model.table ?? {}, request.options);
  const targetCount = (request.data.kind === 'samples' && request.data.targets?.length) || 1;
  const upgrade = async (data: Dataset, targetIndex = 0): Promise<Upgrade> =>
    (await upgraders[model.name]?.(
      session,
      { ...request, data, options, targetIndex, targetCount } as never,
      old,
    )) ?? {};
  const [data, { replayed }] = [upgradeRows(request, old), request];
  const whole = await upgrade(data);
  const targets = { ...replayed?.targets };
  if (data.kind === 'samples') {
    for (const [index, target] of (data.targets ?? []).entries()) {
      const own = toSettingMap(request, await upgrade(withTarget(data, target), index));
      targets[target.name] = { ...own, ...targets[target.name] };
    }
  }
  const settings = toSettingMap(request, { ...listSharedSettings(data, old), ...whole });
  const isEmpty = [settings, ...Object.values(targets)].every(
    (each) => Object.keys(each).length === 0,
  );
  return {
    ...request,
    ...(old.predates('addedColumns') && request.from && { keepsScales: true }),
    ...((await hadNegatedMargins(session, data, old)) && { negatesMargins: true }),
    data,
    replayed: isEmpty
      ? replayed
      : { ...replayed, options: { ...settings, ...replayed?.options }, targets },
  };
}
