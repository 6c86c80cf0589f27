import { readFile, stat } from 'node:fs/promises'
import { basename, join, resolve as resolvePath } from 'node:path'
import { COMPLETE_HEADER } from '../../../api-types/import.ts'
import { utf8 } from '../../../base/bytes.ts'
import { INFRA_REPOSITORY } from '../../../base/names.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { stageView } from '../../../base/stage-marker.ts'
import { readEmbeddedProjects } from '../../../build-tools/jar.ts'
import { isSameServer } from '../../../build-tools/same-server.ts'
import { badUsage, type Failure, fileFailure, refused } from '../../../client/failure.ts'
import {
  artifactPath,
  baseVersionOf,
  type Coordinates,
  formatCoordinates,
  isSnapshot,
  parsePom,
  renderMetadata,
  synthesizePom,
} from '../../../maven/index.ts'
import type { EmbeddedProject } from '../../../safeguards/upload/project-choice.ts'
import {
  ARCHIVE,
  missingMainFile,
  missingPomWarning,
  misspeltSnapshotWarning,
  requiredExtension,
} from '../../../safeguards/upload/version-checks.ts'
import { describePermission, SERVICE_GROUP, type SliceManifest } from '../../../slice/index.ts'
import { Progress } from '../../output/progress.ts'
import { warn } from '../../output/warn.ts'
import { type Part, partOfBytes, partOfFile } from '../../session/part.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { readSliceManifest } from '../slice/manifest.ts'
import type { NewUpload } from './confirmation.ts'
import {
  type CoordinateFlags,
  checkProject,
  chooseCoordinates,
  type Target,
} from './coordinates.ts'
import { gradleSnippet, mavenSnippet } from './pom.ts'

export type DeployFlags = CoordinateFlags & {
  /**
   * Packaging of a generated POM. Defaults to the file extension. For a file with a classifier, a
   * POM is generated only if this flag is set.
   */
  readonly packaging?: string
  /** POM file to use instead of the POM in the jar. */
  readonly pom?: string
}

/** A callback that runs before anything is uploaded, and can cancel the deploy. */
export type ConfirmUpload = (upload: NewUpload) => Promise<Result<void, Failure>>

/**
 * Uploads a file with its POM and checksums, and returns a report. Without flags, a slice jar is
 * deployed under the coordinates in its manifest, and `confirm` is not called. If that slice is a
 * service, it goes to the repository `infra` by default.
 */
export async function deploy(
  file: string,
  userFlags: DeployFlags,
  session: Session,
  confirm?: ConfirmUpload,
): CommandOutcome {
  const hasFlags = Object.values(userFlags).some((flag) => flag !== undefined)
  const path = resolvePath(session.environment.cwd, file)
  if ((await stat(path).catch(() => undefined))?.isDirectory()) {
    return err(
      badUsage(
        `${file} is a directory`,
        `Name its files, as in: aether deploy ${shellWord(join(file, '/'))}*.jar`,
      ),
    )
  }
  const mayUseManifest = !hasFlags && file.endsWith('.jar')
  const slice = mayUseManifest ? await readSliceManifest(path) : undefined
  if (slice === undefined) return store(file, userFlags, session, confirm)
  if (slice.groupId === SERVICE_GROUP) return deployService(file, slice, session)
  const { groupId: group, artifactId: artifact, version } = slice
  return store(file, { group, artifact, version }, session)
}

/** Deploys a service jar under the coordinates in its manifest, so the jar needs no POM. */
export async function deployService(
  file: string,
  { groupId: group, artifactId: artifact, version }: SliceManifest,
  session: Session,
): CommandOutcome {
  const repository = session.repository ?? INFRA_REPOSITORY
  const stored = await store(file, { group, artifact, version }, { ...session, repository })
  if (!stored.ok) return stored
  const text = [
    `${artifact} ${version} is stored in ${repository} of ${session.server.url}`,
    `Blueprints can use it with: requires = ["${artifact}"]`,
    `To replace a running version: aether infra upgrade ${shellWord(artifact)}, or aether cluster rolling-restart`,
  ]
  return ok({ ...stored.value, text: text.join('\n') })
}

