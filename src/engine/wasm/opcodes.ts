// The instructions of WebAssembly, with threads, SIMD and relaxed SIMD: their names, their operands and results on
// the stack, and the bytes that follow them in the code.

/** Types by a letter: i I f F are i32 i64 f32 f64, v is v128. */
export type ValueType = 'i' | 'I' | 'f' | 'F' | 'v';

/** Codes of types in modules. */
export const valueTypeCodes = { i: 0x7f, I: 0x7e, f: 0x7d, F: 0x7c, v: 0x7b } as const;

export type Opcode = {
  readonly name: string;
  /** Operand types. Undefined if they depend on the function, as for calls, branches, locals and blocks. */
  readonly takes: readonly ValueType[] | undefined;
  readonly gives: readonly ValueType[];
  /** The immediates that follow the opcode: see `numbersOf` in module.ts. */
  readonly follows: string;
};

/** True for floating-point division and square root, which are many times slower than other instructions. */
export const isSlow = (name: string): boolean => /\.(div|sqrt)$/.test(name);

/** True for an instruction that copies or fills a range of memory. */
export const isBulk = (name: string): boolean => /^memory\.(copy|fill)$/.test(name);

/** An instruction with a prefix byte has the number prefix × `prefixFactor` + opcode. */
export const prefixFactor = 4096;

// Each line has: the first opcode, stack types as `in:out` or -, immediates or -, and the names of consecutive
// instructions. A name that begins with a dot takes the type prefix of the previous one; a lone dot is an unused
// opcode.
const comparisons = '.ne .lt_s .lt_u .gt_s .gt_u .le_s .le_u .ge_s .ge_u';
const arithmetic =
  '.sub .mul .div_s .div_u .rem_s .rem_u .and .or .xor .shl .shr_s .shr_u .rotl .rotr';
const plain = `
0 - - unreachable nop
2 - type block loop if
5 - - else
11 - - end
12 - n br br_if
14 - list br_table
15 - - return
16 - n call
17 - nn call_indirect
26 - - drop select
28 - list select
32 - n local.get local.set local.tee global.get global.set
40 i:i m i32.load
41 i:I m i64.load
42 i:f m f32.load
43 i:F m f64.load
44 i:i m i32.load8_s .load8_u .load16_s .load16_u
48 i:I m i64.load8_s .load8_u .load16_s .load16_u .load32_s .load32_u
54 ii: m i32.store
55 iI: m i64.store
56 if: m f32.store
57 iF: m f64.store
58 ii: m i32.store8 .store16
60 iI: m i64.store8 .store16 .store32
63 :i n memory.size
64 i:i n memory.grow
65 :i s i32.const
66 :I s i64.const
67 :f b4 f32.const
68 :F b8 f64.const
69 i:i - i32.eqz
70 ii:i - i32.eq ${comparisons}
80 I:i - i64.eqz
81 II:i - i64.eq ${comparisons}
91 ff:i - f32.eq .ne .lt .gt .le .ge
97 FF:i - f64.eq .ne .lt .gt .le .ge
103 i:i - i32.clz .ctz .popcnt
106 ii:i - i32.add ${arithmetic}
121 I:I - i64.clz .ctz .popcnt
124 II:I - i64.add ${arithmetic}
139 f:f - f32.abs .neg .ceil .floor .trunc .nearest .sqrt
146 ff:f - f32.add .sub .mul .div .min .max .copysign
153 F:F - f64.abs .neg .ceil .floor .trunc .nearest .sqrt
160 FF:F - f64.add .sub .mul .div .min .max .copysign
167 I:i - i32.wrap_i64
168 f:i - i32.trunc_f32_s .trunc_f32_u
170 F:i - i32.trunc_f64_s .trunc_f64_u
172 i:I - i64.extend_i32_s .extend_i32_u
174 f:I - i64.trunc_f32_s .trunc_f32_u
176 F:I - i64.trunc_f64_s .trunc_f64_u
178 i:f - f32.convert_i32_s .convert_i32_u
180 I:f - f32.convert_i64_s .convert_i64_u
182 F:f - f32.demote_f64
183 i:F - f64.convert_i32_s .convert_i32_u
185 I:F - f64.convert_i64_s .convert_i64_u
187 f:F - f64.promote_f32
188 f:i - i32.reinterpret_f32
189 F:I - i64.reinterpret_f64
190 i:f - f32.reinterpret_i32
191 I:F - f64.reinterpret_i64
192 i:i - i32.extend8_s .extend16_s
194 I:I - i64.extend8_s .extend16_s .extend32_s`;

