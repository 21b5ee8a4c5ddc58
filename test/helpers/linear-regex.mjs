// A rule for oxlint: no regular expression takes quadratic time, or worse, on any text. scslre finds the quantifiers that
// try the same characters again: /\s+$/ from every start, and /\d+\.?\d*x/ at every place between them.
import { analyse } from 'scslre';

function findInitializer(identifier, sourceCode) {
  for (let scope = sourceCode.getScope(identifier); scope; scope = scope.upper)
    if (scope.set.has(identifier.name)) return scope.set.get(identifier.name).defs[0]?.node.init;
  return undefined;
}

/** The text of an expression. A letter stands for each part that is not a constant of this file. */
function evaluate(node, sourceCode) {
  const read = (part) => evaluate(part, sourceCode);
  switch (node?.type) {
    case 'Literal':
      return node.regex?.pattern ?? String(node.value);
    case 'TemplateLiteral':
      return node.quasis
        .map(({ value, tail }, i) => value.cooked + (tail ? '' : read(node.expressions[i])))
        .join('');
    case 'TaggedTemplateExpression':
      return node.quasi.quasis
        .map(({ value, tail }, i) => value.raw + (tail ? '' : read(node.quasi.expressions[i])))
        .join('');
    case 'BinaryExpression':
      return read(node.left) + read(node.right);
    case 'MemberExpression':
      return node.property.name === 'source' ? read(node.object) : 'x';
    case 'Identifier':
      return read(findInitializer(node, sourceCode));
    default:
      return 'x';
  }
}

const remedies = {
  Move: 'is tried again from each of its characters: anchor it, bound it, or put a lookbehind before it',
  Trade: 'shares characters with another quantifier: make them exclude each other',
  Self: 'is repeated by the quantifier around it',
};

/** A string with escapes that needs its closing quote. scslre does not follow repeated groups. */
const closedString = /\\\\\.[^()]*\)\*\)?["'](?!\?)/;

function create(context) {
  const check = (node, source, flags) => {
    if (closedString.test(source) && !flags.includes('y') && !/^\^|^"\(\?<=/.test(source))
      context.report({
        node,
        message: 'an unclosed string is tried again from each escaped quote: make its end optional',
      });
    const options = { maxReports: 1, reportTypes: { Move: !flags.includes('y') } };
    for (const { type, quant, startQuant } of analyse({ source, flags }, options).reports)
      context.report({ node, message: `${(quant ?? startQuant).raw} ${remedies[type]}` });
  };
  return {
    Literal(node) {
      if (node.regex) check(node, node.regex.pattern, node.regex.flags);
    },
    NewExpression(node) {
      if (node.callee.name !== 'RegExp') return;
      const [source, flags = ''] = node.arguments.map((part) => evaluate(part, context.sourceCode));
      check(node, source, flags.replace('x', ''));
    },
  };
}

export default { meta: { name: 'regex' }, rules: { linear: { create } } };