async function store(
  file: string,
  userFlags: DeployFlags,
  session: Session,
  confirm?: ConfirmUpload,
): CommandOutcome {
  // A POM contains its own coordinates.
  const flags =
    POM.test(file) && userFlags.pom === undefined ? { ...userFlags, pom: file } : userFlags
  const path = resolvePath(session.environment.cwd, file)
  const projects = await findProjects(path, flags, session)
  if (!projects.ok) return projects
  const target = chooseCoordinates(basename(file), projects.value, flags)
  if (!target.ok) return target
  const checked = checkProject(target.value, flags)
  if (!checked.ok) return checked
  const { coordinates } = target.value
  const parts = await collectParts(path, target.value, flags)
  if (!parts.ok) return parts
  const repository = destinationOf(coordinates, session)
  const spellingWarning = misspeltSnapshotWarning(coordinates.version)
  if (spellingWarning !== undefined) warn(session, spellingWarning)

  const usable = await checkMainFile(file, target.value, repository, session)
  if (!usable.ok) return err(withDeployPermission(usable.error))
  const ownPom = target.value.project?.pom
  const deployed = { coordinates, hasOwnPom: ownPom !== undefined }
  const toUpload = await findPartsToUpload(parts.value, deployed, repository, session)
  if (!toUpload.ok) return err(withDeployPermission(toUpload.error))
  if (confirm && toUpload.value.length > 0) {
    const isPomNew = toUpload.value.some(({ path }) => path === pomPathOf(coordinates))
    const bytes = isPomNew ? ownPom : undefined
    const confirmed = await confirm({ file, gav: coordinates, bytes, repository })
    if (!confirmed.ok) return confirmed
  }
  const hasPom = await versionHasPom(parts.value, coordinates, repository, session)
  if (!hasPom.ok) return hasPom
  const destination = { repository, sendsMetadata: hasPom.value }
  const stored = await storeParts(parts.value, toUpload.value, destination, session)
  if (!stored.ok) return stored
  if (hasPom.value) {
    const completed = await completeVersion(coordinates, repository, session)
    if (!completed.ok) return completed
  }
  return ok(
    buildReport(coordinates, repository, session, { files: stored.value, hasPom: hasPom.value }),
  )
}

/** Chooses the repository. Inside `aether stage run`, a release goes through that stage. */
function destinationOf(
  { version }: Coordinates,
  { server, repository, environment }: Session,
): string {
  if (isSnapshot(version)) return repository ?? 'snapshots'
  const stageUrl = environment.env['AETHER_STAGE_URL'] ?? ''
  if (!isSameServer(stageUrl, server.url)) return repository ?? 'releases'
  const stage = basename(stageUrl)
  if (repository === undefined || repository === stage) return stage
  return stageView(stage, repository)
}

/**
 * Corrects the permission in an access error. A deploy starts with a read, so the server reports a
 * missing read permission although the user needs deploy permission.
 */
function withDeployPermission(failure: Failure): Failure {
  const needed = failure.problem?.needed
  if (needed?.action !== 'read') return failure
  const deployPermission = describePermission({ ...needed, action: 'deploy' })
  return {
    ...failure,
    message: failure.message.replace(describePermission(needed), deployPermission),
  }
}

/** A part of a deploy. `uploaded` is false if the server already had it. */
type StoredPart = Part & { readonly uploaded: boolean }

type Destination = { readonly repository: string; readonly sendsMetadata: boolean }

export const POM = /(?:^|[/\\])(?i:pom\.xml)$|\.pom$/

async function findProjects(
  path: string,
  flags: DeployFlags,
  session: Session,
): Promise<Result<readonly EmbeddedProject[], Failure>> {
  if (flags.pom === undefined) return ARCHIVE.test(path) ? readEmbeddedProjects(path) : ok([])
  let pom: Uint8Array
  try {
    pom = await readFile(resolvePath(session.environment.cwd, flags.pom))
  } catch (error) {
    return err(fileFailure(flags.pom, error))
  }
  const parsed = parsePom(pom)
  if (!parsed.ok) return err(refused(`${flags.pom} is not a POM: ${parsed.error.detail}`))
  // Coordinates that use POM properties cannot be resolved here, so fall back to the flags.
  const { groupId = flags.group, artifactId = flags.artifact, version } = parsed.value
  if (groupId === undefined || artifactId === undefined) {
    return err(badUsage(`${flags.pom} has incomplete coordinates`, 'Add --group and --artifact.'))
  }
  return ok([{ groupId, artifactId, version, pom }])
}

