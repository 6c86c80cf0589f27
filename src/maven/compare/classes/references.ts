/**
 * Finds the classes and members that a class's code uses (JVM specification, chapter 6). The
 * constant pool alone is not enough: it also names classes that the JVM never loads, such as the
 * source of an inlined constant, and it does not say whether a field is read or written.
 */
import { type Constants, Cursor, TAG } from './class-bytes.ts'
import { packageOf, slashed } from './declarations.ts'

/** `inherited` is a use through `this` or `super`, which may reach a protected member. */
export type Usage = 'instance' | 'inherited' | 'write' | 'static' | 'static-write' | 'construct'

export type MemberReference = {
  readonly name: string
  readonly descriptor: string
  readonly usage: Usage
  readonly isInterfaceMethod: boolean
  /** Whether the use is a method handle, such as `List::of`, instead of an instruction. */
  readonly isHandle: boolean
}

export type Reference = {
  readonly owner: string
  readonly member?: MemberReference
  /** Whether a lambda implements `owner`. */
  readonly isLambda?: true
  /** Whether its method catches the errors of missing classes or members, and so expects them. */
  readonly isProbe?: true
  /** Whether it is in an `if` on a static flag, in a class with a string that names its package. */
  readonly isGuarded?: true
}

const OP = {
  ldc: 0x12,
  ldcW: 0x13,
  aload0: 0x2a,
  iinc: 0x84,
  ifeq: 0x99,
  tableswitch: 0xaa,
  lookupswitch: 0xab,
  getstatic: 0xb2,
  putstatic: 0xb3,
  getfield: 0xb4,
  putfield: 0xb5,
  invokevirtual: 0xb6,
  invokespecial: 0xb7,
  invokestatic: 0xb8,
  invokeinterface: 0xb9,
  new: 0xbb,
  anewarray: 0xbd,
  checkcast: 0xc0,
  instanceof: 0xc1,
  wide: 0xc4,
  multianewarray: 0xc5,
}

/** The operand bytes of each instruction of fixed length, in rows of 16 opcodes. */
const OPERAND_BYTES = [
  '0000000000000000',
  '1212211111000000',
  '0000000000000000',
  '0000001111100000',
  '0000000000000000',
  '0000000000000000',
  '0000000000000000',
  '0000000000000000',
  '0000200000000000',
  '0000000002222222',
  '2222222221000000',
  '0022222224421200',
  '2200032244',
].flatMap((row) => Array.from(row, Number))

const CLASS_OPCODES = new Set([
  OP.ldcW,
  OP.anewarray,
  OP.checkcast,
  OP.instanceof,
  OP.multianewarray,
])

const USAGE_BY_OPCODE = new Map<number, Usage>([
  [OP.getstatic, 'static'],
  [OP.putstatic, 'static-write'],
  [OP.getfield, 'instance'],
  [OP.putfield, 'write'],
  [OP.invokevirtual, 'instance'],
  [OP.invokespecial, 'inherited'],
  [OP.invokestatic, 'static'],
  [OP.invokeinterface, 'instance'],
])

/** The usage of each kind of method handle (section 5.4.3.5). The other kinds use an instance. */
const USAGE_BY_HANDLE_KIND: Readonly<Record<number, Usage>> = {
  2: 'static',
  3: 'write',
  4: 'static-write',
  6: 'static',
  7: 'inherited',
  8: 'construct',
}

const MISSING_ERROR =
  /^java\/lang\/(?:ClassNotFoundException|(?:Linkage|NoClassDefFound|NoSuchMethod|NoSuchField)Error)$/

/** Returns the references of a class. `bodies` are the `Code` attributes of its methods. */
export function readReferences(constants: Constants, bodies: readonly Cursor[]): Reference[] {
  const collector = new ReferenceCollector(constants)
  const probes = new ReferenceCollector(constants)
  const flagged = new ReferenceCollector(constants)
  for (const body of bodies) {
    // The sizes of the stack and of the local variables precede the code.
    body.skip(4)
    const code = new Cursor(body.take(body.int32()))
    const caught = body.list(() => {
      // An exception handler has three code offsets before the class that it catches.
      body.skip(6)
      return body.uint16()
    })
    const isProbe = caught.some((it) => it !== 0 && MISSING_ERROR.test(constants.className(it)))
    if (isProbe) probes.addBody(code, caught, probes)
    else collector.addBody(code, caught, flagged)
  }
  collector.addLambdas()
  const asProbe = (it: Reference): Reference => ({ ...it, isProbe: true })
  const asGuarded = (it: Reference): Reference => ({ ...it, isGuarded: true })
  const behindFlags = flagged.references()
  const tested = new Set(behindFlags.length > 0 ? packagesInStrings(constants) : [])
  return [
    ...collector.references(),
    ...behindFlags.map((it) => (tested.has(packageOf(it.owner)) ? asGuarded(it) : it)),
    ...probes.references().map(asProbe),
  ]
}

function packagesInStrings(constants: Constants): string[] {
  const strings = constants
    .indexesOf(TAG.string)
    .map((index) => constants.text(constants.open(index, TAG.string).uint16()))
  return strings
    .filter((it) => /^[\w.]+\.[A-Z][\w$]*$/.test(it))
    .map((it) => packageOf(slashed(it)))
}

