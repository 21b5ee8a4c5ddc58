// Stand-ins for the values that database drivers return, with the same fields and methods.

/** decimal.js, which Prisma uses, and big.js. */
export class Decimal {
  readonly s = 1;
  readonly d = [0];
  readonly #text: string;
  constructor(value: string | number) {
    this.#text = String(value);
  }
  toJSON(): string {
    return this.#text;
  }
}

export class Decimal128 {
  readonly bytes = Buffer.alloc(16);
  readonly #text: string;
  constructor(value: string | number) {
    this.#text = String(value);
  }
  toJSON(): object {
    return { $numberDecimal: this.#text };
  }
}

/** BSON's Long has no `toJSON`. */
export class Long {
  readonly low: number;
  readonly high: number;
  constructor(value: bigint) {
    this.low = Number(BigInt.asIntN(32, value));
    this.high = Number(value >> 32n);
  }
  toBigInt(): bigint {
    return (BigInt(this.high) << 32n) + BigInt(this.low >>> 0);
  }
  toString(): string {
    return String(this.toBigInt());
  }
}

export class ObjectId {
  readonly buffer: Buffer;
  constructor(hex: string) {
    this.buffer = Buffer.from(hex.padStart(24, '0'), 'hex');
  }
  toHexString(): string {
    return this.buffer.toString('hex');
  }
}

/** A row as Sequelize returns it: the columns are getters of its class. */
export function toModelInstance(dataValues: Readonly<Record<string, unknown>>): object {
  class Model {
    readonly dataValues = dataValues;
    readonly _changed = new Set();
    readonly isNewRecord = false;
    toJSON() {
      return { ...dataValues };
    }
  }
  for (const name of Object.keys(dataValues))
    Object.defineProperty(Model.prototype, name, { get: () => dataValues[name] });
  return new Model();
}
