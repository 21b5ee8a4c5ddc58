// A rule for oxlint: no list is spread into a built-in function that takes any number of arguments. Arguments lie on the
// stack, so such a call throws a RangeError from about 100,000 items on, which only a user's large data has.

const remedies = {
  max: 'maxBy of src/base/lists.ts',
  min: 'minBy of src/base/lists.ts',
  push: 'pushAll of src/base/lists.ts',
  concat: 'concatLists of src/base/lists.ts',
  unshift: 'an array literal',
  splice: 'an array literal',
  toSpliced: 'an array literal',
  of: 'from',
  hypot: 'computeNorm of src/base/lists.ts',
  fromCharCode: 'a loop',
  fromCodePoint: 'a loop',
};

const isSpread = (node) => node?.type === 'SpreadElement';
/** A list that is written out has a fixed length. */
const mayGrow = ({ argument }) =>
  argument.type !== 'ArrayExpression' || argument.elements.some(isSpread);

const create = (context) => ({
  CallExpression(node) {
    const name = node.callee.property?.name;
    if (!Object.hasOwn(remedies, name)) return;
    if (node.arguments.filter(isSpread).some(mayGrow))
      context.report({
        node,
        message: `a long list overflows the stack when it is spread into ${name}: use ${remedies[name]}`,
      });
  },
});

export default { meta: { name: 'lists' }, rules: { 'no-spread-arguments': { create } } };
