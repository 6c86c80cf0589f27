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
  const subjects = new Set(componentsIn(subject).map(formatGav))
  return componentsIn(components).filter(
    (it) => !it.hasPurl && !NON_LIBRARY_TYPE.test(it.type) && !subjects.has(formatGav(it)),
  )
}

function componentsIn(text: string): readonly Component[] {
  try {
    const parsed = JSON.parse(text)
    return parseJsonComponents(Array.isArray(parsed) ? parsed : parsed?.packages)
  } catch {
    return [...parseXmlComponents(text), ...parseTagValueComponents(text)]
  }
}

function parseJsonComponents(list: unknown): readonly Component[] {
  const textOf = (value: unknown) => (typeof value === 'string' ? value : '')
  return (Array.isArray(list) ? list : []).filter(Boolean).flatMap((it) => [
    {
      groupId: textOf(it.group),
      artifactId: textOf(it.name),
      version: textOf(it.version ?? it.versionInfo),
      type: textOf(it.type ?? it.primaryPackagePurpose),
      hasPurl: JSON.stringify([it.purl, it['bom-ref'], it.externalRefs]).includes('"pkg:'),
    },
    ...parseJsonComponents(it.components),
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
      const fields = own.slice(Math.max(0, own.search(/<(?:\w+:)?group>/)))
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

function firstMatch(text: string, pattern: RegExp): string {
  return pattern.exec(text)?.[1]?.trim() ?? ''
}
