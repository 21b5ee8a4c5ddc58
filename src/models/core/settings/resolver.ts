// Resolve, then train. A model's `resolve` fills in the settings that are open, by named rules and trials; its `train` gets
// plain values. A value from the user or from replayed settings is never open, so no rule or trial can override it.
import { assert } from '../../../base/assert.ts';
import type { AnyFacts, Checkpointer, Session, TrainRequest } from '../model.ts';
import type { FitResult } from '../train/fit-result.ts';
import { isChoice, isConverted, type Setting, type SettingMap } from './settings.ts';

/** Records the choices of a model. `Chosen`: the settings that it may choose. They are options, or have names of their own. */
export type Resolver<Chosen> = {
  /** The values that the user or replayed settings have fixed. `auto` fixes nothing. */
  readonly fixed: Partial<Chosen>;
  /** True if the value is the user's, now or in the training that is replayed. */
  readonly isGiven: (name: keyof Chosen & string) => boolean;
  /** Takes the values of the rule `by` for those settings that are open. Returns the values that are in effect. */
  applyRule<Name extends keyof Chosen>(by: string, values: Pick<Chosen, Name>): Pick<Chosen, Name>;
  /** Takes the winner of the trial `by`, in place of what rules have chosen. None of its settings may be fixed. */
  acceptTrial(by: string, winner: Partial<Chosen>): void;
  /**
   * Declares the unit that settings have on this data. Replayed choices are converted to it, in the options too. The user's
   * values are not: returns true if one of them now has another effect than the replayed choices were made for.
   */
  followUnits(units: Readonly<Record<string, number>>): boolean;
  /** Opens the replayed choices again, in the options too: the data no longer allows them. */
  reopen(): void;
};

/** Trials compare values that are at least this factor apart, so a smaller change of a unit changes no choice. */
const unitTolerance = 2;

const listFixed = (values: object) =>
  Object.entries(values).filter(([, value]) => value !== undefined && value !== 'auto');

const toValues = (settings: SettingMap) =>
  Object.fromEntries(Object.entries(settings).map(([name, { value }]) => [name, value]));

type StoredSettings = ReturnType<NonNullable<Checkpointer['openSettings']>>;

/** `chosen` has the results of the resolver's rules and trials so far. A resumed training keeps those in `checkpoint`. */
export function createResolver<Chosen>(
  given: object,
  replayed: SettingMap = {},
  checkpoint?: StoredSettings,
) {
  let isReopened = false;
  const fixed = Object.fromEntries([...listFixed(toValues(replayed)), ...listFixed(given)]);
  const options: Record<string, unknown> = { ...given, ...fixed };
  const [chosen, scaled]: [Record<string, Setting>, Record<string, Setting>] = [{}, {}];
  const resolver: Resolver<Chosen> = {
    fixed: fixed as Partial<Chosen>,
    followUnits(units) {
      let isChanged = false;
      for (const [name, unit] of Object.entries(units).filter(([, size]) => size > 0)) {
        const earlier = name in fixed ? replayed[name] : undefined;
        const factor = unit / (earlier?.unit ?? unit);
        const value = Number(earlier?.value) * factor;
        const follows = earlier !== undefined && isConverted(earlier);
        if (follows) options[name] = fixed[name] = value;
        else isChanged ||= Math.max(factor, 1 / factor) >= unitTolerance;
        // The job knows whose the other values are.
        scaled[name] = { ...(follows ? earlier : { source: 'user' }), value, unit };
      }
      return isChanged && !isReopened;
    },
    reopen() {
      isReopened = true;
      for (const [name, setting] of Object.entries(replayed))
        if (isChoice(name, setting)) [fixed, options].forEach((values) => delete values[name]);
    },
    isGiven: (name) => name in fixed && replayed[name]?.by === undefined,
    applyRule(by, values) {
      for (const [name, computed] of Object.entries(values as Record<string, Setting['value']>)) {
        if (name in fixed) continue;
        const earlier = checkpoint?.saved?.chosen[name];
        const value = earlier?.source === 'rule' && earlier.by === by ? earlier.value : computed;
        chosen[name] = { value, source: 'rule', by };
        if (checkpoint?.saved?.isComplete !== true)
          checkpoint?.keep({ chosen: { ...chosen }, isComplete: false });
      }
      const inEffect: Record<string, unknown> = { ...toValues(chosen), ...fixed };
      return Object.fromEntries(
        Object.keys(values).map((name) => [name, inEffect[name]]),
      ) as typeof values;
    },
    acceptTrial(by, winner) {
      for (const [name, value] of Object.entries(winner)) {
        assert(!(name in fixed), `the trial ${by} leaves ${name} alone, which is fixed`);
        chosen[name] = { value: value as Setting['value'], source: 'trial', by };
      }
    },
  };
  return { resolver, options, scaled, chosen: chosen as SettingMap };
}

/** The options as `train` sees them. */
export type Resolved<Options, Chosen> = Omit<Options, keyof Chosen> & Chosen;

/**
 * Joins the two stages of a model. `resolve` must choose every setting of `Chosen` that is open, whatever the size of the
 * data, so that a replay has nothing left to choose. It returns work that `train` would repeat, such as binned rows.
 */
export const resolveThenTrain =
  <Data, Options extends object, Chosen, Shared, Facts, Saved extends AnyFacts>(
    resolve: (
      session: Session,
      request: TrainRequest<Data, Options, Saved>,
      resolver: Resolver<Chosen>,
    ) => Shared | Promise<Shared>,
    train: (
      session: Session,
      request: TrainRequest<Data, Resolved<Options, Chosen>, Saved>,
      shared: Shared,
    ) => Promise<FitResult<Facts>>,
  ) =>
  async (
    session: Session,
    request: TrainRequest<Data, Options, Saved>,
  ): Promise<FitResult<Facts>> => {
    const checkpoint = session.checkpointer?.openSettings?.();
    const own = createResolver<Chosen>(request.options, request.replayed?.options, checkpoint);
    const shared = await resolve(
      session,
      { ...request, options: own.options as Options },
      own.resolver,
    );
    // The state of a run fits only the settings that it began with, whatever today's rules and trials choose.
    const chosen = { ...own.chosen, ...(checkpoint?.saved?.isComplete && checkpoint.saved.chosen) };
    checkpoint?.keep({ chosen, isComplete: true });
    const options = { ...own.options, ...toValues(chosen) };
    const resolved = { ...request, options: options as unknown as Resolved<Options, Chosen> };
    const fitResult = await train(session, resolved, shared);
    const settings = { ...fitResult.settings?.options, ...chosen };
    for (const [name, setting] of Object.entries(own.scaled))
      settings[name] = { ...setting, ...settings[name] };
    return { ...fitResult, settings: { options: settings } };
  };
