import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { explainArtifact } from '../../../api-types/repositories.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { formatGav, isSnapshot, parsePom } from '../../../maven/index.ts'
import { type NewPom, pomWarning, type ReadFile } from '../../../safeguards/upload/pom-check.ts'
import { shadowingWarning } from '../../../safeguards/upload/version-checks.ts'
import { promptYesNo } from '../../input/prompt.ts'
import { warn } from '../../output/warn.ts'
import type { Session } from '../../session/session.ts'

/**
 * A file that is about to be uploaded. `bytes` is the content of its POM. It is undefined if no POM
 * is uploaded, or only a generated POM.
 */
export type NewUpload = Omit<NewPom, 'bytes'> & { readonly bytes: Uint8Array | undefined }

type Confirmation = {
  readonly siblingPoms: readonly string[]
  readonly allowMissingParent: boolean
}

/**
 * Warns about an upload that could break builds. On a terminal it also prompts for confirmation if
 * the upload is a release, which cannot be fixed later. `siblingPoms` are the POM files that the
 * same command deploys. Without a prompt, a missing parent or BOM needs `allowMissingParent`.
 */
export async function confirmUpload(
  upload: NewUpload,
  { siblingPoms, allowMissingParent }: Confirmation,
  session: Session,
): Promise<Result<void, Failure>> {
  const { server, environment } = session
  const { file, gav, bytes } = upload
  const explanation = await callRepository(server, explainArtifact, { artifact: formatGav(gav) })
  const shadowing = explanation.ok ? shadowingWarning(explanation.value) : undefined
  if (shadowing !== undefined) warn(session, shadowing)
  const read: ReadFile = (repository, path) => server.read(server.urlOf(repository, path))
  let pomProblem: Awaited<ReturnType<typeof pomWarning>>
  if (bytes !== undefined) {
    const siblings = await readPoms(siblingPoms, environment.cwd)
    pomProblem = await pomWarning({ ...upload, bytes }, read, siblings)
  }
  const prompts = environment.stdin.isTTY === true && !isSnapshot(gav.version)
  if (pomProblem?.isMissing && !allowMissingParent && !prompts) {
    const next = `${pomProblem.next}\n  To deploy it anyway, add --allow-missing-parent.`
    return err(refused(`${file} was not deployed, because ${pomProblem.message}`, next))
  }
  if (pomProblem !== undefined) {
    warn(session, pomProblem.message)
    environment.stderr.write(`  ${pomProblem.next}\n`)
  }
  const isAccepted = pomProblem === undefined || (pomProblem.isMissing && allowMissingParent)
  if (!prompts || (shadowing === undefined && isAccepted)) return ok(undefined)
  const isConfirmed = await promptYesNo(
    'A release cannot be changed later. Deploy it anyway?',
    environment,
  )
  return isConfirmed ? ok(undefined) : err(refused(`${file} was not deployed`))
}

/**
 * Reads POM files into a map keyed by coordinates. Skips unreadable files, which are reported when
 * they are deployed.
 */
async function readPoms(files: readonly string[], cwd: string): Promise<Map<string, Uint8Array>> {
  const poms = new Map<string, Uint8Array>()
  for (const file of files) {
    const bytes = await readFile(resolve(cwd, file)).catch(() => undefined)
    if (bytes === undefined) continue
    const parsed = parsePom(bytes)
    if (!parsed.ok) continue
    const { groupId = '', artifactId = '', version = '' } = parsed.value
    poms.set(formatGav({ groupId, artifactId, version }), bytes)
  }
  return poms
}
