import type { Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { EffectivePoms, isUnknown } from '../../maven/dependencies/index.ts'
import {
  artifactPath,
  childrenOf,
  formatGav,
  type Gav,
  METADATA_FILE,
  POM_BYTES_MAX,
  parseMetadataHint,
  parseXml,
  textOf,
} from '../../maven/model/index.ts'

/** A POM that is about to be stored. */
export type NewPom = {
  readonly file: string
  readonly gav: Gav
  readonly bytes: Uint8Array
  readonly repository: string
}

/** Why builds cannot use a POM, as a clause, and the way out. */
type PomWarning = { readonly reason: string; readonly next: string }

/** Reads a file from the server. Undefined if it is missing. */
export type ReadFile = (
  repository: string,
  path: string,
) => Promise<Result<Uint8Array | undefined, { readonly message: string }>>

/** Checks whether builds can use a POM. `companions` are uploaded with it, by coordinates. */
export async function pomWarning(
  pom: NewPom,
  readFile: ReadFile,
  companions: ReadonlyMap<string, Uint8Array> = new Map(),
) {
  const warning = checkMaven4(pom) ?? (await checkReferences(pom, companions, readFile))
  if (warning === undefined) return undefined
  const message = `builds may be unable to use the POM of ${formatGav(pom.gav)}: ${warning.reason}.`
  return { message, next: warning.next }
}

/** Maven 4 packs the POM of the build into the jar, and deploys another. */
function checkMaven4({ bytes }: NewPom): PomWarning | undefined {
  const children = ['modelVersion', 'parent']
  const project = parseXml(bytes, { root: 'project', bytesMax: POM_BYTES_MAX, children })
  if (!project.ok) return undefined
  const next =
    'Deploy it with mvn deploy, or use --pom to specify the consumer POM that Maven 4 writes to target/.'
  const [parent] = childrenOf(project.value, 'parent')
  if (parent && ['groupId', 'artifactId', 'version'].some((name) => !textOf(parent, name))) {
    return {
      reason: 'its <parent> is missing coordinates, so other builds cannot find the parent POM',
      next,
    }
  }
  const model = textOf(project.value, 'modelVersion') ?? '4.0.0'
  if (model === '4.0.0') return undefined
  return { reason: `Maven 3 cannot read its modelVersion ${model}`, next }
}

/** Builds the effective POM from what the server has, as a consumer would. */
async function checkReferences(
  pom: NewPom,
  companions: ReadonlyMap<string, Uint8Array>,
  readFile: ReadFile,
): Promise<PomWarning | undefined> {
  const local = new Map(companions).set(formatGav(pom.gav), pom.bytes)
  let failure: { readonly message: string } | undefined
  let isAnyMissing = false
  const read = async (path: string) => {
    for (const repository of new Set([pom.repository, 'public'])) {
      const found = await readFile(repository, path)
      if (!found.ok) failure ??= found.error
      else if (found.value !== undefined) return found.value
    }
    isAnyMissing = true
    return undefined
  }
  const effective = await new EffectivePoms({
    pom: async (gav) =>
      local.get(formatGav(gav)) ?? read(artifactPath({ ...gav, extension: 'pom' })),
    versions: async (groupId, artifactId) =>
      versionsIn(await read(`${groupId.replaceAll('.', '/')}/${artifactId}/${METADATA_FILE}`)),
  }).of(pom.gav)
  const [fault] = effective?.faults ?? []
  const other = `specify a self-contained POM: aether deploy ${shellWord(pom.file)} --pom <file>`
  if (fault !== undefined && failure !== undefined) {
    const reason = `its parents and BOMs could not be checked (${failure.message})`
    return {
      reason,
      next: `Make sure that the parent POMs and BOMs are deployed. Alternatively, ${other}`,
    }
  }
  if (fault !== undefined && isAnyMissing) {
    const next = `Deploy the missing POM too (aether deploy <its pom.xml>), unless builds get it from another server. Alternatively, ${other}`
    return { reason: fault, next }
  }
  const open = effective?.dependencies.find(
    ({ version, scope }) => isUnknown(version) && ['compile', 'runtime'].includes(scope),
  )
  const reason =
    fault ?? (open && `its dependency ${open.groupId}:${open.artifactId} has no version`)
  return reason === undefined ? undefined : { reason, next: `Fix the POM, or ${other}` }
}

function versionsIn(metadata: Uint8Array | undefined): readonly string[] {
  const parsed = metadata && parseMetadataHint(metadata)
  return parsed?.ok ? parsed.value.versions : []
}
