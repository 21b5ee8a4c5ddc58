// perpetuum models: lists the models.
import { modelsText } from '../arguments/help.ts';
import { screenOf, type Environment } from '../environment.ts';

export function showModels(_: object, environment: Environment): Promise<number> {
  const columns = screenOf(environment, true).columns();
  environment.streams.out.write(modelsText(environment.models, columns));
  return Promise.resolve(0);
}
