/** Finds the components of an SBOM that have no package URL, which both formats leave optional. */
import { formatGav, type Gav } from '../../model/coordinates.ts'

/** A field that the SBOM does not have is empty. */
type Component = Gav & { readonly type: string; readonly hasPurl: boolean }

/** Types of CycloneDX and purposes of SPDX that no Maven library has. */
const NO_LIBRARY =
  /^(?:file|data|source|container|platform|firmware|device|operating|machine|crypto)/i

/** Takes the texts that describe an SBOM's components and its subject, which is no component. */
export function componentsWithoutPurl(components: string, subject: string): readonly Gav[] {
  const subjects = new Set(componentsIn(subject).map(formatGav))
  return componentsIn(components).filter(
    (it) => !it.hasPurl && !NO_LIBRARY.test(it.type) && !subjects.has(formatGav(it)),
  )
}

function componentsIn(text: string): readonly Component[] {
  try {
    const parsed = JSON.parse(text)
    return inJson(Array.isArray(parsed) ? parsed : parsed?.packages)
  } catch {
    return [...inXml(text), ...inTags(text)]
  }
}

function inJson(list: unknown): readonly Component[] {
  const textOf = (value: unknown) => (typeof value === 'string' ? value : '')
  return (Array.isArray(list) ? list : []).filter(Boolean).flatMap((it) => [
    {
      groupId: textOf(it.group),
      artifactId: textOf(it.name),
      version: textOf(it.version ?? it.versionInfo),
      type: textOf(it.type ?? it.primaryPackagePurpose),
      hasPurl: JSON.stringify([it.purl, it['bom-ref'], it.externalRefs]).includes('"pkg:'),
    },
    ...inJson(it.components),
  ])
}

/** A component's own fields precede those nested in it, and its name follows its group. */
function inXml(text: string): readonly Component[] {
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

function inTags(text: string): readonly Component[] {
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
