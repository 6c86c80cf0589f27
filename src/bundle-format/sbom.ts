import type { PartFile } from './manifest.ts'

/** An artifact in a part. */
export type Component = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
  readonly classifier?: string | undefined
  readonly extension: string
  readonly file: PartFile
  readonly about: About
}

/** What the POM says, or its parents. */
export type About = {
  readonly description?: string | undefined
  readonly licences: readonly Licence[]
}

export type Licence = { readonly name?: string | undefined; readonly url?: string | undefined }

/** A software bill of materials in CycloneDX 1.6, as text; licences are named as POMs name them. */
export function renderSbom(
  components: readonly Component[],
  { site, createdMs }: { readonly site: string; readonly createdMs: number },
): string {
  return JSON.stringify({
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: {
      timestamp: new Date(createdMs).toISOString(),
      component: { type: 'data', name: site, 'bom-ref': site },
    },
    components: components.map(render),
  })
}

function render(component: Component): object {
  const { groupId, artifactId, version, file, about } = component
  const purl = purlOf(component)
  return {
    type: 'library',
    'bom-ref': purl,
    group: groupId,
    name: artifactId,
    version,
    ...(about.description === undefined ? {} : { description: about.description }),
    hashes: [
      { alg: 'SHA-256', content: file.sha256 },
      { alg: 'SHA-1', content: file.sha1 },
    ],
    ...(about.licences.length === 0 ? {} : { licenses: about.licences.map(licenceOf) }),
    purl,
    ...(file.origin && {
      externalReferences: [{ type: 'distribution', url: `${file.origin.url}/${file.path}` }],
    }),
  }
}

function licenceOf({ name, url }: Licence): object {
  return { license: { name: name ?? url ?? 'unknown', ...(url === undefined ? {} : { url }) } }
}

/** As the purl specification has it for Maven: `jar` without a classifier needs no qualifiers. */
export function purlOf({
  groupId,
  artifactId,
  version,
  classifier,
  extension,
}: Omit<Component, 'file' | 'about'>): string {
  const qualifiers = [
    ...(classifier === undefined ? [] : [`classifier=${encodeURIComponent(classifier)}`]),
    ...(extension === 'jar' ? [] : [`type=${encodeURIComponent(extension)}`]),
  ]
  const [group, name, number] = [groupId, artifactId, version].map(encodeURIComponent)
  const query = qualifiers.length === 0 ? '' : `?${qualifiers.join('&')}`
  return `pkg:maven/${group}/${name}@${number}${query}`
}
