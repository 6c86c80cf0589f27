import type { Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { EffectivePoms, isUnknown } from '../../maven/dependencies/index.ts'
import {
  artifactPath,
  formatGa,
  formatGav,
  type Gav,
  isOfLargePublisher,
  METADATA_FILE,
  parentOf,
  parseMetadataHint,
  textOf,
  tryReadPom,
} from '../../maven/model/index.ts'

/** A POM that is about to be stored. */
export type NewPom = {
  readonly file: string
  readonly gav: Gav
  readonly bytes: Uint8Array
  readonly repository: string
}

/** The reason why builds cannot use a POM, and the suggested fix. */
type PomWarning = { readonly reason: string; readonly next: string; readonly isMissing?: boolean }

/** Reads a file from the server. Returns undefined if the file is missing. */
export type ReadFile = (
  repository: string,
  path: string,
) => Promise<Result<Uint8Array | undefined, { readonly message: string }>>

/**
 * Returns a warning if builds may be unable to use a POM. `companions` are the other POMs in the
 * same upload, by coordinates.
 */
export async function pomWarning(
  pom: NewPom,
  readFile: ReadFile,
  companions: ReadonlyMap<string, Uint8Array> = new Map(),
) {
  const warning = checkMaven4(pom) ?? (await checkReferences(pom, companions, readFile))
  if (warning === undefined) return undefined
  const message = `builds may be unable to use the POM of ${formatGav(pom.gav)}: ${warning.reason}.`
  return { message, next: warning.next, isMissing: warning.isMissing }
}

/** Detects a Maven 4 build POM. Maven 4 puts it in the jar, but deploys a separate consumer POM. */
function checkMaven4({ bytes }: NewPom): PomWarning | undefined {
  const project = tryReadPom(bytes, ['modelVersion', 'parent'])
  const next =
    'Deploy it with mvn deploy, or use --pom to specify the consumer POM that Maven 4 writes to target/.'
  if (Object.values(parentOf(project) ?? {}).includes('')) {
    return {
      reason: 'its <parent> is missing coordinates, so other builds cannot find the parent POM',
      next,
    }
  }
  const model = textOf(project, 'modelVersion') ?? '4.0.0'
  if (model === '4.0.0') return undefined
  return { reason: `Maven 3 cannot read its modelVersion ${model}`, next }
}

/**
 * Checks the POM's references by building the effective POM from the server, as a consumer would.
 */
async function checkReferences(
  pom: NewPom,
  companions: ReadonlyMap<string, Uint8Array>,
  readFile: ReadFile,
): Promise<PomWarning | undefined> {
  const uploadedPoms = new Map(companions).set(formatGav(pom.gav), pom.bytes)
  let readFailure: { readonly message: string } | undefined
  const missing: Pick<Gav, 'groupId' | 'artifactId'>[] = []
  const read = async (path: string) => {
    for (const repository of new Set([pom.repository, 'public'])) {
      const found = await readFile(repository, path)
      if (!found.ok) readFailure ??= found.error
      else if (found.value !== undefined) return found.value
    }
    return undefined
  }
  const readVersions = async (groupId: string, artifactId: string) =>
    parseVersions(await read(`${groupId.replaceAll('.', '/')}/${artifactId}/${METADATA_FILE}`))
  const effective = await new EffectivePoms({
    async pom(gav) {
      const path = artifactPath({ ...gav, extension: 'pom' })
      const bytes = uploadedPoms.get(formatGav(gav)) ?? (await read(path))
      if (bytes === undefined) missing.push(gav)
      return bytes
    },
    async versions(groupId, artifactId) {
      const versions = await readVersions(groupId, artifactId)
      if (versions.length === 0) missing.push({ groupId, artifactId })
      return versions
    },
  }).of(pom.gav)
  const pomError = effective?.faults[0]?.detail
  const alternative = `specify a self-contained POM: aether deploy ${shellWord(pom.file)} --pom <file>`
  if (pomError !== undefined && readFailure !== undefined) {
    const reason = `its parents and BOMs could not be checked (${readFailure.message})`
    return {
      reason,
      next: `Make sure that the parent POMs and BOMs are deployed. Alternatively, ${alternative}`,
    }
  }
  if (pomError !== undefined && missing.length > 0) {
    // A server that lists no version of a large publisher's POM has no proxy of Central.
    const isOnCentral = await Promise.all(
      missing.map(
        async ({ groupId, artifactId }) =>
          isOfLargePublisher(groupId) && (await readVersions(groupId, artifactId)).length === 0,
      ),
    )
    const next = `Deploy the missing POM too (aether deploy <its pom.xml>), unless builds get it from another server. Alternatively, ${alternative}`
    return { reason: pomError, next, isMissing: isOnCentral.includes(false) }
  }
  const next = `Fix the POM, or ${alternative}`
  if (pomError !== undefined) return { reason: pomError, next }
  const unversioned = effective?.dependencies.find(
    ({ version, scope }) => isUnknown(version) && ['compile', 'runtime'].includes(scope),
  )
  if (unversioned === undefined) return undefined
  const { version } = unversioned
  const reason =
    version === ''
      ? `its dependency ${formatGa(unversioned)} has no version`
      : `the version of its dependency ${formatGa(unversioned)}, ${version}, uses a property that no POM defines`
  return { reason, next }
}

function parseVersions(metadata: Uint8Array | undefined): readonly string[] {
  const parsed = metadata && parseMetadataHint(metadata)
  return parsed?.ok ? parsed.value.versions : []
}
