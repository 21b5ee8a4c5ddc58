/** True if `model` is the path of a user's module, not the name of a built-in model. */
export const isProgramPath = (model: string): boolean => /\.m?[jt]s$/.test(model);
