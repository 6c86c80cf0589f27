/** Generates two versions of a library, and callers that each execute all their references. */
import * as fc from 'fast-check'

/** `Leaf` extends `Mid`, which extends `Top` and implements `Face`. */
const CLASSES = ['Top', 'Mid', 'Leaf']
const OWNERS = ['Face', ...CLASSES]

const rarely = (change) =>
  fc.oneof({ weight: 3, arbitrary: fc.constant({}) }, { weight: 1, arbitrary: change })
const visibility = fc.constantFrom('public', 'protected', '', 'private')

const member = fc.record({
  owner: fc.constantFrom(...OWNERS),
  isField: fc.boolean(),
  isStatic: fc.boolean(),
  visibility: fc.constantFrom('public', 'public', 'protected'),
  change: fc.oneof(
    fc.constantFrom(
      {},
      { isRemoved: true },
      { type: 'long' },
      { parameter: 'long' },
      { isFinal: true },
    ),
    fc.record({ visibility }),
    fc.record({ owner: fc.constantFrom(...OWNERS) }),
    fc.record({ isStatic: fc.boolean() }),
  ),
})

const classChange = rarely(
  fc.oneof(
    fc.constantFrom(
      { isRemoved: true },
      { isHidden: true },
      { isAbstract: true },
      { isRoot: true },
    ),
    fc.record({ constructorVisibility: visibility }),
  ),
)

export const library = fc.record({
  members: fc.array(member, { minLength: 4, maxLength: 4 }),
  changes: fc.record({ Top: classChange, Mid: classChange, Leaf: classChange }),
})

export function sourcesOf(name: string, { members, changes }, isNew: boolean) {
  const declared = members
    .map((it, index) => ({ ...it, name: `m${index}`, ...(isNew && it.change) }))
    .filter(({ isRemoved }) => !isRemoved)
  const bodyOf = (owner) =>
    declared
      .filter((it) => it.owner === owner)
      .map(declare)
      .join('\n')
  const sources = {
    [`${name}/Face.java`]: `package ${name}; public interface Face {${bodyOf('Face')}}`,
  }
  let parent = 'Object'
  for (const type of CLASSES) {
    const {
      isRemoved,
      isHidden,
      isAbstract,
      isRoot,
      constructorVisibility = 'public',
    } = isNew ? changes[type] : {}
    if (isRemoved) continue
    if (isRoot) parent = 'Object'
    sources[`${name}/${type}.java`] = `package ${name};
      ${isHidden ? '' : 'public'} ${isAbstract ? 'abstract' : ''} class ${type} extends ${parent}
          implements ${type === 'Mid' ? 'Face' : 'java.io.Serializable'} {
        ${constructorVisibility} ${type}() { this(0); }
        ${type}(int unused) { ${parent === 'Object' ? '' : 'super(0);'} }
        ${bodyOf(type)}
      }`
    parent = type
  }
  return sources
}

function declare({
  name,
  owner,
  isField,
  isStatic,
  isFinal,
  visibility,
  type = 'int',
  parameter = 'int',
}) {
  const rest = isField ? `${name} = "".length();` : `${name}(${parameter} x) { return 1; }`
  if (owner === 'Face') return `${isField || isStatic ? 'static' : 'default'} ${type} ${rest}`
  return `${visibility} ${isStatic ? 'static' : ''} ${isFinal ? 'final' : ''} ${type} ${rest}`
}

/** Returns the source of each caller by its class name. The constructor does the work. */
export function callersOf(name: string, { members }): Record<string, string> {
  const callers = {}
  const add = (code, parent = 'Object', more = '') => {
    const caller = `${name}_${Object.keys(callers).length}`
    callers[caller] = `class ${caller} extends ${parent} { ${caller}() { ${code}; } ${more} }`
  }
  for (const [depth, simpleName] of CLASSES.entries()) {
    const type = `${name}.${simpleName}`
    add(`Object o = ${type}.class`)
    add(`Object o = new ${type}[1][1]`)
    add(`java.util.function.Supplier<Object> s = ${type}::new; s.get()`)
    add(`new ${type}()`, type)
    for (const [index, { owner, isField, isStatic, visibility }] of members.entries()) {
      const isInFace = owner === 'Face'
      if (depth < CLASSES.indexOf(isInFace ? 'Mid' : owner)) continue
      const use = isField ? `m${index}` : `m${index}(1)`
      if (isInFace && isStatic && !isField) {
        add(`${name}.Face.${use}`)
        continue
      }
      add(`long x = ${use}`, type)
      add(`long x = super.${use}`, type)
      if (isField && !isInFace) add(`${use} = 2`, type)
      if (!isField && !isStatic) add('', type, `public int m${index}(int x) { return 2; }`)
      if (visibility !== 'public' && !isInFace) continue
      const target = isStatic ? type : `new ${type}()`
      add(`long x = ${target}.${use}`)
      add(`long x = ${target}.${use}`, type)
      if (isField || owner !== simpleName) continue
      add(`java.util.function.IntConsumer c = ${target}::m${index}; c.accept(1)`)
    }
  }
  return callers
}