async function collectParts(
  path: string,
  { coordinates, project }: Target,
  flags: DeployFlags,
): Promise<Result<readonly Part[], Failure>> {
  const main = await partOfFile(artifactPath(coordinates), path)
  if (!main.ok) return main
  if (coordinates.extension === 'pom') return ok([main.value])
  const { classifier, extension } = coordinates
  // Don't generate a POM for an attached file unless --packaging is given. The real POM comes with
  // the main file, and a generated POM would permanently take its place in a release.
  const isAttached = classifier !== undefined || extension.endsWith('.asc')
  const mayGeneratePom = !isAttached || flags.packaging !== undefined
  if (project?.pom === undefined && !mayGeneratePom) return ok([main.value])
  const pom = project?.pom ?? utf8(synthesizePom(coordinates, flags.packaging ?? extension))
  return ok([main.value, partOfBytes(pomPathOf(coordinates), pom)])
}

/**
 * Rejects a standalone POM if the main file that it describes is missing, because the version would
 * be listed but unusable.
 */
async function checkMainFile(
  file: string,
  { coordinates, project }: Target,
  repository: string,
  { server }: Session,
): Promise<Result<void, Failure>> {
  const { classifier, extension } = coordinates
  const isPom = extension === 'pom' && classifier === undefined
  if (!isPom || project?.pom === undefined) return ok(undefined)
  const mainExtension = requiredExtension(project.pom)
  if (mainExtension === undefined) return ok(undefined)
  const path = artifactPath({ ...coordinates, extension: mainExtension })
  const stat = await server.stat(server.urlOf(repository, path))
  if (!stat.ok) return stat
  if (stat.value !== undefined) return ok(undefined)
  return err(
    refused(
      missingMainFile(file, mainExtension, repository),
      `Deploy the file together with its POM: aether deploy ${shellWord(basename(path))} --pom ${shellWord(file)}. If the project consists only of a POM, set its packaging to pom.`,
    ),
  )
}

function pomPathOf({ groupId, artifactId, version }: Coordinates): string {
  return artifactPath({ groupId, artifactId, version, extension: 'pom' })
}

/**
 * Uploads `toUpload` in the same order as Maven: the main file, and then its POM. Returns all
 * `parts`, each marked with whether it was uploaded.
 */
async function storeParts(
  parts: readonly Part[],
  toUpload: readonly Part[],
  destination: Destination,
  session: Session,
): Promise<Result<readonly StoredPart[], Failure>> {
  for (const part of toUpload) {
    const stored = await storePart(part, destination, session)
    if (!stored.ok) return stored
  }
  return ok(parts.map((part) => ({ ...part, uploaded: toUpload.includes(part) })))
}

/** The artifact being deployed. `hasOwnPom` is true if its POM was supplied, not generated. */
type DeployedArtifact = { readonly coordinates: Coordinates; readonly hasOwnPom: boolean }

/** Reports whether the version has a POM, either from this deploy or from an earlier deploy. */
async function versionHasPom(
  parts: readonly Part[],
  coordinates: Coordinates,
  repository: string,
  { server }: Session,
): Promise<Result<boolean, Failure>> {
  const pomPath = pomPathOf(coordinates)
  if (parts.some(({ path }) => path === pomPath)) return ok(true)
  const stat = await server.stat(server.urlOf(repository, pomPath))
  return stat.ok ? ok(stat.value !== undefined) : stat
}

/**
 * Uploads `maven-metadata.xml`, which signals that the version is complete and can be listed. Must
 * be called last, and only for a version that has a POM.
 */
