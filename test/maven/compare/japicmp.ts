/** Reads what japicmp reports as removed, less visible, or given another type. */
import sax from 'sax'
import { dotted, showMember } from '../../../src/maven/compare/classes/declarations.ts'

const KINDS =
  /^(?:CLASS|METHOD|CONSTRUCTOR|FIELD)_(?:REMOVED|LESS_ACCESSIBLE|NO_LONGER_PUBLIC)$|^(?:METHOD_RETURN|FIELD)_TYPE_CHANGED$/

/** Returns the changes to public and protected declarations, as `Class` or `Class#member`. */
export function readReport(xml: string): Set<string> {
  const changes = new Set<string>()
  for (const type of listOf(parse(xml), 'classes').filter(wasExposed)) {
    const className = type.attributes.fullyQualifiedName
    if (isBroken(type)) changes.add(className)
    for (const member of ['constructors', 'methods', 'fields'].flatMap((it) => listOf(type, it))) {
      if (!wasExposed(member) || !isBroken(member)) continue
      const name = member.name === 'constructor' ? '<init>' : member.attributes.name
      const parameters = listOf(member, 'parameters').map(({ attributes }) => attributes.type)
      changes.add(
        `${className}#${name}${member.name === 'field' ? '' : `(${parameters.join(', ')})`}`,
      )
    }
  }
  return changes
}

/** Names a member as `readReport` does. */
export function signatureOf({ name, descriptor }): string {
  return name + showMember('', { name: '', descriptor }, dotted).replace(/^[^(]*/, '')
}

function wasExposed(element): boolean {
  return listOf(element, 'modifiers').some((it) =>
    /^(?:PUBLIC|PROTECTED)$/.test(it.attributes.oldValue),
  )
}

function isBroken(element): boolean {
  return listOf(element, 'compatibilityChanges').some((it) => KINDS.test(it.attributes.type))
}

function listOf(element, name: string) {
  return element.children.find((child) => child.name === name)?.children ?? []
}

function parse(xml: string) {
  const open = [{ children: [] }]
  const parser = sax.parser(true)
  parser.onopentag = (tag) => {
    const element = { ...tag, children: [] }
    open.at(-1).children.push(element)
    open.push(element)
  }
  parser.onclosetag = () => open.pop()
  parser.write(xml).close()
  return open[0].children[0]
}
