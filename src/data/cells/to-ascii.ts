// Converts non-Latin digits and typographic characters in numbers and dates to ASCII, by the same rules as for files:
// assembly/parse/to-ascii.ts.
//
//     ۱۲۳ · １２３ → 123     ₹ 5 → $ 5     −5 → -5     2021年3月4日 → 2021-3-4     오후 2:30 → 2:30 pm

/** The digit zero of each script whose digits have consecutive code points. */
const ZEROS = '٠۰߀०০੦૦୦௦౦೦൦෦๐໐༠၀០᠐';
/** Zero-width characters and Unicode spaces, which may be around a cell or inside it. */
const MARKS = '\u00ad\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff';
const BLANKS = '\u00a0\u2000-\u200a\u202f\u3000';
const AROUND = `[\\0- ${BLANKS}${MARKS}]`;
// Without the lookbehind, each space inside a text would be tried as the start of its end.
const EDGES = new RegExp(`^${AROUND}+|(?<!${AROUND})${AROUND}+$`, 'g');

/** 年 and 月 become a hyphen; 時 and 分 become a colon if digits follow. MERIDIEMS become a trailing am or pm. */
const RULES: readonly (readonly [string, string])[] = [
  [`[${MARKS}秒초午오]`, ''],
  [`[${BLANKS}日일]`, ' '],
  ['[年년月월] *', '-'],
  ['[時时시分분] *(?=\\d)', ':'],
  ['[時时시分분] *', ''],
  ['[¢-¥\u20a0-\u20cf฿﷼]', '$'],
  ['[\u2010-\u2015−]', '-'],
  ['[٬’]', "'"],
  ['٫', '.'],
  ['،', ','],
  ['[٪‰]', '%'],
];
const MERIDIEMS = /[前전上後후下]/g;
let rules: readonly (readonly [RegExp, string])[] | undefined;

/** Trims spaces, control characters and zero-width characters. */
export const trimInvisible = (text: string): string => text.replace(EDGES, '');

export function toAscii(text: string): string {
  if (!/[^\0-\x7f]/.test(text) || text.length > 100) return text;
  rules ??= RULES.map(([signs, plain]) => [new RegExp(signs, 'gs'), plain]);
  const digits = text
    .replace(/[\uff01-\uff5e]/g, (sign) => String.fromCharCode(sign.charCodeAt(0) - 0xfee0))
    .replace(/[\uffe0\uffe1\uffe5\uffe6]/g, '$')
    .replace(/[\u0660-\u1819]/g, (sign) => {
      const zero = [...ZEROS].find(
        (zero) => sign >= zero && sign.charCodeAt(0) < zero.charCodeAt(0) + 10,
      );
      return zero === undefined ? sign : String(sign.charCodeAt(0) - zero.charCodeAt(0));
    });
  const meridiem = text.match(MERIDIEMS)?.at(-1);
  const plain = rules.reduce(
    (all, [signs, by]) => all.replace(signs, by),
    digits.replace(MERIDIEMS, ''),
  );
  const ending = meridiem === undefined ? '' : '前전上'.includes(meridiem) ? ' am' : ' pm';
  return plain.replace(/(?<![\0- ])[\0- ]+$/, '').replace(/^ +/, '') + ending;
}
