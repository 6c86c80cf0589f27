import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { explainArtifact } from '../../../api-types/repositories.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { formatGav, isSnapshot, parsePom } from '../../../maven/index.ts'
import { type NewPom, pomWarning, type ReadFile } from '../../../safeguards/upload/pom-check.ts'
import { shadowingWarning } from '../../../safeguards/upload/version-checks.ts'
import { askYesNo } from '../../input/prompt.ts'
import { warn } from '../../output/warn.ts'
import type { Session } from '../../session/session.ts'

/** A file that is about to be stored. `bytes` is its POM, if that is new and not generated. */
export type NewUpload = Omit<NewPom, 'bytes'> & { readonly bytes: Uint8Array | undefined }

/**
 * Warns of an upload that could break builds. On a terminal it asks before a release, which cannot
 * be fixed later. `companions` are the POM files that the same command deploys.
 */
export async function confirmUpload(
  upload: NewUpload,
  companions: readonly string[],
  session: Session,
): Promise<Result<void, Failure>> {
  const { server, environment } = session
  const { file, gav, bytes } = upload
  const source = await callRepository(server, explainArtifact, { artifact: formatGav(gav) })
  const shadowing = source.ok ? shadowingWarning(source.value) : undefined
  if (shadowing !== undefined) warn(session, shadowing)
  const read: ReadFile = (repository, path) => server.read(server.urlOf(repository, path))
  const ofPom =
    bytes &&
    (await pomWarning({ ...upload, bytes }, read, await readPoms(companions, environment.cwd)))
  if (ofPom !== undefined) {
    warn(session, ofPom.message)
    environment.stderr.write(`  ${ofPom.next}\n`)
  }
  if ((shadowing ?? ofPom) === undefined) return ok(undefined)
  if (environment.stdin.isTTY !== true || isSnapshot(gav.version)) return ok(undefined)
  const isWanted = await askYesNo(
    'A release cannot be changed later. Deploy it anyway?',
    environment,
  )
  return isWanted ? ok(undefined) : err(refused(`${file} was not deployed`))
}

/** By coordinates. A file that cannot be read fails when its own turn comes. */
async function readPoms(files: readonly string[], cwd: string): Promise<Map<string, Uint8Array>> {
  const poms = new Map<string, Uint8Array>()
  for (const file of files) {
    const bytes = await readFile(resolve(cwd, file)).catch(() => undefined)
    const facts = bytes && parsePom(bytes)
    if (!bytes || !facts?.ok) continue
    const { groupId = '', artifactId = '', version = '' } = facts.value
    poms.set(formatGav({ groupId, artifactId, version }), bytes)
  }
  return poms
}