async function completeVersion(
  { groupId, artifactId, version }: Coordinates,
  repository: string,
  { server }: Session,
): Promise<Result<void, Failure>> {
  const metadata = renderMetadata({
    groupId,
    artifactId,
    versions: [baseVersionOf(version)],
    lastUpdated: new Date().toISOString().replace(/\D/g, '').slice(0, 'yyyyMMddHHmmss'.length),
    snapshotVersions: [],
    plugins: [],
  })
  const directory = `${groupId.replaceAll('.', '/')}/${artifactId}`
  return server.put(server.urlOf(repository, `${directory}/maven-metadata.xml`), metadata)
}

/**
 * Returns the parts that are missing on the server or have different content there. For a snapshot
 * with such a part, it also returns the unchanged parts.
 */
async function findPartsToUpload(
  parts: readonly Part[],
  { coordinates: { version, classifier }, hasOwnPom }: DeployedArtifact,
  repository: string,
  session: Session,
): Promise<Result<readonly Part[], Failure>> {
  const [mainFile] = parts
  const toUpload: Part[] = []
  const keptOnServer = new Set<Part>()
  for (const part of parts) {
    const stat = await session.server.stat(session.server.urlOf(repository, part.path))
    if (!stat.ok) return stat
    if (stat.value !== undefined && stat.value.sha256 === undefined) {
      return err(refused(`${session.server.url} is not an Aether server: it sends no checksum`))
    }
    // A POM on the server takes precedence over a generated POM, and over a POM that comes with a
    // classified file.
    const isFallbackPom = part !== mainFile && (classifier !== undefined || !hasOwnPom)
    if (isFallbackPom && stat.value !== undefined) keptOnServer.add(part)
    else if (stat.value?.sha256 !== part.sha256) toUpload.push(part)
  }
  // The files of a snapshot build belong together, so if any has changed, upload them all.
  const needsFullUpload = isSnapshot(version) && toUpload.length > 0
  return ok(needsFullUpload ? parts.filter((part) => !keptOnServer.has(part)) : toUpload)
}

async function storePart(
  part: Part,
  { repository, sendsMetadata }: Destination,
  session: Session,
): Promise<Result<void, Failure>> {
  const url = session.server.urlOf(repository, part.path)
  const progress = new Progress(session, basename(part.path), part.sizeBytes)
  const uploaded = await session.server.upload(url, {
    file: part.path,
    sizeBytes: part.sizeBytes,
    open: part.open,
    // A complete file cannot be hidden for a wrong checksum later, so the checksum goes with it.
    headers: sendsMetadata ? {} : { [COMPLETE_HEADER]: 'true', 'x-checksum-sha256': part.sha256 },
    onProgress: (sentBytes) => progress.show(sentBytes),
  })
  progress.end()
  if (!uploaded.ok) return uploaded
  for (const algorithm of ['sha1', 'sha256'] as const) {
    const checksum = await session.server.put(`${url}.${algorithm}`, part[algorithm])
    if (!checksum.ok) return checksum
  }
  return ok(undefined)
}

function buildReport(
  coordinates: Coordinates,
  repository: string,
  { server }: Session,
  stored: { readonly files: readonly StoredPart[]; readonly hasPom: boolean },
) {
  const name = formatCoordinates(coordinates)
  const isNew = stored.files.some(({ uploaded }) => uploaded)
  const files = stored.files.map(({ path, sizeBytes, sha1, sha256, uploaded }) => {
    return { path, sizeBytes, sha1, sha256, uploaded }
  })
  const text = [
    `${name} ${isNew ? 'is deployed to' : 'is already in'} ${repository} of ${server.url}`,
    ...(stored.hasPom ? [] : [`\n${describeMissingPom(coordinates)}`]),
    `\npom.xml:\n${indent(mavenSnippet(coordinates))}`,
    `\nbuild.gradle:\n${indent(gradleSnippet(coordinates))}`,
  ]
  const data = { coordinates, name, repository, server: server.url, files }
  return { data, text: text.join('\n') }
}

function describeMissingPom(coordinates: Coordinates): string {
  return [
    missingPomWarning(coordinates),
    'Deploy the main artifact (the file without a classifier), which adds the POM. If there is no main artifact, repeat this deploy with --packaging jar. That option makes Aether generate a POM.',
  ].join('\n')
}

function indent(text: string): string {
  return text.replace(/^/gm, '  ')
}
