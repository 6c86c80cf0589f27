/** Checks that consumers can use a staged version: its POM, its main file and its coordinates. */

import { ok, type Result } from '../../base/result.ts'
import { readDescriptor } from '../dependencies/stored-poms.ts'
import { moduleName, type SourceModule } from '../lifecycle/publication/module-plan.ts'
import { idsOf } from '../model/artifact-ids.ts'
import { isMainFile } from '../model/file-fact.ts'
import { parentOf, propertiesOf, relocationOf, tryReadPom } from '../model/pom.ts'
import type { Refusal } from '../model/refusal.ts'
import { textOf, type XmlElement } from '../model/xml.ts'
import { contentOf, fileOfKind, type VersionFile } from '../read/stored-versions.ts'
import { isQuarantined } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'

/** Errors and warnings of a check, as complete sentences. */
export type Findings = { readonly faults: readonly string[]; readonly warnings: readonly string[] }

/** A missing or damaged part of a version. `isFatal` means that no build does this on purpose. */
type Gap = { readonly clause: string; readonly isFatal: boolean }

const POM_ELEMENTS = ['parent', 'version', 'packaging', 'properties', 'distributionManagement']

const JAR_PACKAGINGS = ['jar', 'bundle', 'ejb', 'maven-plugin', 'maven-archetype']

const FLATTEN_ADVICE = 'Add flatten-maven-plugin to the build, so that it deploys the real version.'

/**
 * Checks all files of a version. `isUnlisted` means that neither its files nor uploaded metadata
 * mark it as complete.
 */
export async function checkVersion(
  store: ArtifactStore,
  stageName: string,
  module: SourceModule & { readonly isUnlisted: boolean },
): Promise<Result<Findings, Refusal>> {
  const { files } = contentOf(store, stageName, module.files)
  const pomFile = fileOfKind(files, 'pom')
  const bytes = pomFile && (await readDescriptor(store, pomFile))
  if (bytes?.ok === false) return bytes
  const pom = tryReadPom(bytes?.value, POM_ELEMENTS)
  const name = moduleName(module)
  const faults = pom === undefined ? [] : checkDeclaredVersion(module, pom)
  const gap = findDamage(store, module) ?? findGap(module, files, pom)
  if (gap === undefined) return ok({ faults, warnings: [] })
  // Uploaded metadata shows that the build deployed everything it meant to. A gap in such a version
  // is only a warning, unless it is fatal.
  if (gap.isFatal || module.isUnlisted) {
    const fault = `${name} is not complete in '${stageName}': ${gap.clause}.`
    return ok({ faults: [...faults, fault], warnings: [] })
  }
  return ok({ faults, warnings: [`${name} may be incomplete: ${gap.clause}.`] })
}

function findDamage(store: ArtifactStore, { files }: SourceModule): Gap | undefined {
  const damaged = files.find((entry) => isQuarantined(store.decode(entry).record))
  return damaged && { clause: `${damaged.sortKey} did not match its checksum`, isFatal: true }
}

function findGap(
  module: SourceModule,
  files: readonly VersionFile[],
  pom: XmlElement | undefined,
): Gap | undefined {
  // Files in Ivy's layout and files outside any layout need no POM.
  if (files.length === 0) return undefined
  if (fileOfKind(files, 'pom') === undefined)
    return { clause: `its POM ${baseNameOf(module)}.pom is missing`, isFatal: false }
  const kinds = files.map(({ layout }) => layout.coordinates)
  const packaging = textOf(pom, 'packaging') ?? 'jar'
  if (packaging === 'pom' || relocationOf(pom) || kinds.some(isMainFile)) return undefined
  const extension = JAR_PACKAGINGS.includes(packaging) ? 'jar' : packaging
  // Native libraries often have only files with classifiers.
  const hasVariants = kinds.some(
    ({ classifier }) => classifier && !/^(?:sources|javadoc)$/.test(classifier),
  )
  const isJavaArchive = /^[jwe]ar$/.test(extension)
  const isFatal = pom !== undefined && isJavaArchive && !hasVariants
  return { clause: `its main file ${baseNameOf(module)}.${extension} is missing`, isFatal }
}

/**
 * Checks for a version with a property, such as `${revision}`, that only the releasing build could
 * resolve.
 */
function checkDeclaredVersion(module: SourceModule, pom: XmlElement): readonly string[] {
  const name = moduleName(module)
  const parent = parentOf(pom)
  if (parent?.version.includes('${')) {
    return [
      `${name} declares its parent's version as ${parent.version}, which consumers cannot resolve. ` +
        `${FLATTEN_ADVICE}`,
    ]
  }
  const declared = textOf(pom, 'version')
  if (!declared?.includes('${')) return []
  const properties = propertiesOf([pom])
  const resolved = declared.replace(/\$\{([^}]+)\}/g, (whole, key) => properties.get(key) ?? whole)
  if (resolved === module.version) return []
  // A remaining property may be defined in the parent, or be nested in a property of this POM.
  const mayResolveFurther = parent !== undefined || resolved !== declared
  if (resolved.includes('${') && mayResolveFurther) return []
  return [
    `The POM of ${name} declares the version ${declared}. ` +
      `Builds will not read that value as ${module.version}, which is the version being published. ${FLATTEN_ADVICE}`,
  ]
}

function baseNameOf({ artifactDirectory, version }: SourceModule): string {
  return `${idsOf(artifactDirectory).artifactId}-${version}`
}
