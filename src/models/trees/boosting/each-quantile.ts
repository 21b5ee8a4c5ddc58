// Trains several quantiles (../quantiles.ts), one after the other. Each has the rules and trials of a fit of its own, since
// a tail needs other trees than the median.
import { minBy, pushAll } from '../../../base/lists.ts';
import { throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Session, Tensor } from '../../core/model.ts';
import { selectTargetSettings, type SettingMap } from '../../core/settings/settings.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import { keepOnly } from '../../core/train/keep-tensors.ts';
import { throwWarmStartError } from '../../core/warm-start/warm-start-checks.ts';
import { extractMember, prefixTensors, type MemberTrees } from '../members.ts';
import { listQuantileMembers, quantilePrefix, type Quantile } from '../quantiles.ts';
import type { BoostRequest } from './prepare.ts';

type Train<Facts> = (session: Session, request: BoostRequest) => Promise<FitResult<Facts>>;

/** A warm start continues the ensemble of the same level, or else the main one. */
function selectWarmStart(
  { from }: BoostRequest,
  level: number | undefined,
): Pick<BoostRequest, 'from'> {
  if (from?.facts.quantiles === undefined) return {};
  if (level === undefined) {
    const quantile = from.facts.quantiles.map((each) => each.level);
    throwWarmStartError(
      'the model has several quantiles, but this run has none',
      msg`set --quantile to its levels: ${quantile.join(',')}`,
    );
  }
  const members = listQuantileMembers(from.facts);
  const same = members[from.facts.quantiles.findIndex((each) => each.level === level)];
  return { from: extractMember(from, same ?? members.find(({ prefix }) => prefix === '')!) };
}

/** @throws ERR_CONFIG for options that several quantiles rule out */
function checkRequest({ options }: BoostRequest): void {
  if (options.interval !== undefined)
    throwConfigError(
      msg`--interval and several quantiles are mutually exclusive: remove one of them`,
    );
}

export const withQuantiles =
  <Facts extends MemberTrees>(train: Train<Facts>): Train<Facts> =>
  async (session, request) => {
    const { quantile } = request.options;
    if (typeof quantile !== 'object')
      return train(session, { ...request, ...selectWarmStart(request, quantile) });
    checkRequest(request);
    const { arena } = session.host;
    const { levels } = quantile;
    const distances = levels.map((level) => Math.fround(Math.abs(level - 0.5)));
    const main = distances.indexOf(minBy(distances));
    const targets: Record<string, SettingMap> = {};
    const trainLevel = async (level: number) => {
      const [mark, name] = [arena.mark(), `quantile ${level}`];
      const result = await train(session, {
        ...request,
        ...selectWarmStart(request, level),
        options: { ...request.options, quantile: level },
        replayed: selectTargetSettings(request.replayed, name),
      });
      targets[name] = result.settings?.options ?? {};
      return { ...result, tensors: keepOnly(arena, mark, result.tensors as readonly Tensor[]) };
    };
    const quantiles: Quantile[] = levels.map((level) => ({ level }));
    const tensors: Tensor[] = [];
    for (const [i, level] of levels.entries()) {
      if (i === main) continue;
      const { facts, tensors: own } = await trainLevel(level);
      quantiles[i] = { level, trees: facts.trees, offset: facts.offset };
      pushAll(tensors, prefixTensors(quantilePrefix(i), own));
    }
    // The last run gives the learning curves.
    const result = await trainLevel(levels[main]!);
    return {
      ...result,
      facts: { ...result.facts, quantiles },
      tensors: [...result.tensors, ...tensors],
      settings: { options: {}, targets },
    };
  };