const bulk = `
0 f:i - i32.trunc_sat_f32_s .trunc_sat_f32_u
2 F:i - i32.trunc_sat_f64_s .trunc_sat_f64_u
4 f:I - i64.trunc_sat_f32_s .trunc_sat_f32_u
6 F:I - i64.trunc_sat_f64_s .trunc_sat_f64_u
8 iii: nn memory.init
9 : n data.drop
10 iii: nn memory.copy
11 iii: n memory.fill`;

const vectors = `
0 i:v m v128.load .load8x8_s .load8x8_u .load16x4_s .load16x4_u .load32x2_s .load32x2_u
7 i:v m v128.load8_splat .load16_splat .load32_splat .load64_splat
11 iv: m v128.store
12 :v b16 v128.const
13 vv:v b16 i8x16.shuffle
14 vv:v - i8x16.swizzle
15 i:v - i8x16.splat i16x8.splat i32x4.splat
18 I:v - i64x2.splat
19 f:v - f32x4.splat
20 F:v - f64x2.splat
21 v:i b1 i8x16.extract_lane_s .extract_lane_u
23 vi:v b1 i8x16.replace_lane
24 v:i b1 i16x8.extract_lane_s .extract_lane_u
26 vi:v b1 i16x8.replace_lane
27 v:i b1 i32x4.extract_lane
28 vi:v b1 i32x4.replace_lane
29 v:I b1 i64x2.extract_lane
30 vI:v b1 i64x2.replace_lane
31 v:f b1 f32x4.extract_lane
32 vf:v b1 f32x4.replace_lane
33 v:F b1 f64x2.extract_lane
34 vF:v b1 f64x2.replace_lane
35 vv:v - i8x16.eq ${comparisons} i16x8.eq ${comparisons} i32x4.eq ${comparisons}
65 vv:v - f32x4.eq .ne .lt .gt .le .ge f64x2.eq .ne .lt .gt .le .ge
77 v:v - v128.not
78 vv:v - v128.and .andnot .or .xor
82 vvv:v - v128.bitselect
83 v:i - v128.any_true
84 iv:v mb v128.load8_lane .load16_lane .load32_lane .load64_lane
88 iv: mb v128.store8_lane .store16_lane .store32_lane .store64_lane
92 i:v m v128.load32_zero .load64_zero
94 v:v - f32x4.demote_f64x2_zero f64x2.promote_low_f32x4
96 v:v - i8x16.abs .neg .popcnt
99 v:i - i8x16.all_true .bitmask
101 vv:v - i8x16.narrow_i16x8_s .narrow_i16x8_u
103 v:v - f32x4.ceil .floor .trunc .nearest
107 vi:v - i8x16.shl .shr_s .shr_u
110 vv:v - i8x16.add .add_sat_s .add_sat_u .sub .sub_sat_s .sub_sat_u
116 v:v - f64x2.ceil .floor
118 vv:v - i8x16.min_s .min_u .max_s .max_u
122 v:v - f64x2.trunc
123 vv:v - i8x16.avgr_u
124 v:v - i16x8.extadd_pairwise_i8x16_s .extadd_pairwise_i8x16_u
126 v:v - i32x4.extadd_pairwise_i16x8_s .extadd_pairwise_i16x8_u
128 v:v - i16x8.abs .neg
130 vv:v - i16x8.q15mulr_sat_s
131 v:i - i16x8.all_true .bitmask
133 vv:v - i16x8.narrow_i32x4_s .narrow_i32x4_u
135 v:v - i16x8.extend_low_i8x16_s .extend_high_i8x16_s .extend_low_i8x16_u .extend_high_i8x16_u
139 vi:v - i16x8.shl .shr_s .shr_u
142 vv:v - i16x8.add .add_sat_s .add_sat_u .sub .sub_sat_s .sub_sat_u
148 v:v - f64x2.nearest
149 vv:v - i16x8.mul .min_s .min_u .max_s .max_u . .avgr_u
156 vv:v - i16x8.extmul_low_i8x16_s .extmul_high_i8x16_s .extmul_low_i8x16_u .extmul_high_i8x16_u
160 v:v - i32x4.abs .neg
163 v:i - i32x4.all_true .bitmask
167 v:v - i32x4.extend_low_i16x8_s .extend_high_i16x8_s .extend_low_i16x8_u .extend_high_i16x8_u
171 vi:v - i32x4.shl .shr_s .shr_u
174 vv:v - i32x4.add . . .sub . . . .mul .min_s .min_u .max_s .max_u .dot_i16x8_s
188 vv:v - i32x4.extmul_low_i16x8_s .extmul_high_i16x8_s .extmul_low_i16x8_u .extmul_high_i16x8_u
192 v:v - i64x2.abs .neg
195 v:i - i64x2.all_true .bitmask
199 v:v - i64x2.extend_low_i32x4_s .extend_high_i32x4_s .extend_low_i32x4_u .extend_high_i32x4_u
203 vi:v - i64x2.shl .shr_s .shr_u
206 vv:v - i64x2.add . . .sub . . . .mul .eq .ne .lt_s .gt_s .le_s .ge_s
220 vv:v - i64x2.extmul_low_i32x4_s .extmul_high_i32x4_s .extmul_low_i32x4_u .extmul_high_i32x4_u
224 v:v - f32x4.abs .neg . .sqrt
228 vv:v - f32x4.add .sub .mul .div .min .max .pmin .pmax
236 v:v - f64x2.abs .neg . .sqrt
240 vv:v - f64x2.add .sub .mul .div .min .max .pmin .pmax
248 v:v - i32x4.trunc_sat_f32x4_s .trunc_sat_f32x4_u f32x4.convert_i32x4_s .convert_i32x4_u
252 v:v - i32x4.trunc_sat_f64x2_s_zero .trunc_sat_f64x2_u_zero
254 v:v - f64x2.convert_low_i32x4_s .convert_low_i32x4_u
256 vv:v - i8x16.relaxed_swizzle
257 v:v - i32x4.relaxed_trunc_f32x4_s .relaxed_trunc_f32x4_u
259 v:v - i32x4.relaxed_trunc_f64x2_s_zero .relaxed_trunc_f64x2_u_zero
261 vvv:v - f32x4.relaxed_madd .relaxed_nmadd f64x2.relaxed_madd .relaxed_nmadd
265 vvv:v - i8x16.relaxed_laneselect i16x8.relaxed_laneselect
267 vvv:v - i32x4.relaxed_laneselect i64x2.relaxed_laneselect
269 vv:v - f32x4.relaxed_min .relaxed_max f64x2.relaxed_min .relaxed_max
273 vv:v - i16x8.relaxed_q15mulr_s .relaxed_dot_i8x16_i7x16_s
275 vvv:v - i32x4.relaxed_dot_i8x16_i7x16_add_s`;

