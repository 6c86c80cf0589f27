/**
 * Finds the SBOM components without a package URL, which is optional in both CycloneDX and SPDX.
 */
import { formatGav, type Gav } from '../../model/coordinates.ts'

/** An SBOM component. Missing fields are empty strings. */
type Component = Gav & { readonly type: string; readonly hasPurl: boolean }

/** CycloneDX types and SPDX purposes that cannot be Maven libraries. */
const NON_LIBRARY_TYPE =
  /^(?:file|data|source|container|platform|firmware|device|operating|machine|crypto)/i

/**
 * Returns the libraries in `components` that have no package URL, excluding the SBOM's own
 * `subject`.
 */
export function componentsWithoutPurl(components: string, subject: string): readonly Gav[] {
  const subjects = new Set(parseComponents(subject).map(formatGav))
  return parseComponents(components).filter(
    (component) =>
      !component.hasPurl &&
      !NON_LIBRARY_TYPE.test(component.type) &&
      !subjects.has(formatGav(component)),
  )
}

function parseComponents(text: string): readonly Component[] {
  try {
    const parsed = JSON.parse(text)
    return parseJsonComponents(Array.isArray(parsed) ? parsed : parsed?.packages)
  } catch {
    return [...parseXmlComponents(text), ...parseTagValueComponents(text)]
  }
}

function parseJsonComponents(list: unknown): readonly Component[] {
  const textOf = (value: unknown) => (typeof value === 'string' ? value : '')
  return (Array.isArray(list) ? list : []).filter(Boolean).flatMap((component) => [
    {
      groupId: textOf(component.group),
      artifactId: textOf(component.name),
      version: textOf(component.version ?? component.versionInfo),
      type: textOf(component.type ?? component.primaryPackagePurpose),
      hasPurl: containsPurl([component.purl, component['bom-ref'], component.externalRefs]),
    },
    ...parseJsonComponents(component.components),
  ])
}

/**
 * Parses CycloneDX XML. Relies on the element order: a component's own fields precede its nested
 * components, and its name follows its group.
 */
function parseXmlComponents(text: string): readonly Component[] {
  return text
    .split(/<(?:\w+:)?component(?=[\s>])/)
    .slice(1)
    .map((rest) => {
      const [own = ''] = rest.split(/<\/(?:\w+:)?component>/, 1)
      const groupStart = own.search(/<(?:\w+:)?group>/)
      const fields = groupStart < 0 ? own : own.slice(groupStart)
      const field = (name: string) => firstMatch(fields, new RegExp(`<(?:\\w+:)?${name}>([^<]*)`))
      return {
        groupId: field('group'),
        artifactId: field('name'),
        version: field('version'),
        type: firstMatch(own, /^[^>]*\stype=["']([\w-]+)/),
        hasPurl: /\bpkg:\w+\//.test(own),
      }
    })
}

function parseTagValueComponents(text: string): readonly Component[] {
  return text
    .split(/^PackageName:/m)
    .slice(1)
    .map((own) => ({
      groupId: '',
      artifactId: firstMatch(own, /(.*)/),
      version: firstMatch(own, /^PackageVersion:(.*)/m),
      type: firstMatch(own, /^PrimaryPackagePurpose:(.*)/m),
      hasPurl: /\bpkg:\w+\//.test(own),
    }))
}

/** Reports whether a string at any depth of the JSON value is a package URL. */
function containsPurl(json: unknown): boolean {
  return JSON.stringify(json).includes('"pkg:')
}

function firstMatch(text: string, pattern: RegExp): string {
  return pattern.exec(text)?.[1]?.trim() ?? ''
}
