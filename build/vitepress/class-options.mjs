// The options on the page of a class. The reference lists them by type, and classes of several tasks share a type. Pure.

/** A list item that begins with the signature of an option, a property or a method. */
export const memberPattern = /^- (`+ ?(?:static |readonly )*(\w+)\??[:(<].*)$/gm;

const ignoredPattern = /^\*\*These options have no effect\.\*\*/m;
const aliasPattern = /<br>The same as `(\w+)`[.:] ?(.*)/;

/** How the description of an option, or of a whole type, says that it is for one task. */
const taskPatterns = {
  Classifier:
    /<br>(For classification|Binary classification|Weights of the classes)|of a binary classifier\. /,
  Regressor: /<br>For regression:/,
  Ranker: /<br>For ranking:/,
};

function isForOtherTask(className, text) {
  const own = /(Classifier|Regressor|Ranker)$/.exec(className)?.[1];
  const tasks = Object.entries(taskPatterns);
  return own !== undefined && tasks.some(([task, pattern]) => task !== own && pattern.test(text));
}

const listItems = (text) =>
  Array.from(text.matchAll(memberPattern), ([line, , name]) => {
    const [, target, remark] = aliasPattern.exec(line) ?? [];
    return { line, name, target, remark };
  });

/**
 * Splits the text of an option type for a class. `lines`: the list items of its options, each with its aliases.
 * `ignored`: those that have no effect. Undefined if the type is for another task.
 */
export function selectOptions(className, text) {
  const [effective, rest = ''] = text.split(ignoredPattern);
  const [lead] = effective.split(memberPattern);
  if (isForOtherTask(className, lead)) return undefined;
  const items = listItems(effective);
  const isAlias = ({ target }) => items.some(({ name }) => name === target);
  const formatAliases = (option) =>
    items
      .filter(({ target }) => target === option)
      .map(({ name, remark }) => ` Also called \`${name}\`.${remark && ` ${remark}`}`)
      .join('');
  const lines = items
    .filter((item) => !isAlias(item) && !isForOtherTask(className, item.line))
    .map(({ line, name }) => line + formatAliases(name));
  return { lines, ignored: listItems(rest).map(({ line }) => line) };
}