const atomic = `
0 ii:i m memory.atomic.notify
1 iiI:i m memory.atomic.wait32
2 iII:i m memory.atomic.wait64
3 : b1 atomic.fence
16 i:i m i32.atomic.load
17 i:I m i64.atomic.load
18 i:i m i32.atomic.load8_u .atomic.load16_u
20 i:I m i64.atomic.load8_u .atomic.load16_u .atomic.load32_u
23 ii: m i32.atomic.store
24 iI: m i64.atomic.store
25 ii: m i32.atomic.store8 .atomic.store16
27 iI: m i64.atomic.store8 .atomic.store16 .atomic.store32
${['add', 'sub', 'and', 'or', 'xor', 'xchg', 'cmpxchg'].map(listAtomicRmw).join('\n')}`;

/** Names of read-modify-write instructions, for all widths. */
function listAtomicRmw(operation: string, i: number): string {
  const more = operation === 'cmpxchg' ? ['i', 'I'] : ['', ''];
  const [at, narrow, wide] = [30 + 7 * i, `i${more[0]}i:i m`, `i${more[1]}I:I m`];
  return [
    `${at} ${narrow} i32.atomic.rmw.${operation}`,
    `${at + 1} ${wide} i64.atomic.rmw.${operation}`,
    `${at + 2} ${narrow} i32.atomic.rmw8.${operation}_u .atomic.rmw16.${operation}_u`,
    `${at + 4} ${wide} i64.atomic.rmw8.${operation}_u .atomic.rmw16.${operation}_u .atomic.rmw32.${operation}_u`,
  ].join('\n');
}

function parseOpcodes(first: number, text: string): (readonly [number, Opcode])[] {
  return text
    .trim()
    .split('\n')
    .flatMap((line) => {
      const [from, types = '-', follows = '-', ...names] = line.split(' ');
      const [takes = '', gives = ''] = types.split(':');
      const known = { gives: types === '-' ? [] : ([...gives] as ValueType[]), follows };
      let type = '';
      return names.flatMap((word, i) => {
        if (word === '.') return [];
        if (!word.startsWith('.')) type = word.slice(0, word.indexOf('.'));
        const name = word.startsWith('.') ? type + word : word;
        const opcode = {
          ...known,
          name,
          takes: types === '-' ? undefined : ([...takes] as ValueType[]),
        };
        return [[first + Number(from) + i, opcode] as const];
      });
    });
}

/** All instructions by number: see `prefixFactor`. */
export const opcodes: ReadonlyMap<number, Opcode> = new Map([
  ...parseOpcodes(0, plain),
  ...parseOpcodes(0xfc * prefixFactor, bulk),
  ...parseOpcodes(0xfd * prefixFactor, vectors),
  ...parseOpcodes(0xfe * prefixFactor, atomic),
]);