/** Returns the classes that a descriptor mentions. */
export function classesInDescriptor(descriptor: string): string[] {
  return Array.from(descriptor.matchAll(/L([^;]*);?/g), ([, name = '']) => name)
}

class ReferenceCollector {
  readonly #constants: Constants
  readonly #classIndexes = new Set<number>()
  readonly #descriptors = new Set<string>()
  readonly #members = new Map<string, { owner: string; member: MemberReference }>()
  readonly #lambdaTypes = new Set<string>()

  constructor(constants: Constants) {
    this.#constants = constants
  }

  references(): Reference[] {
    const named = [...this.#classIndexes]
      .filter((index) => this.#constants.tagOf(index) === TAG.class)
      .map((index) => this.#constants.className(index))
      .flatMap((name) => (name.startsWith('[') ? classesInDescriptor(name) : name))
    const classes = new Set([...named, ...[...this.#descriptors].flatMap(classesInDescriptor)])
    return [
      ...Array.from(classes, (owner) => ({ owner })),
      ...Array.from(this.#lambdaTypes, (owner) => ({ owner, isLambda: true as const })),
      ...this.#members.values(),
    ]
  }

  /** `flagged` gets the references within `if (FLAG) { … }`, where the flag is a static field. */
  addBody(code: Cursor, caught: readonly number[], flagged: ReferenceCollector): void {
    this.#addInstructions(code, flagged)
    for (const index of caught) this.#classIndexes.add(index)
  }

  /** Adds method references, and the types that the JVM loads to link a lambda. */
  addLambdas(): void {
    const constants = this.#constants
    for (let index = 1; index < constants.count; index++) {
      const tag = constants.tagOf(index)
      if (tag === TAG.methodHandle) {
        const handle = constants.open(index, tag)
        const usage = USAGE_BY_HANDLE_KIND[handle.uint8()] ?? 'instance'
        this.#descriptors.add(this.#addMember(handle.uint16(), usage, true).descriptor)
      } else if (tag === TAG.methodType) {
        this.#descriptors.add(constants.text(constants.open(index, tag).uint16()))
      } else if (tag === TAG.invokeDynamic) {
        const callSite = constants.open(index, tag)
        callSite.skip(2)
        const { descriptor } = constants.nameAndType(callSite.uint16())
        this.#descriptors.add(descriptor)
        const [result] = classesInDescriptor(descriptor.slice(descriptor.lastIndexOf(')')))
        if (result !== undefined) this.#lambdaTypes.add(result)
      }
    }
  }

  #addInstructions(code: Cursor, flagged: ReferenceCollector): void {
    // A constructor call belongs to a preceding `new`. Without one, it is `super(…)` or `this(…)`.
    let uninitialized = 0
    let previous: number | undefined
    let flaggedEnd = 0
    while (!code.isAtEnd) {
      const start = code.position
      const target = start < flaggedEnd ? flagged : this
      const opcode = code.uint8()
      const operands = code.position
      let usage = USAGE_BY_OPCODE.get(opcode)
      if (usage !== undefined) {
        const index = code.uint16()
        if (opcode === OP.getfield && previous === OP.aload0) usage = 'inherited'
        if (opcode === OP.invokespecial && uninitialized > 0 && this.#isConstructor(index)) {
          usage = 'construct'
          uninitialized--
        }
        target.#addMember(index, usage)
      } else if (opcode === OP.new) uninitialized++
      else if (opcode === OP.ldc) target.#classIndexes.add(code.uint8())
      else if (CLASS_OPCODES.has(opcode)) target.#classIndexes.add(code.uint16())
      else if (opcode === OP.ifeq && previous === OP.getstatic) {
        flaggedEnd = Math.max(flaggedEnd, start + code.int16())
      }
      code.position = operands
      skipOperands(code, opcode)
      previous = opcode
    }
  }

  #isConstructor(index: number): boolean {
    const constant = this.#constants.open(index, TAG.method, TAG.interfaceMethod)
    constant.skip(2)
    return this.#constants.nameAndType(constant.uint16()).name === '<init>'
  }

  #addMember(index: number, usage: Usage, isHandle = false): MemberReference {
    const key = `${index} ${usage} ${isHandle}`
    const known = this.#members.get(key)
    if (known !== undefined) return known.member
    const constants = this.#constants
    const constant = constants.open(index, TAG.field, TAG.method, TAG.interfaceMethod)
    const owner = constants.className(constant.uint16())
    const isInterfaceMethod = constants.tagOf(index) === TAG.interfaceMethod
    const member = {
      ...constants.nameAndType(constant.uint16()),
      usage,
      isInterfaceMethod,
      isHandle,
    }
    this.#members.set(key, { owner, member })
    return member
  }
}

function skipOperands(code: Cursor, opcode: number): void {
  if (opcode === OP.wide) {
    code.skip(code.uint8() === OP.iinc ? 4 : 2)
  } else if (opcode === OP.tableswitch) {
    skipSwitchHead(code)
    const low = code.int32()
    const high = code.int32()
    code.skip(4 * (high - low + 1))
  } else if (opcode === OP.lookupswitch) {
    skipSwitchHead(code)
    code.skip(8 * code.int32())
  } else {
    code.skip(OPERAND_BYTES[opcode] ?? 0)
  }
}

/** Skips the padding to a multiple of four bytes, and the offset of the default case. */
function skipSwitchHead(code: Cursor): void {
  code.skip((-code.position & 3) + 4)
}
