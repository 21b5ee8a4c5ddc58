// perpetuum models: lists the models.
import { formatModelList } from '../arguments/help.ts';
import { createScreen, type Environment } from '../environment.ts';

export function showModels(_: object, environment: Environment): Promise<number> {
  const columns = createScreen(environment, true).columns();
  environment.streams.out.write(formatModelList(environment.models, columns));
  return Promise.resolve(0);
}
