import { PackageURL } from 'packageurl-js'
import { cycloneDxDocument, cycloneDxLibrary, type Licence } from '../base/cyclonedx.ts'
import { hasHiddenPath } from '../base/upstream-url.ts'
import type { PartFile } from './manifest.ts'

/** An artifact in a part. */
export type Component = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
  readonly classifier?: string | undefined
  readonly extension: string
  readonly file: PartFile
  readonly about: PomMetadata
}

/** Descriptive metadata from an artifact's POM or its parent POMs. */
export type PomMetadata = {
  readonly description?: string | undefined
  readonly licences: readonly Licence[]
}

export type { Licence }

/** Renders a software bill of materials as CycloneDX 1.6 JSON. */
export function renderSbom(
  components: readonly Component[],
  { site, createdMs }: { readonly site: string; readonly createdMs: number },
): string {
  const metadata = { component: { type: 'data', name: site, 'bom-ref': site } }
  return JSON.stringify(
    cycloneDxDocument(createdMs, metadata, { components: components.map(renderComponent) }),
  )
}

function renderComponent(component: Component): object {
  const { sha1, sha256, origin, path } = component.file
  const { description, licences } = component.about
  const isLinked = origin !== undefined && !hasHiddenPath(origin.url)
  return {
    ...cycloneDxLibrary({ ...component, purl: purlOf(component), sha1, sha256, licences }),
    description,
    externalReferences: isLinked
      ? [{ type: 'distribution', url: `${origin.url}/${path}` }]
      : undefined,
  }
}

type PurlCoordinates = Omit<Component, 'file' | 'about' | 'extension'> & {
  readonly extension?: string
}

/**
 * Returns the package URL. An empty version means all versions, and a plain jar has no qualifiers.
 */
export function purlOf({
  groupId,
  artifactId,
  version,
  classifier,
  extension = 'jar',
}: PurlCoordinates): string {
  const qualifiers = {
    ...(classifier && { classifier }),
    ...(extension !== 'jar' && { type: extension }),
  }
  return new PackageURL('maven', groupId, artifactId, version, qualifiers).toString()
}
