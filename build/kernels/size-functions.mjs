// Translates a size function from AssemblyScript to TypeScript: arithmetic on integers that are not negative, with
// `const`, `if` and `return`. The translation computes in float64, so it does not wrap around at 32 bits.
import { LiteralKind, NodeKind, operatorTokenToString, Token } from 'assemblyscript';

const sameOperators = new Set('+ - * % < <= > >= && ||'.split(' '));

/** @returns {never} */
function refuse({ range }, { path }) {
  throw new Error(`${path}: a size function cannot contain "${range.toString()}"`);
}

const nameOf = (type) => type.name.identifier.text;

function translateType(type, scope) {
  if (nameOf(type) === 'bool') return 'boolean';
  return /^([iu](32|64)|usize)$/.test(nameOf(type)) ? 'number' : refuse(type, scope);
}

function translateBinary(node, scope) {
  const operator = operatorTokenToString(node.operator);
  const translate = (operand) => translateExpression(operand, scope);
  const enclose = (operand) =>
    operand.kind === NodeKind.Binary ? `(${translate(operand)})` : translate(operand);
  const { left, right } = node;
  if (sameOperators.has(operator)) return `${translate(left)} ${operator} ${translate(right)}`;
  if (operator === '==' || operator === '!=')
    return `${translate(left)} ${operator}= ${translate(right)}`;
  if (operator === '/') return `Math.floor(${translate(left)} / ${translate(right)})`;
  if (operator === '<<') return `(${enclose(left)} * 2 ** ${enclose(right)})`;
  if (operator === '>>') return `Math.floor(${enclose(left)} / 2 ** ${enclose(right)})`;
  // x & ~15 and x & -16 round down to a multiple of 16.
  const isMask = operator === '&' && right.kind === NodeKind.UnaryPrefix;
  const step = isMask ? Number(translate(right.operand)) + (right.operator === Token.Tilde) : NaN;
  if (!Number.isInteger(Math.log2(step))) refuse(node, scope);
  return `(${step} * Math.floor(${enclose(left)} / ${step}))`;
}

function translateCall(node, scope) {
  const name = node.expression.text ?? refuse(node, scope);
  if (name === 'offsetof') {
    const { bytes, fields } = scope.getLayout(nameOf(node.typeArguments[0]));
    const [field] = node.args;
    return String(field ? fields.find(({ name }) => name === field.value).offset : bytes);
  }
  const args = node.args.map((argument) => translateExpression(argument, scope)).join(', ');
  if (name === 'min' || name === 'max') return `Math.${name}(${args})`;
  scope.importFunction(name);
  return `${name}(${args})`;
}

function translateExpression(node, scope) {
  const translate = (child) => translateExpression(child, scope);
  switch (node.kind) {
    case NodeKind.Literal:
      return node.literalKind === LiteralKind.Integer ? node.range.toString() : refuse(node, scope);
    case NodeKind.Identifier: {
      if (scope.locals.has(node.text)) return node.text;
      const value = scope.getConstant(node.text);
      return Number.isInteger(value) ? String(value) : refuse(node, scope);
    }
    case NodeKind.Parenthesized:
      return `(${translate(node.expression)})`;
    case NodeKind.Assertion:
      if (translateType(node.toType, scope) !== 'number') refuse(node, scope);
      return translate(node.expression);
    case NodeKind.Ternary:
      return `${translate(node.condition)} ? ${translate(node.ifThen)} : ${translate(node.ifElse)}`;
    case NodeKind.Binary:
      return translateBinary(node, scope);
    case NodeKind.Call:
      return translateCall(node, scope);
    default:
      return refuse(node, scope);
  }
}

function translateStatement(node, scope) {
  if (node.kind === NodeKind.Return) return `return ${translateExpression(node.value, scope)};`;
  if (node.kind === NodeKind.If && node.ifFalse === null)
    return `if (${translateExpression(node.condition, scope)}) ${translateStatement(node.ifTrue, scope)}`;
  if (node.kind !== NodeKind.Variable) refuse(node, scope);
  const constants = node.declarations.map(({ name, type, initializer }) => {
    if (type) translateType(type, scope);
    const value = translateExpression(initializer, scope);
    scope.locals.add(name.text);
    return `${name.text} = ${value}`;
  });
  return `const ${constants.join(', ')};`;
}

/** `file` resolves the names that the function does not declare. */
export function translateFunction({ name, signature, body }, file) {
  const scope = { ...file, locals: new Set(signature.parameters.map(({ name }) => name.text)) };
  const parameters = signature.parameters
    .map(({ name, type }) => `${name.text}: ${translateType(type, scope)}`)
    .join(', ');
  return [
    `export function ${name.text}(${parameters}): ${translateType(signature.returnType, scope)} {`,
    ...body.statements.map((statement) => `  ${translateStatement(statement, scope)}`),
    '}',
  ].join('\n');
}
