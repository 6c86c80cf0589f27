import type { explainArtifact } from '../../../api-types/repositories.ts'
import { ok } from '../../../base/result.ts'
import { isUnknown } from '../../../maven/dependencies/index.ts'
import { artifactPath, formatGav, type Gav } from '../../../maven/model/index.ts'
import { type NewPom, pomWarning, type ReadFile } from '../../../safeguards/upload/pom-check.ts'
import {
  missingMainFile,
  missingPomWarning,
  misspeltSnapshotWarning,
  requiredExtension,
  shadowingWarning,
  versionMismatch,
} from '../../../safeguards/upload/version-checks.ts'
import { attempt } from '../../api/api-error.ts'
import { callRepository, request } from '../../api/client.ts'
import type { Warnings } from '../../components/form.tsx'
import { filePath } from '../links.ts'
import { type DescribedFile, matchingProject } from './project.ts'
import { type Asset, isPom } from './upload-form.ts'

type PlannedUpload = {
  readonly gav: Gav
  readonly repository: string
  readonly assets: readonly Asset[]
  readonly source: DescribedFile | undefined
  readonly addsPom: boolean
}

/** Runs the checks of `aether deploy`. Returns their warnings, and throws if a check fails. */
export async function reviewUpload(upload: PlannedUpload): Promise<Warnings> {
  const { gav, repository, assets, addsPom } = upload
  if (isUnknown(formatGav(gav))) {
    throw new Error(`Builds cannot resolve ${formatGav(gav)}. Replace the property with its value.`)
  }
  const pom = await checkedPom(upload)
  const pomProblem = pom && (await pomWarning(pom, readFile))
  const hasPom = addsPom || assets.some(isPom) || (await mayBeStored(repository, gav, 'pom'))
  // Ignore failures: a user who may deploy does not always have read access to `public`.
  const origin = await attempt(
    callRepository<typeof explainArtifact>('explain', { artifact: formatGav(gav) }),
  )
  return [
    misspeltSnapshotWarning(gav.version),
    origin.ok ? shadowingWarning(origin.value) : undefined,
    pomProblem &&
      `${pomProblem.message} Upload the POMs that it references first, or use a POM without them.`,
    hasPom ? undefined : missingPomWarning(gav),
  ]
}

/**
 * Returns the POM that would be stored, or undefined if there is none or it would be generated.
 * Throws if it does not match the entered coordinates, or if the main file that it requires is
 * missing.
 */
async function checkedPom({
  gav,
  repository,
  assets,
  source,
  addsPom,
}: PlannedUpload): Promise<NewPom | undefined> {
  const project = matchingProject(source, gav)
  if (source?.isPom && project === undefined) {
    throw new Error(
      `The coordinates in ${source.name} do not match the coordinates that you entered.`,
    )
  }
  if (source === undefined || project === undefined) return undefined
  const mismatch = versionMismatch(project, gav.version, source.isPom ? 'the POM' : 'the jar')
  if (mismatch !== undefined)
    throw new Error(`Not uploaded: ${mismatch}. Add a POM with that version.`)
  const uploadsPom = source.isPom || addsPom
  if (project.pom === undefined || !uploadsPom) return undefined
  const required = assets.every(isPom) ? requiredExtension(project.pom) : undefined
  if (required !== undefined && !(await mayBeStored(repository, gav, required))) {
    throw new Error(`${missingMainFile(source.name, required, repository)}. Add that file.`)
  }
  return { file: source.name, gav, bytes: project.pom, repository }
}

const readFile: ReadFile = async (repository, path) => {
  const read = await attempt(
    request(filePath(repository, path)).then((response) => response.arrayBuffer()),
  )
  if (read.ok) return ok(new Uint8Array(read.value))
  return read.error.statusCode === 404 ? ok(undefined) : read
}

/**
 * Returns false only if the node responds with 404 for the file. After any other error the upload
 * continues, and its own response explains the error.
 */
async function mayBeStored(repository: string, gav: Gav, extension: string): Promise<boolean> {
  const path = filePath(repository, artifactPath({ ...gav, extension }))
  const found = await attempt(request(path, { method: 'HEAD' }))
  return found.ok || found.error.statusCode !== 404
}
